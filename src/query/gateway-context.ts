/** GatewayContext (Q7): the StatementContext, with time and ids, of expressions that the gateway evaluates. */

import type { Slice } from '../lib/slice.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import type { CatalogLookup } from '../sql/expression/catalog-lookup.ts'
import type { StatementContext } from '../sql/expression/expression.ts'
import { QueryMeter } from '../sql/expression-binder/query-meter.ts'
import { STEP_COST } from '../sql/functions/costs.ts'
import type { Integer } from '../sql/types/value.ts'
import type { StatementCall } from './call.ts'
import { SchemaLookup } from './catalogs/lookup.ts'
import { CatalogObjects } from './catalogs/objects.ts'
import type { QueryHost } from './host.ts'
import type { NodeIds } from './runtime/node-ids.ts'

export class GatewayContext implements StatementContext {
  readonly nowMs: number
  readonly user: string
  readonly gateway: StatementCall | undefined
  readonly meter = new QueryMeter()

  readonly #host: QueryHost
  readonly #ids: NodeIds | null
  /** Whether statement_timestamp() has been evaluated here. */
  hasShownTime = false

  /** `caller` is a statement, or only a user's name. `ids` must have been prepared; null forbids generating ids. */
  constructor(host: QueryHost, caller: StatementCall | string, ids: NodeIds | null = null) {
    const { group } = host
    this.#host = host
    this.#ids = ids
    this.gateway = typeof caller === 'string' ? undefined : caller
    this.user = typeof caller === 'string' ? caller : caller.actor.user
    const logTimeMs = this.gateway?.session.transactionMs ?? group.logTimeMs()
    this.nowMs = group.state.wallTime.toWall(Math.floor(logTimeMs))
  }

  get nowMicros(): number {
    return this.nowMs * 1000
  }

  get statementMicros(): number {
    this.hasShownTime = true
    const { statementMs = null, transactionMs = null } = this.gateway?.session ?? {}
    if (statementMs === null || transactionMs === null) return this.nowMicros
    return this.#host.group.state.wallTime.toWall(Math.floor(statementMs)) * 1000
  }

  /** pg_sleep() pauses only after its row, so the pause that is due counts as past. */
  get clockMicros(): number {
    const { group } = this.#host
    const logTimeMs = group.logTimeMs() + (this.gateway?.control.sleepMs ?? 0)
    return Math.max(this.nowMs, group.state.wallTime.toWall(Math.floor(logTimeMs))) * 1000
  }

  get version(): string {
    return this.#host.status().version
  }

  get catalogs(): CatalogLookup | undefined {
    return this.gateway && new SchemaLookup(new CatalogObjects(this.gateway, this.meter))
  }

  snowflakeId(): Integer {
    return this.#requireIds().take()
  }

  uniqueBytes(): Buffer {
    return this.#requireIds().uniqueBytes()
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
    throw new SqlFailure('NOT_SUPPORTED', [
      'Generating an id in RETURNING',
      'store the id in a column and return that column',
    ])
  }
}
