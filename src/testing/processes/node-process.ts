/**
 * Node process for tests: a child process with its own directory and ports, which is only ever killed by its pid. Its
 * output is kept and shown when a test fails.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { get } from 'node:http'
import { get as getSecure } from 'node:https'
import type { Socket } from 'node:net'
import { fileURLToPath } from 'node:url'
import type { NodeStatus } from '../../api/execute.ts'
import { type Argument, Connection } from '../../client/connection.ts'
import { type Reply, replyText } from '../../client/reply.ts'
import type { TlsOptions } from '../../client/socket.ts'
import type { HttpEndpoint } from './line-stream.ts'
import { until } from './wait.ts'

/** The entry point of this build. */
export const ENTRY = fileURLToPath(new URL('./node-main.js', import.meta.url))
/** The same with a skewed wall clock. */
export const WRONG_CLOCK_ENTRY = fileURLToPath(new URL('./wrong-clock-main.ts', import.meta.url))
/** The same with injected bugs in commands. */
export const FAULTY_APPLY_ENTRY = fileURLToPath(new URL('./faulty-apply-main.ts', import.meta.url))
const KEPT_OUTPUT = 200_000
/** Timeout of one /readyz probe. Another probe follows. */
const PROBE_MS = 2_000
const CONNECT_MS = 60_000
const COMMAND_MS = 60_000
/**
 * A busy machine makes nodes slow, which is not a failure. These timeouts are longer than those of the rules, so that
 * slowness does not cause refusals. A test's flags take precedence.
 */
const LONG_TIMEOUTS = { KVORUM_SILENCE_MS: '3000', KVORUM_HOLD_MS: '30000' }

export interface NodeProcessOptions {
  readonly name: string
  readonly host: string
  readonly redisPort: number
  readonly httpPort: number
  readonly peerPort: number
  readonly data: string
  /** Additional flags, without dashes. */
  readonly flags: Readonly<Record<string, string | number>>
  /** A command prefix, such as ['ip', 'netns', 'exec', 'n1']. It must exec, so that the pid is the node's. */
  readonly prefix?: readonly string[]
  /** Client TLS options, if the node's ports use TLS. */
  readonly tls?: TlsOptions
  /** Arguments after `start` that replace the flags built from the fields above. They must agree with those. */
  readonly words?: readonly string[]
  /** Added to the environment. */
  readonly env?: Readonly<Record<string, string>>
}

/** What a client needs of a node, which may also run in this process. */
export type NodeEndpoint = HttpEndpoint & Pick<NodeProcess, 'connect' | 'status'>

/** Processes that are killed when the test process exits, at the latest. */
const running = new Set<ChildProcess>()
process.once('exit', () => {
  for (const child of running) child.kill('SIGKILL')
})

export class NodeProcess {
  readonly options: NodeProcessOptions
  /** The entry point for the next start: this build's, or node-main.js of another build. */
  entry = ENTRY
  /** The Node.js binary for the next start. */
  runtime = process.execPath
  #child: ChildProcess | null = null
  #exited: Promise<number | null> = Promise.resolve(null)
  #output = ''

  constructor(options: NodeProcessOptions) {
    this.options = options
  }

  get name(): string {
    return this.options.name
  }

  /** The id of the running process, or 0. */
  get pid(): number {
    return this.#child?.pid ?? 0
  }

  get isRunning(): boolean {
    return this.#child !== null
  }

  /** Its output since the first start, truncated to the most recent part. */
  get output(): string {
    return this.#output
  }

  /** Starts the process and returns at once. */
  start(): void {
    const [executable = this.runtime, ...words] = [...(this.options.prefix ?? []), this.runtime]
    const child = spawn(executable, [...words, this.entry, 'start', ...this.#flags()], {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      env: { ...withoutSettings(process.env), ...LONG_TIMEOUTS, ...this.options.env },
    })
    this.#child = child
    running.add(child)
    for (const stream of [child.stdout, child.stderr]) {
      stream?.setEncoding('utf8')
      stream?.on('data', (text: string) => this.#keep(text))
    }
    // The channel must not keep the test's process alive.
    child.channel?.unref()
    this.#exited = new Promise((resolve) => {
      child.once('close', (code, signal) => {
        this.#keep(`(${this.name} ended: ${code ?? signal})\n`)
        running.delete(child)
        if (this.#child === child) this.#child = null
        resolve(code)
      })
    })
  }

