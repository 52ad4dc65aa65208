/** `npm run tool -- postgres-interleavings [count] [first seed] [level]`: compares transactions with PostgreSQL. */

import { must } from '../lib/assert.ts'
import { interleavingDifference } from '../testing/postgres/random-interleavings.ts'
import { startReferenceServer } from '../testing/postgres/reference-server.ts'

const [count = '100', first = '1', level = ''] = process.argv.slice(2)
const server = must(await startReferenceServer(), 'installation of PostgreSQL')
let differing = 0
try {
  for (const isolation of ['read committed', 'repeatable read', 'serializable'] as const) {
    if (!isolation.includes(level)) continue
    const before = differing
    for (let seed = Number(first); seed < Number(first) + Number(count); seed++) {
      const difference = await interleavingDifference(server, seed, isolation)
      if (difference === null) continue
      differing++
      process.stdout.write(`${difference}\n\n`)
    }
    process.stdout.write(`${isolation}: ${differing - before} of ${count} interleavings differ\n`)
  }
} finally {
  server.stop()
}
process.exit(differing === 0 ? 0 : 1)
