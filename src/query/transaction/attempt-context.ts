/** AttemptContext: the StatementContext of one attempt of a local run. */

import { currentTransactionId, type WriteContext } from '../../engine/write-plans/write-context.ts'
import type { CostMeter } from '../../protocol/cost-meter.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import { STEP_COST } from '../../sql/functions/costs.ts'
import type { Integer } from '../../sql/types/value.ts'
import type { TransactionCall } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import { statementMicrosOf } from '../gateway-times.ts'
import type { TentativeSequences } from '../sequences/tentative-sequences.ts'

/** Each attempt of a run gets the same generated values, because keys that it has locked may consist of them. */
export interface GeneratedValues {
  readonly nowMicros: number
  readonly ids: Integer[]
  readonly uniqueBytes: Buffer[]
  readonly ticks: number[]
}

export class AttemptContext implements StatementContext {
  readonly nowMicros: number
  readonly statementMicros: number | undefined
  readonly user: string
  readonly version = ''
  readonly isReplicated = true
  readonly clusterVersion: number
  readonly meter: CostMeter
  readonly sequences: TentativeSequences
  /** An expression has evaluated to the transaction's id. */
  hasShownId = false
  readonly #call: TransactionCall
  readonly #context: WriteContext
  readonly #generated: GeneratedValues
  /** How many of each kind it has used. */
  #ids = 0
  #uniqueBytes = 0
  #ticks = 0

  constructor(
    call: TransactionCall,
    context: WriteContext,
    sequences: TentativeSequences,
    generated: GeneratedValues,
  ) {
    this.nowMicros = generated.nowMicros
    this.statementMicros = statementMicrosOf(call.transaction.host, call.session)
    this.user = call.actor.user
    this.clusterVersion = call.environment.clusterVersion
    this.meter = context.meter
    this.sequences = sequences
    this.#call = call
    this.#context = context
    this.#generated = generated
  }

  takeClockMicros(): number {
    const take = (): number => new GatewayContext(this.#call.transaction.host, this.#call).takeClockMicros()
    return replayed(this.#generated.ticks, this.#ticks++, take)
  }

  snowflakeId(): Integer {
    return replayed(this.#generated.ids, this.#ids++, () => this.#call.transaction.reads.ids.take())
  }

  uniqueBytes(): Buffer {
    const { ids } = this.#call.transaction.reads
    return replayed(this.#generated.uniqueBytes, this.#uniqueBytes++, () => ids.uniqueBytes())
  }

  transactionId(): number {
    this.hasShownId = true
    return currentTransactionId(this.#context)
  }

  spend(steps: number): void {
    this.meter.charge(STEP_COST * steps)
  }
}

/** The value that an earlier attempt has got at this position, or else a new one. */
function replayed<T>(tape: T[], at: number, make: () => T): T {
  if (at === tape.length) tape.push(make())
  return tape[at] as T
}
