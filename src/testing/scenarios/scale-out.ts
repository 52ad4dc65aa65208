/**
 * Scale-out scenario (M24, M26): a cluster with six shards grows from three nodes to six, is backed up, loses a failure
 * domain, recovers, and shrinks to the three new nodes. Meanwhile accounts write and subscribe through all nodes, and
 * Redis Cluster clients write. Rows, keys, subscribers, a topic and the backup must agree with the answers.
 */
import assert from 'node:assert/strict'
import { Cluster } from 'ioredis'
import { SeededRandom } from '../../lib/random.ts'
import type { PlacementReport } from '../../protocol/placement-status.ts'
import { groupOfOwner } from '../../protocol/shards.ts'
import { runSql } from '../clients/sql-request.ts'
import { SMALL_STORAGE, type TestCluster, withCluster } from '../processes/cluster.ts'
import { GatewayPool } from '../processes/gateway-pool.ts'
import { askKvorum, peerAddress, runKvorum, urlOf } from '../processes/kvorum.ts'
import { VirtualHosts } from '../processes/network-namespaces.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { namesInShards } from '../processes/shard-names.ts'
import { pick } from '../random-choice.ts'
import { NUMBERS_TABLE, NumberWriter, overHttp, overPostgres, overRedisCluster } from './scale-out-writers.ts'
import { administer, tally } from './shards.ts'
import { ACCOUNT_PASSWORD, ACCOUNT_SCHEMA, ShardAccount } from './shards-account.ts'
import {
  checkNode,
  drainOutboxes,
  type GroupProbe,
  inBatches,
  PROBE_SCHEMA,
  readNotes,
  takeBackup,
} from './shards-checks.ts'

const SHARDS = 6
const DOMAINS = ['a', 'b', 'c', 'a', 'b', 'c']
/** Every node has a host of its own. */
const PORTS = { 'postgres-port': 5432, 'redis-cluster-port': 7000 }

interface ScaleOutOptions {
  readonly accounts: number
  /** Each account has this many rows of 1 kB for the moves to copy. */
  readonly rows: number
  /** The pause of each measuring writer. All accounts together write as often as one of those. */
  readonly intervalMs: number
  readonly seed: number
}

export async function scaleOut(options: ScaleOutOptions): Promise<object> {
  const hosts = await VirtualHosts.open(DOMAINS.length)
  const flags = {
    ...(options.rows < 1_000 && SMALL_STORAGE),
    shards: SHARDS,
    memory: '512mb',
    insecure: 'true',
  }
  const nodeFlags = DOMAINS.map((domain) => ({ ...PORTS, 'failure-domain': domain }))
  return withCluster({ spares: 3, hosts: hosts.all, flags, nodeFlags }, async (cluster) => {
    const names = namesInShards(options.accounts, SHARDS)
    const node = cluster.node(0)
    const ballast = 'CREATE USER TABLE ballast (id INT PRIMARY KEY, text TEXT)'
    for (const sql of [...ACCOUNT_SCHEMA, ...PROBE_SCHEMA, NUMBERS_TABLE, ballast])
      await administer(node, sql)
    await inBatches(names, (name) =>
      administer(node, `CREATE USER ${name} WITH PASSWORD '${ACCOUNT_PASSWORD}'`),
    )
    const fill = `INSERT INTO ballast SELECT i, repeat(md5(i::text), 32)
      FROM generate_series(1, ${options.rows}) AS g(i)`
    for (const name of names) await runSql(node, `EXECUTE AS USER '${name}' (${fill})`)
    const run = new ScaleOutRun(cluster, names, options)
    return run.run().finally(() => run.close())
  }).finally(() => hosts.close())
}

class ScaleOutRun {
  readonly #cluster: TestCluster
  readonly #accounts: readonly ShardAccount[]
  readonly #probes: GroupProbe[] = [{ table: 'shared_probes', options: {} }]
  readonly #redis: Cluster
  readonly #writers: readonly NumberWriter[]
  readonly #report: Record<string, unknown>
  /** The nodes to which a load balancer would send the writers. The accounts try all six throughout. */
  #entrances: readonly NodeProcess[]

