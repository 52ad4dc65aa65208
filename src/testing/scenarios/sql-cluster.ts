/**
 * SQL scenarios on three nodes. A change made through one node is visible through the others immediately. With one node
 * down everything works, and that node catches up when it returns. With two down, statements are refused immediately.
 */
import assert from 'node:assert/strict'
import { hostname } from 'node:os'
import { must } from '../../lib/assert.ts'
import { askSql, rowsOf, runSql } from '../clients/sql-request.ts'
import { type TestCluster, withCluster } from '../processes/cluster.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { type Summary, summarize } from '../processes/statistics.ts'
import { until } from '../processes/wait.ts'

export interface SqlMajorityReport {
  readonly rounds: number
  /** Time until the last remaining node refuses a statement, in milliseconds. */
  readonly refusalMs: Summary
}

const ROWS = 100
const ROWS_EACH = 10
/** Test nodes hold a request for 30 s while waiting for a leader (NodeProcess), so a faster reply was not held. */
const AT_ONCE_MS = 15_000

type Rows = readonly (readonly unknown[])[]

/** The long version, with its own cluster. */
export function sqlMajority(rounds: number): Promise<SqlMajorityReport> {
  return withCluster({}, async (cluster) => {
    const refusals: number[] = []
    for (let round = 0; round < rounds; round++) {
      await withoutOne(cluster, round)
      refusals.push(...(await withoutTwo(cluster, round)))
    }
    return { rounds, refusalMs: summarize(refusals) }
  })
}

/** Asserts that a query returns `rows` on every node. */
async function assertRowsEverywhere(nodes: readonly NodeProcess[], sql: string, rows: Rows): Promise<void> {
  const answers = await Promise.all(nodes.map((node) => rowsOf(node, sql)))
  for (const [i, answer] of answers.entries()) assert.deepEqual(answer, rows, `${nodes[i]?.name}: ${sql}`)
}

function valuesOf(count: number, row: (i: number) => string): string {
  return Array.from({ length: count }, (_, i) => `(${row(i)})`).join()
}

export async function throughEveryNode({ nodes }: TestCluster): Promise<void> {
  const [n1, n2, n3] = nodes as [NodeProcess, NodeProcess, NodeProcess]
  await runSql(n1, 'CREATE NAMESPACE app')
  await assertRowsEverywhere(nodes, "SELECT name FROM system.namespaces WHERE name = 'app'", [['app']])
  await runSql(n2, 'CREATE TABLE app.items (id BIGINT PRIMARY KEY, category TEXT)')
  await assertRowsEverywhere(nodes, 'SELECT id FROM app.items', [])
  await runSql(n3, 'ALTER TABLE app.items ADD COLUMN amount INT')
  await assertRowsEverywhere(nodes, 'SELECT amount FROM app.items', [])

  const rows = valuesOf(ROWS, (i) => `${i}, '${i % 2 === 0 ? 'even' : 'odd'}', 1`)
  await runSql(n1, `INSERT INTO app.items (id, category, amount) VALUES ${rows}`)
  const ids = Array.from({ length: ROWS }, (_, i) => [String(i)])
  await assertRowsEverywhere(nodes, 'SELECT id FROM app.items ORDER BY id', ids)
  const inserts = nodes.flatMap((node, n) =>
    Array.from({ length: ROWS_EACH }, (_, i) =>
      runSql(node, `INSERT INTO app.items (id, category) VALUES (${1_000 * (n + 1) + i}, 'late')`),
    ),
  )
  await Promise.all(inserts)
  await assertRowsEverywhere(nodes, "SELECT COUNT(*) FROM app.items WHERE category = 'late'", [
    [String(3 * ROWS_EACH)],
  ])
  await runSql(n2, "UPDATE app.items SET amount = amount + 1 WHERE category = 'odd'")
  await runSql(n3, "DELETE FROM app.items WHERE category <> 'odd'")
  await assertRowsEverywhere(
    nodes,
    'SELECT category, amount, COUNT(*) FROM app.items GROUP BY category, amount',
    [['odd', 2, String(ROWS / 2)]],
  )
  await runSql(n2, 'DROP TABLE app.items')
  for (const node of nodes)
    assert.match((await askSql(node, 'TABLE app.items')).error?.message ?? '', /items/)
}

