/** Tests of the user statements and of the system tables that list users, on a real engine. */

import assert from 'node:assert/strict'
import { pbkdf2Sync } from 'node:crypto'
import { test } from 'node:test'
import type { EditAccount, LoginResult } from '../../api/accounts.ts'
import type { Consistency, LiveAccount } from '../../api/execute.ts'
import { scramKeys } from '../../api/scram.ts'
import type { Account } from '../../engine/accounts/account.ts'
import { FAILURES_MAX } from '../../engine/accounts/commands.ts'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const logIn = (sql: SqlNode, name: string, password: string): Promise<string> =>
  new Promise((resolve) =>
    sql.executor.accounts.logIn(name, Buffer.from(password), sql.options(), ({ kind }) => resolve(kind)),
  )

test('users are made, changed and dropped in the words of KalamDB', async () => {
  const sql = new SqlNode()
  assert.equal(await sql.message("CREATE USER 'ann' WITH PASSWORD 'one' ROLE 'user'"), "User 'ann' created")
  assert.equal(await sql.message("CREATE USER ann WITH PASSWORD 'x'"), "User 'ann' already exists")
  assert.equal(
    await sql.message("CREATE USER IF NOT EXISTS ann WITH PASSWORD 'x'"),
    "User 'ann' already exists",
  )
  assert.equal(await logIn(sql, 'ann', 'one'), 'right')
  assert.equal(await sql.message("ALTER USER ann SET PASSWORD 'two'"), "User 'ann' updated")
  assert.equal(await logIn(sql, 'ann', 'one'), 'wrong')
  assert.equal(await logIn(sql, 'ann', 'two'), 'right')
  assert.equal(await sql.message('DROP USER ann'), "User 'ann' dropped (soft delete)")
  assert.equal(await logIn(sql, 'ann', 'two'), 'wrong')
  assert.equal(await sql.message('DROP USER ann'), "User 'ann' not found")
  assert.equal(await sql.message('DROP USER IF EXISTS ann'), "User 'ann' does not exist")
  assert.equal(await sql.message('ALTER USER ann RESTORE'), "User 'ann' updated")
  assert.equal(await logIn(sql, 'ann', 'two'), 'right')
  await sql.message('DROP USER ann')
  const restore = "UPDATE system.users SET deleted_at = NULL WHERE user_id = 'ann'"
  assert.equal(await sql.message(restore), "User 'ann' updated")
  assert.equal(await logIn(sql, 'ann', 'two'), 'right')
  for (const other of [`${restore} OR role = 'dba'`, restore.replace('deleted_at', 'role')])
    assert.match(await sql.message(other), /syntax error|Cannot update system table/)
})

