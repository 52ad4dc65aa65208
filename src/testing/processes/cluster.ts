/**
 * Test cluster of real node processes on this machine. It has free ports and its own directory, cleans up at the end,
 * and prints the nodes' states and logs if a test fails.
 */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { TlsOptions } from '../../client/socket.ts'
import { formatHostPort } from '../../lib/host-port.ts'
import { limits } from '../../protocol/limits.ts'
import { freePorts } from '../free-ports.ts'
import { closeDrivers } from './counter-load.ts'
import { NodeProcess } from './node-process.ts'
import { SlowLink, type SlowLinkOptions } from './slow-link.ts'
import { makeTemporaryFolder, withTemporaryFolder } from './temporary-folder.ts'
import { pause, until } from './wait.ts'

const KiB = 1024
const SHOWN_LINES = 40
const STATE_MS = 2_000

/** Flags that cause log rotation, memtable flushes and snapshots for followers after only a little data. */
export const SMALL_STORAGE: Readonly<Record<string, number>> = {
  'segment-bytes': 256 * KiB,
  'memtable-bytes': 256 * KiB,
  'memtable-log-bytes': 512 * KiB,
  'trailing-log-bytes': 64 * KiB,
  'entry-cache-bytes': 256 * KiB,
}

/**
 * For scenarios in which one node is down and no client may see an error. On a busy machine one of the other two may
 * stall, which must not count as a loss of quorum, and a node that has just started may be slow to rejoin.
 */
export const NO_REFUSALS = { 'silence-ms': 15_000, 'hold-ms': 100_000 } as const

/** The timeouts of R15, for scenarios that test them. NodeProcess uses longer ones by default. */
export const RULE_TIMES: Readonly<Record<string, number>> = { 'silence-ms': 1_000, 'hold-ms': limits.holdMs }

/** Where a node runs, if not in the test's own environment. */
export interface NodeHost {
  readonly host: string
  readonly prefix: readonly string[]
}

export interface ClusterOptions {
  /** The number of initial members. Default 3. */
  readonly size?: number
  /** Further nodes, which are not started. Each waits to be added. */
  readonly spares?: number
  readonly flags?: Readonly<Record<string, string | number>>
  /** Additional flags, indexed by node from 0. */
  readonly nodeFlags?: readonly Readonly<Record<string, string | number>>[]
  /** How to reach the nodes over TLS. */
  readonly tls?: TlsOptions
  /** Indexed by node from 0. The default is this machine's loopback. */
  readonly hosts?: readonly NodeHost[]
  /** Simulated distance between nodes: peers reach each node through its own slow link. */
  readonly link?: Pick<SlowLinkOptions, 'delayMs' | 'bytesPerMs' | 'isPrecise'>
  /** The data directory of each node. The default is inside the test's directory. */
  readonly dataFolders?: readonly string[]
  /** The entry point that the nodes run initially (NodeProcess.entry). The default is this build's. */
  readonly entry?: string
}

/** Nodes that belong to a shared cluster. Closing releases them instead of killing them. */
interface NodeLease {
  readonly nodes: readonly NodeProcess[]
  release(outcome: { readonly hasFailed: boolean }): Promise<void>
}

export class TestCluster {
  readonly nodes: NodeProcess[]
  readonly folder: string
  /** Indexed by node. Empty if the nodes are connected directly. */
  readonly links: readonly SlowLink[]
  readonly #flags: Readonly<Record<string, string | number>>
  readonly #lease: NodeLease | null
  /** The test runner sets the exit code as soon as a test in this file fails. */
  readonly #exitCodeBefore = process.exitCode
  #isShown = false

  constructor(
    nodes: NodeProcess[],
    folder: string,
    flags: Readonly<Record<string, string | number>>,
    links: readonly SlowLink[] = [],
    lease: NodeLease | null = null,
  ) {
    this.nodes = nodes
    this.links = links
    this.folder = folder
    this.#flags = flags
    this.#lease = lease
  }

