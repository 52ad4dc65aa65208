/**
 * Query comparison runner (`npm run test:queries -- [--queries N] [--seed S]`): compares generated queries with
 * PostgreSQL, for the seeds from S on, until N have been compared. It prints its progress and each difference as a
 * reduced script, and exits with status 1 if there was any.
 */
import { parseArgs } from 'node:util'
import { PostgresOracle } from './sql/oracle.ts'
import { QueryComparison } from './sql/random-queries/query-comparison.ts'

const REPORT_MS = 30_000

const { values } = parseArgs({
  options: {
    queries: { type: 'string', default: '50000' },
    seed: { type: 'string', default: '1' },
  },
})
const oracle = await PostgresOracle.open()
const comparison = new QueryComparison(oracle)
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
printTotals()
await oracle.close()
process.exitCode = totals.different > 0 ? 1 : 0

function printTotals(): void {
  const { compared, withRows, different, refused } = totals
  const counts = `${compared} queries compared, ${withRows} with rows, ${different} different`
  console.log(`Seeds ${values.seed} to ${seed - 1}: ${counts}, ${refused} refused by PostgreSQL`)
}
