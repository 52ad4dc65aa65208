/**
 * Simulated Network: hosts joined by links (link.ts) that carry connections (connection.ts). It can power off a host,
 * block any direction between two hosts, delay, throttle and reset. A blocked direction looks like silence: connections
 * stay up until they time out, or continue when it heals.
 */
import { assert, must } from '../../lib/assert.ts'
import type { Timer } from '../../lib/clock.ts'
import { codedError } from '../../lib/coded-error.ts'
import type { Random } from '../../lib/random.ts'
import type { Callback } from '../../storage/disk.ts'
import type { Address, Connection, Network, NetworkListener } from '../../transport/network.ts'
import { SimConnection } from './connection.ts'
import { SimDns, type SimDnsRecords } from './dns.ts'
import { type LinkOptions, SimLink, SimStream } from './link.ts'
import type { SimProcess } from './process.ts'
import type { SimWorld } from './world.ts'

export interface SimNetworkOptions {
  readonly link?: Partial<LinkOptions>
  /** 'random' (default) splits and merges arriving data; 'none' delivers one event's writes as one chunk. */
  readonly segmentation?: 'random' | 'none'
  /**
   * The initial size of both kernels' buffers for each direction of a connection. While the reader keeps up, it grows
   * with each round trip, up to sixteen times this size.
   */
  readonly windowBytes?: number
  /** A connection with data unacknowledged for this long fails with ETIMEDOUT. Default: 15 minutes, as on Linux. */
  readonly userTimeoutMs?: number
  /** Longest wait for a retransmission after a blocked link heals. */
  readonly retransmitMs?: number
}

const LINK: LinkOptions = { latencyMs: 0.1, jitterMs: 0.1, tailRate: 0, tailMs: 20, bytesPerMs: Infinity }
const LOOPBACK: LinkOptions = { ...LINK, latencyMs: 0.01, jitterMs: 0.02 }
const LOCAL_NAMES = new Set(['', 'localhost', '127.0.0.1', '0.0.0.0', '::', '::1'])
const FIRST_CLIENT_PORT = 32_768
/** First wait for an answer to a connection request; doubles. */
const SYN_RETRY_MS = 1_000
/** DNS takes up to this long. */
const ANSWER_MS = 20

class SimHost {
  readonly name: string
  process: SimProcess | null = null
  /** False without power: nothing answers, not even with a refusal. */
  powered = false
  readonly listeners = new Map<number, SimListener>()
  readonly connections = new Set<SimConnection>()
  nextPort = FIRST_CLIENT_PORT

  constructor(name: string) {
    this.name = name
  }
}

interface SimListener extends NetworkListener {
  readonly accept: (connection: Connection) => void
}

export class SimNetwork {
  readonly world: SimWorld
  readonly names = new SimDns()
  /** Probability that a connection breaks when something arrives; for all connections. */
  resetRate = 0
  readonly #options: Required<SimNetworkOptions>
  readonly #linkOptions: LinkOptions
  readonly #random: Random
  readonly #hosts = new Map<string, SimHost>()
  readonly #links = new Map<string, SimLink>()

