/** Owners that do not exist or cannot be dropped, and what other roles may create and see. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Account, newAccount } from '../../engine/accounts/account.ts'
import { duePurgesRange } from '../../engine/accounts/user-purge.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { fromByteString } from '../../lib/bytes.ts'
import { RoleNode } from '../../testing/queries/role-node.ts'
import type { SqlNode } from '../../testing/queries/sql-node.ts'

const USER = "PASSWORD 'tea-for-two'"
const OWNER = "SELECT tableowner FROM pg_tables WHERE tablename = 't'"

test('F25: root takes the place of a missing postgres, and a service cannot pretend to give a view away', async () => {
  const roles = await new RoleNode().run(
    'root',
    'CREATE ROLE app LOGIN',
    `CREATE USER svc ${USER} ROLE service`,
  )
  await roles.run('root', 'CREATE DATABASE shop OWNER postgres', 'CREATE SCHEMA s AUTHORIZATION postgres')
  await roles.run(
    'root',
    'GRANT CONNECT ON DATABASE kvorum TO app',
    'CREATE TABLE t (id int); ALTER TABLE t OWNER TO app',
  )
  await roles.run('app', 'ALTER TABLE t OWNER TO postgres')
  assert.match(roles.noticesOf('app').join(), /owner is unchanged/)
  assert.equal(await roles.ask('root', OWNER), 'app')
  assert.equal(await roles.ask('root', `ALTER TABLE t OWNER TO postgres; ${OWNER}`), 'root')
  await roles.run(
    'svc',
    'CREATE VIEW v AS TABLE t',
    'ALTER VIEW v OWNER TO svc',
    'ALTER VIEW v OWNER TO postgres',
  )
  for (const [who, text, state] of [
    ['svc', 'ALTER VIEW v OWNER TO app', '42501'],
    ['svc', 'ALTER TABLE t ADD n int, OWNER TO app', '42501'],
    ['svc', 'ALTER VIEW v OWNER TO nobody', '42704'],
    ['root', 'CREATE DATABASE other OWNER nobody', '42704'],
    ['root', 'ALTER VIEW v OWNER TO pg_read_all_data', '0A000'],
  ] as const)
    assert.match(await roles.ask(who, text), new RegExp(`^ERROR ${state}`), text)
  const { error } = await roles.node.answer(
    'ALTER TABLE t ADD m int, OWNER TO app',
    [],
    {},
    { dialect: 'postgres' },
  )
  assert.deepEqual([error, await roles.ask('root', OWNER)], [null, 'app'])
})

test('F24: every form of DROP USER refuses an owner in postgres, and classic removes only the login', async () => {
  const roles = await new RoleNode().run('root', `CREATE USER ann ${USER}`, `CREATE USER bob ${USER}`)
  await roles.run('root', 'CREATE TABLE t (id int); ALTER TABLE t OWNER TO ann; GRANT SELECT ON t TO bob')
  for (const name of ['ann', "'ann'", 'IF EXISTS ann PURGE', 'bob, ann'])
    assert.match(await roles.ask('root', `DROP USER ${name}`), /^ERROR 2BP01/, name)
  const listed = (): Promise<string> =>
    roles.ask('root', "SELECT rolname, rolcanlogin FROM pg_roles WHERE rolname ~ '^(ann|bob)' ORDER BY 1")
  assert.equal(await listed(), 'ann|t, bob|t')
  await roles.run('root', 'REVOKE SELECT ON t FROM bob')
  await roles.node.rows('DROP USER ann; DROP USER bob')
  assert.equal(await listed(), 'ann|f')
  await roles.node.rows(`CREATE USER ann ${USER}; CREATE USER bob ${USER}`)
  assert.match(await listed(), /^ann\|t, ann \(dropped \d+\)\|f, bob\|t$/)
  // A dump of its grants must not name the new account either.
  assert.match(await roles.ask('root', 'SELECT tableowner FROM pg_tables WHERE tablename = $$t$$'), /dropped/)
  await roles.node.rows('DROP USER bob PURGE')
  assert.equal(roles.node.executor.engine.tables.definitions.role('bob'), null)
})

test("F27: a USER table needs CREATE in a schema that is under PostgreSQL's privileges", async () => {
  const roles = await new RoleNode().run('root', 'CREATE ROLE app LOGIN', `CREATE USER ann ${USER}`)
  await roles.node.rows('CREATE NAMESPACE chat')
  await roles.run(
    'root',
    `GRANT CONNECT ON DATABASE kvorum TO app, ann; CREATE SCHEMA app AUTHORIZATION app; CREATE SCHEMA granted;
    GRANT USAGE ON SCHEMA granted, chat, public TO app`,
  )
  const ann = await roles.node.principalOf('ann')
  for (const schema of ['app', 'granted']) {
    const create = `CREATE TABLE ${schema}.doc (id int PRIMARY KEY) WITH (TYPE = 'USER')`
    assert.match(await roles.ask('ann', create), /^ERROR 42501 permission denied for schema/)
    for (const text of [
      create,
      `CREATE STREAM TABLE ${schema}.log (id int PRIMARY KEY) WITH (TTL_SECONDS = 9)`,
    ])
      assert.match(await roles.node.message(text, ann), /permission denied for schema/, text)
    await roles.run('root', `GRANT CREATE ON SCHEMA ${schema} TO ann`)
    assert.equal(await roles.ask('ann', create), 'CREATE TABLE')
  }
  for (const schema of ['chat', 'public'])
    await roles.run('ann', `CREATE TABLE ${schema}.doc (id int PRIMARY KEY) WITH (TYPE = 'USER')`)
})

test('F29: a failed schema change shows no value that FORCE ROW LEVEL SECURITY hides', async () => {
  const roles = await new RoleNode().run('root', 'CREATE ROLE app LOGIN', 'CREATE DATABASE shop OWNER app')
  await roles.run(
    'app@shop',
    `CREATE TABLE t (id text PRIMARY KEY, v text); INSERT INTO t VALUES ('secret1', 'secret'), ('secret2', 'secret');
    CREATE TABLE parent (v text PRIMARY KEY); CREATE FUNCTION same(v text) RETURNS text IMMUTABLE RETURN v;
    ALTER TABLE t ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY`,
  )
  const principal = await roles.node.principalOf('app')
  const failure = async (text: string, isOwner: boolean): Promise<string> => {
    const request = { dialect: 'postgres', database: 'shop' } as const
    const { error } = await roles.node.answer(text, [], isOwner ? { principal } : {}, request)
    assert.ok(error?.kind === 'sql', text)
    const { form, message, values, cause } = error.failure
    return JSON.stringify([form.state, message, values, cause?.values])
  }
  for (const [change, state] of [
    ['CREATE UNIQUE INDEX ON t (v)', '23505'],
    ['CREATE UNIQUE INDEX ON t (same(v))', '23505'],
    ['ALTER TABLE t ADD UNIQUE (v)', '23505'],
    ['ALTER TABLE t ADD UNIQUE (v) DEFERRABLE', '23505'],
    ['ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (v)', '23505'],
    ['ALTER TABLE t ADD EXCLUDE (v WITH =)', '23P01'],
    ["ALTER TABLE t ADD CHECK (v = '')", '23514'],
    ['ALTER TABLE t ADD FOREIGN KEY (v) REFERENCES parent', '23503'],
    ['ALTER TABLE t ADD CHECK (v::int > 0)', '22P02'],
    ['ALTER TABLE t ADD CHECK (same(v)::int > 0)', '22P02'],
    ['CREATE INDEX ON t ((v::int))', '22P02'],
    ['CREATE INDEX ON t ((same(v)::int))', '22P02'],
    ['ALTER TABLE t ALTER v TYPE int USING v::int', '22P02'],
    ['ALTER TABLE t ADD n int GENERATED ALWAYS AS (v::int) STORED', '22P02'],
  ] as const)
    for (const text of [change, `BEGIN; ${change}; COMMIT`]) {
      const hidden = await failure(text, true)
      assert.ok(hidden.startsWith(`["${state}"`) && !hidden.includes('secret'), `${text}: ${hidden}`)
      if (state === '22P02') assert.match(await failure(text, false), /^\["22P02","[^,]*secret/, text)
    }
})

test('F24: CREATE USER leaves the role of a live or restorable account alone', async (t) => {
  const roles = await new RoleNode().run('root', `CREATE USER ann ${USER}`, 'CREATE TABLE t (id int)')
  const { node } = roles
  await roles.run('root', 'ALTER TABLE t OWNER TO ann')
  await node.rows(`CREATE USER IF NOT EXISTS ann ${USER}; DROP USER ann; ALTER USER ann RESTORE`)
  assert.equal(await roles.ask('root', OWNER), 'ann')
  // The role gets its next login, and a stale read still shows the first.
  const { accounts } = node.executor
  const first = await new Promise<Account | null>((done) => accounts.read('ann', node.options(), done))
  await node.rows('DROP USER ann')
  await roles.run('root', 'ALTER ROLE ann LOGIN')
  const readStale: typeof accounts.read = (_name, _options, done) => done(first, null)
  t.mock.method(accounts, 'read', readStale)
  await node.rows(`CREATE USER IF NOT EXISTS ann ${USER}`)
  assert.equal(await roles.ask('root', OWNER), 'ann')
})

/** Drops ann, and does the work of the leader's job. */
async function purgeAnn(node: SqlNode): Promise<void> {
  await node.rows('DROP USER ann PURGE')
  const { from, to } = duePurgesRange(Number.MAX_SAFE_INTEGER - 1)
  for (const { key } of node.executor.store.range(from, to, 10)) {
    const command = { spec: internalCommands.purgeUser, database: 0, args: [fromByteString(key)] }
    await new Promise((done) => node.executor.execute(command, node.options(), done))
  }
  assert.equal(await new Promise((done) => node.executor.accounts.read('ann', node.options(), done)), null)
}

