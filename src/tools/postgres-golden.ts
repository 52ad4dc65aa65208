/**
 * `npm run tool -- postgres-golden [count]`: completes the golden calls of the `postgres` dialect (Q2), and adds random
 * calls for the frozen functions that have too few. It lists those for which a line must be written by hand.
 */

import { writeFileSync } from 'node:fs'
import { ENGINE_LEVEL } from '../engine/level.ts'
import { must } from '../lib/assert.ts'
import { SeededRandom } from '../lib/random.ts'
import { POSTGRES } from '../sql/environment.ts'
import { functionOf } from '../sql/functions/function-table.ts'
import { LocalSession } from '../testing/postgres/local-session.ts'
import { RandomCalls } from '../testing/postgres/random-calls.ts'
import { startReferenceServer } from '../testing/postgres/reference-server.ts'
import {
  functionsCalled,
  GOLDEN_POSTGRES_CALLS,
  goldenCalls,
  goldenLine,
  goldenPostgresFunctions,
} from '../testing/sql/golden-calls.ts'

const CALLS_PER_FUNCTION = 3
const MAX_LINE_LENGTH = 500
/** The outcome that stands for NULL. */
const NULL = '00'
const NEWEST = { ...POSTGRES, clusterVersion: ENGINE_LEVEL }

const lines = goldenCalls(GOLDEN_POSTGRES_CALLS).map((call) =>
  call.encoded === '' ? goldenLine(call.text, NEWEST) : Object.values(call).join('\t'),
)
const numbersOf = (line: string): number[] => functionsCalled(line.split('\t')[1] ?? '')
const outermost = lines.map((line) => numbersOf(line)[0])

function consider(line: string): void {
  const numbers = numbersOf(line)
  const callee = goldenPostgresFunctions.find(({ number }) => number === numbers[0])
  if (callee === undefined || !numbers.every((number) => functionOf(number).isFrozen)) return
  // One function serves all casts.
  const wanted = callee.name === 'cast' ? 40 * CALLS_PER_FUNCTION : CALLS_PER_FUNCTION
  if (outermost.filter((number) => number === callee.number).length >= wanted) return
  if (line.length > MAX_LINE_LENGTH || line.endsWith(`\t${NULL}`) || lines.includes(line)) return
  lines.push(line)
  outermost.push(callee.number)
}

const server = must(await startReferenceServer(), 'installation of PostgreSQL')
try {
  await server.withDatabase(async (client) => {
    await client.query("SET statement_timeout = '200ms'")
    const calls = new RandomCalls(new SeededRandom(lines.length), client, new LocalSession())
    for (let left = Number(process.argv[2] ?? 10_000); left > 0; left--) {
      const { expression, isConfirmed } = await calls.next()
      if (isConfirmed && !/SELECT|current_|"age"/.test(expression)) consider(goldenLine(expression, NEWEST))
    }
  })
} finally {
  server.stop()
}
writeFileSync(new URL(`../../${GOLDEN_POSTGRES_CALLS}`, import.meta.url), `${lines.join('\n')}\n`)
const seen = new Set(lines.flatMap(numbersOf))
for (const { number, name, isFrozen, signatures } of goldenPostgresFunctions)
  if (isFrozen && !seen.has(number))
    process.stdout.write(`missing: ${number} ${name} ${signatures[0]?.text}\n`)
process.exit()
