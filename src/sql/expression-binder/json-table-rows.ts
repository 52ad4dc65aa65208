/** The rows of JSON_TABLE (P30). A nested path is like a left join, and its siblings are like a union. */

import { membersOf, rootSpan } from '../functions/json-text.ts'
import { canonicalArray } from '../functions/postgres/json-values.ts'
import { PathEvaluator } from '../functions/postgres/jsonpath/evaluator.ts'
import {
  answerJsonQuery,
  isDataError,
  type JsonQuery,
  type JsonSession,
  variablesOf,
} from '../functions/postgres/sql-json/queries.ts'
import type { SetCall, SetColumn, SetFunction } from '../functions/set-function.ts'
import { type JsonObject, type JsonTree, parseTree } from '../types/json-tree.ts'
import type { Jsonb } from '../types/jsonb.ts'
import type { SqlJsonPath } from '../types/postgres/jsonpath/syntax.ts'
import { extentOf, type Value } from '../types/value.ts'

/** A path, and what is computed from each of its items. */
export interface JsonTableLevel {
  readonly path: SqlJsonPath
  readonly columns: readonly JsonTableCell[]
  readonly nested: readonly JsonTableLevel[]
}

export interface JsonTableCell {
  /** Its index in a row. */
  readonly position: number
  /** Null for FOR ORDINALITY. `onEmpty` and `onError` are the indexes of arguments. */
  readonly source: {
    readonly path: SqlJsonPath
    readonly query: JsonQuery
    readonly onEmpty: number
    readonly onError: number
  } | null
}

/** Steps (costs.ts) for a column, and for parsing a character. */
const [CELL_STEPS, CHARACTER_STEPS] = [5_000, 60]

/** Its arguments are the document, the variables, and the values for ON EMPTY and ON ERROR. */
export function jsonTable(root: JsonTableLevel, failsOnError: boolean): SetFunction {
  return {
    names: ['json_table'],
    signatures: [],
    columns: [],
    isStrict: false,
    rows: (args, call, spend, context, keep) => {
      const [document = null, variables = null] = args
      if (document === null) return []
      const { name, timeZone = 'UTC', intervalStyle = 'postgres' } = call
      const session = { name, timeZone, intervalStyle, context, spend }
      return new TableRun(call, args, variablesOf(variables), session, failsOnError, keep).rows(
        root,
        (document as Jsonb).text,
      )
    },
  }
}

class TableRun {
  readonly #columns: readonly SetColumn[]
  readonly #args: readonly Value[]
  readonly #variables: JsonObject
  readonly #session: JsonSession
  readonly #failsOnError: boolean
  readonly #keep: (bytes: number) => void
  readonly #row: Value[]

  constructor(
    { columns }: SetCall,
    args: readonly Value[],
    variables: JsonObject,
    session: JsonSession,
    failsOnError: boolean,
    keep: (bytes: number) => void,
  ) {
    this.#columns = columns
    this.#args = args
    this.#variables = variables
    this.#session = session
    this.#failsOnError = failsOnError
    this.#keep = keep
    this.#row = columns.map(() => null)
  }

  /** Between rows, the items of each level are kept as one text, which takes far less memory than their trees. */
  *rows(level: JsonTableLevel, document: string): Generator<readonly Value[]> {
    const text = canonicalArray(this.#items(level.path, document))
    this.#keep(2 * text.length)
    let ordinality = 0
    for (const { start, end } of membersOf(text, rootSpan(text))) {
      const item = text.slice(start, end)
      const bytes = this.#fill(level, item, ++ordinality)
      let hasRows = false
      for (const nested of level.nested) {
        for (const row of this.rows(nested, item)) {
          hasRows = true
          yield row
        }
      }
      if (!hasRows) yield [...this.#row]
      this.#keep(-bytes)
    }
    for (const { position } of level.columns) this.#row[position] = null
    this.#keep(-2 * text.length)
  }

  #parsed(json: string): JsonTree {
    this.#session.spend(CELL_STEPS + CHARACTER_STEPS * json.length)
    return parseTree(json)
  }

  #items(path: SqlJsonPath, document: string): readonly string[] {
    try {
      return new PathEvaluator(path, this.#parsed(document), this.#variables, this.#session.spend).items(
        false,
      )
    } catch (error) {
      if (this.#failsOnError || !isDataError(error)) throw error
      return []
    }
  }

  /** Returns the memory of the new values. */
  #fill({ columns }: JsonTableLevel, item: string, ordinality: number): number {
    const { spend } = this.#session
    let tree: JsonTree | undefined
    let bytes = 0
    for (const { position, source } of columns) {
      let value: Value = ordinality
      if (source !== null) {
        tree ??= this.#parsed(item)
        const evaluator = new PathEvaluator(source.path, tree, this.#variables, spend)
        const { type } = this.#columns[position] as SetColumn
        value = answerJsonQuery(
          source.query,
          type,
          evaluator,
          this.#session,
          (event) => this.#args[source[event]] ?? null,
        )
      }
      const size = extentOf(value)
      spend(CELL_STEPS + CHARACTER_STEPS * size)
      this.#keep(size)
      bytes += size
      this.#row[position] = value
    }
    return bytes
  }
}
