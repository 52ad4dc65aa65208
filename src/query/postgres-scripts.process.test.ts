/** The answers in postgres/scripts/ are those of a real PostgreSQL server. */
import { readFileSync } from 'node:fs'
import { SeededRandom } from '../lib/random.ts'
import { extendedTest as test } from '../testing/extended.ts'
import { EVERY_TYPE, recordedAnswers } from '../testing/postgres/every-type.ts'
import { LocalSession } from '../testing/postgres/local-session.ts'
import { RandomCalls } from '../testing/postgres/random-calls.ts'
import { startReferenceServer } from '../testing/postgres/reference-server.ts'
import { ctypeOf, scriptDifferences, scriptNames, scriptsFor } from '../testing/postgres/scripts.ts'

test('PostgreSQL gives the recorded answers', async (t) => {
  const server = await startReferenceServer()
  if (server === null) return t.skip('PostgreSQL is not installed')
  t.after(() => server.stop())
  const differences: string[] = []
  for (const name of await server.withDatabase((client) => scriptsFor(client))) {
    const found = await server.withDatabase(
      (client) => scriptDifferences(name, client, 'postgres'),
      ctypeOf(name),
    )
    differences.push(...found.map((difference) => `${name}: ${difference}`))
  }
  server.assertNoDifference(differences.join('\n'))

  await t.test('and the recorded answers for every type', async () => {
    const recorded = readFileSync(EVERY_TYPE, 'utf8').split('\n')
    const found = (await server.withDatabase(recordedAnswers)).split('\n')
    server.assertNoDifference(found.find((line, at) => line !== recorded[at]) ?? null)
  })

  await t.test('P1: and the same answers as ours to random calls of every function, operator and cast', () =>
    server.withDatabase(async (client) => {
      await client.query("SET statement_timeout = '1s'")
      const calls = new RandomCalls(new SeededRandom(1), client, new LocalSession())
      for (let left = 1_500; left > 0; left--) {
        const { difference } = await calls.next()
        server.assertNoDifference(difference?.kind === 'result' ? difference.text : null)
      }
    }),
  )
})

test('PostgreSQL 18 gives the recorded answers', async (t) => {
  const server = await startReferenceServer(18)
  if (server === null) return t.skip('PostgreSQL 18 is not installed')
  t.after(() => server.stop())
  for (const name of scriptNames(18)) {
    const found = await server.withDatabase((client) => scriptDifferences(name, client, 'postgres'))
    server.assertNoDifference(found.map((difference) => `${name}: ${difference}`).join('\n'))
  }

  await t.test('and the same answers as ours to random expressions of SQL/JSON', () =>
    server.withDatabase(async (client) => {
      const calls = new RandomCalls(new SeededRandom(1), client, new LocalSession())
      for (let left = 500; left > 0; left--) {
        const { difference } = await calls.next(/^sql\/json/)
        server.assertNoDifference(difference?.kind === 'result' ? difference.text : null)
      }
    }),
  )
})