  get running(): NodeProcess[] {
    return this.nodes.filter((node) => node.isRunning)
  }

  node(index: number): NodeProcess {
    const node = this.nodes[index]
    if (node === undefined) throw new Error(`There is no node ${index}`)
    return node
  }

  /** Starts the first `count` nodes and waits until they are ready. */
  async start(count = this.nodes.length): Promise<void> {
    for (const node of this.nodes.slice(0, count)) node.start()
    await this.ready()
  }

  async ready(nodes: readonly NodeProcess[] = this.running): Promise<void> {
    await Promise.all(nodes.map((node) => node.ready()))
  }

  /** Waits until `nodes` (by default all running ones) agree on a leader that is not `other`. */
  leader(
    nodes: readonly NodeProcess[] = this.running,
    other: NodeProcess | null = null,
  ): Promise<NodeProcess> {
    return until('one leader', async (saw) => {
      const views = await Promise.all(nodes.map((node) => node.status()))
      saw(views.map(({ name, role, term, leader }) => ({ name, role, term, leader })))
      const name = views[0]?.leader ?? ''
      if (name === '' || name === other?.name || views.some((view) => view.leader !== name)) return null
      return this.nodes.find((node) => node.name === name) ?? null
    })
  }

  /** All running nodes except `node`. */
  others(node: NodeProcess): NodeProcess[] {
    return this.running.filter((one) => one !== node)
  }

  /** Waits until every running node has applied everything that is committed now. */
  async settled(): Promise<void> {
    await until('all nodes to have applied the same', async (saw) => {
      const views = await Promise.all(this.running.map((node) => node.status()))
      saw(views.map(({ name, commitIndex, appliedIndex }) => ({ name, commitIndex, appliedIndex })))
      const commit = Math.max(...views.map((view) => view.commitIndex))
      return views.every((view) => view.appliedIndex === commit)
    })
  }

  /** Adds a node without starting it. `cluster` is the member list that it is given. */
  async addProcess(name: string, cluster: string): Promise<NodeProcess> {
    const port = await freePorts(3)
    const node = new NodeProcess({
      name,
      host: '127.0.0.1',
      redisPort: port,
      httpPort: port + 1,
      peerPort: port + 2,
      data: join(this.folder, `${name}-${port}`),
      flags: {
        ...this.#flags,
        ...(cluster === '' ? {} : { cluster: `${cluster},${name}=127.0.0.1:${port + 2}` }),
      },
    })
    this.nodes.push(node)
    return node
  }

  /** Formats the nodes as 'n1=host:port,…'. */
  static members(nodes: readonly NodeProcess[]): string {
    return nodes
      .map(({ options }) => `${options.name}=${formatHostPort(options.host, options.peerPort)}`)
      .join(',')
  }

