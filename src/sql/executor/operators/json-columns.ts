/**
 * JSON columns: JSON reads that a scan provides as additional columns of its table. Its filter, and a projection or
 * grouping directly above it, use those in place of the reads, so that the document need not be decoded.
 */

import { columnAt, indexOf } from '../../binder/column-numbers.ts'
import { compileOutput } from '../../expression/compile.ts'
import type { EvalFrame, Evaluate, Expression } from '../../expression/expression.ts'
import { hasCall, rewriteExpression } from '../../expression-binder/hoist.ts'
import { StoredRow } from '../../rows/row-codec.ts'
import { extentOf, type Tuple, type Value } from '../../types/value.ts'
import { comparesValues, type JsonRead, type JsonReader, jsonReaderOf, jsonReadOf } from './json-reads.ts'

/** The id of the first JSON column, which is above those of all other columns. */
export const FIRST_JSON_COLUMN = 2 ** 19
/** A span is decoded without a look at the time slice, so further reads are left to the closures. */
const MAX_JSON_COLUMNS = 16

/** Its `column` is an id in the table of the scan. */
export interface JsonColumn extends JsonRead {
  /** Evaluates the read on a decoded document, which it takes from any column of its row. */
  readonly evaluate: Evaluate
}

export class JsonColumns {
  /** In the order of their ids. */
  readonly all: JsonColumn[]
  readonly #replaced = new Map<Expression, Expression>()
  readonly #isEager: boolean

  /** If `isEager`, the columns are computed for each row, even where CASE or OR would have skipped a read. */
  constructor(isEager: boolean, first: readonly JsonColumn[] = []) {
    this.all = [...first]
    this.#isEager = isEager
  }

  /** Replaces the reads in an expression with columns of the same relation, and adds those that are new. */
  readonly replace = (expression: Expression): Expression => {
    if (!hasCall(expression, ({ args }) => args[0]?.type.kind === 'jsonb')) return expression
    return rewriteExpression(
      expression,
      (part) => this.#replaced.get(part) ?? this.#add(part, part === expression),
    )
  }

  #add(part: Expression, isWhole: boolean): Expression | null {
    const read = this.all.length < MAX_JSON_COLUMNS ? jsonReadOf(part) : null
    if (read === null || (this.#isEager && !isWhole && comparesValues(read))) return null
    const id = indexOf(read.column)
    const column = columnAt(part.type, read.column - id + FIRST_JSON_COLUMN + this.all.length)
    this.all.push({ ...read, column: id, evaluate: compileOutput(part) })
    this.#replaced.set(part, column)
    return column
  }
}

/** Reads the JSON columns in one run of a scan. */
export class JsonColumnReader {
  readonly #columns: readonly JsonColumn[]
  readonly #readers: readonly (JsonReader | null)[]
  readonly #frame: EvalFrame

  constructor(columns: readonly JsonColumn[], frame: EvalFrame) {
    this.#columns = columns
    this.#readers = columns.map((column) => jsonReaderOf(column, frame.values))
    this.#frame = frame
  }

  /** The row with these columns added. */
  extend(row: Tuple): Tuple {
    return { at: (id) => (id < FIRST_JSON_COLUMN ? row.at(id) : this.#read(row, id)) }
  }

  #read(row: Tuple, id: number): Value {
    const value = row instanceof StoredRow ? this.readStored(row, id) : undefined
    if (value !== undefined) return value
    const { column, evaluate } = this.#columns[id - FIRST_JSON_COLUMN] as JsonColumn
    return evaluate({ at: () => row.at(column) }, this.#frame)
  }

  /** Returns undefined if the value requires the closure, which may fail or take long. */
  readStored(row: StoredRow, id: number): Value | undefined {
    const { column } = this.#columns[id - FIRST_JSON_COLUMN] as JsonColumn
    const reader = this.#readers[id - FIRST_JSON_COLUMN]
    if (!reader) return undefined
    const { meter } = this.#frame.context
    meter?.charge(reader.byteCost * row.storedBytesOf(column))
    const value = reader.read(row)
    if (value !== undefined) meter?.hold(extentOf(value))
    return value
  }
}
