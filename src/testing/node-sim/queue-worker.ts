/**
 * Queue workload: workers push jobs at any node and block for jobs at others, with or without a timeout, and may be
 * unblocked or disconnect while blocked. Each job goes to one worker or stays in a list (C14, C16). As in Redis, a
 * popped job may be lost with the process that popped it, but a job moved between lists never is. Other jobs go to a
 * stream, from which a consumer group must give each to one worker at most.
 */

import { ROOT, type Session } from '../../api/execute.ts'
import { findCommandRow } from '../../engine/commands/command-table.ts'
import { transactionCommand } from '../../engine/transactions/transaction-command.ts'
import { must } from '../../lib/assert.ts'
import type { Random } from '../../lib/random.ts'
import type { Node } from '../../node/node.ts'
import { isErrorReply } from '../../protocol/reply.ts'
import { pick, pickIfAny } from '../random-choice.ts'
import { type CommandOutcome, command, outcomeOf, type ParsedReply, parseReply } from './commands.ts'
import type { SimRequest } from './connection.ts'
import type { Machine } from './machine.ts'
import { optionsOf } from './small-cluster.ts'
import { check } from './violation.ts'
import { type ClientWorld, repeat } from './workload.ts'

const QUEUES = ['jobs 0', 'jobs 1'] as const
const DONE = 'jobs done'
const STREAM = 'jobs stream'
const PUSH_MS = 25
const TIMEOUT_MS = 5_000
/** Some jobs are long enough to get their own rows. */
const LONG_JOB = 300

type TakingWay = 'pop' | 'move' | 'group'

/** What is known of all jobs of a cluster. */
export class QueueOracle {
  readonly keys = [...QUEUES, DONE]
  /** The outcome of each job's push, or null while it is in flight. */
  readonly #pushed = new Map<string, CommandOutcome | null>()
  /** By whom each was taken. */
  readonly #taken = new Map<string, string>()
  /** Workers whose node ended while they were blocked. Each may account for one lost job. */
  orphans = 0
  readonly counts = { jobs: 0, jobsTaken: 0, jobsMoved: 0, waitsOver: 0 }

  push(long: boolean): string {
    const job = `job ${this.counts.jobs++}${long ? 'x'.repeat(LONG_JOB) : ''}`
    this.#pushed.set(job, null)
    return job
  }

  pushed(job: string, outcome: CommandOutcome): void {
    this.#pushed.set(job, outcome)
  }