  /** Sets whether the running process keeps the test's process from exiting, as it does after a start. */
  keepParentAlive(keeps: boolean): void {
    const child = this.#child
    if (child === null) return
    for (const handle of [child, child.stdout as Socket, child.stderr as Socket])
      handle[keeps ? 'ref' : 'unref']()
  }

  /** Sends a signal to the process, which must be running. */
  signal(signal: NodeJS.Signals): void {
    if (this.#child?.kill(signal) !== true) throw new Error(`${this.name} is not running`)
  }

  /** Resolves with the exit status (null after a signal) once the process has exited. */
  exited(): Promise<number | null> {
    return this.#exited
  }

  /** Sends SIGKILL and waits for the exit. */
  async kill(): Promise<void> {
    if (this.#child === null) return
    this.#child.kill('SIGKILL')
    await this.#exited
  }

  async restart(): Promise<void> {
    this.start()
    await this.ready()
  }

  /** Waits until /readyz succeeds. Fails immediately if the process exits. */
  async ready(): Promise<void> {
    await until(`${this.name} to be ready`, async () => {
      if (this.#child === null) return 'ended'
      return (await this.isReady()) ? 'ready' : null
    })
    if (this.#child === null) throw new Error(`${this.name} ended while it was starting:\n${this.#output}`)
  }

  isReady(): Promise<boolean> {
    const { host, httpPort, tls } = this.options
    return new Promise((resolve) => {
      const request = (tls === undefined ? get : getSecure)(
        { host, port: httpPort, path: '/readyz', agent: false, timeout: PROBE_MS, ...tls },
        (response) => {
          response.resume()
          resolve(response.statusCode === 200)
        },
      )
      request.on('timeout', () => request.destroy())
      request.on('error', () => resolve(false))
    })
  }

  connect(password = ''): Promise<Connection> {
    const { host, redisPort, tls = {} } = this.options
    const isTls = this.options.tls !== undefined
    const server = { host, port: redisPort, user: '', password, database: 0, tls: isTls }
    const limits = { connectTimeoutMs: CONNECT_MS, commandTimeoutMs: COMMAND_MS }
    return Connection.open(server, { ...limits, tls })
  }

  /** Runs `use` on a new connection, and always closes it. */
  async withConnection<T>(use: (connection: Connection) => Promise<T>): Promise<T> {
    const connection = await this.connect()
    try {
      return await use(connection)
    } finally {
      connection.close()
    }
  }

  /** Runs one command on a new connection. Throws on an error reply. */
  command(name: string, ...args: Argument[]): Promise<Reply> {
    return this.withConnection((connection) => connection.command(name, ...args))
  }

  async status(): Promise<NodeStatus> {
    return JSON.parse(replyText(await this.command('KVORUM', 'STATUS')) ?? '{}')
  }

  #flags(): readonly string[] {
    if (this.options.words !== undefined) return this.options.words
    const { name, host, redisPort, httpPort, peerPort, data, flags } = this.options
    const all = {
      'node-id': name,
      host,
      'redis-port': redisPort,
      'http-port': httpPort,
      'peer-port': peerPort,
      data,
      'log-format': 'json',
      ...flags,
    }
    return Object.entries(all).map(([flag, value]) => `--${flag}=${value}`)
  }

  #keep(text: string): void {
    this.#output = (this.#output + text).slice(-KEPT_OUTPUT)
  }
}

/** A developer's own KVORUM_* variables must not reach a node. */
function withoutSettings(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !name.startsWith('KVORUM_')))
}
