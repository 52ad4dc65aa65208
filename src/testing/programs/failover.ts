/**
 * BullMQ failover test: jobs are added through one node and run by workers on every node. Each time another share of
 * the jobs is done, the leader is killed with SIGKILL and restarted. Every job must run and be reported as completed.
 * Jobs that ran more than once, which BullMQ allows when a worker loses its node, are counted.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { replyText } from '../../client/reply.ts'
import { Violation } from '../node-sim/violation.ts'
import { type TestCluster, withCluster } from '../processes/cluster.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { until } from '../processes/wait.ts'
import { nodeScript } from './applications.ts'

const QUEUE = 'jobs'
const CONCURRENCY = 50
const LIMIT_MS = 3_600_000

export interface BullMqFailoverOptions {
  readonly jobs: number
  readonly kills: number
  /** Receives a progress message for each step. */
  readonly say: (text: string) => void
}

export interface BullMqFailoverResult {
  readonly seconds: number
  /** Jobs that were run more than once. */
  readonly again: number
  /** The longest time in which no job ran while a node was down. */
  readonly longestGapMs: number
  /** The longest time from a kill until that node was ready again. */
  readonly longestStartMs: number
}

export function runFailover(options: BullMqFailoverOptions): Promise<BullMqFailoverResult> {
  return withCluster({}, (cluster) => new Failover(cluster, options).run())
}

class Failover {
  readonly #cluster: TestCluster
  readonly #options: BullMqFailoverOptions
  /** How often each job ran. */
  readonly #runs: Uint8Array
  #started = 0
  #done = 0
  #again = 0
  #lastMs = 0
  #longestGapMs = 0
  #longestStartMs = 0
  #isNodeDown = false

  constructor(cluster: TestCluster, options: BullMqFailoverOptions) {
    this.#cluster = cluster
    this.#options = options
    this.#runs = new Uint8Array(options.jobs)
  }

  async run(): Promise<BullMqFailoverResult> {
    const { jobs, kills, say } = this.#options
    const workers = this.#cluster.nodes.map((node) => this.#work(node))
    const producer = start(this.#cluster.node(0), 'bullmq-producer.mjs', String(jobs))
    this.#started = this.#lastMs = performance.now()
    try {
      for (let kill = 1; kill <= kills; kill++) {
        await this.#doneUpTo(Math.floor((jobs * kill) / (kills + 1)))
        const leader = await this.#cluster.leader()
        await this.#killAndRestart(leader)
        say(`${this.#done} jobs done; ${leader.name} led, was killed and is back`)
      }
      await this.#doneUpTo(jobs)
      await until('every job to be told as completed', () => this.#areCompleted(), LIMIT_MS)
    } finally {
      for (const child of [producer, ...workers]) child.kill('SIGKILL')
    }
    const seconds = (performance.now() - this.#started) / 1_000
    return {
      seconds,
      again: this.#again,
      longestGapMs: this.#longestGapMs,
      longestStartMs: this.#longestStartMs,
    }
  }

  async #killAndRestart(node: NodeProcess): Promise<void> {
    const sinceMs = performance.now()
    this.#isNodeDown = true
    await node.kill()
    await node.restart()
    this.#noteGap(performance.now())
    this.#isNodeDown = false
    this.#longestStartMs = Math.max(this.#longestStartMs, performance.now() - sinceMs)
  }

  /** At other times a gap says nothing about failover: the last jobs wait for their locks to expire. */
  #noteGap(nowMs: number): void {
    if (this.#isNodeDown) this.#longestGapMs = Math.max(this.#longestGapMs, nowMs - this.#lastMs)
  }

  #doneUpTo(count: number): Promise<boolean> {
    const poll = (saw: (seen: unknown) => void): boolean => {
      saw(this.#done)
      return this.#done >= count
    }
    return until(`${count} jobs`, poll, LIMIT_MS)
  }

  async #areCompleted(): Promise<boolean> {
    const node = this.#cluster.node(0)
    const count = async (command: string, state: string): Promise<number> =>
      Number(replyText(await node.command(command, `bull:${QUEUE}:${state}`)))
    if ((await count('ZCARD', 'failed')) > 0) throw new Violation('BullMQ tells of failed jobs')
    return (await count('ZCARD', 'completed')) === this.#options.jobs
  }

  #work(node: NodeProcess): ChildProcess {
    const child = start(node, 'bullmq-worker.mjs', String(CONCURRENCY))
    let rest = ''
    child.stdout?.setEncoding('utf8').on('data', (text: string) => {
      const lines = (rest + text).split('\n')
      rest = lines.pop() ?? ''
      for (const line of lines) this.#take(Number(line))
    })
    return child
  }

  #take(job: number): void {
    const runs = (this.#runs[job] ?? 0) + 1
    this.#runs[job] = runs
    if (runs === 1) this.#done++
    if (runs === 2) this.#again++
    const nowMs = performance.now()
    this.#noteGap(nowMs)
    this.#lastMs = nowMs
  }
}

function start({ options: { host, redisPort } }: NodeProcess, file: string, argument: string): ChildProcess {
  const { command, args } = nodeScript(file, QUEUE, argument)
  const env = { ...process.env, REDIS_URL: `redis://${host}:${redisPort}` }
  return spawn(command, args, { env, stdio: ['pipe', 'pipe', 'inherit'] })
}
