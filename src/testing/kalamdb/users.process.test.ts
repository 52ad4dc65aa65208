/** KalamDB's cases for row ownership, roles, logins and EXECUTE AS USER. */
import assert from 'node:assert/strict'
import { until } from '../processes/wait.ts'
import { type CaseClient, type CaseStep, casesOn, DENIED, ERROR, OK, PASSWORD } from './case-runner.ts'

const kalamCase = casesOn({ size: 1 })

const [ALICE, BOB, SERVICE, DBA] = [{ as: 'alice' }, { as: 'bob' }, { as: 'svc' }, { as: 'ops' }]
const OWNED: CaseStep = ['CREATE USER TABLE n.t (id INT PRIMARY KEY, v TEXT)']
const ALL = 'SELECT id, v FROM n.t'
const INSERT = "INSERT INTO n.t (id, v) VALUES (1, 'x')"
const shared = (options = ''): CaseStep => [
  `CREATE SHARED TABLE n.t (id INT PRIMARY KEY, v TEXT) ${options}; ${INSERT}`,
]
const createUser = (name: string, role = 'user') =>
  `CREATE USER '${name}' WITH PASSWORD '${PASSWORD}' ROLE '${role}'`

/** Rows of the audit log are written in the background. */
function audited(client: CaseClient, condition: string): Promise<unknown[]> {
  const sql = `SELECT details FROM system.audit_log WHERE ${condition}`
  return until(sql, async () => (await client.rows(sql))[0] ?? null)
}

kalamCase(50, 'each user sees and changes only their own rows', [
  OWNED,
  [INSERT],
  ["INSERT INTO n.t VALUES (1, 'a'), (2, 'b')", OK, ALICE],
  [
    ALL,
    [
      [1, 'a'],
      [2, 'b'],
    ],
    ALICE,
  ],
  ["UPDATE n.t SET v = 'c' WHERE id > 0", /Updated 2 row/, ALICE],
  ['DELETE FROM n.t WHERE id = 1', /Deleted 1 row/, ALICE],
  [ALL, [[1, 'x']]],
])
kalamCase(51, 'keys are unique per user', [
  OWNED,
  [INSERT, OK, ALICE],
  [INSERT, OK, BOB],
  ["UPDATE n.t SET v = 'y' WHERE id = 1", /Updated 1 row/, ALICE],
  [ALL, [[1, 'x']], BOB],
])
kalamCase(52, 'a SHARED table is private by default', [
  shared(),
  [ALL, DENIED, ALICE],
  [ALL, [[1, 'x']], SERVICE],
])
kalamCase(53, 'regular users can only read a public table', [
  shared("WITH (ACCESS_LEVEL = 'PUBLIC')"),
  ["INSERT INTO n.t VALUES (2, 'y')", DENIED, ALICE],
  ["UPDATE n.t SET v = 'y' WHERE id = 1", DENIED, ALICE],
  ['DELETE FROM n.t WHERE id = 1', DENIED, ALICE],
  [ALL, [[1, 'x']], ALICE],
])
kalamCase(54, 'SET ACCESS LEVEL', [
  shared(),
  ['ALTER TABLE n.t SET ACCESS LEVEL public', DENIED, ALICE],
  ['ALTER TABLE n.t SET ACCESS LEVEL public'],
  [ALL, [[1, 'x']], ALICE],
  ['CREATE USER TABLE n.u (id INT PRIMARY KEY)'],
  ['ALTER TABLE n.u SET ACCESS LEVEL public', ERROR],
])
kalamCase(55, 'regular users cannot read system tables', [
  ['SELECT * FROM system.users', DENIED, ALICE],
  ['SELECT 1; SELECT * FROM system.users', DENIED, ALICE],
  ['SELECT (SELECT COUNT(*) FROM system.users)', DENIED, ALICE],
])
kalamCase(56, 'a batch is authorized before it runs', [
  OWNED,
  [`${INSERT}; CREATE NAMESPACE x`, DENIED, ALICE],
  [ALL, [], ALICE],
])
kalamCase(57, 'the roles service and dba', [
  shared(),
  [createUser('u57'), DENIED, SERVICE],
  ['FLUSH TABLE n.t', OK, SERVICE],
  [createUser('u57'), OK, DBA],
])
kalamCase(58, 'statements for administrators', [
  OWNED,
  ['DROP TABLE n.t', DENIED, ALICE],
  ...[`EXPLAIN ${ALL}`, 'SET datafusion.execution.batch_size = 1', 'SHOW ALL', 'SHOW COLUMNS FROM n.t'].map(
    (sql): CaseStep => [sql, /^403 .*Admin privileges/, ALICE],
  ),
])