  take(job: string, by: string): void {
    const other = this.#taken.get(job)
    check(other === undefined, () => `${job} was given to ${other}, and to ${by}`)
    check(this.#pushed.has(job), () => `${by} was given '${job}', which nobody pushed`)
    this.#taken.set(job, by)
    this.counts.jobsTaken++
  }

  deletions(): SimRequest[] {
    return this.counts.jobs === 0 ? [] : [{ command: command('del', ...this.keys, STREAM), parts: [] }]
  }

  /** `left` holds the final contents of the lists. */
  verify(left: readonly string[]): void {
    const copies = new Map([...this.#taken.keys()].map((job) => [job, 1]))
    for (const job of left) copies.set(job, (copies.get(job) ?? 0) + 1)
    let lost = 0
    for (const [job, outcome] of this.#pushed) {
      const count = copies.get(job) ?? 0
      check(count <= 1, () => `${job} is there ${count} times; it was given to ${this.#taken.get(job)}`)
      check(outcome !== 'none' || count === 0, () => `${job} is there, but its push was refused`)
      if (outcome === 'answer' && count === 0) lost++
    }
    check(lost <= this.orphans, () => `${lost} jobs were lost, and ${this.orphans} workers with their nodes`)
  }
}

export class QueueWorker {
  readonly #shared: ClientWorld
  readonly #random: Random
  readonly #oracle: QueueOracle
  readonly #name: string
  /** Ends the present wait. */
  #leave: () => void = () => {}
  #isWaiting = false

  constructor(shared: ClientWorld, oracle: QueueOracle, name: string, random: Random) {
    this.#shared = shared
    this.#random = random
    this.#oracle = oracle
    this.#name = name
    repeat(shared, random, 'worker pushes', 2 * PUSH_MS, () => this.#push())
    this.#waitSoon()
  }

  /** 1 while the worker is blocked or has not learned the outcome. */
  get pending(): number {
    return this.#isWaiting ? 1 : 0
  }

  /** Ends the current wait. */
  leave(): void {
    this.#leave()
  }

  #machine(): Machine | undefined {
    const up = this.#shared.machines.filter(({ isUp, leaving }) => isUp && !leaving)
    return pickIfAny(this.#random, up)
  }

  #usesGroup(): boolean {
    return this.#random.below(4) === 0
  }

  #push(): void {
    const machine = this.#machine()
    const node = machine?.node
    if (machine === undefined || node == null) return
    const word = this.#random.below(2) === 0 ? 'lpush' : 'rpush'
    const key = pick(this.#random, QUEUES)
    const job = this.#oracle.push(this.#random.below(8) === 0)
    const isForGroup = this.#usesGroup()
    const create = command('xgroup|create', STREAM, 'g', 0, 'MKSTREAM')
    const given = isForGroup
      ? transactionCommand([], [create, command('xadd', STREAM, 'MAXLEN', 100, '*', 'job', job)])
      : command(word, key, job)
    let isOver = false
    const done = (outcome: CommandOutcome): void => {
      // A job in the stream may be trimmed or stay pending, so it need not reach a worker.
      if (!isOver) this.#oracle.pushed(job, isForGroup ? 'unknown' : outcome)
      isOver = true
    }
    const { process } = machine.sim
    process.onExit(() => done('unknown'))
    process.schedule(0, 'push', () => {
      const options = optionsOf(machine, node, TIMEOUT_MS)
      node.execute(given, options, ({ reply, error }) => done(outcomeOf(reply, error)))
    })
  }

  #waitSoon(): void {
    this.#shared.world.schedule(10 * this.#random.float(), 'worker waits', () => {
      if (this.#shared.isStopped) return
      const machine = this.#machine()
      if (machine?.node == null) this.#waitSoon()
      else this.#wait(machine, machine.node)
    })
  }

  #wait(machine: Machine, node: Node): void {
    const { process } = machine.sim
    const way = this.#usesGroup() ? 'group' : this.#random.below(3) === 0 ? 'move' : 'pop'
    const seconds = [0, 0.02, 0.2, 1][this.#random.below(4)] as number
    const [first, second] = this.#random.below(2) === 0 ? QUEUES : [...QUEUES].reverse()
    const given = {
      group: () =>
        command(
          'xreadgroup',
          'GROUP',
          'g',
          this.#name,
          'COUNT',
          1,
          'BLOCK',
          1_000 * seconds,
          'STREAMS',
          STREAM,
          '>',
        ),
      move: () => command('blmove', first as string, DONE, 'LEFT', 'RIGHT', seconds),
      pop: () =>
        command(this.#random.below(2) === 0 ? 'blpop' : 'brpop', first as string, second as string, seconds),
    }[way]()
    const request = must(findCommandRow(given.spec.code)?.waitsFor, 'what it waits for')(given.args)
    if (request === null || Buffer.isBuffer(request))
      return check(false, () => `${given.spec.name} does not wait`)
    const session = node.openSession()
    let isOver = false
    const over = (): void => {
      isOver = true
      this.#isWaiting = false
      this.#waitSoon()
    }
    this.#isWaiting = true
    process.onExit(() => {
      if (isOver) return
      check(!machine.closedCleanly, () => `${machine.name} closed while ${this.#name} waited`)
      if (way === 'pop') this.#oracle.orphans++
      over()
    })
    this.#leave = () => void process.schedule(0, 'worker leaves', () => node.closeSession(session))
    process.schedule(0, 'wait', () => {
      node.waiting.begin(
        { command: given, blocking: request, session, principal: ROOT, refusal: () => null },
        (reply) => {
          // A process that is exiting sends no replies.
          if (isOver || !process.alive) return
          this.#onReply(reply, session, machine, way)
          over()
        },
      )
      this.#maybeInterrupt(machine, node, session)
    })
  }

  /** Some workers disconnect or are unblocked early. */
  #maybeInterrupt(machine: Machine, node: Node, session: Session): void {
    const chance = this.#random.float()
    const afterMs = 100 * this.#random.float()
    const { process } = machine.sim
    if (chance < 0.2) process.schedule(afterMs, 'worker leaves', () => node.closeSession(session))
    else if (chance < 0.3)
      process.schedule(afterMs, 'unblock', () => node.waiting.unblock(session, chance < 0.25))
  }

  #onReply(reply: Buffer | null, session: Session, { leaving, removing }: Machine, way: TakingWay): void {
    this.#oracle.counts.waitsOver++
    if (reply === null) {
      // A node that shuts down or is removed may never learn the outcome of its last command.
      if ((leaving || removing) && way === 'pop') this.#oracle.orphans++
      return
    }
    if (isErrorReply(reply)) return
    const parsed: ParsedReply = parseReply(reply)
    if (parsed === null) return
    if (way === 'move') this.#oracle.counts.jobsMoved++
    else if (way === 'group') this.#oracle.take(String(([parsed] as unknown[]).flat(5).at(-1)), this.#name)
    else {
      check(!session.closed, () => `${this.#name} is gone, and was given ${parsed}`)
      this.#oracle.take(String((parsed as readonly ParsedReply[])[1]), this.#name)
    }
  }
}