  constructor(cluster: TestCluster, names: readonly string[], { seed, intervalMs }: ScaleOutOptions) {
    const random = new SeededRandom(seed)
    const gateways = new GatewayPool([...cluster.nodes], 4, random)
    const anyNode = (): NodeProcess => pick(random, this.#entrances)
    this.#cluster = cluster
    this.#entrances = cluster.running
    this.#report = { seed }
    this.#accounts = names.map(
      (name, i) =>
        new ShardAccount(name, gateways, new SeededRandom(seed + 1 + i), names.length * intervalMs),
    )
    for (const { name, login } of this.#accounts)
      this.#probes[groupOfOwner(name, SHARDS)] = { table: 'probes', options: { login } }
    const seeds = cluster.running.map(({ options }) => ({
      host: options.host,
      port: PORTS['redis-cluster-port'],
    }))
    this.#redis = new Cluster(seeds).on('error', () => {})
    this.#writers = [
      ...this.#probes.slice(1).map(({ options }) => overHttp(anyNode, options)),
      overPostgres(anyNode, PORTS['postgres-port']),
      ...names.slice(0, SHARDS).map((key) => overRedisCluster(this.#redis, key)),
    ].map((set) => new NumberWriter(set, intervalMs))
  }

  async run(): Promise<object> {
    const cluster = this.#cluster
    const [first, added] = [cluster.nodes.slice(0, 3), cluster.nodes.slice(3)]
    const last = cluster.node(5)
    await this.#phase('start', async () => {})
    await this.#phase('grow', () => this.#grow(added))
    const checkBackup = await takeBackup(cluster, this.#accounts, this.#probes, [])
    await this.#phase('six nodes', async () => {})
    const leader = await cluster.leader()
    const lost = cluster.nodes.filter(
      ({ options }) => options.flags['failure-domain'] === leader.options.flags['failure-domain'],
    )
    await this.#phase('lose a domain', () => Promise.all(lost.map((node) => node.kill())))
    this.#entrances = cluster.running
    await this.#phase('recover', () => Promise.all(lost.map((node) => node.restart())))
    await this.#phase('shrink', async () => {
      for (const node of first) {
        this.#entrances = cluster.others(node)
        await askKvorum(last, 'node', 'remove', node.name)
        await node.kill()
      }
      await this.#checkBalance(last, SHARDS)
    })

    const accounts = this.#accounts
    await Promise.all([...accounts.map((one) => one.stop()), ...this.#writers.map((one) => one.check())])
    await inBatches(accounts, async (account) => account.checkSubscriber(await readNotes(last, account.name)))
    this.close()
    await drainOutboxes(last, this.#probes)
    await checkNode(last, accounts)
    await Promise.all(added.map((node) => node.kill()))
    await checkBackup()
    assert.deepEqual(
      accounts.flatMap(({ unexpected }) => unexpected),
      [],
    )
    return {
      ...this.#report,
      accountWrites: tally(accounts.flatMap(({ writes }) => writes.map(({ outcome }) => outcome))),
      numbers: this.#writers.reduce((sum, { acknowledged }) => sum + acknowledged, 0),
    }
  }

  close(): void {
    for (const client of [...this.#accounts, ...this.#writers]) void client.stop()
    for (const { copy } of this.#accounts) copy.close()
    this.#redis.disconnect()
  }

  async #grow(added: readonly NodeProcess[]): Promise<void> {
    const member = this.#cluster.node(0)
    for (const node of added) {
      node.start()
      await askKvorum(member, 'node', 'add', node.name, peerAddress(node))
      await node.ready()
      this.#entrances = this.#cluster.running
    }
    await this.#checkBalance(member, SHARDS / 2)
    const { stdout } = await runKvorum(['-u', urlOf(member), 'doctor'])
    assert.match(stdout, /every group survives the loss of any one failure domain: a, b, c/)
    await askKvorum(member, 'check')
  }

  async #checkBalance(member: NodeProcess, replicasEach: number): Promise<void> {
    await askKvorum(member, 'shards', 'wait')
    const { nodes, shards }: PlacementReport = JSON.parse(
      await askKvorum(member, 'shards', 'status', '--json'),
    )
    for (const { name } of nodes) {
      const held = shards.filter(({ replicas }) => replicas.some(({ node }) => node === name))
      const led = held.filter(({ preferredLeader }) => preferredLeader === name)
      assert.deepEqual([held.length, led.length], [replicasEach, SHARDS / nodes.length], name)
    }
  }

  /** Reports the slowest write of each protocol since the last phase, including its retries. */
  async #phase(name: string, work: () => Promise<unknown>): Promise<void> {
    const sinceMs = performance.now()
    await work()
    await Promise.all(this.#writers.map((writer) => writer.progress()))
    const slowestMs: Record<string, number> = {}
    for (const { set, longestMs } of this.#writers)
      slowestMs[set.protocol] = Math.max(slowestMs[set.protocol] ?? 0, Math.round(longestMs))
    const errors = tally(this.#writers.flatMap((writer) => writer.errors.splice(0)))
    for (const writer of this.#writers) writer.longestMs = 0
    this.#report[name] = { seconds: Math.round((performance.now() - sinceMs) / 1_000), slowestMs, errors }
  }
}
