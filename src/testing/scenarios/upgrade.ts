/**
 * Rolling upgrade scenario: a cluster of the previous release is upgraded to this build node by node, under load.
 * Meanwhile clients send every command that this build knows to nodes of both versions. Anything that an older node
 * does not support must be refused before it reaches that node, and all nodes must hold the same data.
 */
import assert from 'node:assert/strict'
import type { Connection } from '../../client/connection.ts'
import { type Reply, replyText } from '../../client/reply.ts'
import { commandTable } from '../../engine/commands/command-table.ts'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { httpRequest } from '../clients/http-client.ts'
import { askSql, rowsOf, runSql } from '../clients/sql-request.ts'
import type { TestArgument } from '../engine/engine-client.ts'
import { LuaGenerator } from '../engine/lua-generator.ts'
import { MixedGenerator } from '../engine/mixed-generator.ts'
import { NO_REFUSALS, type TestCluster } from '../processes/cluster.ts'
import { CounterLoad } from '../processes/counter-load.ts'
import { ENTRY, type NodeProcess } from '../processes/node-process.ts'
import { SqlLoad } from '../processes/sql-load.ts'
import { throttled } from '../processes/throttle.ts'
import { until } from '../processes/wait.ts'
import { type KeyWriter, writeAll } from '../processes/writer.ts'
import { TABLE_FEATURES_17 } from '../released/features-17.ts'
import { TABLE_FEATURES_18 } from '../released/features-18.ts'
import { LATEST_RELEASE, releasedEntry } from '../released/released-build.ts'
import { inSchema, readFeature, useFeature } from '../released/schema-feature.ts'
import { LargeUpgrade, type LargeUpgradeOptions } from './large-upgrade.ts'
import { type AroundRestart, withOpenTransactions } from './open-transactions.ts'
import { withPostgresCluster } from './transactions.ts'

export interface UpgradeOptions {
  readonly clients: number
  /** Keys written before the first node is stopped. */
  readonly writes: number
  /** Random commands between two steps. */
  readonly commands: number
  /** Two nodes are first upgraded and rolled back. */
  readonly rollsBack: boolean
  readonly large: LargeUpgradeOptions
}

export interface UpgradeReport extends UpgradeOptions {
  readonly from: string
  readonly steps: number
  readonly acknowledged: number
  /** Writes to tables. */
  readonly sqlAcknowledged: number
  /** Commands of a later cluster version that were refused while an older node was a member. */
  readonly refused: number
  /** When large transactions committed. */
  readonly largeMoments?: readonly string[]
}

const VALUE_BYTES = 100
const ANSWERS = 20
/** On a slow machine, many more commands at once would delay the lease renewals of the open transactions (P18). */
const PIPELINE = 100
/** The database of the random commands. The load's counters are in another one. */
const DATABASE = 5
/** These commands would affect the counters. */
const FAR_REACHING = /^(flushall|swapdb)$/i
/** The error for a command that an older node does not support (docs/operations/upgrade.md). */
const UPGRADING = /^TRYAGAIN a node of the cluster .* was not applied/

/** Returns null if the released binary is unavailable. */
export async function upgrade(options: UpgradeOptions): Promise<UpgradeReport | null> {
  const entry = await releasedEntry()
  if (entry === null) return null
  const settings = { flags: NO_REFUSALS, entry }
  return withPostgresCluster(async (cluster) => {
    const large = await LargeUpgrade.start(cluster, options.large)
    const report = await withOpenTransactions(cluster, options.clients, (around) =>
      upgradeNodes(cluster.nodes, options, (node, restart) =>
        large.around(node, () => around(node, restart)),
      ),
    )
    return { ...report, largeMoments: large.moments }
  }, settings)
}

