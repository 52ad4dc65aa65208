/**
 * One subscription. It reads what its client does not know yet, up to the present; from then on it is a member of its
 * query, and hears of each change as it happens. Whenever it cannot be one any more (its client is slow, the schema has
 * changed, another state was installed) it reads again, from where its client stands (Q14).
 */

import type { ExecuteOptions } from '../../api/execute.ts'
import type {
  LiveChange,
  LiveError,
  LiveFacts,
  LiveRequest,
  LiveSink,
  LiveSubscription,
} from '../../api/live.ts'
import type { Account } from '../../engine/accounts/account.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import {
  type ChangedRow,
  type ChangedSince,
  changedSinceArgs,
  decodeChangedSince,
} from '../../engine/tables/changed-since.ts'
import type { Timer } from '../../lib/clock.ts'
import { setPatientTimer } from '../../lib/patient-timer.ts'
import type { Task } from '../../lib/scheduler.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { sizeOfValues } from '../../sql/executor/kept-values.ts'
import { readDeletion } from '../../sql/rows/changes.ts'
import { bornOf, seqOf } from '../../sql/rows/row-codec.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import { actorOf } from '../actor.ts'
import type { QueryMemory } from '../reads/query-memory.ts'
import { errorOf } from '../schema/runner.ts'
import { OriginMoment } from '../writes/gateway-context.ts'
import { type Beginning, beginningOf } from './beginning.ts'
import { InitialRows } from './initial-rows.ts'
import { failureOf, isTooLarge, LiveFailure, tooOld } from './live-failure.ts'
import { textBytesOf } from './live-plan.ts'
import { type LiveMember, LiveQuery } from './live-query.ts'
import { canResume, isStale } from './stale-copies.ts'
import type { SubscriptionHost } from './subscription-host.ts'

/** R15's time: a client that takes nothing for so long is told to come back. */
const SLOW_MS = 30_000

type Step = ReturnType<Task['step']>

export class Subscription implements Task, LiveMember, LiveSubscription {
  readonly #hub: SubscriptionHost
  readonly #request: LiveRequest
  readonly #options: ExecuteOptions
  readonly #sink: LiveSink
  /** What NOW() and CURRENT_USER are for as long as it lives. */
  readonly #moment: OriginMoment
  readonly #createdMs: number
  readonly #user: string
  readonly #letGo: (() => void) | null
  /** The account with which it was planned. */
  #account: Account | null = null
  /** The state is as new as its client may ask for. */
  #isConfirmed = false
  /** Its client asked for no more than what this node has. */
  #mayLag: boolean
  #isClosed = false
  /** Judges the rows that it reads. */
  #reader: LiveQuery | null = null
  /** While it is a member. */
  #query: LiveQuery | null = null
  /** Rows that changed up to then are those with which it begins; null: it has not begun. */
  #beginSeq: number | null = null
  /** The client knows, or was never to know, all changes up to it. */
  #toldSeq: number
  #initial: InitialRows | null = null
  /** It begins with more rows than can be held at once. */
  #isLarge = false
  /** Runs while its client has no room. */
  #slow: Timer | null = null
  #changes = 0
  #updatedMs = 0

