/** The privileges, versions and limits of extensions. postgres/scripts/extensions.sql has PostgreSQL's answers. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { SchemaDdl } from '../../sql/printer/object-ddl.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import type { BcryptSpec } from '../runtime/bcrypt-job.ts'
import { NodeCrypto } from '../runtime/node-crypto.ts'

/** The function returns the rows as text, or the error. */
function connect(...options: ConstructorParameters<typeof LocalSession>): (text: string) => Promise<string> {
  const session = new LocalSession(...options)
  return async (text) => {
    const answer = await session.query(text)
    return 'error' in answer ? `${answer.error.C} ${answer.error.M}` : answer.rows.join('\n')
  }
}

test('F22: the error for an unknown extension lists them all', async () => {
  const node = new SqlNode()
  const hintOf = async (text: string): Promise<string> => {
    const { error } = await node.answer(text, [], {}, { dialect: 'postgres' })
    return error?.kind === 'sql' ? `${error.failure.values.at(-1)}` : ''
  }
  assert.match(await hintOf('CREATE EXTENSION bloom'), /btree_gin, btree_gist, citext, .*, vector/)
  assert.match(await hintOf("SELECT digest('a', 'md5')"), /CREATE EXTENSION pgcrypto/)
})

test("F22: uuid-ossp is listed while a definition uses it, but not for an application's own function", async () => {
  const run = connect()
  const listed = "SELECT count(*) FROM pg_extension WHERE extname = 'uuid-ossp'"
  await run('CREATE FUNCTION uuid_nil() RETURNS int RETURN 0; CREATE VIEW v AS SELECT uuid_nil()')
  assert.equal(await run(listed), '0')
  await run('CREATE TABLE t (id uuid CHECK (id <> uuid_ns_url()))')
  assert.equal(await run(listed), '1')
})

test('F22: CREATE EXTENSION succeeds without a record where uuid-ossp cannot be recorded', async () => {
  const node = new SqlNode({ engineLevel: RELEASE_19_LEVEL - 1 })
  const [root, user] = [connect(node), connect(node, { principal: new TestAccount('ann', 'user').principal })]
  const create = 'CREATE EXTENSION "uuid-ossp"'
  const listed = "SELECT count(*) FROM pg_extension WHERE extname = 'uuid-ossp'"
  assert.equal(await root(create), '')
  node.executor.engine.raiseLevel(RELEASE_19_LEVEL)
  assert.equal(await user(create), '')
  assert.equal(await root(`${create} SCHEMA pg_catalog; DROP EXTENSION "uuid-ossp"; ${listed}`), '0')
  assert.equal(await root(`${create}; ${listed}`), '1')
  const exported = [...new SchemaDdl(node.executor.engine.tables.definitions).objects()]
  const statements = exported.flatMap((object) => object.statements).join('; ')
  assert.equal(await connect()(`${statements}; ${listed}`), '1')
})

test('F22: a service creates an extension, but can neither drop it nor overload its functions', async () => {
  const node = new SqlNode()
  const user = connect(node, { principal: new TestAccount('ann', 'user').principal })
  const service = connect(node, { principal: new TestAccount('app', 'service').principal })
  assert.equal(await user('DROP EXTENSION IF EXISTS pgcrypto'), '')
  assert.match(await user('CREATE EXTENSION pgcrypto'), /^42501/)
  assert.equal(await service('CREATE EXTENSION pgcrypto'), '')
  assert.equal(await user('SELECT length(gen_random_bytes(3))'), '3')
  assert.match(await service('DROP EXTENSION pgcrypto'), /^42501/)
  assert.match(
    await service("CREATE FUNCTION crypt(varchar, text) RETURNS text RETURN ''"),
    /^42501 .* extension/,
  )
})

test('F22: IF NOT EXISTS does not mistake an extension or a type for a relation', async () => {
  const root = connect(new SqlNode())
  await root(
    'CREATE EXTENSION unaccent; CREATE EXTENSION citext; CREATE DOMAIN d int; CREATE TABLE t (a int)',
  )
  for (const form of [
    'TABLE IF NOT EXISTS ? (a int)',
    'SEQUENCE IF NOT EXISTS ?',
    'INDEX IF NOT EXISTS ? ON t (a)',
  ])
    for (const [name, state] of Object.entries({ unaccent: '0A000', citext: '42710', d: '42710', t: '' }))
      assert.equal((await root(`CREATE ${form.replace('?', name)}`)).slice(0, 5), state, form)
})

test('F22: a call that would take too long is refused', async () => {
  const root = connect(new SqlNode())
  await root('CREATE EXTENSION pgcrypto; CREATE EXTENSION pg_trgm')
  for (const call of [
    "crypt('a', gen_salt('bf', 15))",
    "word_similarity('ab x', repeat('ab ', 20000))",
    'normalize(repeat(chr(769) || chr(803), 10000))',
    'normalize(repeat(chr(233) || chr(888), 300000))',
  ])
    assert.match(await root(`SELECT ${call}`), /^54000/)
})

test('F22: bcrypt hashes run one at a time, accounts take turns, and an abandoned hash is skipped', () => {
  const started: string[] = []
  const running: (() => void)[] = []
  const crypto = new NodeCrypto(new SeededRandom(1), {
    run(spec, done) {
      started.push((spec as BcryptSpec).password)
      assert.equal(
        running.push(() => done(null, 'hash')),
        1,
      )
      return { cancel() {} }
    },
  })
  const calls = ['a1', 'a2', 'a3', 'b1'].map((password) =>
    crypto
      .accessOf(new TestAccount(password.charAt(0), 'user').principal)
      .bcrypt({ ready() {} }, password, ''),
  )
  for (const call of calls) call.next()
  calls[1]?.return('')
  while (running.length > 0) running.pop()?.()
  assert.deepEqual(started, ['a1', 'b1', 'a3'])
  assert.equal(calls[2]?.next().value, 'hash')
})
