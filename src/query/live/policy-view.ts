/**
 * PolicyView: what one subscription under row-level security may see (D26), for how long that holds (D27), and which
 * rows its client has been shown (D28).
 */

import type { PoolClaim } from '../../api/account-pool.ts'
import { actorOf } from '../../api/actor.ts'
import { StatementFailure } from '../../api/command-error.ts'
import type { ExecuteOptions } from '../../api/execute.ts'
import type { LiveChange, LiveRequest, LiveRow, LiveSink } from '../../api/live.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Expression } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { detachedText } from '../../sql/functions/characters.ts'
import { encodeUncheckedKey } from '../../sql/rows/key-codec.ts'
import { layoutOf } from '../../sql/rows/layout.ts'
import { bornOf, StoredRow, seqOf } from '../../sql/rows/row-codec.ts'
import { keySuffix } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { VisitBorrowedRow } from '../../storage/lsm/types.ts'
import { Restart } from '../runtime/outcome.ts'
import { lookUp } from '../scans/key-lookups.ts'
import { metered } from '../scans/query-task.ts'
import { scanByAccess } from '../scans/table-scan.ts'
import { type ScanSource, scanPinned, visibleRowsScan } from './initial-scan.ts'
import { failureOf, isTooLarge, LiveFailure, tooMany } from './live-failure.ts'
import type { LiveHub } from './live-hub.ts'
import { type LivePlan, planningFailure } from './live-plan.ts'
import type { LiveQuery } from './live-query.ts'
import type { SetLease } from './set-watches.ts'

/** A request, the table that its plan reads, and what that was found with. */
export interface PlannedRequest extends LiveRequest, Pick<LivePlan, 'settings' | 'searchPath'> {
  readonly table: TableDefinition
}

/** Evaluates policies in a subscriber's session. That needs the layers above this one. */
export interface PolicyResolver {
  /**
   * The condition on the rows of the query's table, which has only columns and constants. It holds while `lease` is
   * current. Throws LiveFailure, Restart, or the failure of a statement.
   */
  resolve(request: PlannedRequest, options: ExecuteOptions, lease: SetLease): Pauses<Expression>
}

/** The memory of a remembered key, apart from its bytes. */
const KEY_BYTES = 64

export class PolicyView {
  readonly #resolver: PolicyResolver
  readonly #request: LiveRequest
  readonly #memory: PoolClaim
  /** The subscription's plan before any filter. */
  #plan: LivePlan
  #lease: SetLease | null = null
  /** The identity of the filter to which the client's rows conform; null until that is known. */
  #shownUnder: string | null = null
  /** The encoded primary keys of the client's rows. */
  readonly #keys = new Set<ByteString>()
  #isClosed = false

  /** `memory` is charged with the keys. */
  constructor(resolver: PolicyResolver, request: LiveRequest, plan: LivePlan, memory: PoolClaim) {
    this.#resolver = resolver
    this.#request = request
    this.#plan = plan
    this.#memory = memory
  }

  /** Whether the last filter still holds in the applied state. */
  get isCurrent(): boolean {
    return this.#lease?.isCurrent === true
  }

  get watchBytes(): number {
    return this.#lease?.bytes ?? 0
  }

