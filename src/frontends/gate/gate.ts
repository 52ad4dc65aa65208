/**
 * The gate: authorization and admission control for every command, snapshot and watch that a client of any frontend
 * sends to the cluster. It authorizes the request for its principal, holds it during CLIENT PAUSE, and counts it as in
 * flight, so that clients get backpressure before the cluster has to reject them (R20).
 */

import { AccountPool } from '../../api/account-pool.ts'
import type { BlockedCommand, BlockedDone } from '../../api/blocking.ts'
import type { Consistency, ExecuteDone, ExecuteOptions, Principal, Session } from '../../api/execute.ts'
import type { Executor } from '../../api/executor.ts'
import type { ListingDone, ListingOptions } from '../../api/listing.ts'
import type { LiveRequest, LiveSink, LiveSubscription } from '../../api/live.ts'
import type { MemoryCeiling } from '../../api/memory-ceiling.ts'
import type { SqlRequest, SqlRunResult } from '../../api/sql.ts'
import type { WatchCursor, WatchRequest } from '../../api/watch.ts'
import type { Denial } from '../../engine/accounts/acl/denial.ts'
import { commandRow, internalCommands } from '../../engine/commands/command-table.ts'
import type { Clock } from '../../lib/clock.ts'
import type { Histogram } from '../../lib/histogram.ts'
import { type Command, type CommandSpec, commandBytes } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { decodeOnce } from '../../protocol/once.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import type { BackupSource } from '../../storage/backup/types.ts'
import type { Callback } from '../../storage/disk.ts'
import type { ConnectedClient, RedisClient } from '../connection/client.ts'
import type { FlushList } from '../connection/flush-list.ts'
import { AclLog } from '../stats/acl-log.ts'
import type { CommandStats } from '../stats/command-stats.ts'
import type { LoopClock } from '../stats/loop-clock.ts'
import { ArrivingCommands } from './arriving-commands.ts'
import {
  authorizeClusterCommand,
  authorizeCommand,
  denialReply,
  type KeyBounds,
  mayReadRange,
  reauthorizeRead,
} from './authorization.ts'
import { type BudgetHolder, type BudgetShare, ByteBudget } from './byte-budget.ts'
import { deleteInBatches, needsBatches } from './delete-batches.ts'
import { InFlight, type InFlightTicket } from './in-flight.ts'
import { Pause } from './pause.ts'
import { ReplyBudget } from './reply-budget.ts'

