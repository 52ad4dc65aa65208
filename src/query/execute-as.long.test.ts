/** Tests of EXECUTE AS USER: who may impersonate whom, which rows are reached, and what is audited. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Principal, ROOT } from '../api/execute.ts'
import { internalCommands } from '../engine/commands/command-table.ts'
import { must } from '../lib/assert.ts'
import { extendedTest } from '../testing/extended.ts'
import { type RowList, SqlNode } from '../testing/queries/sql-node.ts'

const NAMES = ['alice', 'bob', 'sam', 'sue', 'dan', 'sys'] as const
type Name = (typeof NAMES)[number] | 'root'

async function fixture(): Promise<{
  readonly node: SqlNode
  readonly as: (name: Name, text: string) => Promise<unknown>
}> {
  const node = new SqlNode()
  await node.rows('CREATE USER TABLE notes (id INT PRIMARY KEY, v TEXT)')
  await node.rows(`CREATE TABLE shared (id INT PRIMARY KEY); CREATE USER alice PASSWORD 'x';
    CREATE USER bob PASSWORD 'x'; CREATE USER sam PASSWORD 'x' ROLE service; CREATE USER sue PASSWORD 'x' ROLE service;
    CREATE USER dan PASSWORD 'x' ROLE dba; CREATE USER sys PASSWORD 'x' ROLE system`)
  const principals = new Map<Name, Principal>([['root', ROOT]])
  for (const name of NAMES) {
    const principal = await node.principalOf(name)
    // Holding an account keeps it in the cache.
    must(principal.account, name).hold(() => {})
    principals.set(name, principal)
  }
  const as = async (name: Name, text: string): Promise<unknown> => {
    const { results, users, error } = await node.answer(text, [], {
      principal: must(principals.get(name), name),
    })
    if (error !== null) return error.kind === 'sql' ? error.failure.message : error.code
    const result = must(results.at(-1), 'result')
    const said =
      result.kind === 'rows' ? (result.sink as RowList).rows : result.kind === 'changed' ? result.count : ''
    return [users.at(-1), said]
  }
  return { node, as }
}

test('the rows are those of the other one, and nobody elses', async () => {
  const { node, as } = await fixture()
  assert.deepEqual(
    await as('sam', "EXECUTE AS USER 'alice' (INSERT INTO notes VALUES (1, CURRENT_USER()))"),
    ['alice', 1],
  )
  assert.deepEqual(await as('sam', "INSERT INTO notes VALUES (2, 'b') AS USER 'alice'"), ['alice', 1])
  assert.deepEqual(await as('sam', "UPDATE notes SET v = 'c' WHERE id = 2 AS USER 'alice'"), ['alice', 1])
  assert.deepEqual(await as('sam', 'SELECT id FROM notes'), ['sam', []])
  assert.deepEqual(await as('sam', 'EXECUTE AS alice (SELECT id, v FROM notes)'), [
    'alice',
    [
      [1, 'alice'],
      [2, 'c'],
    ],
  ])
  assert.deepEqual(await as('sam', "DELETE FROM notes AS USER 'alice'"), ['alice', 2])
  // Rows written for a user who does not exist yet are theirs once created. A reused name starts empty.
  assert.deepEqual(await as('sam', "EXECUTE AS USER 'eve' (INSERT INTO notes VALUES (7, 'x'))"), ['eve', 1])
  await node.rows("CREATE USER eve PASSWORD 'x'")
  assert.deepEqual(await as('dan', "EXECUTE AS USER 'eve' (SELECT id FROM notes)"), ['eve', [[7]]])
  await node.rows('DROP USER eve')
  assert.match(String(await as('dan', "EXECUTE AS USER 'eve' (SELECT id FROM notes)")), /was dropped/)
  await node.rows("CREATE USER eve PASSWORD 'x'")
  assert.deepEqual(await as('dan', "EXECUTE AS USER 'eve' (SELECT id FROM notes)"), ['eve', []])
})

test('each may act as those who may no more than he', async () => {
  const { as } = await fixture()
  const allowed: Readonly<Record<Name, readonly Name[]>> = {
    alice: ['alice'],
    bob: ['bob'],
    sam: ['alice', 'bob', 'sam', 'sue'],
    sue: ['alice', 'bob', 'sam', 'sue'],
    dan: ['alice', 'bob', 'sam', 'sue', 'dan'],
    sys: [...NAMES, 'root'],
    root: [...NAMES, 'root'],
  }
  for (const name of [...NAMES, 'root'] as const) {
    for (const other of [...NAMES, 'root'] as const) {
      const said = await as(name, `EXECUTE AS USER '${other}' (SELECT COUNT(*) FROM notes)`)
      if (allowed[name].includes(other)) assert.deepEqual(said, [other, [[0]]], `${name} as ${other}`)
      else assert.match(String(said), /^Role \w+ is not authorized to use AS USER '/, `${name} as ${other}`)
    }
  }
})

extendedTest('one request may name as many as it has statements', async () => {
  const { as } = await fixture()
  const many = (name: string): string => `EXECUTE AS USER '${name}' (SELECT 1);`.repeat(9_000)
  assert.match(String(await as('bob', many('alice'))), /not authorized/)
  assert.deepEqual(
    await as(
      'sam',
      many('alice')
        .slice(0, 10_000 * 3)
        .replace(/[^;]*$/, ''),
    ),
    ['alice', [[1]]],
  )
  assert.deepEqual(await as('bob', many('bob')), ['bob', [[1]]])
})

test('what it may not be is refused before anything is done', async () => {
  const { as } = await fixture()
  const refused: Readonly<Record<string, RegExp>> = {
    "EXECUTE AS USER 'alice' (INSERT INTO shared VALUES (1))":
      /not allowed on SHARED tables \(table 'default:shared'\)/,
    "EXECUTE AS USER 'alice' (SELECT * FROM system.users)": /access system table/,
    "EXECUTE AS USER 'alice' (SELECT 1; SELECT 2)": /syntax error/,
    "EXECUTE AS USER 'alice' SELECT 1": /syntax error/,
    "EXECUTE AS USER 'alice' (ALTER USER alice SET PASSWORD 'y')": /takes|not supported/,
    "EXECUTE AS USER 'alice\x011' (SELECT 1)": /cannot contain spaces or control characters/,
    "EXECUTE AS USER 'sys' (SELECT 1)": /not authorized/,
    "BEGIN; EXECUTE AS USER 'alice' (DELETE FROM notes); COMMIT": /cannot run inside a transaction block/,
  }
  for (const [text, pattern] of Object.entries(refused)) {
    assert.match(String(await as('sam', text)), pattern, text)
    assert.match(String(await as('sam', `INSERT INTO notes VALUES (1, 'x'); ${text}`)), pattern, text)
  }
  assert.deepEqual(await as('sam', 'SELECT COUNT(*) FROM notes'), ['sam', [[0]]])
})

test('the audit log has each, and each that was refused', async () => {
  const { node, as } = await fixture()
  await as('sam', "EXECUTE AS USER 'alice' (INSERT INTO notes VALUES (1, 'secret'))")
  await as('sam', "EXECUTE AS USER 'alice' (SELECT v FROM notes)")
  await as('bob', "EXECUTE AS USER 'alice' (SELECT v FROM notes)")
  await as('bob', `EXECUTE AS USER '${'x'.repeat(100_000)}' (SELECT 1)`)
  const text = `SELECT action, actor_user_id, subject_user_id, target, details, times FROM system.audit_log
    WHERE action LIKE 'EXECUTE%' ORDER BY timestamp`
  const done = ['EXECUTE_AS_USER', 'sam', 'alice', 'user:alice', '{"success":true}', 2]
  const denied = ['EXECUTE_AS_USER_DENIED', 'bob', 'alice', 'user:alice', '{"success":false}', 1]
  const [name, ...others] = ['x'.repeat(128), ...denied.slice(4)]
  const long = ['EXECUTE_AS_USER_DENIED', 'bob', name, `user:${name}`, ...others]
  assert.deepEqual(await node.rows(text), [done, denied, long])
})

test('what was read for a user who is dropped meanwhile is not told', async () => {
  const { node, as } = await fixture()
  const read = "EXECUTE AS USER 'alice' (SELECT v FROM notes)"
  await as('sam', "EXECUTE AS USER 'alice' (INSERT INTO notes VALUES (1, 'x'))")
  const { execute } = node.executor
  const before = (text: string): void => {
    node.executor.execute = (command, options, done) => {
      if (command.spec !== internalCommands.writeRecord)
        return execute.call(node.executor, command, options, done)
      node.executor.execute = execute
      node.rows(text).then(() => execute.call(node.executor, command, options, done), assert.fail)
    }
  }
  before("ALTER USER alice SET EMAIL 'a@x'")
  assert.deepEqual(await as('sam', read), ['alice', [['x']]])
  before('DROP USER alice')
  assert.equal(await as('sam', read), "User 'alice': was dropped")
})
