/** GatewayContext (Q7): the StatementContext, with time and ids, of expressions that the gateway evaluates. */

import { must } from '../lib/assert.ts'
import type { Slice } from '../lib/slice.ts'
import type { ErrorCode } from '../protocol/errors.ts'
import { bindStored } from '../sql/binder/gateway-expression.ts'
import { notSupported } from '../sql/errors/failure.ts'
import type { CatalogLookup } from '../sql/expression/catalog-lookup.ts'
import type { CryptoAccess, Evaluate, StatementContext } from '../sql/expression/expression.ts'
import type { IdSnapshot, TransactionAccess } from '../sql/expression/lock-access.ts'
import type { RoutineAccess } from '../sql/expression/routine-access.ts'
import { awaited, type Pauses, type Waiter } from '../sql/expression/suspension.ts'
import { QueryMeter } from '../sql/expression-binder/query-meter.ts'
import { STEP_COST } from '../sql/functions/costs.ts'
import type { StoredExpression } from '../sql/schema/definition-parts.ts'
import { ROOT_AUTHOR } from '../sql/schema/objects.ts'
import type { SessionClock } from '../sql/types/postgres/text-settings.ts'
import type { Integer, Value } from '../sql/types/value.ts'
import { type StatementCall, withOwnSettings } from './call.ts'
import type { AccountDirectory } from './catalogs/account-directory.ts'
import { SchemaLookup } from './catalogs/lookup.ts'
import { CatalogObjects } from './catalogs/objects.ts'
import { actorOfCode } from './code-actor.ts'
import { statementMicrosOf, takeTick } from './gateway-times.ts'
import type { QueryHost } from './host.ts'
import type { NodeIds } from './runtime/node-ids.ts'
import { refusal } from './runtime/outcome.ts'
import { idSnapshotOf } from './scans/id-snapshot.ts'
import type { ReadDeps } from './scans/reads.ts'
import type { SettingValues } from './session/setting-map.ts'
import { hasSamePath } from './session/withheld-settings.ts'
import { ShardFacts } from './shards/shard-facts.ts'
import { StoredSizes } from './system/stored-sizes.ts'

export class GatewayContext implements StatementContext {
  nowMs: number
  readonly user: string
  readonly meter: QueryMeter
  accounts: AccountDirectory | undefined
  /** Set once the shards of other nodes have been asked. */
  shards: ShardFacts | undefined
  /** What the query's constants were computed from, if they may depend on those shards or on its snapshot. */
  inputs: readonly Value[] | undefined
  /** Set for a query that has taken an id outside a transaction. */
  takenId = 0
  /** Set once a query that shows it has its snapshot. */
  pinnedIds: IdSnapshot | undefined
  /** Set once a query has exported its snapshot. */
  exportedSnapshot: string | undefined

  #call: StatementCall | undefined
  /** Those of the session when the environment of #call was last current. */
  #settings: SettingValues | undefined
  #host: QueryHost
  #ids: NodeIds | null
  #catalogs: CatalogLookup | undefined
  #routines: RoutineAccess | undefined
  #compiled: Map<StoredExpression, Evaluate> | undefined
  #isLogCurrent = false
  /** Whether statement_timestamp() or 'now' has been evaluated here. */
  hasShownTime = false

  /** `caller` is a statement, or only a user's name. `ids` must have been prepared; null forbids generating ids. */
  constructor(
    host: QueryHost,
    caller: StatementCall | string,
    ids: NodeIds | null = null,
    meter = new QueryMeter(host.group.sendHeartbeats),
  ) {
    this.meter = meter
    this.#host = host
    this.#ids = ids
    this.#call = typeof caller === 'string' ? undefined : caller
    this.user = typeof caller === 'string' ? caller : caller.actor.user
    this.nowMs = this.#readTime()
  }