/** Matches a single statement that is certainly read-only, which CLIENT PAUSE WRITE lets through. */
const READS_ONLY =
  /^[\s(]*(?:select|with|values|table|show|describe|desc|explain(?![^;]*analy[sz]e))\b[^;]*(?:;\s*)?$/i

/** The sender of a command. */
export type Requester = Pick<ConnectedClient, 'principal' | 'peer'>

/** One call of the file service, which authorizes it. */
export type FileStep<T> = (options: ExecuteOptions, done: (result: T) => void) => void

export interface GateOptions {
  readonly executor: Executor
  readonly clock: Clock
  /** How long a command may take. */
  readonly timeoutMs: number
  /** The total memory budget for clients. */
  readonly clientBytes: number
  /** Absent without --memory. */
  readonly memoryCeiling?: MemoryCeiling | undefined
  /** Absent in tests. */
  readonly hasHeapRoom?: ((bytes: number) => boolean) | undefined
  readonly loopClock: LoopClock
  readonly flushes: FlushList
  readonly statsOf: (name: string) => CommandStats | null
  readonly durationsOf: (kind: CommandSpec['kind']) => Histogram
  /** CLIENT PAUSE began or ended. */
  readonly onPause: () => void
}

const MANY_ARGUMENTS = 20_000
/** The heap that applying a command takes for each argument, at most. */
const APPLIED_BYTES = 400

export class Gate {
  readonly budget: ByteBudget
  readonly inFlight: InFlight
  readonly replies: ReplyBudget
  /** Unfinished lines of text clients, and the unfinished messages and portals of PostgreSQL clients. */
  readonly lines: BudgetShare<BudgetHolder>
  readonly arriving: ArrivingCommands
  /** The commands that Redis clients have queued in MULTI, and the keys that they watch. */
  readonly queued: AccountPool
  readonly pause: Pause
  readonly aclLog: AclLog
  readonly #options: GateOptions
  readonly #executor: Executor
  readonly #takeWorkMs = (): number => this.#executor.takeExecutedMs()

  constructor(options: GateOptions) {
    this.#options = options
    this.#executor = options.executor
    this.budget = new ByteBudget(options.clientBytes, options.clientBytes / limits.clientBytes)
    this.replies = new ReplyBudget(this.budget)
    this.lines = this.budget.open('lines', limits.textUnfinishedBytes)
    this.arriving = new ArrivingCommands(options.clientBytes / 2)
    this.queued = new AccountPool(
      { node: Math.max(options.clientBytes, 4 * limits.multiBytes) },
      options.memoryCeiling,
    )
    this.inFlight = new InFlight(options.flushes, this.budget.scale)
    this.budget.add('commands', this.inFlight)
    this.aclLog = new AclLog(options.clock)
    this.pause = new Pause(options.clock, () => {
      this.#executor.waiting.hold(this.pause.mode)
      options.onPause()
    })
  }

  /** Builds the options for commands submitted at `nowMs`. */
  executeOptions(
    session: Session,
    principal: Principal,
    nowMs: number,
    consistency: Consistency = 'linearizable',
  ): ExecuteOptions {
    return { session, consistency, deadlineMs: nowMs + this.#options.timeoutMs, principal }
  }

  /**
   * Authorizes a Redis command, local or not. Returns the error reply, or null if it is allowed. The frontend calls
   * this before running the command; the cluster requests that the command makes are not authorized separately.
   */
  authorize(
    requester: Requester,
    spec: CommandSpec,
    args: readonly Buffer[],
    context: 'toplevel' | 'multi' = 'toplevel',
  ): Buffer | null {
    const denial = authorizeCommand(requester.principal, spec, args)
    return denial === null ? null : this.#refused(requester, denial, context)
  }

  #refused({ principal, peer }: Requester, denial: Denial, context: 'toplevel' | 'multi'): Buffer {
    this.aclLog.add({ reason: denial.what, object: denial.name, context, user: principal.name, peer })
    return denialReply(principal, denial)
  }

  /** Submits for a RESP connection, which authorizes, times and pauses commands itself. Allocates nothing. */
  submit(command: Command, options: ExecuteOptions, ticket: InFlightTicket, done: ExecuteDone): void {
    this.inFlight.enter(ticket, commandBytes(command))
    this.#send(command, options, reauthorizeRead(command, options, done))
  }

  /** Submits on behalf of a local command, which is timed and paused as a whole. */
  ask(command: Command, options: ExecuteOptions, done: ExecuteDone): void {
    this.#send(command, options, reauthorizeRead(command, options, this.#counted(command, done)))
  }

  /** Submits for other clients, and also authorizes, counts and times the call. `peer` is for the slow log. */
  execute(command: Command, options: ExecuteOptions, peer: string, done: ExecuteDone): void {
    const { spec, args } = command
    const sinceMs = this.#options.loopClock.nowMs()
    const asked = askedFor(command)
    const stats = this.#options.statsOf(asked.spec.name)
    const { principal } = options
    const denial = authorizeClusterCommand(principal, spec, args)
    if (denial !== null) {
      if (stats !== null) stats.rejected++
      const reply = this.#refused({ principal, peer }, denial, 'toplevel')
      return done({ reply, error: 'FORBIDDEN' })
    }
    if (stats !== null) stats.calls++
    const counted = this.#counted(command, (result) => {
      const author = { peer, name: '', user: options.principal.name, takeWorkMs: this.#takeWorkMs }
      // HTTP key operations have no command name, but still count as reads or writes.
      if (stats === null)
        this.#options.durationsOf(spec.kind).record((this.#options.loopClock.nowMs() - sinceMs) / 1000)
      else stats.answered(result.reply, sinceMs, author, asked.args)
      done(result)
    })
    const reauthorized = reauthorizeRead(command, options, counted)
    this.whenAllowed(spec, options, (allowed) => {
      // Privileges may have been revoked during CLIENT PAUSE, and a write would be stamped with the new ones.
      const ended = allowed === options ? null : authorizeClusterCommand(principal, spec, args)
      if (ended === null) return this.#send(command, allowed, reauthorized)
      counted({ reply: this.#refused({ principal, peer }, ended, 'toplevel'), error: 'FORBIDDEN' })
    })
  }

  /** Opens a snapshot for reading `range`. It counts as a read of unknown size. */
  openSnapshot(options: ListingOptions, range: KeyBounds, done: ListingDone): void {
    if (!mayReadRange(options.principal, range)) return done(null, 'FORBIDDEN')
    this.inFlight.add(0)
    this.whenAllowed(internalCommands.kvRead, options, ({ deadlineMs }) => {
      this.#executor.openListing({ ...options, deadlineMs }, (snapshot, error) => {
        this.inFlight.remove(0)
        if (snapshot === null) return done(null, error)
        if (mayReadRange(options.principal, range)) return done(snapshot, null)
        snapshot.release()
        done(null, 'FORBIDDEN')
      })
    })
  }

  /** For KVORUM BACKUP, which waits for CLIENT PAUSE as a whole. */
  openBackup({ session, principal }: RedisClient, done: Callback<BackupSource>): void {
    this.inFlight.add(0)
    const options = this.executeOptions(session, principal, this.#options.clock.monotonicMs())
    this.#executor.backups.open(options, (...completion) => {
      this.inFlight.remove(0)
      done(...completion)
    })
  }

  /** Runs SQL, with the deadline in `options`. */
  runSql(request: SqlRequest, options: ExecuteOptions, done: (answer: SqlRunResult) => void): void {
    const claim = this.inFlight.addStatement(options.principal, Buffer.byteLength(request.text))
    const spec = this.#specOfSql(request.text, !this.isReadOnlySql(request.text))
    this.whenAllowed(spec, options, (allowed) => {
      this.#executor.sql.run(request, allowed, (answer) => {
        this.inFlight.removeStatement(claim)
        done(answer)
      })
    })
  }

  /** Runs a step of an upload or a download, which counts as a command of `bytes`. */
  runFileStep<T>(
    kind: 'read' | 'write',
    bytes: number,
    options: ExecuteOptions,
    step: FileStep<T>,
    done: (result: T) => void,
  ): void {
    this.inFlight.add(bytes)
    this.whenAllowed(kind === 'read' ? internalCommands.kvRead : internalCommands.kv, options, (allowed) => {
      step(allowed, (result) => {
        this.inFlight.remove(bytes)
        done(result)
      })
    })
  }

  isReadOnlySql(text: string): boolean {
    return READS_ONLY.test(text)
  }

  /** Calls `go` at once, or after CLIENT PAUSE, for a SQL connection, which counts and times its statements itself. */
  whenSqlAllowed(text: string, isWrite: boolean, session: Session, go: () => void): void {
    this.pause.pass(this.#specOfSql(text, isWrite), session, go)
  }

  /** The command that a statement counts as for CLIENT PAUSE. */
  #specOfSql(text: string, isWrite: boolean): CommandSpec {
    const mayWrite =
      isWrite || (this.pause.mode === 'write' && this.#executor.sql.mayCallVolatileRoutine(text))
    return mayWrite ? internalCommands.kv : internalCommands.kvRead
  }

  /** Opens a watch (Executor.watch()). Yields 'forbidden' if the account may not read the whole range. */
  watch(
    options: ExecuteOptions,
    range: WatchRequest,
    onReady: () => void,
    done: (watch: WatchCursor | null | 'forbidden') => void,
  ): void {
    // Authorize after the pause, since privileges may be revoked during it.
    this.whenAllowed(internalCommands.kvRead, options, ({ principal }) => {
      done(mayReadRange(principal, range) ? this.#executor.watch(range, onReady, principal) : 'forbidden')
    })
  }

  /**
   * Blocks a client. The commands that are later run for it do not count as in flight. The blocking service holds them
   * during CLIENT PAUSE, and each one is authorized again.
   */
  wait(
    client: RedisClient,
    { command, blocking }: Pick<BlockedCommand, 'command' | 'blocking'>,
    done: BlockedDone,
  ): void {
    const { session, principal } = client
    const { spec, args } = command
    const refusal = (): Buffer | null => this.authorize(client, spec, args)
    this.#executor.waiting.begin({ command, blocking, session, principal, refusal }, (reply, sinceMs) => {
      // The client may have lost the privilege to see what was read.
      const isRead = reply !== null && spec.kind === 'read'
      done(isRead ? (refusal() ?? reply) : reply, sinceMs)
    })
  }

  /** Opens a live query (LiveQueries.open()). */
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

  /** Calls `go` at once, or after CLIENT PAUSE ends. The command's timeout restarts after the pause. */
  whenAllowed(spec: CommandSpec, options: ExecuteOptions, go: (options: ExecuteOptions) => void): void {
    if (!this.pause.isActive) return go(options)
    const { clock } = this.#options
    const timeoutMs = options.deadlineMs - clock.monotonicMs()
    this.pause.pass(spec, options.session, () => {
      go({ ...options, deadlineMs: clock.monotonicMs() + timeoutMs })
    })
  }

  #send(command: Command, options: ExecuteOptions, done: ExecuteDone): void {
    if (needsBatches(command))
      return deleteInBatches(
        command,
        (batch, batchDone) => this.#executor.execute(batch, options, batchDone),
        done,
      )
    const { length } = command.args
    // What is in the log must be applied, even if that crashes the node.
    if (
      length < MANY_ARGUMENTS ||
      this.#options.hasHeapRoom?.(Math.min(length * APPLIED_BYTES, limits.commandMemoryBytes)) !== false
    )
      return this.#executor.execute(command, options, done)
    const reply = errorCodeReply('OVERLOADED', `the node has too little free memory for ${length} arguments`)
    done({ reply, error: 'OVERLOADED' })
  }

  /** Counts the command as in flight until the returned callback is called. */
  #counted(command: Command, done: ExecuteDone): ExecuteDone {
    const bytes = commandBytes(command)
    this.inFlight.add(bytes)
    return (result) => {
      this.inFlight.remove(bytes)
      done(result)
    }
  }
}

/** Unwraps a command that has an idempotency key. */
function askedFor(command: Command): Pick<Command, 'spec' | 'args'> {
  if (command.spec.code !== internalCommands.once.code) return command
  const { code, args } = decodeOnce(command.args).command
  return { spec: commandRow(code), args }
}
