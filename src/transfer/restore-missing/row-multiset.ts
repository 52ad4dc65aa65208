/**
 * A multiset of row digests, for tables without a primary key. Such rows are identified only by their values, so a row
 * is missing if the running cluster has fewer copies of it than the backup.
 */
import { createHash } from 'node:crypto'
import type { Json } from '../../lib/exact-json.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { printName } from '../../sql/names/print-name.ts'
import { printValue } from '../../sql/types/print.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import { valueOfText } from '../tables/cell-reader.ts'
import { textIn } from '../tables/table-rows.ts'
import type { MatchedColumn } from './matched-table.ts'
import type { SqlLink } from './sql-link.ts'

/** The maximum number of rows held, at about 100 bytes each. */
const ROWS_MAX = 5_000_000
const PAGE_ROWS = 10_000
const DIGEST_BYTES = 16
/** CAST refuses long values of these kinds. */
const LONG_KINDS: ReadonlySet<string> = new Set(['bytes', 'array', 'record'])

export class RowMultiset {
  readonly #counts = new Map<string, number>()

  /** Loads the given columns of all rows of `table`. */
  async read(sql: SqlLink, table: string, columns: readonly MatchedColumn[]): Promise<void> {
    let castsAll = true
    const isCast = ({ column }: MatchedColumn): boolean => castsAll || !LONG_KINDS.has(column.type.kind)
    let after = '-1'
    let rows = 0
    for (let limit = PAGE_ROWS; ;) {
      const texts = columns.map((one) =>
        isCast(one) ? `CAST(${printName(one.name)} AS TEXT)` : printName(one.name),
      )
      const text = `SELECT CAST(_seq AS TEXT), ${texts} FROM ${table} WHERE _seq > $1 ORDER BY _seq LIMIT ${limit}`
      const outcome = await sql.run(text, [after])
      if (outcome.kind === 'refused') {
        // The rows may be large, so retry with a smaller page.
        if (limit > 1) limit /= 10
        else if (castsAll) [castsAll, limit] = [false, PAGE_ROWS]
        else throw new CliError(exitCodes.failed, `Cannot read ${table}: ${outcome.reason}`)
        continue
      }
      const page = (outcome.results[0]?.rows ?? []) as readonly (readonly [string, ...(string | null)[]])[]
      for (const [, ...row] of page)
        this.#add(
          castsAll
            ? row
            : columns.map((one, at) =>
                isCast(one) ? (row[at] ?? null) : castText(row[at] ?? null, one.column.type),
              ),
        )
      rows += page.length
      if (page.length < limit) return
      if (rows > ROWS_MAX)
        throw new CliError(
          exitCodes.failed,
          `${table} has no primary key and too many rows to compare (the limit is ${ROWS_MAX.toLocaleString('en')})`,
        )
      after = page.at(-1)?.[0] ?? after
    }
  }

  /** Removes one copy of the row. Returns false if none is left. */
  take(row: readonly (string | null)[]): boolean {
    const digest = digestOf(row)
    const count = this.#counts.get(digest) ?? 0
    if (count > 1) this.#counts.set(digest, count - 1)
    else this.#counts.delete(digest)
    return count > 0
  }

  #add(row: readonly (string | null)[]): void {
    const digest = digestOf(row)
    this.#counts.set(digest, (this.#counts.get(digest) ?? 0) + 1)
  }
}

/** What CAST would make of the cell. */
function castText(cell: Json, type: SqlType): string | null {
  const text = textIn(cell, type)
  return text === null || type.kind !== 'array' ? text : printValue(valueOfText(text, type), type, 'output')
}

function digestOf(row: readonly (string | null)[]): string {
  return createHash('sha256').update(JSON.stringify(row)).digest().toString('latin1', 0, DIGEST_BYTES)
}
