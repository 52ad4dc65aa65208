/** Tests of clusters that old releases have run: no rolling upgrade starts from them, but a full stop works (R7). */
import assert from 'node:assert/strict'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { MINIMUM_LEVEL } from '../../protocol/cluster-versions.ts'
import { askSql, rowsOf, runSql } from '../clients/sql-request.ts'
import { extendedTest as test } from '../extended.ts'
import { type TestCluster, withCluster } from '../processes/cluster.ts'
import { ENTRY, type NodeProcess } from '../processes/node-process.ts'
import { until } from '../processes/wait.ts'
import { writeAll } from '../processes/writer.ts'
import { LargeLedger } from '../scenarios/large-ledger.ts'
import { withPostgresCluster } from '../scenarios/transactions.ts'
import { EARLY_RELEASE, RELEASE_16, RELEASE_17, releasedEntry } from './released-build.ts'

const NO_HISTORY = 'the released commit is not in the history'
const ANN = { login: 'ann:x' }
const ROWS = 40_000

type Three = [NodeProcess, NodeProcess, NodeProcess]

function start(node: NodeProcess, entry: string): void {
  node.entry = entry
  node.start()
}

/** Kills all nodes, and starts `nodes` with this build. */
async function fullStop(cluster: TestCluster, nodes: readonly NodeProcess[]): Promise<void> {
  await Promise.all(cluster.nodes.map((node) => node.kill()))
  for (const node of nodes) start(node, ENTRY)
  await cluster.ready(nodes)
}

async function untilVersion(nodes: readonly NodeProcess[], version: number): Promise<void> {
  for (const node of nodes)
    await until(
      `version ${version} at ${node.name}`,
      async () => (await node.status()).engineLevel === version,
    )
}

/** Both nodes must log the remedy. */
async function untilRefused(old: NodeProcess, current: NodeProcess, version: number): Promise<void> {
  const reason =
    `${old.name} supports cluster versions up to ${version}, but ${current.name} requires 18; ` +
    'first upgrade all nodes to the release with version 18, or stop all and start the new release'
  await until('the refusal', () => old.output.includes(reason) && current.output.includes(reason))
}

/** Returns when an index of `big` is being built, which takes much longer than it takes to kill the nodes. */
async function beginIndex(node: NodeProcess): Promise<void> {
  await runSql(node, 'CREATE TABLE big (id INT PRIMARY KEY, n INT)')
  for (let from = 0; from < ROWS; from += 2_000) {
    const rows = Array.from({ length: 2_000 }, (_none, at) => `(${from + at}, ${-from - at})`)
    await runSql(node, `INSERT INTO big VALUES ${rows}`)
  }
  askSql(node, 'CREATE UNIQUE INDEX by_n ON big (n)').catch(() => {})
  await until('the index', async () => (await indexState(node)) === 'filling')
}

async function indexState(node: NodeProcess): Promise<unknown> {
  return (await rowsOf(node, 'SHOW INDEXES FROM big'))[0]?.[3]
}

async function verifyIndex(node: NodeProcess): Promise<void> {
  await until('the end of the build', async () => (await indexState(node)) === 'ready')
  assert.deepEqual(await rowsOf(node, `SELECT id FROM big WHERE n = ${1 - ROWS}`), [[ROWS - 1]])
  assert.deepEqual(await rowsOf(node, 'CHECK DATABASE'), [])
}