  get gateway(): StatementCall | undefined {
    this.#call &&= withOwnSettings(this.#call)
    if (this.#call !== undefined && this.#call.session.version !== this.#settings)
      this.#followPath(this.#call)
    return this.#call
  }

  /** The statement's own calls can change the search path, which the functions that take names must follow. */
  #followPath(call: StatementCall): void {
    const before = this.#settings
    this.#settings = call.session.version
    if (before === undefined || hasSamePath(before, this.#settings)) return
    const { searchPath, withheldPath } = call.executor.resolution.environment
    this.#call = { ...call, environment: { ...call.environment, searchPath, withheldPath } }
    this.#catalogs = undefined
  }

  /** M14: a statement uses the clock and the ids of its home. Nothing may have been evaluated yet. */
  moveTo({ host, reads }: ReadDeps): void {
    if (host === this.#host) return
    this.#host = host
    this.#ids &&= reads.ids
    this.nowMs = this.#readTime()
  }

  #readTime(): number {
    const shownMs = this.knownCasts?.nowMs
    if (shownMs !== undefined) {
      this.hasShownTime = true
      return shownMs
    }
    const transactionMs = this.gateway?.session.transactionMs ?? null
    const routine = this.gateway?.executor.routine
    if (routine && routine.transaction !== undefined) return routine.nowMs
    const { group } = transactionMs === null ? this.#host : this.#host.hosts.meta
    return group.state.wallTime.toWall(Math.floor(transactionMs ?? group.logTimeMs()))
  }

  get clusterVersion(): number {
    return this.#host.group.state.engineLevel
  }

  get nowMicros(): number {
    return this.nowMs * 1000
  }

  get statementMicros(): number {
    this.hasShownTime = true
    return statementMicrosOf(this.#host, this.gateway?.session) ?? this.nowMicros
  }

  /** pg_sleep() pauses only after its row, so the pause that is due counts as past. */
  takeClockMicros(): number {
    const { group } = this.#host
    const control = this.gateway?.control
    const logTimeMs = group.logTimeMs()
    const clockMs = group.state.wallTime.toWall(Math.floor(logTimeMs + (control?.sleepMs ?? 0)))
    const readMicros = control?.statement.onlyReads
      ? group.state.wallTime.toWall(Math.floor(logTimeMs)) * 1000
      : undefined
    return takeTick(this.#host, Math.max(this.nowMs, clockMs) * 1000, readMicros)
  }

  get clock(): SessionClock | undefined {
    return this.gateway && this
  }

  readClock(): ReturnType<SessionClock['readClock']> {
    this.hasShownTime = true
    return { micros: this.nowMicros, timeZone: this.gateway?.environment.timeZone ?? 'UTC' }
  }

  get startedMicros(): number {
    return this.#host.hosts.startedMs * 1000
  }

  get version(): string {
    return this.#host.status().version
  }

  get catalogs(): CatalogLookup | undefined {
    const { gateway } = this
    this.#catalogs ??=
      gateway &&
      new SchemaLookup(
        new CatalogObjects(
          {
            ...gateway,
            sizes: new StoredSizes(this.#host, () => this.shards ?? new ShardFacts(this.#host)),
          },
          this.meter,
        ),
        () => this.accounts,
      )
    return this.#catalogs
  }

  get routines(): RoutineAccess | undefined {
    this.#routines ??= this.gateway?.executor.routinesOf(this.gateway, this.nowMs)
    return this.#routines
  }

  get longConstants(): StatementContext['longConstants'] {
    return this.gateway?.hints.longConstants
  }

  get knownCasts(): StatementContext['knownCasts'] {
    return this.#call?.hints.knownCasts
  }

  get crypto(): CryptoAccess | undefined {
    return this.gateway && this.#host.crypto.accessOf(this.gateway.options.principal)
  }

  get transactions(): TransactionAccess {
    return {
      assignedId: this.#assignedId,
      exportedSnapshot: this.exportedSnapshot,
      idSnapshot: this.pinnedIds ?? this.#call?.transaction?.snapshot?.ids ?? idSnapshotOf(this.#host),
    }
  }

  /** A query write may have opened a transaction of its own since its call was made. */
  get #assignedId(): number {
    return this.#call?.transaction?.id || this.takenId || (this.#call?.session.holder?.transactionId ?? 0)
  }

  transactionId(): number {
    const id = this.#assignedId
    if (id !== 0) return id
    throw notSupported('a new transaction id at this point', 'call the function in a SELECT of its own first')
  }

  *logEnd(waiter: Waiter): Pauses<number> {
    const { group } = this.#host.hosts.meta
    if (!this.#isLogCurrent) {
      const { options } = must(this.gateway, 'statement of an expression')
      const code = yield* awaited<ErrorCode | null>(waiter, (done) => group.readBarrier(options, done))
      if (code !== null) throw refusal(code)
      this.#isLogCurrent = true
    }
    return group.state.replication.end
  }

  compileStored(stored: StoredExpression): Evaluate {
    this.#compiled ??= new Map()
    const known = this.#compiled.get(stored)
    if (known !== undefined) return known
    const { evaluate, values } = bindStored(stored, must(this.gateway, 'statement of an expression'))
    const frame = { values, context: this.#ofAuthor(stored.gateway?.author ?? ROOT_AUTHOR) }
    const compiled: Evaluate = (row) => evaluate(row, frame)
    this.#compiled.set(stored, compiled)
    return compiled
  }

  /** F26: the built-in functions in a domain's check have no privileges that its author lacks. */
  #ofAuthor(author: number): GatewayContext {
    if (author === ROOT_AUTHOR) return this
    const call = must(this.gateway, 'statement of an expression')
    const actor = actorOfCode(call, author)
    const context = new GatewayContext(this.#host, { ...call, actor }, this.#ids, this.meter)
    context.nowMs = this.nowMs
    return context
  }

  snowflakeId(): Integer {
    return this.#requireIds().take()
  }

  uniqueBytes(): Buffer {
    return this.#requireIds().uniqueBytes()
  }

  /** They take no ids, of which a query has few, but are forbidden where those are. */
  randomBytes(): Buffer | undefined {
    this.#requireIds()
    return this.crypto?.randomBytes(16)
  }

  spend(steps: number): void {
    this.meter.charge(STEP_COST * steps)
  }

  beginRow(): void {
    this.meter.begin()
  }

  beginSlice(slice: Slice): void {
    this.meter.slice = slice
    this.meter.begin()
  }

  #requireIds(): NodeIds {
    if (this.#ids !== null) return this.#ids
    throw notSupported('Generating an id in RETURNING', 'store the id in a column and return that column')
  }
}
