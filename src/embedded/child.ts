/**
 * The child process of an embedded node (server/embedded-main.ts), from its start to its exit. It never keeps the host
 * alive; whoever waits for it holds a timer.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import type { Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import type {
  ChildReport,
  HostRequest,
  ListeningReport,
  ReadinessReport,
} from '../server/embedded-protocol.ts'
import type { EmbeddedLogRecord } from './options.ts'
import { within } from './waiting.ts'

/** A node cuts its own shutdown short after 8 s, so one that takes this long is hung. */
const STOP_MS = 10_000
/** A node that does not report its status within this time is frozen or busy. */
const STATUS_MS = 500
const STDERR_CHARACTERS = 4_000
/** The log events with which a node explains its exit. */
const LAST_EVENTS = ['start_failed', 'fatal_error', 'log_disk_hung']
/** Variables that would put the host's debugger, loaders, watch mode or cluster module into the child. */
const HOST_VARIABLES = /^(NODE_(?!EXTRA_CA_CERTS$|USE_SYSTEM_CA$)|KVORUM_|WATCH_REPORT_DEPENDENCIES$)/

/** Removes the directory in its argument when its input ends. */
const CLEANER =
  "process.stdin.resume().on('close', () => fs.rmSync(process.argv[1], { recursive: true, force: true }))"

export interface ChildOptions {
  readonly execPath: string
  readonly cwd: string
  /** The directory to remove when the host is gone. */
  readonly temporary: string | null
  readonly onLog: (line: string) => void
}

/** How a node's process ended. */
export interface ChildExit {
  /** The exit status, or null if a signal ended the process. */
  readonly code: number | null
  readonly signal: string | null
  /** The node's own explanation if it gave one, otherwise the status or the signal in words. */
  readonly reason: string
}

export class NodeChild {
  /** Resolves when the ports are open. It stays pending if the process exits first. */
  readonly listening: Promise<ListeningReport>
  /** Resolves when the process has exited and its output has been read. */
  readonly exited: Promise<ChildExit>
  /** Null until the process has exited. */
  exit: ChildExit | null = null
  /** Whether the host has asked the process to end. */
  isEnding = false
  readonly #process: ChildProcessWithoutNullStreams
  #status: Promise<ReadinessReport> | null = null
  #onStatus: (status: ReadinessReport) => void = () => {}
  #reason = ''
  #stderr = ''

  /** A `cleaner` runs no node, and only removes the temporary directory. */
  constructor(role: 'node' | 'cleaner', { execPath, cwd, temporary, onLog }: ChildOptions) {
    const program =
      role === 'cleaner'
        ? ['-e', CLEANER]
        : [fileURLToPath(new URL('../../dist/program/embedded-main.js', import.meta.url))]
    const inherited = Object.entries(process.env).filter(([name]) => !HOST_VARIABLES.test(name))
    const child = spawn(execPath, temporary === null ? program : [...program, temporary], {
      cwd,
      // spawn() would add the host's coverage directory if the variable were absent.
      env: { ...Object.fromEntries(inherited), NODE_V8_COVERAGE: '' },
      // In a session of its own, the node gets no Ctrl-C from the terminal, and serves a host that is still draining.
      detached: true,
      windowsHide: true,
    })
    this.#process = child
    child.on('error', (error) => {
      this.#reason ||= `Cannot run Node.js as '${execPath}' in ${cwd}: ${error.message}`
    })
    this.exited = new Promise((resolve) => {
      child.once('close', (code, signal) => {
        const how = signal === null ? `exited with status ${code}` : `was killed by ${signal}`
        this.exit = { code, signal, reason: this.#reason || `The process ${how}\n${this.#stderr}`.trim() }
        resolve(this.exit)
      })
    })
    this.listening = new Promise((resolve) => {
      // Without file descriptors, spawn() creates no streams and reports an error.
      if (child.stdout) this.#read(resolve, onLog)
    })
    child.unref()
  }

  get pid(): number | undefined {
    return this.#process.pid
  }

  #read(onListening: (report: ListeningReport) => void, onLog: ChildOptions['onLog']): void {
    const { stdin, stdout, stderr } = this.#process
    for (const stream of [stdin, stdout, stderr] as Partial<Socket>[]) {
      // A broken pipe means that the process is gone, which its exit reports.
      stream.on?.('error', () => {})
      stream.unref?.()
    }
    stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#stderr = (this.#stderr + text).slice(-STDERR_CHARACTERS)
    })
    const lines = createInterface({ input: stdout }).on('error', () => {})
    lines.on('line', (line) => {
      const report = parseReport(line)
      if (report?.kind === 'listening') onListening(report)
      else if (report?.kind === 'status') this.#onStatus(report)
      else if (report?.kind === 'refused') this.#reason = report.message
      else if (report?.kind === 'log') {
        const { event, error, message } = JSON.parse(report.line) as EmbeddedLogRecord
        if (LAST_EVENTS.includes(event)) this.#reason = String(error ?? message)
        onLog(report.line)
      }
    })
  }

  send(request: HostRequest): void {
    if (this.#process.stdin?.writable) this.#process.stdin.write(`${JSON.stringify(request)}\n`)
  }

  /** Resolves to null if the node does not answer in time. One request at most is outstanding. */
  status(): Promise<ReadinessReport | null> {
    this.#status ??= new Promise((resolve) => {
      this.#onStatus = (status) => {
        this.#status = null
        resolve(status)
      }
      void this.listening.then(() => this.send({ kind: 'status' }))
    })
    return within(STATUS_MS, this.#status)
  }

  /** Resolves when the process has exited. After `close`, unlike `stop`, it removes the temporary directory. */
  async end(how: 'stop' | 'kill' | 'close'): Promise<void> {
    this.isEnding = true
    if (how === 'stop') this.send({ kind: 'stop' })
    else if (how === 'close') this.#process.stdin?.end()
    else this.#process.kill('SIGKILL')
    while ((await within(STOP_MS, this.exited)) === null) this.#process.kill('SIGKILL')
  }
}

/** Returns null for a line that was cut off when the process died. */
function parseReport(line: string): ChildReport | null {
  try {
    return JSON.parse(line) as ChildReport
  } catch {
    return null
  }
}