  constructor(hub: SubscriptionHost, request: LiveRequest, options: ExecuteOptions, sink: LiveSink) {
    this.#hub = hub
    this.#request = request
    this.#options = options
    this.#sink = sink
    this.#toldSeq = request.from ?? 0
    this.#mayLag = options.consistency !== 'linearizable'
    const { principal } = options
    this.#user = actorOf(principal)?.user ?? principal.name
    this.#moment = new OriginMoment(hub.host, this.#user)
    this.#createdMs = Math.floor(hub.host.group.logTimeMs())
    // Whoever was dropped hears of it although nothing changes.
    this.#letGo =
      principal.account?.hold(() => this.#reader !== null && this.#try(() => this.#planned())) ?? null
  }

  /** Of what its client said. */
  get textBytes(): number {
    return textBytesOf(this.#request) + Buffer.byteLength(this.#request.id)
  }

  get facts(): LiveFacts {
    const request = this.#request
    const { namespace = '', name: table = '' } = this.#reader?.plan.form.table ?? {}
    const times = { createdMs: this.#createdMs, updatedMs: this.#updatedMs }
    const isCurrent = this.#query !== null
    return { request, user: this.#user, namespace, table, isCurrent, changes: this.#changes, ...times }
  }

  // --- For its door ---

  hasRoomAgain(): void {
    if (this.#slow === null) return
    this.#slow.cancel()
    this.#slow = null
    this.#hub.host.scheduler.wake(this)
  }

  close(): void {
    this.#isClosed = true
    this.#leave()
    this.#slow?.cancel()
    this.#letGo?.()
    this.#hub.forget(this)
  }

  // --- As a member ---

  tell(change: LiveChange): void {
    if (change.seq <= this.#toldSeq) return
    if (!this.#sink.hasRoom || !this.#isPermitted) return this.fallBehind(this.#hub.doneSeq)
    this.#toldSeq = change.seq
    this.#give(change)
  }

  fallBehind(seq: number): void {
    this.#leave()
    this.#toldSeq = Math.max(this.#toldSeq, seq)
    this.#hub.host.scheduler.wake(this)
  }

  fail(error: Error): void {
    if (error instanceof LiveFailure) return this.#end(error.code, error.message)
    if (!(error instanceof SqlFailure)) this.#hub.host.onBug(error)
    // What a row cannot be judged by fails at every node; memory may be there at another, or later.
    const code =
      error instanceof SqlFailure && error.code !== 'QUERY_TOO_LARGE' ? 'INVALID_SQL' : 'SUBSCRIPTION_FAILED'
    this.#end(code, error instanceof SqlFailure ? error.message : 'INTERNAL')
  }

  // --- What it reads by itself ---

  step(): Step {
    let next: Step = 'waiting'
    let isWithin = true
    this.#try(() =>
      this.#advance((outcome) => {
        if (isWithin) next = outcome
        else if (outcome === 'again') this.#hub.host.scheduler.wake(this)
      }),
    )
    isWithin = false
    return next
  }

  #try(work: () => void): void {
    if (this.#isClosed) return
    try {
      work()
    } catch (error) {
      this.fail(error as Error)
    }
  }

  /** One read, or what must come before it; calls `done` when another step may follow, within the call or later. */
  #advance(done: (next: Step) => void): void {
    if (!this.#isConfirmed) return this.#confirm(done)
    if (!this.#sink.hasRoom) return this.#rest()
    const reader = this.#planned()
    if (this.#beginSeq === null && this.#request.from === null && !this.#isLarge) {
      const memory = this.#hub.reads.memory.open()
      const tableRows = this.#hub.host.group.state.tables.rowsOf(reader.plan.form.table.id)
      const beginning = beginningOf(reader, tableRows, this.#request.lastRows, memory)
      if (beginning !== null) return this.#readBeginning(reader, beginning, memory, done)
    }
    if (this.#initial?.skipper.isDue === true) return this.#skipTombstones(reader, this.#initial, done)
    const command = {
      spec: internalCommands.changedSince,
      database: 0,
      args: changedSinceArgs(reader.plan.form.table.id, reader.plan.owner, this.#toldSeq),
    }
    this.#hub.host.group.execute(command, this.#patient, (result) =>
      this.#try(() => {
        const error = errorOf(result)
        if (error !== null) throw failureOf(error)
        done(this.#take(reader, decodeChangedSince(result.reply)))
      }),
    )
  }

  /** What this node has applied must be new enough: a read round, as for any other query. */
  #confirm(done: (next: Step) => void): void {
    const options: ExecuteOptions = this.#mayLag
      ? this.#options
      : { ...this.#options, consistency: 'linearizable' }
    this.#hub.reads.confirm(options, (error) =>
      this.#try(() => {
        if (error !== null) throw failureOf(error)
        this.#isConfirmed = true
        done('again')
      }),
    )
  }

  /** Behind the round it reads what is here, however long that takes. */
  get #patient(): ExecuteOptions {
    return { ...this.#options, consistency: 'stale', deadlineMs: Number.POSITIVE_INFINITY }
  }

  /** Its account has the rights with which it was planned. */
  get #isPermitted(): boolean {
    const { account } = this.#options.principal
    // A login leaves the revision as it is, and its subscriptions where they are.
    return account === null || account.now?.revision === this.#account?.revision
  }

  /** Q5: with schema and rights as they are now. */
  #planned(): LiveQuery {
    const { catalogue } = this.#hub.host.group.state.tables
    const before = this.#reader
    const known = before?.plan.form.table
    if (before !== null && catalogue.tableById(known?.id ?? 0) === known && this.#isPermitted) return before
    const { principal } = this.#options
    const actor = actorOf(principal)
    if (actor === null) throw new LiveFailure('UNAUTHORIZED', 'the account is gone')
    this.#account = principal.account?.now ?? null
    const plan = this.#hub.plans.get(this.#request, this.#moment, actor)
    this.#reader = new LiveQuery(plan)
    if (before !== null && this.#beginSeq !== null) {
      const { table, shape } = before.plan.form
      // All initial batches must have the columns that were announced.
      const isReshaped = this.#initial !== null && JSON.stringify(shape) !== JSON.stringify(plan.form.shape)
      if (isReshaped || isStale(plan.form, table)) throw tooOld()
    }
    return this.#reader
  }

  #take(reader: LiveQuery, changed: ChangedSince | null): Step {
    const { host } = this.#hub
    const { tables } = host.group.state
    const { table } = reader.plan.form
    const isSame = changed !== null && tables.catalogue.tableById(table.id) === table
    if (!isSame || !this.#isPermitted) return 'again'
    const { from } = this.#request
    if (this.#beginSeq === null && this.#mayLag && from !== null && from > changed.lastSeq) {
      // This node may be behind the one that the client comes from.
      this.#mayLag = false
      this.#isConfirmed = false
      return 'again'
    }
    const sinceSeq = this.#beginSeq ?? from ?? Number.POSITIVE_INFINITY
    if (Math.max(sinceSeq, this.#toldSeq) < changed.floorSeq) throw tooOld()
    if (this.#beginSeq === null) this.#begin(reader, changed.lastSeq, 0)
    const knownSeq = this.#toldSeq
    for (const row of changed.rows) {
      this.#look(reader, row, knownSeq)
      if (this.#isClosed) return 'done'
    }
    if (!changed.isAll) return 'again'
    this.#initial?.finish(changed.lastSeq)
    this.#initial = null
    this.#toldSeq = changed.lastSeq
    if (this.#isClosed) return 'done'
    // Read at a moment that has passed: there may be more by now.
    if (tables.lastSeq !== changed.lastSeq) return 'again'
    this.#query = this.#hub.join(reader.plan, this)
    this.#sink.settled(changed.lastSeq)
    return 'done'
  }

  /** `lastSeq`: of the state that is read first; `found`: rows that are known already. */
  #begin(reader: LiveQuery, lastSeq: number, found: number): void {
    const { from, lastRows, batchRows } = this.#request
    const { table, shape, matches } = reader.plan.form
    const { tables } = this.#hub.host.group.state
    if (from !== null) {
      if (from > lastSeq || !canResume(reader.plan.form, tables, from)) throw tooOld()
      this.#beginSeq = from
      return this.#sink.opened(shape, 0, from)
    }
    this.#beginSeq = lastSeq
    const tableRows = isOwned(table) ? 0 : tables.rowsOf(table.id)
    const expected = Math.max(found, matches === null ? tableRows : 0)
    this.#initial = new InitialRows({ sink: this.#sink, shape, batchRows, lastRows, expected, tableRows })
  }

  /**
   * Q14: the client may know a row that was born by `knownSeq`, up to which he was told all. Others he surely does not.
   */
  #look(reader: LiveQuery, { place, value, isDeletion }: ChangedRow, knownSeq: number): void {
    const { seq, born } = isDeletion ? readDeletion(value) : { seq: seqOf(value), born: bornOf(value) }
    const row = isDeletion ? null : reader.shown(place, value)
    if (seq <= (this.#beginSeq ?? 0)) {
      if (row !== null) this.#initial?.add(row, seq, value.length)
      else if (isDeletion) this.#initial?.skipper.countTombstone()
    } else {
      this.#initial?.finish(this.#beginSeq ?? 0)
      this.#initial = null
      const isKnown = born <= knownSeq
      const kind = row === null ? 'delete' : isKnown ? 'update' : 'insert'
      if (row !== null || isKnown) this.#give(reader.change(place, null, row, kind, seq))
    }
    this.#toldSeq = seq
  }

  #readBeginning(
    reader: LiveQuery,
    beginning: Beginning,
    memory: QueryMemory,
    done: (next: Step) => void,
  ): void {
    const { reads, host } = this.#hub
    const { table, shape } = reader.plan.form
    let lastSeq = 0
    reads.pinned(
      { options: this.#patient, worked: () => {}, actor: reader.plan },
      table,
      (state, ready) => {
        memory.release()
        lastSeq = host.group.state.tables.lastSeq
        return beginning.begin(state, ready)
      },
      (outcome) => {
        memory.release()
        this.#try(() => {
          // Who lost his right meanwhile is told nothing of what was found.
          if (outcome.kind === 'done' && this.#isPermitted) {
            this.#begin(reader, lastSeq, beginning.rows.length)
            for (const row of beginning.rows)
              this.#initial?.add(row, Number(row[shape.seqAt]), sizeOfValues(row))
            this.#toldSeq = lastSeq
          } else if (outcome.kind === 'error') {
            // All of them at once are too many: they come with the changes, some at a time.
            this.#isLarge = isTooLarge(outcome.error) && this.#request.lastRows === null
            if (!this.#isLarge) throw failureOf(outcome.error)
          }
          done('again')
        })
      },
    )
  }

  #skipTombstones(reader: LiveQuery, initial: InitialRows, done: (next: Step) => void): void {
    const seqs = [this.#toldSeq, this.#beginSeq ?? 0] as const
    initial.skipper.scan(this.#hub.reads, this.#patient, reader, seqs, (window) =>
      this.#try(() => {
        if (window !== null && this.#isPermitted) {
          for (const { row, seq, bytes } of window.rows) initial.add(row, seq, bytes)
          this.#toldSeq = window.upToSeq
        }
        done('again')
      }),
    )
  }

  /** Until its client has room again, or is given up. */
  #rest(): void {
    this.#slow = setPatientTimer(this.#hub.host.clock, SLOW_MS, () =>
      this.#end(
        'SLOW_CLIENT',
        `nothing was taken for ${SLOW_MS / 1000} s: come back, and go on from the last _seq`,
      ),
    )
  }

  #give(change: LiveChange): void {
    this.#changes++
    this.#updatedMs = Math.floor(this.#hub.host.group.logTimeMs())
    this.#sink.change(change)
  }

  #leave(): void {
    const query = this.#query
    this.#query = null
    if (query !== null) this.#hub.leave(query, this)
  }

  #end(code: LiveError, text: string): void {
    if (this.#isClosed) return
    this.close()
    this.#sink.ended(code, text)
  }
}
