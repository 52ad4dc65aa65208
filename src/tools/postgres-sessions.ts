/** `npm run tool -- postgres-sessions transactions|privileges [count] [first seed]`. */

import { must } from '../lib/assert.ts'
import { privilegeDifference } from '../testing/postgres/random-privileges.ts'
import { statementCounts, transactionDifference } from '../testing/postgres/random-transactions.ts'
import { startReferenceServer } from '../testing/postgres/reference-server.ts'

const differenceOf = process.argv[2] === 'privileges' ? privilegeDifference : transactionDifference
const [count = 100, first = 1] = process.argv.slice(3).map(Number)
const server = must(await startReferenceServer(), 'installation of PostgreSQL')
let differing = 0
let seed = first
// An internal error of the node is thrown outside the comparison.
process.on('uncaughtExceptionMonitor', () => {
  process.stdout.write(`Seed ${seed} has crashed:\n`)
  server.stop()
})
try {
  for (; seed < first + count; seed++) {
    const difference = await differenceOf(server, seed)
    if (difference === null) continue
    differing++
    process.stdout.write(`${difference}\n\n`)
  }
} finally {
  server.stop()
}
const { compared, succeeded } = statementCounts
if (compared > 0)
  process.stdout.write(`${compared} statements were compared, of which ${succeeded} succeeded\n`)
process.stdout.write(`${differing} of ${count} seeds differ\n`)
process.exit(differing === 0 ? 0 : 1)