test('F24: after a purge, only ALTER ROLE gives the role to a new account', async () => {
  const classic = ({ node }: RoleNode) => node.rows(`CREATE USER ann ${USER}`)
  const asSetUser = ({ node }: RoleNode) => {
    const edit = (before: Account | null) => ({ account: newAccount('ann', before) })
    return new Promise((done) => node.executor.accounts.change('ann', edit, node.options(), done))
  }
  for (const isReused of [false, true])
    for (const [create, answer, owner] of [
      [classic, /^ERROR 42501/, /dropped/],
      [(roles: RoleNode) => roles.run('root', 'CREATE ROLE ann LOGIN'), /^ERROR 42501/, /dropped/],
      [asSetUser, /^ERROR 42501/, /^ann/],
      [(roles: RoleNode) => roles.run('root', 'ALTER ROLE ann LOGIN'), /^7$/, /^ann$/],
    ] as const) {
      const roles = new RoleNode()
      if (isReused) await roles.node.rows(`CREATE USER ann ${USER}; DROP USER ann`)
      await classic(roles)
      await roles.run(
        'root',
        'GRANT CONNECT ON DATABASE kvorum TO PUBLIC',
        'CREATE TABLE t AS SELECT 7; ALTER TABLE t OWNER TO ann',
      )
      await purgeAnn(roles.node)
      await create(roles)
      assert.match(await roles.ask('ann', 'TABLE t'), answer, `${create}`)
      assert.match(await roles.ask('root', OWNER), owner, `${create}`)
    }
})

test('F24: ALTER ROLE gives a role its login although the purge of the last one ends meanwhile', async (t) => {
  const roles = await new RoleNode().run(
    'root',
    'CREATE ROLE ann LOGIN',
    'GRANT CONNECT ON DATABASE kvorum TO ann',
    'CREATE TABLE t AS SELECT 7; GRANT SELECT ON t TO ann',
  )
  const { node } = roles
  await node.rows('DROP USER ann')
  const { accounts } = node.executor
  const purgeFirst: typeof accounts.change = (...given) => {
    t.mock.restoreAll()
    void purgeAnn(node).then(() => accounts.change(...given))
  }
  t.mock.method(accounts, 'change', purgeFirst)
  await roles.run('root', 'ALTER ROLE ann LOGIN')
  assert.equal(await roles.ask('ann', 'TABLE t'), '7')
})
