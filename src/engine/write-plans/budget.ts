/**
 * Write budget (Q8): the limits on what one command may do to tables. Work is counted as it happens, so nothing much
 * larger is ever built. A command that ran one replica out of memory would crash all of them, and again on replay.
 */

import { CostLimitExceeded, type CostMeter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import {
  isLargeCommit,
  type RowLimitName,
  tooExpensive,
  tooManyRows,
} from '../../sql/write-format/row-limit.ts'

/** Charges to the cost meter, on top of those for stored rows, column reads and functions. */
export const COST = {
  statement: 5_000,
  templateByte: 80,
  inputByte: 10,
  /** Opening a table, for each column: its shape and layout may not be cached. */
  tableColumn: 1_000,
  foundRow: 1_000,
  changedRow: 2_000,
  /** Building a row in memory, for each column. */
  column: 30,
  encodedColumn: 60,
  encodedObject: 400,
  encodedByte: 3,
  comparedByte: 2,
  key: 300,
  keyColumn: 150,
  keyObject: 1_000,
  keyByte: 15,
  /** Building the key of a GIN entry, and comparing it with those of the row's other version. */
  ginEntry: 500,
} as const

/** The memory of the objects that refer to a found, new or changed row, or to an index key. */
export const OBJECT_BYTES = 120
/** The memory of a compiled template, for each of its bytes. */
const COMPILED_BYTES = 24

/** Charges for decoding and compiling a statement, whether or not this node has it in its cache. */
export function chargeStatement(meter: CostMeter, template: Buffer, inputs: Buffer): void {
  meter.charge(COST.statement + COST.templateByte * template.length + COST.inputByte * inputs.length)
  // Only one template is compiled at a time, but rows keep the decoded inputs.
  meter.hold(2 * inputs.length + COMPILED_BYTES * template.length)
  meter.release(COMPILED_BYTES * template.length)
}

export class WriteBudget {
  readonly rowLimit: RowLimitName
  #rows = 0
  #bytes = 0
  #found = 0
  #steps = 0
  #tokens = 0

  constructor(rowLimit: RowLimitName = 'sqlChangedRows') {
    this.rowLimit = rowLimit
  }

  get rows(): number {
    return this.#rows
  }

  /** O16: reports the cost limit as a size error if so many rows were taken, or `offered`, that batches may help. */
  blameSize(thrown: unknown, offered = 0): unknown {
    const rows = Math.max(this.#rows, offered)
    return thrown instanceof CostLimitExceeded && isLargeCommit(this.rowLimit, rows)
      ? tooExpensive(rows)
      : thrown
  }

  /** Rows that will be changed. */
  takeRows(count: number): void {
    this.#rows += count
    if (this.#rows > limits[this.rowLimit]) throw tooManyRows(this.rowLimit, this.#rows)
  }

  /** Counts the bytes of rows, their keys and their index entries. */
  takeBytes(count: number): void {
    this.expectBytes(count)
    this.#bytes += count
  }

  /** Refuses what will take at least `count` bytes, before it is built. */
  expectBytes(count: number): void {
    const bytes = this.#bytes + count
    if (bytes <= limits.sqlChangedBytes) return
    throw new SqlFailure('TOO_MANY_BYTES', [`${bytes}`, `${limits.sqlChangedBytes}`])
  }

  /** F19: the entries of GIN indexes count here instead, so that a row of any size can be deleted. */
  takeTokens(count: number): void {
    this.#tokens += count
    if (this.#tokens > limits.sqlChangedTokens)
      throw new SqlFailure('TOO_MANY_INDEX_TOKENS', [`${limits.sqlChangedTokens}`])
  }

  /** Counts the bytes of the rows that statements match, whether or not they change. */
  takeFound(bytes: number): void {
    this.#found += bytes
    if (this.#found <= limits.sqlFoundBytes) return
    throw new SqlFailure('TOO_MUCH_FOUND', [`${this.#found}`, `${limits.sqlFoundBytes}`])
  }

  /** The bytes that takeFound() still allows. */
  get foundBytesLeft(): number {
    return limits.sqlFoundBytes - this.#found
  }

  /** Counts the steps of functions and operators (costs.ts), below the cluster version of the cost meter. */
  takeSteps(count: number): void {
    this.#steps += count
    if (this.#steps > limits.sqlSteps) throw new SqlFailure('TOO_MANY_STEPS', [`${limits.sqlSteps}`])
  }
}
