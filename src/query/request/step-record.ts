/**
 * StepRecord (R13): the stored answer of one step of a request with an idempotency key. A step is a statement or a
 * transaction, and has a key of its own. A repeat of the request gets the stored answer of each step that has one and
 * runs the others, so it also completes a request whose node died halfway.
 *
 * Invariants:
 * - A key holds one answer, the first that reaches the log, and every copy of the request reports that one.
 * - A write stores its answer in the command that applies it. Every other step stores it afterwards.
 * - A schema change stores its reply in the command that makes it, so a repeat can follow its job. Its message is
 *   stored afterwards under a second key, and is the only thing that the death of its node can lose.
 * - No failure is reported before the key was looked up: an earlier copy may have succeeded, and then have changed the
 *   schema or the rows so that this one cannot even be planned.
 * - An answer includes what its step has changed in the session, and a repeat restores that.
 * - M16: the answer is in the step's home group. While that is not known, the key is looked up in both groups, and a
 *   failure is stored in both.
 */

import { actorOf } from '../../api/actor.ts'
import type { ExecuteOptions, ExecuteResult } from '../../api/execute.ts'
import {
  effectOfError,
  type ResultColumn,
  type RowSink,
  type SqlRequest,
  type StatementError,
} from '../../api/sql.ts'
import { recallCommand, rememberCommand } from '../../engine/kv/once-command.ts'
import type { Command } from '../../protocol/commands.ts'
import { type ErrorCode, errors } from '../../protocol/errors.ts'
import type { KvIdempotency } from '../../protocol/kv.ts'
import { errorCodeOf } from '../../protocol/kv-reply.ts'
import { decodeOnceReply } from '../../protocol/once.ts'
import { errorCodeReply, isErrorReply, OK_REPLY } from '../../protocol/reply.ts'
import type { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import type { ResultsSection } from '../../sql/write-format/codec.ts'
import { encodeResultsReply, NO_MEMO } from '../../sql/write-format/results-reply.ts'
import { impersonatedName } from '../execute-as.ts'
import type { QueryHost } from '../host.ts'
import { encodeMemo } from '../results/memo.ts'
import {
  memoOf,
  memoWithChanges,
  RecordingSink,
  storedAnswerOf,
  storedReply,
  unwrapped,
} from '../results/stored-answer.ts'
import { wait } from '../runtime/driver.ts'
import {
  absentShard,
  type FailedStep,
  outcomeOfThrown,
  type ResultList,
  refusedWith,
  type StepOutcome,
} from '../runtime/outcome.ts'
import { jobOf } from '../schema/change-schema.ts'
import { awaitJob } from '../schema/job-wait.ts'
import { actsWithoutKey, isDdl, isSchemaChange, leavesSettings } from '../statements/changes.ts'
import { specOf } from '../statements/table.ts'
import { replayed } from './replayed-answer.ts'
import type { SessionChanges } from './session-changes.ts'
import { StatementMarks, type StoredReply } from './statement-marks.ts'

const NOT_KEPT = errorCodeReply('REPLY_NOT_KEPT')
const LOST: StepOutcome = refusedWith('REPLY_NOT_KEPT')
/** Stands for a failure that is too large to be stored: NOT_KEPT would say that the step was applied. */
const LOST_FAILURE = encodeResultsReply({
  counts: [],
  results: [],
  memo: encodeMemo([refusedWith('COMMAND_FAILED', 'the message was not kept')]),
})
/** The SQLSTATEs of failures that depend on load, time or other sessions, not on the request. */
const TRANSIENT = /^(08(?!P01)|40|53|55006|55P03|57|58(?!P01)|72|XX)/
/** Such failures in other classes. */
const TRANSIENT_FAILURES: readonly SqlFailure['code'][] = [
  'PRIVILEGES_CHANGED',
  'TOO_MANY_CLAIMS',
  'TOO_MANY_BACKUPS',
  'TOO_MANY_EXPORTS',
]

export class StepRecord {
  readonly idempotency: KvIdempotency
  readonly changes: SessionChanges
  /** A write looked the key up at apply, and stored its answer if it succeeded. */
  isChecked = false
  isReplay = false
  /** The step is a schema change whose command takes the key. */
  isStoredBySchemaChange = false
  /** An earlier request completed the step, but its answer was too large to be stored. */
  isLost = false
  home: QueryHost | null = null
  /** The shard that the step may run in; null if it can run only in the meta group. */
  readonly #shard: number | null
  readonly #host: QueryHost
  readonly #options: ExecuteOptions
  readonly #step: readonly ParsedStatement[]
  readonly #request: Pick<SqlRequest, 'rows' | 'dialect'>
  #marks: StatementMarks | null
  /** This attempt has run the step to its end, before it has looked for an earlier answer. */
  #hasRun = false

  constructor(
    host: QueryHost,
    options: ExecuteOptions,
    idempotency: KvIdempotency,
    step: readonly ParsedStatement[],
    request: Pick<SqlRequest, 'rows' | 'dialect'>,
    changes: SessionChanges,
  ) {
    this.changes = changes
    this.#host = host
    this.#options = options
    this.idempotency = idempotency
    this.#step = step
    this.#request = request
    const isMarked = step.length === 1 && step.every(isDdl)
    const owner = impersonatedName(step[0] as ParsedStatement) || (actorOf(options.principal)?.owner ?? '')
    this.#shard =
      host.hosts.hasShards && step.some(mayUseRows) && !isMarked ? host.hosts.idOfOwner(owner) : null
    this.#marks = isMarked ? new StatementMarks(host, options, idempotency, (key) => this.#recall(key)) : null
  }

  /** Opens the sinks of the step's results. */
  readonly rows = (columns: readonly ResultColumn[]): RowSink =>
    new RecordingSink(this.#request.rows(columns))

  withSessionChanges(section: ResultsSection | undefined, statements: number): ResultsSection | undefined {
    if (this.changes.areUnneeded) return section
    return {
      queries: section?.queries ?? Array(statements).fill(null),
      memo: memoWithChanges(section?.memo ?? NO_MEMO, this.changes.encode(), statements),
    }
  }

  /** Finds out whether an earlier request has reached this step. */
  *lookUp(): Pauses<StoredReply> {
    const stored = yield* this.#recall(this.idempotency)
    if (stored !== null) return stored
    if (this.#marks !== null) return yield* this.#recall(this.#marks.keyOf('begun'))
    return this.#otherHome === null ? null : yield* this.#recall(this.idempotency, this.#otherHome)
  }

  /** Returns the outcome of an earlier request that has completed the step, or null. */
  *recallAnswer(): Pauses<StepOutcome | null> {
    return yield* this.#resolve(yield* this.lookUp())
  }

  /**
   * Returns null when the step is to run now; then end() must follow. If the request changes the schema, an earlier
   * copy may have run the step in another group. A step that `staysHere` runs without its absent shard.
   */
  *begin(changesSchema: boolean, staysHere: () => boolean): Pauses<StepOutcome | null> {
    if (this.#marks !== null) return yield* this.#resolve(yield* this.#beginDdl(this.#marks))
    if (!(changesSchema && this.#shard !== null) && !this.#step.some(actsWithoutKey)) return null
    return yield* this.#resolve(yield* staysHere() ? this.#recall(this.idempotency) : this.lookUp())
  }

  *#beginDdl(marks: StatementMarks): Pauses<StoredReply> {
    const needsNoMarks = this.#step.every(isSchemaChange)
    const withoutMarks = (stored: StoredReply): StoredReply => {
      this.#marks = null
      this.isStoredBySchemaChange = true
      return stored
    }
    if (needsNoMarks) {
      const stored = yield* this.#recall(this.idempotency)
      if (stored !== null) return withoutMarks(stored)
      // An early release, which marked schema changes too, may have begun an attempt.
      const begun = yield* this.#recall(marks.keyOf('begun'))
      if (!Buffer.isBuffer(begun)) return withoutMarks(begun)
    }
    const marked = yield* marks.begin()
    return marked === null && needsNoMarks ? withoutMarks(null) : marked
  }

  *follow(reply: Buffer): Pauses<StepOutcome> {
    const job = this.isStoredBySchemaChange ? jobOf(reply) : null
    if (job === null) return this.replay(reply)
    this.isReplay = true
    try {
      if (job !== '') yield* awaitJob(this.#host, { options: this.#options }, job)
    } catch (thrown) {
      return outcomeOfThrown(this.#host, thrown)
    }
    const message = yield* this.#recall(this.#messageKey)
    return this.replay(Buffer.isBuffer(message) ? message : reply)
  }

  /** The outcome of the earlier request that stored `reply`. */
  replay(reply: Buffer): StepOutcome {
    const { outcome, changes, drawn } = replayed(this.#step, reply, this.#request)
    this.changes.restore(changes, drawn, this.#hasRun)
    this.isChecked = true
    this.isReplay = true
    this.isLost = outcome === null
    // The counts of a long transaction can leave no room even for the mark that its settings are missing.
    if (this.isLost && changes.length === 0 && !this.#hasRun)
      this.changes.isIncomplete = this.#step.some(leavesSettings)
    return outcome ?? LOST
  }

  /**
   * Stores the outcome, and returns the one to report. The failure of a first step is not stored, because the request
   * has had no effect and a retry may succeed.
   */
  *end(outcome: StepOutcome, isFirst: boolean): Pauses<StepOutcome> {
    const own = outcome.kind === 'results' ? { ...outcome, results: outcome.results.map(unwrapped) } : outcome
    if (this.isReplay) return own
    if (this.isStoredBySchemaChange && this.isChecked) {
      if (outcome.kind === 'results') yield* this.#storeMessage(outcome.results)
      return outcome
    }
    const earlier = yield* outcome.kind === 'results'
      ? this.#endSuccess(outcome.results)
      : this.#endFailure(outcome, isFirst)
    return (yield* this.#resolve(earlier)) ?? own
  }

  /** Returns what another copy of the request has stored first. */
  *#endSuccess(results: ResultList): Pauses<StoredReply> {
    if (this.isChecked) return null
    this.#hasRun = true
    const stored = yield* this.#store(storedAnswerOf(results, this.changes.encode()), NOT_KEPT)
    // The step has succeeded even if its answer cannot be stored.
    // But no later step may run under a key that belongs to another request.
    return stored === null || Buffer.isBuffer(stored) || hasCode(stored, 'IDEMPOTENCY_REUSED') ? stored : null
  }

  /** Returns what another copy of the request has stored first. */
  *#endFailure(outcome: FailedStep, isFirst: boolean): Pauses<StoredReply> {
    const { error } = outcome
    if (hasCode(error, 'REPLY_NOT_KEPT')) {
      const stored = yield* this.lookUp()
      return Buffer.isBuffer(stored) ? stored : null
    }
    if (effectOfError(error) !== 'none') return null
    if (!isFirst && isPermanent(error))
      return yield* this.#storeFailure(storedReply([outcome], this.changes.encode()) ?? LOST_FAILURE)
    if (this.#marks !== null) yield* this.#marks.put('failed')
    else if (!this.isChecked && !isRefusal(error)) return yield* this.lookUp()
    return null
  }

  *#resolve(stored: StoredReply): Pauses<StepOutcome | null> {
    return Buffer.isBuffer(stored) ? yield* this.follow(stored) : stored && { kind: 'error', error: stored }
  }

  get #messageKey(): KvIdempotency {
    return { ...this.idempotency, key: Buffer.concat([this.idempotency.key, Buffer.from('#m')]) }
  }

  *#storeMessage(results: ResultList): Pauses {
    const reply = storedReply(memoOf(results) ?? [], this.changes.encode())
    if (reply !== null) yield* this.#execute(rememberCommand(this.#messageKey, reply, OK_REPLY))
  }

  #recall(key: KvIdempotency, group?: number): Pauses<StoredReply> {
    return this.#execute(recallCommand(key), group)
  }

  #store(reply: Buffer, shortReply: Buffer): Pauses<StoredReply> {
    return this.#execute(rememberCommand(this.#marks?.keyOf('done') ?? this.idempotency, reply, shortReply))
  }

  *#storeFailure(reply: Buffer): Pauses<StoredReply> {
    const shard = this.#otherHome
    if (shard !== null) {
      const stored =
        (yield* this.#recall(this.idempotency)) ??
        (yield* this.#execute(rememberCommand(this.idempotency, reply, LOST_FAILURE), shard))
      if (stored !== null) return stored
    }
    return yield* this.#store(reply, LOST_FAILURE)
  }

  /** The shard, while it is not known whether that or the meta group is the home. */
  get #otherHome(): number | null {
    return this.home === null ? this.#shard : null
  }

  *#execute(command: Command, id = (this.home ?? this.#host).group.id): Pauses<StoredReply> {
    const group = this.#host.hosts.serving(id)?.group
    if (group === undefined) return absentShard(id)
    const { error, reply } = yield* wait<ExecuteResult>((done) =>
      group.execute(command, { ...this.#options, consistency: 'linearizable' }, done),
    )
    if (error !== null) return { kind: 'cluster', code: error, detail: '', effect: 'none' }
    if (reply.equals(NOT_KEPT)) return reply
    const once = decodeOnceReply(reply)
    if (!isErrorReply(reply)) return once.isReplay ? once.reply : null
    const code = errorCodeOf(reply.toString('utf8', 1, reply.length - 2)) ?? 'INTERNAL'
    // A lookup answers DISK_FULL for a key that has no reply.
    return code === 'DISK_FULL' ? null : { kind: 'cluster', code, detail: '', effect: 'none' }
  }
}

function mayUseRows({ statement }: ParsedStatement): boolean {
  return specOf(statement).fitsBatch || statement.kind === 'explain' || statement.kind === 'lock table'
}

/** Whether the cluster rejected this attempt, in which case a lookup would probably fail too. */
function isRefusal(error: StatementError): boolean {
  return error.kind === 'cluster' && (errors[error.code].retryable || error.code === 'UNAUTHENTICATED')
}

function hasCode(error: StatementError, code: ErrorCode): boolean {
  return error.kind === 'cluster' && error.code === code
}

function isPermanent(error: StatementError): boolean {
  if (error.kind !== 'sql') return error.code === 'TOO_LARGE'
  // RAISE chooses the SQLSTATE of its report.
  const state = error.report?.code ?? error.failure.form.state
  return !TRANSIENT.test(state) && !TRANSIENT_FAILURES.includes(error.failure.code)
}