  /** Whether rows may be read with `plan`. `beginSeq` is null if the client can have no rows yet. */
  isReady({ filter }: LivePlan, beginSeq: number | null): boolean {
    return this.isCurrent && (beginSeq === null || this.#shownUnder === filter?.identity)
  }

  /** The query has been planned again. */
  adopt(plan: LivePlan): void {
    this.#plan = plan
    this.#lease?.release()
  }

  conformTo({ filter }: LivePlan): void {
    this.#shownUnder = filter?.identity ?? null
  }

  close(): void {
    this.#isClosed = true
    this.#lease?.release()
    this.#keys.clear()
    this.#memory.release()
  }

  /** Returns the plan with its filter, or null if that is outdated already. `onOutdated` reports this later. */
  *computeFilter(hub: LiveHub, options: ExecuteOptions, onOutdated: () => void): Pauses<LivePlan | null> {
    const lease = hub.sets.lease(onOutdated)
    this.#lease = lease
    try {
      const { form, settings, searchPath } = this.#plan
      const request = { ...this.#request, table: form.table, settings, searchPath }
      const condition = yield* this.#resolver.resolve(request, options, lease)
      return lease.isCurrent ? hub.plans.withFilter(this.#plan, condition) : null
    } catch (thrown) {
      // The failure may come from rows or privileges that have changed since.
      const isFinal = lease.isCurrent && !(thrown instanceof Restart)
      lease.release()
      if (!isFinal) return null
      const error = thrown instanceof StatementFailure ? failureOf(thrown.error) : thrown
      if (!(error instanceof SqlFailure)) throw error
      if (isTooLarge({ kind: 'sql', failure: error }))
        throw new LiveFailure('SUBSCRIPTION_FAILED', error.message)
      throw planningFailure(actorOf(options.principal), error)
    }
  }

  /**
   * The changes that make the client's rows conform to the filter of `query`, or null if the schema has changed. Rows
   * that have changed after `sentSeq` are left to the catching up that follows.
   */
  *differences(
    { reads, host }: LiveHub,
    options: ExecuteOptions,
    query: LiveQuery,
    sentSeq: number,
  ): Pauses<readonly LiveChange[] | null> {
    const tableRows = host.group.state.tables.rowsOf(query.plan.form.table.id)
    try {
      const changes = yield* scanPinned(reads, options, query.plan, (source) =>
        this.#shownUnder === null
          ? this.#assumeShown(query, sentSeq, tableRows, source)
          : this.#compare(query, sentSeq, tableRows, source),
      )
      if (changes === null) throw tooMany()
      return changes
    } catch (thrown) {
      if (thrown instanceof Restart) return null
      throw thrown
    }
  }

  hasShown(storageKey: ByteString): boolean {
    return this.#keys.has(keySuffix(storageKey))
  }

  /** Returns the sink for the initial rows of `plan`, which throws LiveFailure if their keys do not fit. */
  begin(plan: LivePlan, sink: LiveSink): Pick<LiveSink, 'opened' | 'batch'> {
    this.conformTo(plan)
    return {
      opened: (...args) => sink.opened(...args),
      batch: (rows, batch) => {
        for (const row of rows) this.#remember(keyOfRow(plan, row))
        sink.batch(rows, batch)
      },
    }
  }

  /** Must precede the sending of a change. Throws LiveFailure. */
  noteChange({ key, after }: LiveChange): void {
    const encoded = encodedKey(this.#plan, key)
    if (after !== null) this.#remember(encoded)
    else if (this.#keys.delete(encoded)) this.#memory.tryAdd(-KEY_BYTES - encoded.length)
  }

  /** A client that resumes may have any visible row that existed at `from`. Returns null if the keys do not fit. */
  *#assumeShown(
    query: LiveQuery,
    from: number,
    tableRows: number,
    source: ScanSource,
  ): Pauses<readonly LiveChange[] | null> {
    const { plan } = query
    const { form, keyspace, access, frame } = plan
    const { state, ready, memory, stepper } = source
    const row = new StoredRow(frame.context.meter)
    let fits = true
    const visit: VisitBorrowedRow = (record) => {
      frame.context.beginRow?.()
      if (bornOf(record.value) <= from && query.matches(row.read(form.table, record)))
        fits = this.#tryRemember(keySuffix(record.key))
      return fits
    }
    const read = { table: form.table, keyspace, access, tableRows, frame, memory, visit }
    yield* stepper.run(metered(scanByAccess(read, state, ready), frame.context))
    return fits ? [] : null
  }

  *#compare(query: LiveQuery, sentSeq: number, tableRows: number, source: ScanSource): Pauses<LiveChange[]> {
    const { plan } = query
    const { form, keyspace, frame } = plan
    const changes: LiveChange[] = []
    const row = new StoredRow(frame.context.meter)
    const visit: VisitBorrowedRow = (record) => {
      frame.context.beginRow?.()
      if (seqOf(record.value) > sentSeq || query.matches(row.read(form.table, record))) return true
      source.memory.take(4 * KEY_BYTES + record.key.length, 'A live query')
      changes.push(query.change(record.key, record.value, null, null, 'delete', null))
      return true
    }
    const known = [...this.#keys].sort().map((key) => keyspace.row(key))
    yield* source.stepper.run(lookUp(source, known, visit))
    const { shape } = form
    for (const found of yield* visibleRowsScan(query, tableRows, this.#request.lastRows)(source)) {
      if (Number(found[shape.seqAt]) > sentSeq || this.#keys.has(keyOfRow(plan, found))) continue
      const [key, after] = [shape.keyAt.map((at) => found[at] ?? null), found.with(shape.seqAt, null)]
      changes.push({ kind: 'insert', shape, key, before: null, after, seq: null, bodies: new Map() })
    }
    return changes
  }

  #remember(key: ByteString): void {
    if (!this.#tryRemember(key)) throw tooMany()
  }

  #tryRemember(key: ByteString): boolean {
    // A scan may outlast its subscription.
    if (this.#isClosed) return false
    if (this.#keys.has(key)) return true
    if (!this.#memory.tryAdd(KEY_BYTES + key.length)) return false
    this.#keys.add(detachedText(key))
    return true
  }
}

function keyOfRow(plan: LivePlan, row: LiveRow): ByteString {
  return encodedKey(
    plan,
    plan.form.shape.keyAt.map((at) => row[at] ?? null),
  )
}

function encodedKey({ form: { table } }: LivePlan, key: LiveRow): ByteString {
  return encodeUncheckedKey(layoutOf(table, table.version).keyTypes, key)
}
