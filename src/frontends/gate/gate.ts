/**
 * The one way in: every command, snapshot and watch that clients ask of the cluster passes here, whatever door they
 * came by, with who asks (the principal of its options) and for what (its specification). Here it is judged whether
 * they may, it waits while CLIENT PAUSE says so, and is counted, so that clients are paused before the cluster has to
 * refuse them (R20).
 */

import type { WaitDone, WaitRequest } from '../../api/blocking.ts'
import type {
  Consistency,
  ExecuteDone,
  ExecuteOptions,
  Executor,
  Principal,
  Session,
} from '../../api/execute.ts'
import type { SnapshotDone, SnapshotOptions } from '../../api/listing.ts'
import type { LiveRequest, LiveSink, LiveSubscription } from '../../api/live.ts'
import type { SqlAnswer, SqlRequest } from '../../api/sql.ts'
import type { Watch, WatchOptions } from '../../api/watch.ts'
import type { Denial } from '../../engine/accounts/acl/denial.ts'
import { commandRow, internalCommands } from '../../engine/commands/command-table.ts'
import type { Clock } from '../../lib/clock.ts'
import type { Histogram } from '../../lib/histogram.ts'
import { argumentBytes, type Command, type CommandSpec } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { decodeOnce } from '../../protocol/once.ts'
import type { BackupSource } from '../../storage/backup/types.ts'
import type { Callback } from '../../storage/disk.ts'
import type { Client, ConnectedClient } from '../connection/client.ts'
import type { FlushList } from '../connection/flush-list.ts'
import type { CommandStats } from '../stats/command-stats.ts'
import { Denials } from '../stats/denials.ts'
import type { TurnClock } from '../stats/turn-clock.ts'
import { ByteBudget, type Holder, type Share } from './byte-budget.ts'
import { deleteInBatches, needsBatches } from './delete-batches.ts'
import { InFlight, type Ticket } from './in-flight.ts'
import { denialOf, denialReply, innerDenialOf, judgedAgain, type KeyRange, mayReadRange } from './judge.ts'
import { Pause } from './pause.ts'
import { ReplyBudget } from './reply-budget.ts'

/** One statement that surely changes nothing: CLIENT PAUSE WRITE lets it pass. */
const READS_ONLY = /^\s*(?:select|show|describe|desc|explain)\b[^;]*;?\s*$/i

/** Who gives a command. */
export type Asker = Pick<ConnectedClient, 'principal' | 'peer'>

export interface GateOptions {
  readonly executor: Executor
  readonly clock: Clock
  /** How long a command may take. */
  readonly timeoutMs: number
  /** What clients may make the node hold, in all. */
  readonly clientBytes: number
  readonly turn: TurnClock
  readonly flushes: FlushList
  readonly statsOf: (name: string) => CommandStats | null
  readonly durationsOf: (kind: CommandSpec['kind']) => Histogram
  /** CLIENT PAUSE began or ended. */
  readonly onPause: () => void
}

export class Gate {
  readonly budget: ByteBudget
  readonly inFlight: InFlight
  readonly replies: ReplyBudget
  /** Unfinished lines of text clients. */
  readonly lines: Share<Holder>
  readonly pause: Pause
  readonly denials: Denials
  readonly #options: GateOptions
  readonly #executor: Executor
  readonly #takeWorkMs = (): number => this.#executor.takeExecutedMs()

  constructor(options: GateOptions) {
    this.#options = options
    this.#executor = options.executor
    this.budget = new ByteBudget(options.clientBytes, options.clientBytes / limits.clientBytes)
    this.replies = new ReplyBudget(this.budget)
    this.lines = this.budget.open('lines', limits.textUnfinishedBytes)
    this.inFlight = new InFlight(options.flushes, this.budget.scale)
    this.budget.add('commands', this.inFlight)
    this.denials = new Denials(options.clock)
    this.pause = new Pause(options.clock, () => {
      this.#executor.waiting.hold(this.pause.mode)
      options.onPause()
    })
  }

