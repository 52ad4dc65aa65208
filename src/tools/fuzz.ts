/**
 * Fuzz runner (`npm run tool -- fuzz [--minutes N] [--seed N]`): fuzzes the RESP and inline parsers, and the Redis and
 * PostgreSQL ports, for the given time. It prints its progress. On a failure it prints the input and exits with 1.
 */
import { parseArgs } from 'node:util'
import { openFixture } from '../testing/frontends/frontend-fixture.ts'
import { ListenerFuzz } from '../testing/fuzz/listener-fuzz.ts'
import { ParserFuzz } from '../testing/fuzz/parser-fuzz.ts'
import { PostgresFuzz } from '../testing/fuzz/postgres-fuzz.ts'

/** Parser cases per socket case. */
const BATCH = 200
const REPORT_MS = 60_000

const { values } = parseArgs({
  options: { minutes: { type: 'string', default: '1' }, seed: { type: 'string', default: '' } },
})
const seed = values.seed === '' ? Date.now() % 1e9 : Number(values.seed)
const endMs = performance.now() + Number(values.minutes) * 60_000
const fixture = await openFixture({ postgresPort: 0 })
const parser = new ParserFuzz(seed)
const listenerFuzz = new ListenerFuzz(fixture, seed)
const postgresFuzz = new PostgresFuzz(fixture, seed)
const baseMiB = rssMiB()
let reportMs = performance.now() + REPORT_MS
console.log(`seed ${seed}, ${values.minutes} minutes`)
while (performance.now() < endMs) {
  for (let i = 0; i < BATCH; i++) parser.step()
  await listenerFuzz.step()
  await postgresFuzz.step()
  if (performance.now() < reportMs) continue
  reportMs += REPORT_MS
  report()
}
await postgresFuzz.finish()
await listenerFuzz.finish()
await fixture.close()
report()

function report(): void {
  const found = `${parser.commands} commands, ${parser.errors} refused`
  console.log(
    `${parser.cases} streams (${found}), ${listenerFuzz.cases + postgresFuzz.cases} connections, RSS ${baseMiB} -> ${rssMiB()} MiB`,
  )
}

function rssMiB(): number {
  return Math.round(process.memoryUsage().rss / 2 ** 20)
}
