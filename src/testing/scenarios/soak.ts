/**
 * Soak scenario: three nodes serve a paced mix of workloads through migrations, kills and a backup. A kill would hide a
 * leak, so the first node is never killed. It leads during the first part of each cycle, in which it is sampled. In the
 * second part one of the others is killed. Errors are collected, and fail the run at its end.
 */
import assert from 'node:assert/strict'
import { setMaxListeners } from 'node:events'
import { join } from 'node:path'
import { readMetrics } from '../clients/metrics-text.ts'
import { rowsOf, runSql } from '../clients/sql-request.ts'
import { NO_REFUSALS, type TestCluster } from '../processes/cluster.ts'
import { askKvorum, runKvorumOrThrow } from '../processes/kvorum.ts'
import { NodeProcess } from '../processes/node-process.ts'
import { namesInShards } from '../processes/shard-names.ts'
import { pause, until } from '../processes/wait.ts'
import { SoakClient, SoakGateway } from './soak-client.ts'
import { compareSamples, SAMPLED_ENTRY, SHARDS, type SoakSample, takeSample } from './soak-samples.ts'
import { sorts, sqlWorkloads } from './soak-sql.ts'
import { otherWorkloads } from './soak-workloads.ts'
import { withPostgresCluster } from './transactions.ts'

/** Caches, memtables and the log reach these sizes within minutes. */
const SIZES = {
  memory: '512mb',
  'segment-bytes': '1mb',
  'memtable-bytes': '2mb',
  'memtable-log-bytes': '4mb',
  'trailing-log-bytes': '1mb',
  'entry-cache-bytes': '1mb',
  'block-cache-bytes': '2mb',
  'watch-history-bytes': '256kb',
}
/** The parts of a cycle. */
const SAMPLED_SHARE = 2 / 3
const OUTAGE_SHARE = 1 / 20

interface SoakOptions {
  readonly cycles: number
  readonly cycleMs: number
  /** Adds a query that spills to disk, which takes seconds of CPU time. */
  readonly spills: boolean
  /** Accepts the errors that a stalled machine causes. The data must be correct even so. */
  readonly toleratesStalls: boolean
  /** Receives samples and errors as they occur. */
  log(line: string): void
}

export function soak(options: SoakOptions): Promise<object> {
  const flags = { ...NO_REFUSALS, ...SIZES, shards: SHARDS }
  return withPostgresCluster(({ nodes }) => new SoakRun(nodes, options).run(), {
    flags,
    entry: SAMPLED_ENTRY,
  })
}

class SoakRun {
  readonly #cluster: TestCluster
  readonly #options: SoakOptions
  readonly #survivor: NodeProcess
  readonly #servingPids: Set<number>
  readonly #clients: readonly SoakClient[]
  readonly #samples: SoakSample[] = []
  readonly #errors: string[] = []
  /** The least and the most steps of each client that the backup may have. */
  #backedUp: readonly (readonly [number, number])[] = []

  constructor(cluster: TestCluster, options: SoakOptions) {
    this.#cluster = cluster
    this.#options = options
    this.#survivor = cluster.node(0)
    this.#servingPids = new Set(cluster.nodes.map(({ pid }) => pid))
    const rotation = [0, 1, 0, 2, 0].map((at) => cluster.node(at))
    const context = {
      rotation,
      servingPids: this.#servingPids,
      toleratesStalls: options.toleratesStalls,
      fail: this.#fail.bind(this),
    }
    const workloads = [...sqlWorkloads(namesInShards(SHARDS, SHARDS)), ...otherWorkloads()]
    if (options.spills) workloads.push(sorts)
    this.#clients = workloads.map((workload) => new SoakClient(workload, context))
  }

