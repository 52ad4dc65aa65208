/** The public entry point `kvorum/server`: nodes that run in child processes of an application or a test. */
import { EventEmitter } from 'node:events'
import { type Client, KvorumError } from '../client/index.ts'
import { prettyLine } from '../lib/pretty-log.ts'
import type { ListeningReport } from '../server/embedded-protocol.ts'
import { EmbeddedCluster } from './cluster.ts'
import { planLayout } from './layout.ts'
import type { OpenOptions } from './options.ts'
import { connectTo } from './own-client.ts'

export type { EmbeddedLogRecord, OpenOptions, StartSettings } from './options.ts'

/** The addresses of a node, for other libraries. They stay the same when it restarts. */
export interface EmbeddedUrls {
  /** `redis[s]://[:password@]host:port`. */
  readonly redis: string
  /** `http[s]://host:port`. It has no password, because fetch() refuses such URLs. */
  readonly http: string
  /** `postgres://root[:password]@host:port/postgres`. It is empty if `postgresPort` is `off`. */
  readonly postgres: string
}

/** One node, which a test can stop and start again. */
export interface EmbeddedMember {
  readonly name: string
  readonly urls: EmbeddedUrls
  /** The address of its Sentinel port, as Redis clients take it. Null unless `sentinelPort` is set. */
  readonly sentinel: { readonly host: string; readonly port: number } | null
  /** The addresses of its Redis Cluster ports, as cluster clients take them. Empty unless `redisClusterPort` is set. */
  readonly redisCluster: readonly { readonly host: string; readonly port: number }[]
  /** The absolute path of its data directory. */
  readonly data: string
  /** Its process id, or null while it is down. */
  readonly pid: number | null
  /** Shuts the node down gracefully; a leader transfers leadership first. Resolves when the process has exited. */
  stop(): Promise<void>
  /** Ends the node with SIGKILL, like a crash. Resolves when the process has exited. */
  kill(): Promise<void>
  /** Starts the node if it is down. Resolves when it is ready or, if no majority runs, when its ports are open. */
  start(): Promise<void>
  /** stop(), then start(). */
  restart(): Promise<void>
}

/** The `exit` event: a node has exited, and neither stop(), kill() nor close() was the cause. */
export interface MemberExit {
  readonly member: EmbeddedMember
  /** The exit status, or null if a signal ended the process. */
  readonly code: number | null
  readonly signal: string | null
  /** The node's own explanation if it gave one, otherwise the status or the signal in words. */
  readonly reason: string
}

/** What open() returns: one node, or a cluster of them. It does not keep the process alive. */
export interface EmbeddedServer extends EventEmitter<{ exit: [MemberExit] }> {
  /** A connected client, which fails over between the members. */
  readonly client: Client
  /** The addresses of the first member. */
  readonly urls: EmbeddedUrls
  readonly members: readonly [EmbeddedMember, ...EmbeddedMember[]]
  /** Waits until there is a leader. Rejects with `NOT_LEADER` if it is a node that open() did not start. */
  leader(): Promise<EmbeddedMember>
  /** Waits until every running member is ready. open() has done so already, unless `cluster` is set. */
  ready(): Promise<void>
  /** Closes the client, stops the nodes and removes the temporary directory. It may be called more than once. */
  close(): Promise<void>
  [Symbol.asyncDispose](): Promise<void>
}

const TIMEOUT_MS = 60_000
/** The longest delay of a timer. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1

/**
 * Starts a node on free loopback ports with a temporary directory, unless the options say otherwise. The node ends with
 * this process. `KVORUM_*` environment variables do not apply. If the node cannot start, this rejects with
 * `START_FAILED` and the node's own message.
 */
export async function open(options: OpenOptions = {}): Promise<EmbeddedServer> {
  if (typeof options !== 'object' || options === null || Array.isArray(options))
    throw new TypeError("Invalid options: expected an object, such as { data: './db' }")
  const { timeoutMs = TIMEOUT_MS, execPath = defaultExecPath() } = options
  if (!(timeoutMs > 0)) throw new TypeError('Invalid option timeoutMs: expected a positive number')
  const events = new EventEmitter<{ exit: [MemberExit] }>()
  let members: EmbeddedMember[] = []
  const cwd = process.cwd()
  const cluster = new EmbeddedCluster(await planLayout(options), {
    execPath,
    cwd,
    timeoutMs: Math.min(timeoutMs, TIMEOUT_MS_MAX),
    onLog: logWriter(options),
    onExit: (index, exit) => {
      const member = members[index]
      if (member !== undefined) events.emit('exit', { member, ...exit })
    },
  })
  try {
    const reports = await cluster.open()
    const client = await connectTo(reports, options.client)
    members = reports.map((report, index) => memberOf(cluster, report, index))
    return Object.assign(events, serverOf(cluster, client, members as [EmbeddedMember]))
  } catch (error) {
    await cluster.close()
    throw error
  }
}

/** The server is tested only on Node.js. */
function defaultExecPath(): string {
  return 'bun' in process.versions || 'deno' in process.versions ? 'node' : process.execPath
}

function logWriter({ log, logFormat = 'auto' }: OpenOptions): (line: string) => void {
  if (typeof log === 'function') return (line) => log(JSON.parse(line))
  if (!log) return () => {}
  const isTerminal = process.stderr.isTTY === true
  const isPretty = logFormat === 'pretty' || (logFormat === 'auto' && isTerminal)
  return (line) => process.stderr.write(isPretty ? prettyLine(line, isTerminal) : line)
}

function memberOf(cluster: EmbeddedCluster, report: ListeningReport, index: number): EmbeddedMember {
  const stop = (): Promise<void> => cluster.end(index, 'stop')
  const start = (): Promise<void> => cluster.start(index)
  return {
    name: report.name,
    urls: { redis: report.redisUrl, http: report.httpUrl, postgres: report.postgresUrl },
    sentinel: report.sentinel,
    redisCluster: report.redisCluster,
    data: report.data,
    get pid() {
      return cluster.pidOf(index)
    },
    stop,
    kill: () => cluster.end(index, 'kill'),
    start,
    restart: () => stop().then(start),
  }
}

function serverOf(
  cluster: EmbeddedCluster,
  client: Client,
  members: EmbeddedServer['members'],
): Omit<EmbeddedServer, keyof EventEmitter> {
  let closing: Promise<void> | null = null
  // The client goes first, because it releases its locks and leases.
  const close = (): Promise<void> => {
    closing ??= client.close().finally(() => cluster.close())
    return closing
  }
  const leader = async (): Promise<EmbeddedMember> => {
    const name = await cluster.leader(members.map((member) => member.name))
    const member = members.find((one) => one.name === name)
    if (member !== undefined) return member
    throw new KvorumError('NOT_LEADER', `The leader is ${name}, which open() did not start`, {
      details: { leader: name },
    })
  }
  return {
    client,
    urls: members[0].urls,
    members,
    leader,
    ready: () => cluster.ready(),
    close,
    [Symbol.asyncDispose]: close,
  }
}
