/**
 * Client process of the failover tests. It writes the numbers 1, 2, 3…, one at a time and 10 ms apart, and prints a
 * line for each: the number once it is acknowledged, or the error. Any input stops the writing, and the end of the
 * input ends the process.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { until } from '../processes/wait.ts'
import type { Application } from './applications.ts'

/** A client has recovered when this many more writes were acknowledged. */
const RECOVERED_WRITES = 10

export class ClientWriter<Client extends Application = Application> {
  readonly client: Client
  readonly #child: ChildProcess
  readonly acknowledged: string[] = []
  readonly errors: string[] = []
  /** The longest time between two acknowledgements in each round. */
  readonly pausesMs: number[] = []
  /** The end of its standard error, where ioredis reports every Sentinel that is down. */
  #diagnostics = ''
  #lastMs = 0
  #longestMs = 0

  constructor(client: Client, servers: Readonly<Record<string, string>>) {
    const env = { ...process.env, ...servers, PYTHONDONTWRITEBYTECODE: '1' }
    const child = spawn(client.command, client.args, { env })
    this.client = client
    this.#child = child
    child.stdin.on('error', () => {})
    child.stderr.on('data', (chunk) => {
      this.#diagnostics = `${this.#diagnostics}${chunk}`.slice(-1_000)
    })
    createInterface(child.stdout).on('line', (line) => this.#take(line))
  }

  get lastPause(): string {
    return `${this.client.name} ${this.pausesMs.at(-1)?.toFixed(0)} ms`
  }

  /** Throws if the client has not recovered within `limitMs`. */
  progress(limitMs?: number): Promise<boolean> {
    const count = this.acknowledged.length + RECOVERED_WRITES
    return until(
      `${this.client.name} to write`,
      (saw) => {
        saw({ exitCode: this.#child.exitCode, errors: this.errors.slice(-3), stderr: this.#diagnostics })
        return this.acknowledged.length >= count
      },
      limitMs,
    )
  }

  beginRound(): void {
    this.#longestMs = 0
  }

  endRound(): void {
    this.pausesMs.push(this.#longestMs)
  }

  stopWriting(): void {
    this.#child.stdin?.write('\n')
  }

  /** A client that is stuck does not notice the end of its input. */
  end(): void {
    this.#child.kill('SIGTERM')
  }

  #take(line: string): void {
    if (!/^\d+$/.test(line)) return void this.errors.push(line)
    const nowMs = performance.now()
    this.acknowledged.push(line)
    this.#longestMs = Math.max(this.#longestMs, nowMs - this.#lastMs)
    this.#lastMs = nowMs
  }
}