  constructor(world: SimWorld, options: SimNetworkOptions = {}) {
    this.world = world
    this.#random = world.random.fork('network')
    this.#linkOptions = { ...LINK, ...options.link }
    this.#options = {
      link: this.#linkOptions,
      segmentation: 'random',
      windowBytes: 256 * 1024,
      userTimeoutMs: 15 * 60_000,
      retransmitMs: 200,
      ...options,
    }
  }

  /**
   * Powers `host` on (when it was not) and gives `process` its network there. One process per host at a time.
   */
  mount(process: SimProcess, host: string): Network {
    const at = this.#host(host)
    assert(at.process === null, () => `Host ${host} runs a process already`)
    at.process = process
    at.powered = true
    process.onExit(() => this.#processEnded(at, process))
    for (const link of this.#links.values()) {
      if (!link.blocked) for (const stream of link.waiting) stream.retry(this.#random.float() * 50)
    }
    return {
      listen: (address, onConnection, done) => this.#listen(at, process, { address, onConnection, done }),
      connect: (address, timeoutMs, done) => {
        const name = this.names.hostOf(address.host, host)
        const to = LOCAL_NAMES.has(name) ? at : this.#host(name)
        new Dial(this, process, { from: at, to, port: address.port }, timeoutMs, done).start()
      },
      findHosts: (name, done) => this.#find(process, host, name, 'hosts', done),
      findService: (name, done) => this.#find(process, host, name, 'services', done),
    }
  }

  #find<Kind extends keyof SimDnsRecords>(
    process: SimProcess,
    asker: string,
    name: string,
    kind: Kind,
    done: Callback<NonNullable<SimDnsRecords[Kind]>>,
  ): void {
    process.schedule(this.#random.float() * ANSWER_MS, 'answer of DNS', () => {
      let found: NonNullable<SimDnsRecords[Kind]>
      try {
        found = this.names.ask(name, kind, asker)
      } catch (error) {
        return done(error as Error, undefined)
      }
      done(null, found)
    })
  }

  /** Power loss at a host: its connections vanish silently. Call it before killing the process. */
  powerOff(host: string): void {
    const at = this.#host(host)
    at.powered = false
    for (const connection of at.connections) connection.abandon('silent')
    at.listeners.clear()
  }

  /** Nothing sent from `from` reaches `to` until unblock(). */
  block(from: string, to: string): void {
    this.link(from, to).block()
    this.world.note(`blocked ${from}>${to}`)
  }

  unblock(from: string, to: string): void {
    this.link(from, to).unblock(this.#options.retransmitMs)
    this.world.note(`unblocked ${from}>${to}`)
  }

  /** Blocks both directions between hosts of different groups. */
  partition(...groups: readonly (readonly string[])[]): void {
    for (const group of groups) {
      for (const other of groups) {
        if (group === other) continue
        for (const from of group) for (const to of other) this.block(from, to)
      }
    }
  }

  /** Blocks both directions between `host` and every other host known by now. */
  isolate(host: string): void {
    this.partition(
      [host],
      [...this.#hosts.keys()].filter((name) => name !== host),
    )
  }

  /** Unblocks every direction. */
  heal(): void {
    for (const link of this.#links.values()) link.unblock(this.#options.retransmitMs)
    this.world.note('network healed')
  }

  /** Breaks every connection between two hosts: both ends see ECONNRESET. */
  resetConnections(hostA: string, hostB: string): void {
    for (const connection of this.#host(hostA).connections) {
      if (connection.remote.startsWith(`${hostB}:`)) connection.fail('ECONNRESET')
    }
    for (const connection of this.#host(hostB).connections) {
      if (connection.remote.startsWith(`${hostA}:`)) connection.fail('ECONNRESET')
    }
  }

  /** Breaks one random connection between two hosts. */
  resetOneConnection(hostA: string, hostB: string, random: Random): void {
    const between = [...this.#host(hostA).connections].filter(({ remote }) => remote.startsWith(`${hostB}:`))
    const connection = between[random.below(Math.max(1, between.length))]
    connection?.reset()
  }

  setLink(from: string, to: string, options: Partial<LinkOptions>): void {
    const link = this.link(from, to)
    link.options = { ...link.options, ...options }
  }

  connectionCount(host: string): number {
    return this.#host(host).connections.size
  }

  /** The time since which `from` cannot reach `to`, or Infinity if it can. */
  blockedSinceMs(from: string, to: string): number {
    return this.#links.get(`${from}>${to}`)?.blockedSinceMs ?? Infinity
  }

  link(from: string, to: string): SimLink {
    const key = `${from}>${to}`
    let link = this.#links.get(key)
    if (link === undefined) {
      link = new SimLink(this.world, from, to, from === to ? LOOPBACK : this.#linkOptions)
      this.#links.set(key, link)
    }
    return link
  }

  /** For Dial: creates both ends. The server process accepts its end in a separate event. */
  join(route: Route, client: SimProcess, listener: SimListener): SimConnection {
    const { from, to, port } = route
    const server = must(to.process, 'process of a listener')
    const clientEnd = this.#end(from, client, `${to.name}:${port}`)
    const serverEnd = this.#end(to, server, `${from.name}:${from.nextPort++}`)
    clientEnd.attach(this.#stream(from, to, clientEnd, serverEnd), serverEnd)
    serverEnd.attach(this.#stream(to, from, serverEnd, clientEnd), clientEnd)
    server.schedule(0, 'accept', () => listener.accept(serverEnd))
    return clientEnd
  }

  #end(host: SimHost, process: SimProcess, remote: string): SimConnection {
    const connection = new SimConnection({
      process,
      remote,
      random: this.#random,
      windowBytes: this.#options.windowBytes,
      segmentation: this.#options.segmentation,
      resetRate: () => this.resetRate,
      onClosed: (closed) => host.connections.delete(closed),
    })
    host.connections.add(connection)
    return connection
  }

  #stream(from: SimHost, to: SimHost, sender: SimConnection, receiver: SimConnection): SimStream {
    return new SimStream({
      world: this.world,
      link: this.link(from.name, to.name),
      timeoutMs: this.#options.userTimeoutMs,
      isReachable: () => to.powered,
      sender,
      receiver,
    })
  }

  #listen(
    host: SimHost,
    process: SimProcess,
    request: {
      address: Address
      onConnection: (connection: Connection) => void
      done: Callback<NetworkListener>
    },
  ): void {
    const port = request.address.port === 0 ? host.nextPort++ : request.address.port
    process.schedule(0, 'listening', () => {
      if (host.listeners.has(port)) {
        const where = `${host.name}:${port}`
        request.done(codedError('EADDRINUSE', `address already in use, ${where}`), undefined)
        return
      }
      const listener: SimListener = {
        port,
        accept: request.onConnection,
        close: (done) => {
          host.listeners.delete(port)
          process.schedule(0, 'listener closed', () => done(null))
        },
      }
      host.listeners.set(port, listener)
      request.done(null, listener)
    })
  }

  #processEnded(host: SimHost, process: SimProcess): void {
    if (host.process !== process) return
    host.process = null
    host.listeners.clear()
    for (const connection of host.connections) {
      connection.abandon(this.#random.below(2) === 0 ? 'end' : 'reset')
    }
  }

  #host(name: string): SimHost {
    let host = this.#hosts.get(name)
    if (host === undefined) {
      host = new SimHost(name)
      this.#hosts.set(name, host)
    }
    return host
  }
}

interface Route {
  readonly from: SimHost
  readonly to: SimHost
  readonly port: number
}

/** One connection attempt. It retransmits while there is no answer, until its timeout. */
class Dial {
  readonly #network: SimNetwork
  readonly #process: SimProcess
  readonly #route: Route
  readonly #timeoutMs: number
  readonly #done: Callback<Connection>
  #settled = false
  #retryMs = SYN_RETRY_MS
  #connection: SimConnection | null = null
  #timeout: Timer | null = null

  constructor(
    network: SimNetwork,
    process: SimProcess,
    route: Route,
    timeoutMs: number,
    done: Callback<Connection>,
  ) {
    this.#network = network
    this.#process = process
    this.#route = route
    this.#timeoutMs = timeoutMs
    this.#done = done
  }

  start(): void {
    this.#timeout = this.#process.schedule(this.#timeoutMs, 'connect timeout', () => this.#fail('ETIMEDOUT'))
    this.#ask()
  }

  #ask(): void {
    const { from, to } = this.#route
    const link = this.#network.link(from.name, to.name)
    this.#network.world.schedule(link.delayMs(), `${link.label} connect`, () => this.#arrive())
  }

  #arrive(): void {
    if (this.#settled || !this.#process.alive) return
    const { from, to, port } = this.#route
    const back = this.#network.link(to.name, from.name)
    if (this.#network.link(from.name, to.name).blocked || back.blocked || !to.powered) {
      this.#network.world.schedule(this.#retryMs, `${back.label} connect again`, () => this.#ask())
      this.#retryMs *= 2
      return
    }
    const listener = to.listeners.get(port)
    if (listener !== undefined) this.#connection = this.#network.join(this.#route, this.#process, listener)
    this.#process.schedule(back.delayMs(), `${back.label} answer`, () => this.#answer())
  }

  #answer(): void {
    if (this.#connection === null) {
      this.#fail('ECONNREFUSED')
      return
    }
    if (this.#settled) return
    this.#settled = true
    this.#timeout?.cancel()
    this.#done(null, this.#connection)
  }

  #fail(code: string): void {
    if (this.#settled) return
    this.#settled = true
    this.#timeout?.cancel()
    this.#connection?.destroy()
    const { to, port } = this.#route
    this.#done(codedError(code, `connect to ${to.name}:${port}`), undefined)
  }
}