  /** Stops the cluster. If a test has failed since it was created, first prints the nodes' states and logs. */
  async close(): Promise<void> {
    if (process.exitCode !== this.#exitCodeBefore) await this.show()
    const own = this.nodes.filter((node) => !this.#lease?.nodes.includes(node))
    await Promise.all(own.map((node) => node.kill()))
    await this.#lease?.release({ hasFailed: this.#isShown })
    await Promise.all(this.links.map((link) => link.close()))
    await rm(this.folder, { recursive: true, force: true })
  }

  /** Prints the state of every node and the last lines of its log, once. */
  async show(): Promise<void> {
    if (this.#isShown) return
    this.#isShown = true
    for (const node of this.nodes) {
      const lines = node.output.split('\n').slice(-SHOWN_LINES).join('\n')
      process.stderr.write(`--- ${node.name}: ${await stateOf(node)}\n${lines}\n`)
    }
  }
}

/** A one-line summary of a node's state, for debugging. */
async function stateOf(node: NodeProcess): Promise<string> {
  if (!node.isRunning) return 'does not run'
  const late = pause(STATE_MS).then(() => null)
  const status = await Promise.race([node.status().catch(() => null), late])
  if (status === null) return 'runs, and does not tell its state'
  const { role, term, leader, commitIndex, appliedIndex, quorum, space, reasons } = status
  return JSON.stringify({ role, term, leader, commitIndex, appliedIndex, quorum, space, reasons })
}

/** Starts a cluster, waits until all nodes are ready, runs `use`, and always stops the cluster. */
export async function withCluster<T>(
  options: ClusterOptions,
  use: (cluster: TestCluster) => Promise<T>,
): Promise<T> {
  return useCluster(await openCluster(options), use)
}

/** Runs `use`, and always closes the cluster. */
export async function useCluster<T>(
  cluster: TestCluster,
  use: (cluster: TestCluster) => Promise<T>,
): Promise<T> {
  try {
    return await use(cluster)
  } catch (error) {
    await cluster.show()
    throw error
  } finally {
    closeDrivers()
    await cluster.close()
  }
}

/** Starts a cluster for all tests of a file and waits until it is ready. The caller must close it. */
export async function openCluster(options: ClusterOptions): Promise<TestCluster> {
  const cluster = await prepareCluster(options)
  try {
    await cluster.start(options.size ?? 3)
  } catch (error) {
    await cluster.show()
    await cluster.close()
    throw error
  }
  return cluster
}

async function prepareCluster(options: ClusterOptions): Promise<TestCluster> {
  const { size: founders = 3, spares = 0 } = options
  const size = founders + spares
  const folder = await makeTemporaryFolder('scenario')
  const firstPort = await freePorts(3 * size)
  const hosts = Array.from(
    { length: size },
    (_, i) => options.hosts?.[i] ?? { host: '127.0.0.1', prefix: [] },
  )
  const links = await openLinks(options, size, firstPort)
  const peerPort = (i: number): number => links[i]?.port ?? firstPort + 3 * i + 2
  const members = hosts.map(({ host }, i) => `n${i + 1}=${host}:${peerPort(i)}`)
  const flags = options.flags ?? {}
  const nodes = hosts.map(({ host, prefix }, i) => {
    const port = firstPort + 3 * i
    const node = new NodeProcess({
      name: `n${i + 1}`,
      host,
      prefix,
      redisPort: port,
      httpPort: port + 1,
      peerPort: port + 2,
      data: options.dataFolders?.[i] ?? join(folder, `n${i + 1}`),
      flags: {
        ...(size === 1 ? {} : { cluster: members.slice(0, Math.max(founders, i + 1)).join(',') }),
        ...flags,
        ...options.nodeFlags?.[i],
      },
      ...(options.tls === undefined ? {} : { tls: options.tls }),
    })
    if (options.entry !== undefined) node.entry = options.entry
    return node
  })
  return new TestCluster(nodes, folder, flags, links)
}

async function openLinks({ link }: ClusterOptions, size: number, firstPort: number): Promise<SlowLink[]> {
  if (link === undefined) return []
  const port = await freePorts(size)
  const links = Array.from(
    { length: size },
    (_, i) => new SlowLink({ ...link, port: port + i, targetPort: firstPort + 3 * i + 2 }),
  )
  for (const one of links) await one.open()
  return links
}

/** Runs three nodes, each on a filesystem of its own. Returns null if `mount` does. */
export function withClusterOnDisks<Disk extends { readonly folder: string; unmount(): Promise<void> }, T>(
  options: ClusterOptions,
  mount: (folder: string) => Promise<Disk | null>,
  use: (cluster: TestCluster, disks: readonly Disk[]) => Promise<T>,
): Promise<T | null> {
  return withTemporaryFolder('disks', async (folder) => {
    const disks: Disk[] = []
    try {
      for (const name of ['n1', 'n2', 'n3']) {
        const disk = await mount(join(folder, name))
        if (disk === null) return null
        disks.push(disk)
      }
      const dataFolders = disks.map((disk) => join(disk.folder, 'data'))
      return await withCluster({ ...options, dataFolders }, (cluster) => use(cluster, disks))
    } finally {
      for (const disk of disks) await disk.unmount()
    }
  })
}
