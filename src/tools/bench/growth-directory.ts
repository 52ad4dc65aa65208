/**
 * Working directory of the growth benchmark: the data of its three nodes and the results so far, so that a run can
 * resume where the previous one stopped.
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { freePorts } from '../../testing/free-ports.ts'
import { TestCluster } from '../../testing/processes/cluster.ts'
import { NodeProcess, type NodeProcessOptions } from '../../testing/processes/node-process.ts'
import type { GrowthRow } from './growth-bench.ts'
import { withCommas } from './markdown-table.ts'

const MB = 1_000_000
const HOST = '127.0.0.1'
const NAMES = ['n1', 'n2', 'n3']
/** Disk usage of one key on one node. Compaction temporarily needs the same amount again. */
const KEY_BYTES = 200
/** The fixed disk usage of a node's log, plus headroom. */
const NODE_BYTES = 1_000 * MB

interface State {
  /** Nodes keep their ports, because the membership records their addresses. */
  readonly nodes: readonly NodeProcessOptions[]
  loaded: number
  /** Since the last row. */
  loadedSince: number
  loadMs: number
  readonly rows: GrowthRow[]
}

/** `path` may be left from an earlier run. '' creates a temporary directory, which close() removes. */
export async function openGrowthDirectory(path: string): Promise<GrowthDirectory> {
  const folder = path === '' ? mkdtempSync(join(tmpdir(), 'kvorum-growth-')) : resolve(path)
  const statePath = join(folder, 'growth.json')
  if (existsSync(statePath))
    return new GrowthDirectory(folder, JSON.parse(readFileSync(statePath, 'utf8')), true)
  mkdirSync(folder, { recursive: true })
  const port = await freePorts(3 * NAMES.length)
  const cluster = NAMES.map((name, i) => `${name}=${HOST}:${port + 3 * i + 2}`).join(',')
  const nodes = NAMES.map((name, i) => ({
    name,
    host: HOST,
    redisPort: port + 3 * i,
    httpPort: port + 3 * i + 1,
    peerPort: port + 3 * i + 2,
    data: join(folder, name),
    flags: { cluster },
  }))
  return new GrowthDirectory(folder, { nodes, loaded: 0, loadedSince: 0, loadMs: 0, rows: [] }, path !== '')
}

export class GrowthDirectory {
  readonly #folder: string
  readonly #state: State
  readonly #keep: boolean
  #cluster: TestCluster | null = null

  constructor(folder: string, state: State, keep: boolean) {
    this.#folder = folder
    this.#state = state
    this.#keep = keep
  }

  get rows(): readonly GrowthRow[] {
    return this.#state.rows
  }

  get loaded(): number {
    return this.#state.loaded
  }

  /** The load rate of the current step. */
  get loadedPerSecond(): number {
    const { loadedSince, loadMs } = this.#state
    return (1_000 * loadedSince) / loadMs
  }

  /** Explains why `keys` keys would not fit on the disk, or returns null. */
  refusal(keys: number): string | null {
    const { bavail, bsize } = statfsSync(this.#folder)
    const free = bavail * bsize
    const needed = NAMES.length * (KEY_BYTES * (2 * keys - this.loaded) + NODE_BYTES)
    if (needed <= free) return null
    const [neededText, freeText] = [needed, free].map((bytes) => `${withCommas(bytes / MB)} MB`)
    const reason = `they may want ${neededText} in ${this.#folder}, and ${freeText} are free`
    return `${withCommas(keys)} keys are refused: ${reason}`
  }

  /** Starts all nodes and waits until they are ready. Returns the same cluster until close(). */
  async start(): Promise<TestCluster> {
    if (this.#cluster !== null) return this.#cluster
    const nodes = this.#state.nodes.map((options) => new NodeProcess(options))
    const cluster = new TestCluster(nodes, this.#folder, {})
    this.#cluster = cluster
    await cluster.start()
    return cluster
  }

  /** Records that all keys below `loaded` are written, and that the last batch took `ms`. */
  recordLoaded(loaded: number, ms: number): void {
    const state = this.#state
    state.loadedSince += loaded - state.loaded
    state.loadMs += ms
    state.loaded = loaded
    this.#save()
  }

  add(row: GrowthRow): void {
    const state = this.#state
    state.rows.push(row)
    state.loadedSince = 0
    state.loadMs = 0
    this.#save()
  }

  async close(): Promise<void> {
    const nodes = this.#cluster?.running ?? []
    for (const node of nodes) node.signal('SIGTERM')
    await Promise.all(nodes.map((node) => node.exited()))
    if (!this.#keep) rmSync(this.#folder, { recursive: true, force: true })
  }

  #save(): void {
    writeFileSync(join(this.#folder, 'growth.json'), JSON.stringify(this.#state))
  }
}