/** Every node reports the same cluster state, apart from which member it is itself. */
export async function clusterInTables({ nodes }: TestCluster): Promise<void> {
  const sql = 'SELECT node_id, is_self, is_leader, cluster_id FROM system.cluster ORDER BY node_id'
  await until('all nodes to name one leader', async (saw) => {
    const views = await Promise.all(nodes.map((node) => rowsOf(node, sql)))
    saw(views)
    for (const [i, view] of views.entries()) {
      assert.deepEqual(
        view.map(([name, isSelf]) => [name, isSelf]),
        nodes.map(({ name }, n) => [name, n === i]),
      )
    }
    const facts = views.map((view) => JSON.stringify(view.map(([, , isLeader, id]) => [isLeader, id])))
    return new Set(facts).size === 1 && views[0]?.filter(([, , isLeader]) => isLeader).length === 1
  })
  // A node knows only its own machine.
  const machines = 'SELECT is_self, hostname, memory_usage_mb > 0 FROM system.cluster ORDER BY node_id'
  for (const [i, node] of nodes.entries()) {
    const own = nodes.map((_, n) => (n === i ? [true, hostname(), true] : [false, null, null]))
    assert.deepEqual(await rowsOf(node, machines), own)
  }
}

/** The others make every kind of change while one node is down. It must have them all when it returns. */
export async function withoutOne(cluster: TestCluster, round: number): Promise<void> {
  const leader = await cluster.leader()
  const downNode = round % 2 === 0 ? leader : must(cluster.others(leader)[0], 'follower')
  const space = `one${round}`
  const table = '(id BIGINT PRIMARY KEY, name TEXT)'
  const tables = ['kept', 'emptied', 'dropped'].map((name) => `CREATE TABLE ${space}.${name} ${table}`)
  await runSql(downNode, `CREATE NAMESPACE IF NOT EXISTS ${space}; ${tables.join(';')}`)
  for (const name of ['kept', 'emptied', 'dropped'])
    await runSql(
      downNode,
      `INSERT INTO ${space}.${name} (id, name) VALUES ${valuesOf(ROWS, (i) => `${i}, 'old'`)}`,
    )
  await downNode.kill()
  const [a, b] = cluster.running as [NodeProcess, NodeProcess]
  await runSql(a, `CREATE NAMESPACE IF NOT EXISTS ${space}_late; CREATE TABLE ${space}_late.made ${table}`)
  await runSql(b, `INSERT INTO ${space}_late.made (id, name) VALUES ${valuesOf(ROWS, (i) => `${i}, 'new'`)}`)
  await runSql(a, `ALTER TABLE ${space}.kept ADD COLUMN amount INT DEFAULT 7`)
  await runSql(b, `CREATE INDEX by_name ON ${space}.kept (name)`)
  await runSql(a, `UPDATE ${space}.kept SET name = 'new', amount = 8 WHERE id < 10`)
  await runSql(b, `DELETE FROM ${space}.kept WHERE id >= 50`)
  await runSql(a, `TRUNCATE TABLE ${space}.emptied`)
  await runSql(b, `DROP TABLE ${space}.dropped`)
  await runSql(
    a,
    `BEGIN; INSERT INTO ${space}.emptied (id, name) VALUES (1, 'one'); DELETE FROM ${space}.kept WHERE id = 0; COMMIT`,
  )
  await flushed(cluster.running, `${space}.kept`)
  await downNode.restart()
  await assertRowsEverywhere(
    cluster.nodes,
    `SELECT name, amount, COUNT(*) FROM ${space}.kept GROUP BY name, amount ORDER BY name`,
    [
      ['new', 8, '9'],
      ['old', 7, '40'],
    ],
  )
  await assertRowsEverywhere(cluster.nodes, `SELECT id, name FROM ${space}.emptied`, [['1', 'one']])
  await assertRowsEverywhere(cluster.nodes, `SELECT COUNT(*) FROM ${space}_late.made`, [[String(ROWS)]])
  const names = `SELECT table_name FROM system.tables WHERE namespace_id = '${space}' ORDER BY table_name`
  await assertRowsEverywhere(cluster.nodes, names, [['emptied'], ['kept']])
  await cluster.settled()
  const own = await Promise.all(
    cluster.nodes.map((node) => rowsOf(node, `SELECT * FROM ${space}.kept ORDER BY id`, { isStale: true })),
  )
  for (const rows of own) assert.deepEqual(rows, own[0])
}

