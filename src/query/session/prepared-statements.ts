/** The prepared statements of a connection, and the bounds on their memory. */

import type { DescribedColumn, PreparedStatement } from '../../api/sql-connection.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { parse } from '../../sql/parser/parse.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import { isChange } from '../effect.ts'
import { commandOf } from './command-tags.ts'
import type { Description } from './describe.ts'
import { ResultType } from './result-type.ts'

const WRITING: ReadonlySet<string> = new Set(['COMMIT', 'EXECUTE', 'NOTIFY', 'DO', 'COPY'])
const STATEMENT_BYTES = 512
const TYPE_BYTES = 64
const UNNAMED_BYTES = 32 * 1024
/** The total length of the texts whose syntax trees a node keeps. A tree can take 80 bytes for each character. */
const KEPT_LENGTH = 1024 * 1024

/** What the prepared statements of all connections of a node take. */
export interface PreparedTotals {
  bytes: number
  keptLength: number
}

export class Prepared implements PreparedStatement {
  readonly text: string
  readonly isEmpty: boolean
  readonly kind: string
  readonly isChange: boolean
  readonly isWrite: boolean
  readonly resultType: ResultType | undefined
  /** It is replaced by an equivalent one when the schema or the settings have changed. */
  description: Description
  /** Null if the node has no room for it. The text then goes through the parse cache each time. */
  tree: ParsedStatement | null
  readonly #borrowedColumns: (() => readonly DescribedColumn[] | null) | null

  /** `borrowedColumns` is for a statement that returns the rows of another. */
  constructor(
    text: string,
    parsed: ParsedStatement | undefined,
    description: Description,
    borrowedColumns: (() => readonly DescribedColumn[] | null) | null,
  ) {
    this.#borrowedColumns = borrowedColumns
    this.text = text
    this.isEmpty = parsed === undefined
    this.kind = parsed?.statement.kind ?? ''
    this.isChange = parsed !== undefined && isChange(parsed)
    this.isWrite = this.isChange || (parsed !== undefined && WRITING.has(commandOf(parsed)))
    this.resultType = description.columns === null ? undefined : new ResultType(description.columns)
    this.description = description
    this.tree = parsed ?? null
  }

  get parameters(): readonly SqlType[] {
    return this.description.parameters
  }

  get columns(): readonly DescribedColumn[] | null {
    return this.#borrowedColumns?.() ?? this.description.columns
  }

  /** Undefined if it is empty. */
  get parsed(): ParsedStatement | undefined {
    return this.tree ?? parse(this.text, 'postgres')[0]
  }
}

export class PreparedStatements {
  readonly #byName = new Map<string, Prepared>()
  readonly #totals: PreparedTotals
  #bytes = 0

  constructor(totals: PreparedTotals) {
    this.#totals = totals
  }

  get(name: string): Prepared | null {
    return this.#byName.get(name) ?? null
  }

  /** The name must be free. Throws SqlFailure. */
  add(name: string, statement: Prepared): void {
    const totals = this.#totals
    const bytes = bytesOf(name, statement)
    if (this.#bytes + bytes > limits.sqlPreparedBytes)
      throw new SqlFailure('PREPARED_TOO_LARGE', [
        'connection',
        `${limits.sqlPreparedBytes}`,
        'sqlPreparedBytes',
      ])
    // The unnamed statement is how most drivers run every query, so other connections must not be able to block it.
    const isExempt = name === '' && bytes <= UNNAMED_BYTES
    if (!isExempt && totals.bytes + bytes > limits.sqlAllPreparedBytes)
      throw new SqlFailure('PREPARED_TOO_LARGE', [
        'node',
        `${limits.sqlAllPreparedBytes}`,
        'sqlAllPreparedBytes',
      ])
    const { length } = statement.text
    if (length > limits.sqlPreparedLength || totals.keptLength + length > KEPT_LENGTH) statement.tree = null
    this.#byName.set(name, statement)
    this.#count(name, statement, 1)
  }

  /** Null stands for all named statements. Returns false if there is no such statement. */
  remove(name: string | null): boolean {
    if (name === null) {
      for (const each of this.#byName.keys()) if (each !== '') this.remove(each)
      return true
    }
    const statement = this.#byName.get(name)
    if (statement !== undefined) this.#count(name, statement, -1)
    return this.#byName.delete(name)
  }

  #count(name: string, statement: Prepared, sign: 1 | -1): void {
    const bytes = sign * bytesOf(name, statement)
    this.#bytes += bytes
    this.#totals.bytes += bytes
    if (statement.tree !== null) this.#totals.keptLength += sign * statement.text.length
  }
}

function bytesOf(name: string, { text, description: { parameters, columns } }: Prepared): number {
  return (
    STATEMENT_BYTES +
    2 * (name.length + text.length) +
    TYPE_BYTES * (parameters.length + (columns?.length ?? 0))
  )
}