  /** Options for the commands that somebody gives at `nowMs`. */
  executeOptions(
    session: Session,
    principal: Principal,
    nowMs: number,
    consistency: Consistency = 'linearizable',
  ): ExecuteOptions {
    return { session, consistency, deadlineMs: nowMs + this.#options.timeoutMs, principal }
  }

  /**
   * The error reply when somebody may not run a command of Redis, local ones too; else null. Asked before it runs by
   * who takes it from the client: what a command asks of the cluster in its turn is not judged again.
   */
  refusalOf(
    asker: Asker,
    spec: CommandSpec,
    args: readonly Buffer[],
    context: 'toplevel' | 'multi' = 'toplevel',
  ): Buffer | null {
    const denial = denialOf(asker.principal, spec, args)
    return denial === null ? null : this.#refused(asker, denial, context)
  }

  #refused({ principal, peer }: Asker, denial: Denial, context: 'toplevel' | 'multi'): Buffer {
    this.denials.add({ reason: denial.what, object: denial.name, context, user: principal.name, peer })
    return denialReply(principal, denial)
  }

  /** For RESP connections, which judge, time and hold back commands by themselves. Allocates nothing. */
  give(command: Command, options: ExecuteOptions, ticket: Ticket, done: ExecuteDone): void {
    this.inFlight.enter(ticket, argumentBytes(command))
    this.#send(command, options, judgedAgain(command, options, done))
  }

  /** For what local commands ask: these are timed and held back as a whole. */
  ask(command: Command, options: ExecuteOptions, done: ExecuteDone): void {
    this.#send(command, options, judgedAgain(command, options, this.#counted(command, done)))
  }

