/** `npm run tool -- postgres-calls [count] [seed] [topic pattern]`: compares random expressions with PostgreSQL. */

import { must } from '../lib/assert.ts'
import { SeededRandom } from '../lib/random.ts'
import { LocalSession } from '../testing/postgres/local-session.ts'
import { RandomCalls } from '../testing/postgres/random-calls.ts'
import { startReferenceServer } from '../testing/postgres/reference-server.ts'

const [count = '100000', seed = '1', topics = '.'] = process.argv.slice(2)
/** The shortest examples are shown for each kind of difference and topic. */
const EXAMPLES = 2

const server = must(await startReferenceServer(), 'installation of PostgreSQL')
const groups = new Map<string, string[]>()
try {
  await server.withDatabase(async (client) => {
    await client.query("SET statement_timeout = '200ms'")
    const calls = new RandomCalls(new SeededRandom(Number(seed)), client, new LocalSession())
    for (let left = Number(count); left > 0; left--) {
      const { topic, difference } = await calls.next(new RegExp(topics))
      const group = `${difference?.kind} ${topic}`
      if (difference !== null) groups.set(group, [...(groups.get(group) ?? []), difference.text])
    }
  })
} finally {
  server.stop()
}
for (const [group, texts] of [...groups].sort()) {
  const shortest = texts.sort((a, b) => a.length - b.length).slice(0, EXAMPLES)
  process.stdout.write(`== ${group}: ${texts.length}\n${shortest.join('\n')}\n`)
}
process.stdout.write(`${[...groups.values()].flat().length} of ${count} expressions differ\n`)
process.exit(groups.size === 0 ? 0 : 1)