  async run(): Promise<object> {
    const gateway = new SoakGateway(this.#survivor)
    for (const sql of this.#clients.flatMap(({ workload }) => workload.schema)) await gateway.sql(sql)
    gateway.close()
    await this.#runCycles()
    for (const node of this.#cluster.nodes) await this.#verify(node, [])
    await this.#attempt('the cleanup', () => this.#checkCleanup())
    await this.#attempt('the restore', () => this.#restore())
    const { trends, grown } = compareSamples(this.#samples)
    const report = {
      kills: this.#options.cycles,
      steps: Object.fromEntries(this.#clients.map(({ workload, steps }) => [workload.name, steps])),
      interrupted: this.#clients.reduce((sum, { interrupted }) => sum + interrupted, 0),
      trends,
    }
    if (this.#errors.length + grown.length > 0)
      throw new Error(JSON.stringify({ errors: this.#errors, grown, ...report }, null, 2))
    return report
  }

  async #runCycles(): Promise<void> {
    const { cycles, cycleMs, log } = this.#options
    await this.#transferTo(this.#survivor)
    const stop = new AbortController()
    setMaxListeners(this.#clients.length, stop.signal)
    const loops = this.#clients.map((client) => client.run(stop.signal))
    try {
      await until('a step of each client', () =>
        this.#clients.every(({ workload, steps }) => steps > 0 || workload === sorts),
      )
      for (let cycle = 1; cycle <= cycles; cycle++) {
        const endMs = performance.now() + cycleMs
        const sample = await takeSample(this.#survivor, () => this.#countSteps(cycleMs * SAMPLED_SHARE))
        this.#samples.push(sample)
        log(`cycle ${cycle} of ${cycles}: ${JSON.stringify(sample)}`)
        if (cycle === Math.ceil(cycles / 2)) await this.#attempt('the backup', () => this.#backUp())
        await this.#kill(this.#cluster.node(1 + (cycle % 2)), cycle % 3 !== 0)
        await this.#transferTo(this.#survivor)
        await pause(Math.max(0, endMs - performance.now()))
      }
    } finally {
      stop.abort()
      await Promise.all(loops)
    }
  }

  async #countSteps(ms: number): Promise<number> {
    const total = (): number => this.#clients.reduce((sum, { steps }) => sum + steps, 0)
    const before = total()
    await pause(ms)
    return total() - before
  }

  async #kill(victim: NodeProcess, asLeader: boolean): Promise<void> {
    const outageMs = this.#options.cycleMs * OUTAGE_SHARE
    if (asLeader) await this.#transferTo(victim)
    await pause(outageMs)
    this.#servingPids.delete(victim.pid)
    await victim.kill()
    await pause(outageMs)
    await victim.restart()
    this.#servingPids.add(victim.pid)
  }

  /** The shards follow, but return to their preferred leaders after 10 seconds. */
  async #transferTo(node: NodeProcess): Promise<void> {
    await until(`${node.name} to lead`, async () => {
      await runSql(this.#survivor, `CLUSTER TRANSFER LEADER '${node.name}'`)
      return (await this.#cluster.leader()) === node
    })
  }

  async #backUp(): Promise<void> {
    const before = this.#clients.map((client) => [client, client.steps] as const)
    await askKvorum(this.#survivor, 'backup', '--to', join(this.#cluster.folder, 'backups'))
    this.#backedUp = before.map(([client, least]) => [least, client.steps + 1])
  }

  /** The restored node takes over the ports of the first. */
  async #restore(): Promise<void> {
    const { nodes, folder } = this.#cluster
    await Promise.all(nodes.map((node) => node.kill()))
    const { cluster: _members, ...flags } = this.#survivor.options.flags
    const data = join(folder, 'restored')
    const node = new NodeProcess({ ...this.#survivor.options, name: 'restored', data, flags })
    nodes.push(node)
    await runKvorumOrThrow('restore', join(folder, 'backups'), '--data', data, '--node-id', node.name)
    await node.restart()
    await this.#verify(node, this.#backedUp)
  }

  async #verify(node: NodeProcess, bounds: readonly (readonly [number, number])[]): Promise<void> {
    for (const [at, client] of this.#clients.entries())
      await this.#attempt(`${client.workload.name} at ${node.name}`, () =>
        client.verify(node, ...(bounds[at] ?? [])),
      )
    await this.#attempt(`the database check at ${node.name}`, async () =>
      assert.deepEqual(await rowsOf(node, 'CHECK DATABASE'), []),
    )
  }

  /** Once the clients have left, nothing of theirs may remain. */
  async #checkCleanup(): Promise<void> {
    const node = this.#survivor
    if (this.#options.spills)
      assert.ok((await readMetrics(node))('kvorum_sql_spilled_bytes_total') > 0, 'no query has spilled')
    await until('the removal of expired keys, locks, and temporary files and tables', async (saw) => {
      const metric = await readMetrics(node)
      const tables = await rowsOf(
        node,
        "SELECT metric_value FROM system.stats WHERE metric_name = 'temporary_tables'",
      )
      const names = ['kvorum_expiring_keys', 'kvorum_sql_locks', 'kvorum_sql_temporary_bytes']
      const left = [...names.map((name) => metric(name)), Number(tables[0]?.[0])]
      saw(left)
      return left.every((count) => count === 0)
    })
  }

  async #attempt(what: string, run: () => Promise<unknown>): Promise<void> {
    await run().catch((error) => this.#fail(what, error))
  }

  #fail(what: string, error: unknown): void {
    this.#errors.push(`${what}: ${error}`)
    this.#options.log(`${new Date().toISOString()} error in ${what}: ${error}`)
    // The logs of this time will be gone at the end of the run.
    void this.#cluster.show()
  }
}