async function upgradeNodes(
  cluster: TestCluster,
  options: UpgradeOptions,
  around: AroundRestart,
): Promise<UpgradeReport> {
  const [n1, n2, n3] = cluster.nodes as [NodeProcess, NodeProcess, NodeProcess]
  const data = await writeAll(n1, { prefix: 'before', count: options.writes, valueBytes: VALUE_BYTES })
  const load = await CounterLoad.start(cluster.nodes, options.clients)
  const tables = await SqlLoad.start(cluster.nodes, options.clients)
  const traffic = new Traffic(cluster, options.commands)
  const released = n1.entry
  const steps = options.rollsBack ? [n1, n2, n2, n1, n1, n2, n3] : [n1, n2, n3]
  for (const node of steps) {
    const isMixed = node !== n3
    await around(node, async () => {
      await switchBinary(node, node.entry === ENTRY ? released : ENTRY, isMixed)
      if (!isMixed) await waitForClusterVersion(cluster)
    })
    load.mark()
    await load.answers(cluster.nodes, ANSWERS)
    await throttled(() => traffic.run(isMixed))
    for (const one of cluster.nodes) assert.ok(one.isRunning, `${one.name} ended`)
  }
  await Promise.all([load.stop(), tables.stop()])
  await verify(cluster, load, data)
  await tables.verify(cluster.nodes)
  const { refused } = traffic
  const from = LATEST_RELEASE.commit
  return {
    ...options,
    from,
    steps: steps.length,
    acknowledged: load.acknowledged,
    sqlAcknowledged: tables.acknowledged,
    refused,
  }
}

/** Follows the procedure in docs/operations/upgrade.md. */
async function switchBinary(node: NodeProcess, entry: string, isMixed: boolean): Promise<void> {
  node.signal('SIGTERM')
  await node.exited()
  node.entry = entry
  // The last restart raises the cluster version, which must happen while the clients run at full speed.
  await (isMixed ? throttled(() => node.restart()) : node.restart())
}

/** Once the last older node is gone, every node must reach this build's cluster version. */
async function waitForClusterVersion(cluster: TestCluster): Promise<void> {
  await until(`engine level ${ENGINE_LEVEL} at every node`, () =>
    cluster.nodes.every((node) => node.output.includes(`"engineLevel":${ENGINE_LEVEL},`)),
  )
}

async function verify(cluster: TestCluster, load: CounterLoad, data: KeyWriter): Promise<void> {
  load.assertNoErrors()
  await cluster.settled()
  for (const node of cluster.nodes) {
    await data.verify(node)
    await load.verify(node, () => 0)
    assert.deepEqual(await rowsOf(node, 'CHECK DATABASE'), [])
  }
}

/** Sends commands of every kind through all nodes, then compares the nodes' data. */
class Traffic {
  readonly #cluster: TestCluster
  readonly #commands: number
  #seed = 1
  refused = 0

  constructor(cluster: TestCluster, commands: number) {
    this.#cluster = cluster
    this.#commands = commands
  }

  /** `isMixed` means that some node is older, so commands may be refused with UPGRADING. */
  async run(isMixed: boolean): Promise<void> {
    for (const node of this.#cluster.nodes) {
      const connection = await node.connect()
      await connection.command('SELECT', DATABASE)
      const commands = [...everyCommand(), ...randomCommands(this.#seed++, this.#commands)]
      const sent = commands.filter(([name]) => !FAR_REACHING.test(String(name)))
      const replies: Reply[] = []
      while (sent.length > 0)
        replies.push(...(await Promise.all(sent.splice(0, PIPELINE).map((words) => connection.send(words)))))
      const refused = replies.filter((reply) => reply.kind === 'error' && UPGRADING.test(reply.text))
      assert.ok(isMixed || refused.length === 0, 'Commands were refused although all nodes know them')
      this.refused += refused.length
      connection.close()
      await this.#useHttp(node)
      await this.#useUsers(node)
      await this.#useTransactions(node)
    }
    await this.#useTableFeatures()
    await this.#compare()
  }

  async #useHttp({ name, options }: NodeProcess): Promise<void> {
    const path = `/v1/kv/http/${name}?ttl=1h`
    const headers = { 'content-type': 'text/plain', 'idempotency-key': `${name}-${this.#seed}` }
    for (let copy = 0; copy < 2; copy++) {
      const { status, text } = await httpRequest(options.httpPort, path, {
        method: 'PUT',
        headers,
        body: name,
      })
      assert.ok(status < 300, `PUT ${path} at ${name}: ${status} ${text}`)
    }
  }

  /** Users must behave the same on nodes of both versions. */
  async #useUsers(node: NodeProcess): Promise<void> {
    await runSql(node, "CREATE USER IF NOT EXISTS ann WITH PASSWORD 'x'")
    assert.deepEqual(await rowsOf(node, 'SELECT CURRENT_USER()', { login: 'ann:x' }), [['ann']])
  }

