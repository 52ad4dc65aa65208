/**
 * Virtual hosts for nodes: network namespaces joined by a bridge that the test can also reach. Hosts can be partitioned
 * from each other, silently and even in one direction, by pointing their neighbor entries at a nonexistent address. The
 * test still reaches all of them. Requires Linux, iproute2 and root.
 */
import { type ClusterOptions, type NodeHost, type TestCluster, withCluster } from './cluster.ts'
import { runOrThrow } from './executables.ts'

/** The direction of traffic, as seen from the host. */
export type TrafficDirection = 'both' | 'out' | 'in'

const NOWHERE = '02:00:00:00:00:01'

/** Whether this process can create network namespaces: it is root, and `ip netns` works. */
export async function hasNamespaces(): Promise<boolean> {
  const name = `kvprobe${process.pid}`
  try {
    await runOrThrow('ip', ['netns', 'add', name])
    await runOrThrow('ip', ['netns', 'delete', name])
    return true
  } catch {
    return false
  }
}

export class VirtualHosts {
  readonly all: readonly NodeHost[]
  readonly #tag: string
  readonly #subnet: string

  private constructor(tag: string, subnet: string, all: readonly NodeHost[]) {
    this.#tag = tag
    this.#subnet = subnet
    this.all = all
  }

  /** Creates `count` hosts on a random subnet. */
  static async open(count: number): Promise<VirtualHosts> {
    const tag = `kv${process.pid}`
    const subnet = `10.${100 + Math.floor(Math.random() * 100)}.${Math.floor(Math.random() * 250)}`
    const all = Array.from({ length: count }, (_, i) => {
      return { host: `${subnet}.${11 + i}`, prefix: ['ip', 'netns', 'exec', `${tag}n${i}`] }
    })
    const hosts = new VirtualHosts(tag, subnet, all)
    try {
      await hosts.#make(count)
    } catch (error) {
      await hosts.close()
      throw error
    }
    return hosts
  }

  /** The address at which the hosts reach this machine. */
  get gateway(): string {
    return `${this.#subnet}.254`
  }

  /** Drops everything that host `from` sends to host `to`. */
  async cutOneWay(from: number, to: number): Promise<void> {
    await this.#neighbor('replace', from, to, 'lladdr', NOWHERE, 'nud', 'permanent')
  }

  /**
   * Isolates a host from all others; the test still reaches it. 'out' drops what it sends and 'in' drops what is sent
   * to it. Either eventually breaks its connections, because TCP receives no acknowledgments.
   */
  async cutOff(host: number, direction: TrafficDirection = 'both'): Promise<void> {
    for (const other of this.#others(host)) {
      if (direction !== 'in') await this.cutOneWay(host, other)
      if (direction !== 'out') await this.cutOneWay(other, host)
    }
  }

  async heal(host: number): Promise<void> {
    for (const other of this.#others(host)) {
      // A direction that was not cut may have no entry.
      await this.#neighbor('delete', host, other).catch(() => {})
      await this.#neighbor('delete', other, host).catch(() => {})
    }
  }

  /** Limits the outgoing bandwidth of each host, including its responses to the test. */
  async limit(mbitPerSecond: number): Promise<void> {
    const shape = ['tbf', 'rate', `${mbitPerSecond}mbit`, 'burst', '64kb', 'latency', '300ms']
    for (let i = 0; i < this.all.length; i++)
      await runOrThrow('tc', ['-n', `${this.#tag}n${i}`, 'qdisc', 'replace', 'dev', 'eth0', 'root', ...shape])
  }

  /** Removes everything. All processes in the namespaces must have exited. */
  async close(): Promise<void> {
    const names = [`${this.#tag}hub`, ...this.all.map((_, i) => `${this.#tag}n${i}`)]
    for (const name of names) await this.#ip('netns', 'delete', name).catch(() => {})
    await this.#ip('link', 'delete', `${this.#tag}h`).catch(() => {})
  }

  /** Changes the entry for host `to` in the neighbor table of host `from`. */
  #neighbor(action: string, from: number, to: number, ...words: string[]): Promise<void> {
    const address = `${this.#subnet}.${11 + to}`
    return this.#ip('-n', `${this.#tag}n${from}`, 'neigh', action, address, ...words, 'dev', 'eth0')
  }

  #others(host: number): number[] {
    return this.all.map((_, i) => i).filter((i) => i !== host)
  }

  async #make(count: number): Promise<void> {
    const hub = `${this.#tag}hub`
    await this.#ip('netns', 'add', hub)
    await this.#ip('-n', hub, 'link', 'add', 'br0', 'type', 'bridge')
    await this.#ip('-n', hub, 'link', 'set', 'br0', 'up')
    await this.#ip('link', 'add', `${this.#tag}h`, 'type', 'veth', 'peer', 'name', 'vhost', 'netns', hub)
    await this.#ip('-n', hub, 'link', 'set', 'vhost', 'master', 'br0', 'up')
    await this.#ip('addr', 'add', `${this.gateway}/24`, 'dev', `${this.#tag}h`)
    await this.#ip('link', 'set', `${this.#tag}h`, 'up')
    for (let i = 0; i < count; i++) {
      const name = `${this.#tag}n${i}`
      await this.#ip('netns', 'add', name)
      await this.#ip('-n', hub, 'link', 'add', `v${i}`, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', name)
      await this.#ip('-n', hub, 'link', 'set', `v${i}`, 'master', 'br0', 'up')
      await this.#ip('-n', name, 'addr', 'add', `${this.#subnet}.${11 + i}/24`, 'dev', 'eth0')
      await this.#ip('-n', name, 'link', 'set', 'eth0', 'up')
      await this.#ip('-n', name, 'link', 'set', 'lo', 'up')
    }
  }

  async #ip(...words: string[]): Promise<void> {
    await runOrThrow('ip', words)
  }
}

/** Runs three nodes, each on a virtual host of its own. */
export async function withClusterOnHosts<T>(
  flags: ClusterOptions['flags'],
  use: (cluster: TestCluster, hosts: VirtualHosts) => Promise<T>,
): Promise<T> {
  const hosts = await VirtualHosts.open(3)
  try {
    const options = { hosts: hosts.all, flags: { insecure: 'true', ...flags } }
    return await withCluster(options, (cluster) => use(cluster, hosts))
  } finally {
    await hosts.close()
  }
}