for (const [release, flags] of [
  [RELEASE_16, {}],
  [RELEASE_17, { shards: 2 }],
] as const) {
  const what = `${'shards' in flags ? 'a sharded cluster' : 'a cluster'} of version ${release.engineLevel}`
  test(`R7: ${what} starts after a full stop with one node dead, and finishes or drops its open work`, async (t) => {
    const entry = await releasedEntry(release)
    if (entry === null) return t.skip(NO_HISTORY)
    await withPostgresCluster(
      async ({ nodes: cluster, connect }) => {
        const [n1, n2, n3] = cluster.nodes as Three
        await runSql(n1, "CREATE USER ann WITH PASSWORD 'x'; CREATE USER TABLE notes (id INT PRIMARY KEY)")
        await runSql(n1, 'INSERT INTO notes VALUES (1)', ANN)
        // This transaction locks its table and stages a copy of it. Its node never comes back to end it.
        const ledger = new LargeLedger('ledger', 22_000)
        const open = await connect(n3)
        await ledger.create(open)
        for (const text of ['BEGIN', 'LOCK TABLE ledger', ...ledger.statements(1)]) await open.run(text)
        await n3.kill()
        await runSql(n1, 'INSERT INTO notes VALUES (2)', ANN)
        const keys = await writeAll(n1, { prefix: 'before', count: 200, valueBytes: 100 })
        await beginIndex(n2)

        await fullStop(cluster, [n1, n2])
        await untilVersion([n1, n2], MINIMUM_LEVEL)
        await runSql(n2, 'INSERT INTO notes VALUES (3)', ANN)
        const writer = await connect(n1)
        for (const text of ['BEGIN', ...ledger.statements(2), 'COMMIT']) await writer.run(text)

        start(n3, entry)
        await untilRefused(n3, n1, release.engineLevel)
        await n3.kill()
        start(n3, ENTRY)
        await n3.ready()
        await untilVersion(cluster.nodes, ENGINE_LEVEL)
        for (const node of cluster.nodes) {
          await keys.verify(node)
          assert.deepEqual(await rowsOf(node, 'SELECT id FROM notes ORDER BY id', ANN), [[1], [2], [3]])
          assert.deepEqual(await ledger.read(await connect(node)), [2])
          await verifyIndex(node)
        }
      },
      { entry, flags },
    )
  })
}

test('R7: an index that version 9 has begun to build, without a job, is finished', async (t) => {
  const entry = await releasedEntry(EARLY_RELEASE)
  if (entry === null) return t.skip(NO_HISTORY)
  await withCluster({ size: 1, entry }, async (cluster) => {
    await beginIndex(cluster.node(0))
    await fullStop(cluster, cluster.nodes)
    await verifyIndex(cluster.node(0))
  })
})

test('R7: a node that skips a release serves nothing, and can go back and take the way through it', async (t) => {
  const [entry, previous] = [await releasedEntry(RELEASE_17), await releasedEntry()]
  if (entry === null || previous === null) return t.skip(NO_HISTORY)
  await withCluster({ entry, flags: { 'hold-ms': 2_000 } }, async (cluster) => {
    const [n1, n2, n3] = cluster.nodes as Three
    const install = async (node: NodeProcess, binary: string): Promise<void> => {
      await node.kill()
      start(node, binary)
    }
    const isRefused = async (): Promise<boolean> =>
      (await askSql(n1, 'SELECT id FROM t', { isStale: true })).status === 503
    await runSql(n1, 'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)')

    await install(n1, ENTRY)
    await untilRefused(n2, n1, RELEASE_17.engineLevel)
    await until('the port', () => n1.status().catch(() => null))
    assert.ok(await isRefused())
    await install(n1, entry)
    await n1.ready()

    // The previous release stays at version 17 while a member is down.
    await n3.kill()
    for (const node of [n1, n2]) {
      await install(node, previous)
      await node.ready()
    }
    await runSql(n2, 'INSERT INTO t VALUES (2)')
    // Only the old leader can be elected, because the other node lacks an entry.
    start(n3, entry)
    await n3.ready()
    await n1.kill()
    await runSql(n2, 'INSERT INTO t VALUES (3)')
    await n3.kill()
    start(n1, ENTRY)
    const reason = 'the cluster is at version 17, but this node requires 18; upgrade the leader too'
    await until('the reason', () =>
      n1.status().then(
        ({ reasons }) => reasons.includes(reason),
        () => false,
      ),
    )
    assert.ok(await isRefused())
    await install(n2, ENTRY)
    await cluster.ready([n1, n2])
    assert.deepEqual(await rowsOf(n1, 'SELECT id FROM t ORDER BY id'), [[1], [2], [3]])
  })
})