  /** For other clients: the call is judged, counted and timed here, too. `peer` is whom the slow log names. */
  execute(command: Command, options: ExecuteOptions, peer: string, done: ExecuteDone): void {
    const { spec, args } = command
    const sinceMs = this.#options.turn.nowMs()
    const asked = askedFor(command)
    const stats = this.#options.statsOf(asked.spec.name)
    const { principal } = options
    const denial = innerDenialOf(principal, spec, args)
    if (denial !== null) {
      if (stats !== null) stats.rejected++
      const reply = this.#refused({ principal, peer }, denial, 'toplevel')
      return done({ reply, error: 'FORBIDDEN' })
    }
    if (stats !== null) stats.calls++
    const counted = this.#counted(command, (result) => {
      const author = { peer, name: '', user: options.principal.name, takeWorkMs: this.#takeWorkMs }
      // What HTTP asks of keys has no name among the commands, and is a read or a write all the same.
      if (stats === null)
        this.#options.durationsOf(spec.kind).record((this.#options.turn.nowMs() - sinceMs) / 1000)
      else stats.answered(result.reply, sinceMs, author, asked.args)
      done(result)
    })
    const judged = judgedAgain(command, options, counted)
    this.whenAllowed(spec, options, (allowed) => {
      // Rights may have ended while CLIENT PAUSE held it; what it writes would count with those that are left.
      const ended = allowed === options ? null : innerDenialOf(principal, spec, args)
      if (ended === null) return this.#send(command, allowed, judged)
      counted({ reply: this.#refused({ principal, peer }, ended, 'toplevel'), error: 'FORBIDDEN' })
    })
  }

  /** The same for a snapshot, of which `range` will be read: a read of unknown size. */
  openSnapshot(options: SnapshotOptions, range: KeyRange, done: SnapshotDone): void {
    if (!mayReadRange(options.principal, range)) return done(null, 'FORBIDDEN')
    this.inFlight.add(0)
    this.whenAllowed(internalCommands.kvRead, options, ({ deadlineMs }) => {
      this.#executor.openSnapshot({ ...options, deadlineMs }, (snapshot, error) => {
        this.inFlight.remove(0)
        if (snapshot === null) return done(null, error)
        if (mayReadRange(options.principal, range)) return done(snapshot, null)
        snapshot.release()
        done(null, 'FORBIDDEN')
      })
    })
  }

  /** For KVORUM BACKUP, which waits for CLIENT PAUSE as a whole. */
  openBackup({ session, principal }: Client, done: Callback<BackupSource>): void {
    this.inFlight.add(0)
    const options = this.executeOptions(session, principal, this.#options.clock.monotonicMs())
    this.#executor.backups.open(options, (error, source) => {
      this.inFlight.remove(0)
      done(error, source)
    })
  }

  /** The same for SQL, which may take as long as `options` say. */
  runSql(request: SqlRequest, options: ExecuteOptions, done: (answer: SqlAnswer) => void): void {
    const bytes = Buffer.byteLength(request.text)
    this.inFlight.add(bytes)
    const spec = READS_ONLY.test(request.text) ? internalCommands.kvRead : internalCommands.kv
    this.whenAllowed(spec, options, (allowed) => {
      this.#executor.sql.run(request, allowed, (answer) => {
        this.inFlight.remove(bytes)
        done(answer)
      })
    })
  }

  /** The same for a watch: Executor.watch(); 'forbidden': the account may not read the whole range. */
  watch(
    options: ExecuteOptions,
    range: WatchOptions,
    onReady: () => void,
    done: (watch: Watch | null | 'forbidden') => void,
  ): void {
    // Judged when it begins: rights may end while CLIENT PAUSE holds it.
    this.whenAllowed(internalCommands.kvRead, options, ({ principal }) => {
      done(mayReadRange(principal, range) ? this.#executor.watch(range, onReady) : 'forbidden')
    })
  }

  /**
   * The same for a client that waits: Waiting.begin(). What is given for it later is no command in execution, waits for
   * CLIENT PAUSE there, and is judged each time.
   */
  wait(client: Client, { command, wish }: Pick<WaitRequest, 'command' | 'wish'>, done: WaitDone): void {
    const { session, principal } = client
    const { spec, args } = command
    const refusal = (): Buffer | null => this.refusalOf(client, spec, args)
    this.#executor.waiting.begin({ command, wish, session, principal, refusal }, (reply, sinceMs) => {
      // What was read may be no business of the client any more.
      const isRead = reply !== null && spec.kind === 'read'
      done(isRead ? (refusal() ?? reply) : reply, sinceMs)
    })
  }

  /** The same for a live query: LiveQueries.open(). */
  openLive(
    request: LiveRequest,
    options: ExecuteOptions,
    sink: LiveSink,
    done: (opened: LiveSubscription) => void,
  ): void {
    this.whenAllowed(internalCommands.kvRead, options, (allowed) => {
      done(this.#executor.live.open(request, allowed, sink))
    })
  }

  /** CLIENT PAUSE: calls `go` at once, or when the pause is over, the time of the command counted from then. */
  whenAllowed(spec: CommandSpec, options: ExecuteOptions, go: (options: ExecuteOptions) => void): void {
    if (!this.pause.isActive) return go(options)
    const { clock } = this.#options
    const timeoutMs = options.deadlineMs - clock.monotonicMs()
    this.pause.pass(spec, options.session, () => {
      go({ ...options, deadlineMs: clock.monotonicMs() + timeoutMs })
    })
  }

  #send(command: Command, options: ExecuteOptions, done: ExecuteDone): void {
    if (!needsBatches(command)) return this.#executor.execute(command, options, done)
    deleteInBatches(command, (batch, batchDone) => this.#executor.execute(batch, options, batchDone), done)
  }

  /** The command is in execution from now on, until what this returns is called. */
  #counted(command: Command, done: ExecuteDone): ExecuteDone {
    const bytes = argumentBytes(command)
    this.inFlight.add(bytes)
    return (result) => {
      this.inFlight.remove(bytes)
      done(result)
    }
  }
}

/** A command under an idempotency key counts as itself. */
function askedFor(command: Command): Pick<Command, 'spec' | 'args'> {
  if (command.spec.code !== internalCommands.once.code) return command
  const { code, args } = decodeOnce(command.args).command
  return { spec: commandRow(code), args }
}
