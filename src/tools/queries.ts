/**
 * Query comparison runner (`npm run tool -- queries [--queries N] [--seed S] [--variants V]`): compares generated
 * queries with PostgreSQL, for the seeds from S on, until N have been compared. It prints its progress, each difference
 * as a reduced script, and how often each rewrite applied. It exits with status 1 if there was a difference.
 */
import { parseArgs } from 'node:util'
import { REWRITES } from '../sql/binder/rewrites.ts'
import { PostgresOracle } from '../testing/sql/oracle.ts'
import { RUN_EVENTS } from '../testing/sql/random-queries/direct-runs.ts'
import { ALL_REWRITES, QueryComparison } from '../testing/sql/random-queries/query-comparison.ts'

const REPORT_MS = 30_000

const { values } = parseArgs({
  options: {
    queries: { type: 'string', default: '200000' },
    variants: { type: 'string', default: 'Infinity' },
    seed: { type: 'string', default: '1' },
  },
})
const oracle = await PostgresOracle.open()
const comparison = new QueryComparison(oracle, { variants: Number(values.variants) })
const { totals } = comparison
let seed = Number(values.seed)
let reportMs = performance.now() + REPORT_MS
while (totals.compared < Number(values.queries)) {
  await comparison.compare(seed++)
  for (const report of totals.reports.splice(0)) console.log(`${report}\n`)
  if (performance.now() < reportMs) continue
  reportMs = performance.now() + REPORT_MS
  printTotals()
}
printRow('Rewrite', 'Turned off', 'Other plan')
for (const name of [...REWRITES, ALL_REWRITES])
  printRow(name, totals.turnedOff.get(name) ?? 0, totals.changedPlans.get(name) ?? 0)
printRow('At run time', 'Queries')
for (const name of Object.keys(RUN_EVENTS)) printRow(name, totals.events.get(name) ?? 0)
printTotals()
await oracle.close()
process.exitCode = totals.different > 0 ? 1 : 0

function printRow(name: string, ...cells: readonly (string | number)[]): void {
  console.log(name.padEnd(30) + cells.map((cell) => `${cell}`.padStart(12)).join(''))
}

function printTotals(): void {
  const { compared, withRows, different, refused } = totals
  const counts = `${compared} queries compared, ${withRows} with rows, ${different} different`
  console.log(`Seeds ${values.seed} to ${seed - 1}: ${counts}, ${refused} refused by PostgreSQL`)
}
