/** `npm run tool -- postgres-dumps [schemas] [seed] [name pattern]`: restores the dumps of generated schemas. */

import { SeededRandom } from '../lib/random.ts'
import { callSchema, type DumpStep, generatedSchema, scriptSchema } from '../testing/postgres/dump-cases.ts'
import { roundTrip, withDatabase } from '../testing/postgres/dump-round-trip.ts'
import { LocalSession } from '../testing/postgres/local-session.ts'
import { RandomCalls } from '../testing/postgres/random-calls.ts'
import { scriptNames } from '../testing/postgres/scripts.ts'
import { type TestEndpoint, withPostgres } from '../testing/programs/postgres/servers.ts'
import { GOLDEN_POSTGRES_CALLS, goldenCalls } from '../testing/sql/golden-calls.ts'

const [count = '20', first = '1', pattern = '.'] = process.argv.slice(2)
/** The number of queries or calls in a generated schema. */
const SIZE = 200

/** Unlike the recorded calls, these include aggregates and the functions that are not frozen. */
function randomCalls(seed: number, postgres: TestEndpoint): Promise<string[]> {
  return withDatabase(postgres, async ({ client }) => {
    await client.query("SET statement_timeout = '200ms'")
    const generator = new RandomCalls(new SeededRandom(seed), client, new LocalSession())
    const calls: string[] = []
    while (calls.length < SIZE) {
      const { expression, isConfirmed } = await generator.next()
      if (isConfirmed) calls.push(expression)
    }
    return calls
  })
}

let [compared, failed] = [0, 0]
await withPostgres(async (postgres) => {
  const check = async (name: string, steps: () => DumpStep[] | Promise<DumpStep[]>): Promise<void> => {
    if (!new RegExp(pattern).test(name)) return
    const { relations, differences } = await roundTrip(await steps(), postgres)
    for (const text of differences) process.stdout.write(`== ${name}, ${text}\n`)
    compared += relations
    failed += differences.length
  }
  const recorded = goldenCalls(GOLDEN_POSTGRES_CALLS).map(({ text }) => text)
  for (let at = 0; at < recorded.length; at += SIZE)
    await check(`recorded calls ${at}`, () => callSchema(recorded.slice(at, at + SIZE)))
  for (const name of scriptNames()) await check(name, () => scriptSchema(name))
  for (let seed = Number(first); seed < Number(first) + Number(count); seed++) {
    await check(`queries ${seed}`, () => generatedSchema(seed, SIZE))
    await check(`random calls ${seed}`, async () => callSchema(await randomCalls(seed, postgres)))
  }
})
process.stdout.write(`${failed} differences in ${compared} tables and views\n`)
process.exit(failed === 0 ? 0 : 1)
