/** `npm run postgres:transactions -- [count] [first seed]`: compares generated transactions with PostgreSQL. */

import { must } from '../lib/assert.ts'
import { transactionDifference } from './postgres/random-transactions.ts'
import { startReferenceServer } from './postgres/reference-server.ts'

const [count = 100, first = 1] = process.argv.slice(2).map(Number)
const server = must(await startReferenceServer(), 'installation of PostgreSQL')
let differing = 0
try {
  for (let seed = first; seed < first + count; seed++) {
    const difference = await transactionDifference(server, seed)
    if (difference === null) continue
    differing++
    process.stdout.write(`${difference}\n\n`)
  }
} finally {
  server.stop()
}
process.stdout.write(`${differing} of ${count} seeds differ\n`)
process.exit(differing === 0 ? 0 : 1)
