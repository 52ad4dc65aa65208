/** KalamDB's cases for three nodes. Reads are linearizable here, so no case waits for replication. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { rowsOf, runSql } from '../clients/sql-request.ts'
import { hasNamespaces, withClusterOnHosts } from '../processes/network-namespaces.ts'
import { until } from '../processes/wait.ts'
import { type CaseStep, casesOn, nextRows, OK, PASSWORD, range, SHARD_FLAGS } from './case-runner.ts'

const kalamCase = casesOn({ size: 3 })

const NODES = [0, 1, 2]
const IDS = 'SELECT id FROM n.t ORDER BY id'
const CREATE: CaseStep = ['CREATE TABLE n.t (id INT PRIMARY KEY, category TEXT)']
const on = (node: number, sql: string): CaseStep => [sql, OK, { node }]
const everywhere = (sql: string, expected: RegExp | unknown[][]) =>
  NODES.map((node): CaseStep => [sql, expected, { node }])
const insert = (node: number, ids: readonly number[]) =>
  on(node, `INSERT INTO n.t VALUES ${ids.map((id) => `(${id}, '${id % 2 === 0 ? 'even' : 'odd'}')`)}`)
const hasIds = (ids: readonly number[]) =>
  everywhere(
    IDS,
    ids.map((id) => [id]),
  )

kalamCase(15, 'the same CREATE TABLE succeeds on every node', [
  ...everywhere("CREATE TABLE n.t (id BIGINT PRIMARY KEY, name TEXT) WITH (TYPE = 'SHARED')", OK),
  ['CREATE TABLE n.t (id BIGINT PRIMARY KEY)', /^400 .*already exists/],
])
kalamCase(113, 'a namespace is visible everywhere', [
  ['CREATE NAMESPACE n113'],
  ...everywhere("SELECT name FROM system.namespaces WHERE name = 'n113'", [['n113']]),
])
kalamCase(114, 'tables and users are the same everywhere', async (client) => {
  await client.run(
    CREATE,
    on(1, 'ALTER TABLE n.t ADD COLUMN extra INT'),
    ...everywhere('SELECT extra FROM n.t', []),
    on(2, 'DROP TABLE n.t'),
    ...everywhere(IDS, /^400 .*not found/),
    [`CREATE USER 'u114' WITH PASSWORD '${PASSWORD}' ROLE 'user'`],
  )
  assert.equal((await client.login('u114', PASSWORD, 2)).status, 200)
})
kalamCase(115, 'a row that one node inserts and flushes is read on the others', async (client) => {
  await client.run(CREATE, insert(2, [1]))
  await client.job('FLUSH TABLE n.t', { node: 2 })
  await client.run(...hasIds([1]))
})
kalamCase(116, 'all nodes return the same rows', async (client) => {
  await client.run(CREATE, insert(0, range(1, 100)), ...everywhere('SELECT COUNT(*) FROM n.t', [['100']]))
  await client.run(
    ...everywhere('SELECT * FROM n.t ORDER BY id', await client.rows('SELECT * FROM n.t ORDER BY id')),
  )
})
kalamCase(117, 'all nodes insert at once', async (client) => {
  await client.run(CREATE)
  await Promise.all(range(1, 30).map((id) => client.run(insert(id % 3, [id]))))
  await client.run(...hasIds(range(1, 30)))
})
kalamCase(118, 'one node changes the rows of another', [
  CREATE,
  insert(0, range(1, 6)),
  on(1, "UPDATE n.t SET category = 'first' WHERE id = 1"),
  on(2, "DELETE FROM n.t WHERE category = 'even'"),
  ...everywhere('SELECT id, category FROM n.t', [
    [1, 'first'],
    [3, 'odd'],
    [5, 'odd'],
  ]),
])
kalamCase(119, 'every node accepts writes', [
  CREATE,
  ...NODES.map((node) => insert(node, [node])),
  ...hasIds(NODES),
])
kalamCase(120, 'system.cluster', async (client) => {
  const [id] = (await client.rows('SELECT cluster_id FROM system.cluster')).flat()
  const sql =
    'SELECT cluster_id, COUNT(*), SUM(is_leader::INT), SUM(is_self::INT) FROM system.cluster GROUP BY 1'
  await client.run(...everywhere(sql, [[id, '3', '1', '1']]))
})
kalamCase(121, "a follower's subscriber sees the leader's insert", async (client) => {
  await client.run(CREATE)
  const leads = await Promise.all(
    NODES.map((node) => client.rows('SELECT is_leader FROM system.cluster WHERE is_self', { node })),
  )
  const leader = leads.flat(2).indexOf(true)
  const { socket } = await client.subscribe('SELECT * FROM n.t', { node: (leader + 1) % 3 })
  await client.run(insert(leader, [1]))
  assert.equal((await nextRows(socket, 1))[0]?.id, 1)
})
kalamCase(122, 'subscribers on all nodes see one sequence', async (client) => {
  await client.run(CREATE)
  const subscriptions = await Promise.all(
    NODES.map((node) => client.subscribe('SELECT * FROM n.t', { node })),
  )
  await Promise.all(range(1, 10).map((id) => client.run(insert(id % 3, [id]))))
  const [first, ...others] = await Promise.all(subscriptions.map(({ socket }) => nextRows(socket, 10)))
  assert.deepEqual(others, [first, first])
})
kalamCase(123, 'a flush is one job with a row for each node', async (client) => {
  await client.run(CREATE, insert(0, range(1, 20)))
  const id = await client.job('FLUSH TABLE n.t', { node: 1 })
  await client.run(
    ...everywhere(`SELECT status FROM system.jobs WHERE job_id = '${id}'`, [['completed']]),
    ...everywhere(`SELECT COUNT(DISTINCT node_id) FROM system.job_nodes WHERE job_id = '${id}'`, [['3']]),
    ...hasIds(range(1, 20)),
  )
})
kalamCase(124, 'a stopped node catches up', async (client) => {
  const node = client.cluster.node(1)
  await client.run(CREATE)
  node.signal('SIGTERM')
  await node.exited()
  await client.run(insert(0, [1, 2]))
  await node.restart()
  await client.run(...hasIds([1, 2]))
})
kalamCase(125, 'a node catches up on schema changes, three times in a row', async (client) => {
  for (const name of ['c1', 'c2', 'c3']) {
    await client.cluster.node(2).kill()
    await client.run(
      [`CREATE NAMESPACE ${name}; CREATE USER '${name}' WITH PASSWORD '${PASSWORD}' ROLE 'service'`],
      [`CREATE TABLE ${name}.t (id INT PRIMARY KEY); CREATE TABLE ${name}.gone (id INT PRIMARY KEY)`],
      [
        `ALTER TABLE ${name}.t ADD COLUMN v INT; DROP TABLE ${name}.gone; INSERT INTO ${name}.t VALUES (1, 2)`,
      ],
    )
    await client.cluster.node(2).restart()
    await client.run(
      [`SELECT id, v FROM ${name}.t`, [[1, 2]], { node: 2, as: name }],
      [`SELECT * FROM ${name}.gone`, /^400 .*not found/, { node: 2 }],
    )
  }
})

kalamCase(132, 'each group consumes every message of a topic once', async (client) => {
  await client.run(
    CREATE,
    ["CREATE TOPIC n.x; ALTER TOPIC n.x ADD SOURCE n.t ON INSERT WITH (payload = 'full')"],
    insert(0, [0]),
  )
  await client.run(
    ['CONSUME FROM n.x FROM EARLIEST LIMIT 1', /"insert"\]\],"row_count":1/],
    insert(1, range(1, 19)),
  )
  const offsets = async (group: string, node: number, limit: number) => {
    const rows = await client.rows(`CONSUME FROM n.x GROUP '${group}' FROM EARLIEST LIMIT ${limit}`, { node })
    return rows.map((row) => Number(row[2]))
  }
  const shared = await Promise.all([offsets('one', 1, 10), offsets('one', 2, 10)])
  assert.deepEqual(
    shared.flat().sort((a, b) => a - b),
    range(0, 19),
  )
  assert.deepEqual(await offsets('two', 0, 100), range(0, 19))
})

test('case 126: two nodes keep writing while the third is cut off, and it catches up', async (t) => {
  if (!(await hasNamespaces())) return t.skip('network namespaces need Linux, iproute2 and root')
  return withClusterOnHosts(SHARD_FLAGS, async (cluster, hosts) => {
    await runSql(cluster.node(0), `CREATE NAMESPACE n; ${CREATE[0]}`)
    await cluster.settled()
    await hosts.cutOff(2)
    await cluster.leader([cluster.node(0), cluster.node(1)], cluster.node(2))
    for (const node of [0, 1]) await runSql(cluster.node(node), insert(node, [node])[0])
    assert.deepEqual(await rowsOf(cluster.node(2), IDS, { isStale: true }), [])
    await hosts.heal(2)
    await until('the third node to be ready', () => cluster.node(2).isReady())
    assert.deepEqual(await rowsOf(cluster.node(2), IDS), [[0], [1]])
  })
})