kalamCase(59, 'a user is created, logs in and is dropped', async (client) => {
  const row = "SELECT role, deleted_at IS NOT NULL FROM system.users WHERE user_id = 'u59'"
  await client.run([createUser('u59')], [row, [['user', false]]])
  assert.equal((await client.login('u59')).status, 200)
  await client.run(["DROP USER 'u59'"], [row, [['user', true]]])
  assert.equal((await client.login('u59')).status, 401)
})
kalamCase(60, 'duplicate and missing users', [
  [createUser('alice'), /^400 .*already exists/],
  ['DROP USER IF EXISTS ghost'],
])
kalamCase(61, 'a failed login does not reveal whether the user exists', async (client) => {
  const [wrong, unknown] = [await client.login('bob', 'wrong'), await client.login('nobody')]
  assert.deepEqual([wrong.status, unknown.status, wrong.text], [401, 401, unknown.text])
})
kalamCase(62, 'missing, unsigned and invalid tokens', async (client) => {
  const claims = (await client.token('root')).split('.')[1]
  const unsigned = `${Buffer.from('{"alg":"none","typ":"JWT"}').toString('base64url')}.${claims}.`
  for (const headers of [{}, { authorization: `Bearer ${unsigned}` }, { authorization: 'Bearer garbage' }])
    assert.equal((await client.post('/v1/api/sql', { headers, body: { sql: 'SELECT 1' } })).status, 401)
})
kalamCase(63, 'nobody raises a role above their own', [
  ["ALTER USER alice SET ROLE 'system'", DENIED, ALICE],
  ["ALTER USER alice SET ROLE 'system'", /^403 .*DBA cannot grant System role/, DBA],
  ["SELECT role FROM system.users WHERE user_id = 'alice'", [['user']]],
])
kalamCase(64, 'a demotion applies to the next request', [
  [createUser('u64', 'dba')],
  ['SELECT COUNT(*) FROM system.users', OK, { as: 'u64' }],
  ["ALTER USER u64 SET ROLE 'user'"],
  ['SELECT COUNT(*) FROM system.users', /^40[13] /, { as: 'u64' }],
])
kalamCase(65, 'only a refresh token is refreshed', async (client) => {
  const tokens = (await client.login('alice')).json()
  const bearer = (token: unknown) => ({ authorization: `Bearer ${token}` })
  const refresh = (token: unknown) => client.post('/v1/api/auth/refresh', { headers: bearer(token) })
  const headers = bearer((await refresh(tokens.refresh_token)).json().access_token)
  const response = await client.post('/v1/api/sql', { headers, body: { sql: 'SELECT CURRENT_USER()' } })
  assert.match(response.text, /"rows":\[\["alice"\]\]/)
  assert.equal((await refresh(tokens.access_token)).status, 401)
})
kalamCase(66, 'logins and password changes are audited', async (client) => {
  await client.run([createUser('u66', 'dba')])
  await client.login('u66')
  await audited(client, "action = 'LOGIN' AND actor_user_id = 'u66'")
  await client.run(["ALTER USER u66 SET PASSWORD 'another secret'"])
  const details = String(await audited(client, "action = 'ALTER_USER' AND target LIKE '%u66%'"))
  assert.match(details, /^(?!.*another secret).*\[REDACTED\]/)
})

kalamCase(67, 'a service writes for a user', [
  OWNED,
  [`EXECUTE AS USER 'alice' (${INSERT})`, /"as_user":"alice"/, SERVICE],
  [ALL, [[1, 'x']], ALICE],
  [ALL, [], SERVICE],
])
kalamCase(68, 'regular users act only as themselves', async (client) => {
  await client.run(
    OWNED,
    [`EXECUTE AS USER 'bob' (${INSERT})`, DENIED, ALICE],
    [ALL, [], BOB],
    [`EXECUTE AS USER 'alice' (${INSERT})`, /Inserted 1 row/, ALICE],
  )
  await audited(client, "action = 'EXECUTE_AS_USER_DENIED' AND actor_user_id = 'alice'")
})
kalamCase(69, 'EXECUTE AS USER refuses SHARED tables', [
  shared(),
  ["EXECUTE AS USER 'alice' (INSERT INTO n.t VALUES (2, 'y'))", /^40[03] .*SHARED/],
  [ALL, [[1, 'x']]],
])
kalamCase(70, 'EXECUTE AS USER takes one statement in parentheses', [
  ["EXECUTE AS USER 'alice' (SELECT 1; SELECT 2)", ERROR],
  ["EXECUTE AS USER 'alice' SELECT 1", ERROR],
])
kalamCase(71, 'rows can be written for a future user', [
  OWNED,
  [`EXECUTE AS USER 'u71' (${INSERT})`, OK, SERVICE],
  [createUser('u71')],
  [ALL, [[1, 'x']], { as: 'u71' }],
])