  /** Locks, foreign keys and commits work through nodes of both versions. */
  async #useTransactions(node: NodeProcess): Promise<void> {
    const table = `tree_${this.#seed}`
    const create = `CREATE TABLE ${table} (id INT PRIMARY KEY, up INT REFERENCES ${table} ON DELETE CASCADE)`
    const requests = [
      'SELECT pg_advisory_lock(1)',
      'SELECT id FROM load.accounts FOR UPDATE',
      `${create}; DROP TABLE ${table}`,
      `BEGIN; ${create}; INSERT INTO ${table} VALUES (1, NULL), (2, 1); DELETE FROM ${table} WHERE id = 1; COMMIT`,
    ]
    for (const sql of requests) {
      const { error } = await askSql(node, sql, { dialect: 'postgres' })
      assert.equal(error, null, `${sql} at ${node.name}: ${error?.message}`)
    }
  }

  /** Every node must be able to read what an upgraded one creates. */
  async #useTableFeatures(): Promise<void> {
    const { nodes } = this.#cluster
    const node = nodes.findLast(({ entry }) => entry === ENTRY)
    if (node === undefined) return
    const schema = `features_${this.#seed}`
    await runSql(node, `CREATE NAMESPACE ${schema}`)
    for (const [name, feature] of Object.entries({ ...TABLE_FEATURES_17, ...TABLE_FEATURES_18 })) {
      const { error } = await askSql(node, inSchema(schema, feature.create), { dialect: 'postgres' })
      assert.equal(error, null, `${name} at ${node.name}: ${JSON.stringify(error)}`)
      await useFeature(node, schema, feature)
      for (const reader of nodes) assert.equal(await readFeature(reader, schema, feature), feature.answer)
    }
  }

  /** Each node reads its own state, after a read barrier. All must agree on every key, including its TTL. */
  async #compare(): Promise<void> {
    const contents = await Promise.all(this.#cluster.nodes.map((node) => contentOf(node)))
    for (const [i, content] of contents.entries()) {
      assert.deepEqual(content, contents[0], `n1 and n${i + 1} hold different data`)
    }
  }
}

/** Returns the matching keys of the connection's database, and checks that SCAN and KEYS agree. */
async function keysOf(connection: Connection, pattern: string): Promise<readonly Reply[]> {
  const keys = await connection.command('KEYS', pattern)
  assert.ok(keys.kind === 'array')
  const scanned: Reply[] = []
  let cursor = '0'
  do {
    const page = await connection.command('SCAN', cursor, 'MATCH', pattern, 'COUNT', 100)
    assert.ok(page.kind === 'array')
    const [next, found] = page.items
    assert.ok(next !== undefined && found?.kind === 'array')
    cursor = replyText(next) ?? '0'
    scanned.push(...found.items)
  } while (cursor !== '0')
  assert.deepEqual(scanned.map(replyText).sort(), keys.items.map(replyText).sort())
  return keys.items
}

/** One call of every client command, with its minimum number of arguments. */
function everyCommand(): TestArgument[][] {
  return [...commandTable.values()].map(({ name, arity, flags }) => {
    const words = name.split('|')
    const missing = Math.abs(arity) - words.length
    // One argument of a blocking command is its timeout in seconds.
    const unit = flags.includes('blocking') ? 0.001 : 1
    return [...words, ...Array.from({ length: missing }, (_, i) => String(unit * (i + 1)))]
  })
}

function randomCommands(seed: number, count: number): TestArgument[][] {
  const [data, scripts] = [new MixedGenerator(seed), new LuaGenerator(seed)]
  return Array.from({ length: count }, (_, i) => (i % 3 === 0 ? scripts : data).command())
}

async function contentOf(node: NodeProcess): Promise<unknown[]> {
  return node.withConnection(async (connection) => {
    const content: unknown[] = []
    for (const database of [0, DATABASE]) {
      await connection.command('SELECT', database)
      const keys = await keysOf(connection, database === 0 ? 'h*' : '*')
      for (const key of keys) content.push(await facts(connection, key))
    }
    return content
  })
}

async function facts(connection: Connection, key: Reply): Promise<unknown> {
  assert.ok(key.kind === 'bulk')
  const replies = [
    await connection.command('DUMP', key.bytes),
    await connection.command('PEXPIRETIME', key.bytes),
  ]
  return [key, replies]
}