/** Starts a flush on one node and awaits it on the other. A majority is enough to write the files. */
async function flushed([a, b]: readonly NodeProcess[], table: string): Promise<void> {
  const { message = '' } = await runSql(must(a, 'node'), `STORAGE FLUSH TABLE ${table}`)
  const [id] = /FL-[0-9a-f]{12}$/.exec(message) ?? []
  const sql = `SELECT status FROM system.jobs WHERE job_id = '${id}'`
  await until('the flush to be completed', async (saw) => {
    const rows = await rowsOf(must(b, 'node'), sql)
    saw(rows)
    return rows[0]?.[0] === 'completed'
  })
}

/** Checks what the last remaining node refuses, and returns how long each refusal took. */
export async function withoutTwo(cluster: TestCluster, round: number): Promise<number[]> {
  const space = `two${round}`
  const left = cluster.node(round % 3)
  const others = cluster.others(left)
  await runSql(
    left,
    `CREATE NAMESPACE IF NOT EXISTS ${space}; CREATE TABLE ${space}.t (id INT PRIMARY KEY, n INT)`,
  )
  await runSql(left, `INSERT INTO ${space}.t (id, n) VALUES (1, 1)`)
  await Promise.all(others.map((node) => node.kill()))
  await until('the loss to be known', async (saw) => {
    const status = await left.status()
    saw(status)
    // A node that was the leader until now might still propose a write.
    return !status.quorum && status.leader === ''
  })
  const refused = [
    `SELECT n FROM ${space}.t`,
    `INSERT INTO ${space}.t (id, n) VALUES (2, 2)`,
    `UPDATE ${space}.t SET n = n + 1 WHERE id = 1`,
    `DELETE FROM ${space}.t WHERE n = 1`,
    `BEGIN; UPDATE ${space}.t SET n = 5 WHERE id = 1; COMMIT`,
    `CREATE TABLE ${space}.late (id INT PRIMARY KEY)`,
    `ALTER TABLE ${space}.t ADD COLUMN m INT`,
    `DROP TABLE ${space}.t`,
    `SELECT * FROM ${space}.missing`,
    `DESCRIBE TABLE ${space}.t`,
    `FLUSH TABLE ${space}.t`,
  ]
  const times: number[] = []
  for (const sql of refused) {
    const start = performance.now()
    const { status, error } = await askSql(left, sql)
    times.push(Math.round((performance.now() - start) * 10) / 10)
    assert.deepEqual([status, error?.code], [503, 'CLUSTER_UNAVAILABLE'], `${sql}: ${error?.message}`)
    assert.ok(must(times.at(-1), 'time') < AT_ONCE_MS, `${sql} was held for ${times.at(-1)} ms`)
  }
  assert.deepEqual(await rowsOf(left, `SELECT n FROM ${space}.t`, { isStale: true }), [[1]])
  await Promise.all(others.map((node) => node.restart()))
  await assertRowsEverywhere(cluster.nodes, `SELECT id, n FROM ${space}.t`, [[1, 1]])
  return times
}