test('mistakes are named', async () => {
  const sql = new SqlNode()
  const expected = {
    'CREATE USER ann': /PASSWORD .* is required/,
    "CREATE USER ann PASSWORD ''": /must not be empty/,
    "CREATE USER ann PASSWORD 'x' ROLE king": /Unknown role 'king'/,
    "CREATE USER 'a b' PASSWORD 'x'": /cannot contain spaces/,
    "CREATE USER root PASSWORD 'x'": /--password/,
    "CREATE USER ann WITH OAUTH '{}'": /expected \{"issuer"/,
    'CREATE USER ann WITH OAUTH \'{"provider": "google", "subject": "1"}\'': /expected \{"issuer"/,
    'CREATE USER ann WITH OIDC \'{"issuer": "https://a.example"}\'': /subject must be/,
    'CREATE USER ann WITH OIDC \'{"issuer": "https://a.example", "subject": "1"}\' PASSWORD \'x\'':
      /cannot have a password/,
    "ALTER USER ann WITH OIDC '{}'": /only CREATE USER/,
    "ALTER USER root SET PASSWORD 'x'": /--password/,
    'ALTER USER ann': /end of input/,
    "ALTER USER ghost SET ROLE 'dba'": /User 'ghost' not found/,
  }
  for (const [text, pattern] of Object.entries(expected)) assert.match(await sql.message(text), pattern, text)
})

test('who may change whom', async () => {
  const sql = new SqlNode()
  await sql.rows(`CREATE USER ann PASSWORD 'x'; CREATE USER dan PASSWORD 'x' ROLE admin;
    CREATE USER sam PASSWORD 'x' ROLE service; CREATE USER sys PASSWORD 'x' ROLE system`)
  const [ann, dan, sam] = await Promise.all(['ann', 'dan', 'sam'].map((name) => sql.principalOf(name)))
  const admin = /Admin privileges \(DBA or System role\) required for user operations/
  for (const principal of [ann, sam]) {
    assert.match(await sql.message("CREATE USER eve PASSWORD 'x'", principal), admin)
    assert.match(await sql.message('DROP USER dan', principal), admin)
    assert.match(await sql.message("ALTER USER dan SET PASSWORD 'y'", principal), admin)
    assert.match(await sql.message(`ALTER USER ${principal?.name} SET ROLE 'system'`, principal), admin)
  }
  assert.equal(await sql.message("ALTER USER ann SET PASSWORD 'y'", ann), "User 'ann' updated")
  assert.equal(await sql.message("ALTER USER ann SET ROLE 'service'", dan), "User 'ann' updated")
  assert.equal(await sql.message("ALTER USER ann SET ROLE 'system'", dan), 'DBA cannot grant System role')
  assert.equal(
    await sql.message("CREATE USER eve PASSWORD 'x' ROLE system", dan),
    'DBA cannot grant System role',
  )
  for (const text of ['DROP USER sys', "ALTER USER sys SET PASSWORD 'y'"])
    assert.equal(await sql.message(text, dan), 'DBA cannot change users with the System role')
})

test('whoever gets a dropped name is somebody else', async () => {
  const sql = new SqlNode()
  await sql.rows("CREATE USER ann PASSWORD 'x'")
  const ann = await sql.principalOf('ann')
  await sql.rows("DROP USER ann; CREATE USER ann PASSWORD 'x'")
  const other = await sql.principalOf('ann')
  assert.equal(await sql.message('SELECT 1', ann), 'UNAUTHENTICATED')
  assert.deepEqual(await sql.rowsAs(other, 'SELECT 1'), [[1]])
  assert.match(await sql.message('ALTER USER ann RESTORE'), /not dropped/)
})

test('who was dropped for good cannot be restored, and everybody may have his name', async () => {
  const sql = new SqlNode()
  await sql.rows("CREATE USER ann PASSWORD 'x'; DROP USER ann")
  assert.equal(await sql.message('ALTER USER ann RESTORE'), "User 'ann' updated")
  await sql.rows('DROP USER ann')
  assert.equal(await sql.message('DROP USER ann PURGE'), "User 'ann' dropped (permanently)")
  assert.equal(await sql.message('ALTER USER ann RESTORE'), "User 'ann': the user was dropped permanently")
  assert.equal(await sql.message('DROP USER ann PURGE'), "User 'ann' not found")
  assert.equal(await sql.message("CREATE USER ann PASSWORD 'y'"), "User 'ann' created")
  assert.equal(await sql.message('DROP USER ann PURGE'), "User 'ann' dropped (permanently)")
  assert.deepEqual(
    await sql.rows("SELECT details, times FROM system.audit_log WHERE action = 'DROP_USER'"),
    [[null], [null], ['purge'], ['purge']].map((row) => [...row, 1]),
  )
})

test('an admin has all rights to keys, and loses them with his role', async () => {
  const sql = new SqlNode()
  await sql.rows("CREATE USER dan PASSWORD 'x' ROLE dba; CREATE USER ann PASSWORD 'x'")
  const acl = async (name: string): Promise<string | undefined> =>
    (await sql.principalOf(name)).account?.now?.acl
  assert.deepEqual([await acl('dan'), await acl('ann')], ['~* &* +@all', ''])
  await sql.rows("ALTER USER dan SET ROLE user; ALTER USER ann SET ROLE 'dba'")
  assert.deepEqual([await acl('dan'), await acl('ann')], ['', '~* &* +@all'])
  // This holds even after ACL SETUSER has changed their privileges.
  for (const [name, rules] of Object.entries({ dan: '~cart:* +get', ann: '~* +@all -flushall' })) {
    const edit: EditAccount = (before) => ({ account: { ...(before as Account), acl: rules } })
    await new Promise((resolve) => sql.executor.accounts.change(name, edit, sql.options(), resolve))
  }
  await sql.rows("ALTER USER dan SET ROLE dba; ALTER USER ann SET ROLE 'service'")
  assert.deepEqual([await acl('dan'), await acl('ann')], ['~* &* +@all', ''])
})

test('whoever makes a user while root is open to all is told', async () => {
  const sql = new SqlNode()
  const { results } = await sql.answer("CREATE USER ann PASSWORD 'x'", [], {}, { isRootOpen: true })
  const [result] = results
  assert.ok(result?.kind === 'done')
  assert.match(result.message, /^User 'ann' created; warning: root has no password/)
})

test('the tables of the system show users and what was done, and no password', async () => {
  const sql = new SqlNode()
  await sql.rows(
    "CREATE USER ann PASSWORD 'secret1' EMAIL 'ann@x'; CREATE USER bob PASSWORD 'x'; DROP USER bob",
  )
  const users = 'SELECT user_id, role, email, password_hash, deleted_at IS NULL FROM system.users'
  assert.deepEqual(await sql.rows(users), [
    ['root', 'system', null, '***', true],
    ['ann', 'user', 'ann@x', '***', true],
    ['bob', 'user', null, '***', false],
  ])
  assert.deepEqual(await sql.rows('SELECT COUNT(*) FROM system.users'), [[3]])
  await sql.answer(
    "ALTER USER ann SET PASSWORD 'secret2'; CREATE TABLE t (id INT PRIMARY KEY)",
    [],
    {},
    { address: '::1' },
  )
  const log =
    'SELECT action, actor_user_id, target, subject_user_id, details, ip_address FROM system.audit_log'
  assert.deepEqual(await sql.rows(`${log} WHERE target <> 'bob'`), [
    ['CREATE_USER', 'root', 'ann', 'ann', 'password [REDACTED], email ann@x', null],
    ['ALTER_USER', 'root', 'ann', 'ann', 'password [REDACTED]', '::1'],
    ['CREATE_TABLE', 'root', 'default.t', null, null, '::1'],
  ])
})

test('in postgres, a SCRAM verifier is stored as the verifier of its password', async () => {
  const rules = { minPasswordLength: 0, maxPasswordLength: 0, enforcePasswordComplexity: false }
  const sql = new SqlNode({ passwordRules: () => rules })
  const salt = Buffer.alloc(16, 7)
  const { storedKey, serverKey } = scramKeys(pbkdf2Sync('two', salt, 1, 32, 'sha256'))
  const keys = `${storedKey.toString('base64')}:${serverKey.toString('base64')}`
  const verifier = `SCRAM-SHA-256$1:${salt.toString('base64')}$${keys}`
  const set = async (text: string): Promise<string> => {
    const { error } = await sql.answer(`ALTER USER ann PASSWORD '${text}'`, [], {}, { dialect: 'postgres' })
    return error?.kind === 'sql' ? error.failure.message : (error?.code ?? '')
  }
  await sql.rows(`CREATE USER ann PASSWORD '${verifier}'`)
  assert.equal(await logIn(sql, 'ann', verifier), 'right')
  assert.equal(await set(verifier.slice(0, -4)), '')
  assert.equal(await logIn(sql, 'ann', verifier.slice(0, -4)), 'right')
  assert.equal(await set(verifier), '')
  assert.equal(await logIn(sql, 'ann', verifier), 'wrong')

  for (const iterations of [0, -1, limits.scramIterations + 1, 2 ** 32 + 4096])
    assert.match(await set(verifier.replace('1:', `${iterations}:`)), /limit scramIterations/)
  assert.match(await set(`SCRAM-SHA-256$4096:c2FsdA==$${keys}`), /salt .* has 4 bytes/)
  assert.match(await set(`md5${'0a'.repeat(16)}`), /MD5 passwords are not supported/)
  rules.minPasswordLength = 8
  assert.match(await set(verifier), /rules cannot be checked for a SCRAM verifier/)
  assert.equal(await logIn(sql, 'ann', 'two'), 'right')
})

async function run(sql: SqlNode, dialect: 'classic' | 'postgres', text: string): Promise<void> {
  assert.equal((await sql.answer(text, [], {}, { dialect })).error, null, text)
}

async function connect(sql: SqlNode, password: string, consistency: Consistency): Promise<LiveAccount> {
  const login = await new Promise<LoginResult>((resolve) =>
    sql.executor.accounts.logIn('app', Buffer.from(password), sql.options({ consistency }), resolve),
  )
  assert.ok(login.kind === 'right')
  return login.account
}

async function isLockedByGuesses(sql: SqlNode): Promise<boolean> {
  for (let i = 0; i < FAILURES_MAX; i++) await logIn(sql, 'app', 'guess')
  return (await logIn(sql, 'app', 'one')) === 'locked'
}

test("PostgreSQL's accounts have no lockout, and KalamDB's keep theirs until it is turned off", async () => {
  const cases: ['classic' | 'postgres', string, boolean][] = [
    ['postgres', "CREATE USER app PASSWORD 'one'", false],
    ['postgres', "CREATE USER app PASSWORD 'one' ROLE dba", false],
    ['postgres', "CREATE USER app CREATEDB PASSWORD 'one'", false],
    ['postgres', "CREATE ROLE app; ALTER ROLE app LOGIN PASSWORD 'one'", false],
    ['postgres', "CREATE ROLE app LOGIN PASSWORD 'one'; ALTER USER app SET ROLE service", false],
    ['postgres', "CREATE USER app PASSWORD 'one' LOCKOUT ON", true],
    ['postgres', "CREATE ROLE app LOGIN PASSWORD 'one'; ALTER USER app SET LOCKOUT ON", true],
    ['classic', "CREATE USER app PASSWORD 'one'", true],
    ['classic', "CREATE USER app PASSWORD 'one'; ALTER USER app SET LOCKOUT OFF", false],
  ]
  for (const [dialect, texts, isLocked] of cases) {
    const sql = new SqlNode()
    for (const text of texts.split('; ')) await run(sql, dialect, text)
    assert.equal(await isLockedByGuesses(sql), isLocked, texts)
    assert.deepEqual(await sql.rows("SELECT lockout FROM system.users WHERE user_id = 'app'"), [[isLocked]])
    const own = await sql.message('ALTER USER app SET LOCKOUT OFF', await sql.principalOf('app'))
    assert.equal(/updated/.test(own), texts.includes('dba'), own)
  }
})

test('without a lockout, a connection outlasts its password, but not a pause of its account', async () => {
  const sql = new SqlNode()
  await run(sql, 'postgres', "CREATE USER app PASSWORD 'one'")
  const [connection, request] = [
    await connect(sql, 'one', 'linearizable'),
    await connect(sql, 'one', 'stale'),
  ]
  await run(sql, 'postgres', "ALTER USER app PASSWORD 'two'")
  assert.deepEqual([connection.now?.name, request.now], ['app', null])
  assert.equal(await logIn(sql, 'app', 'one'), 'wrong')
  // A follower can apply both before it looks at its connections.
  await run(sql, 'postgres', 'ALTER ROLE app NOLOGIN')
  await run(sql, 'postgres', 'ALTER ROLE app LOGIN')
  assert.equal(connection.now, null)
  const next = await connect(sql, 'two', 'linearizable')
  await run(sql, 'postgres', "ALTER USER app SET PASSWORD 'three' SET LOCKOUT ON")
  assert.equal(next.now, null)
})

test('before cluster version 19 no lockout is recorded, and only accounts of CREATE ROLE go without', async () => {
  for (const [text, isLocked] of [
    ["CREATE USER app PASSWORD 'one'", true],
    ["CREATE ROLE app LOGIN PASSWORD 'one'", false],
  ] as const) {
    const sql = new SqlNode({ engineLevel: RELEASE_19_LEVEL - 1 })
    await run(sql, 'postgres', text)
    assert.equal((await sql.principalOf('app')).account?.now?.lockout, undefined)
    assert.equal(await isLockedByGuesses(sql), isLocked, text)
    assert.match(await sql.message('ALTER USER app SET LOCKOUT OFF'), /UPGRADING|upgrad/)
  }
})
