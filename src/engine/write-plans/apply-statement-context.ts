/** The StatementContext of a write plan at apply time (Q7): one NOW() for the whole plan, and ids in log order. */

import { uniqueBytes } from '../../lib/unique-bytes.ts'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import type { CostMeter } from '../../protocol/cost-meter.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import { STEP_COST } from '../../sql/functions/costs.ts'
import type { Integer } from '../../sql/types/value.ts'
import type { WritePlanHeader } from '../../sql/write-format/codec.ts'
import type { CommandContext } from '../context.ts'
import type { WriteBudget } from './budget.ts'
import { WritePlanSequences } from './draw.ts'
import { currentTransactionId } from './write-context.ts'

export class ApplyStatementContext implements StatementContext {
  readonly #context: CommandContext
  readonly #budget: WriteBudget
  readonly meter: CostMeter
  readonly nowMicros: number
  readonly statementMicros: number
  readonly user: string
  readonly sequences: WritePlanSequences
  /** Evaluated during planning, so write plans never read it. */
  readonly version = ''
  readonly isReplicated = true

  constructor(context: CommandContext, { nowMs, user, times }: WritePlanHeader, budget: WriteBudget) {
    this.#context = context
    this.#budget = budget
    this.meter = context.meter
    this.nowMicros = (nowMs === 0 ? context.wallTime.toWall(context.stampMs) : nowMs) * 1000
    this.statementMicros = times?.statementMicros || this.nowMicros
    if (times !== undefined) context.tables.continueTicksAfter(times.lastTick)
    this.user = user
    this.sequences = new WritePlanSequences(context)
  }

  get clusterVersion(): number {
    return this.#context.engineLevel
  }

  takeClockMicros(): number {
    const { wallTime, stampMs, tables, engineLevel } = this.#context
    const micros = Math.max(this.nowMicros, wallTime.toWall(stampMs) * 1000)
    return engineLevel >= RELEASE_19_LEVEL ? tables.takeTick(micros) : micros
  }

  transactionId(): number {
    return currentTransactionId(this.#context)
  }

  snowflakeId(): Integer {
    return this.#context.tables.takeIds(this.#context.stampMs, 1)
  }

  uniqueBytes(): Buffer {
    const { tables, stampMs, draw } = this.#context
    return uniqueBytes(tables.takeIds(stampMs, 1), draw)
  }

  spend(steps: number): void {
    if (this.#context.isMetered) this.meter.charge(STEP_COST * steps)
    else this.#budget.takeSteps(steps)
  }
}
