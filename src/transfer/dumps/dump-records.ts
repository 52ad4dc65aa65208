/** The records that the readers of dumps produce: statements in the `postgres` dialect, and rows. */
import type { BadInput, RecordBatches } from '../bad-input.ts'
import type { InputLine } from '../files/text.ts'
import type { SqlText } from '../tables/sql-requests.ts'
import type { FileContext } from '../tables/statement-file.ts'

export interface DumpStatement {
  /** Where an import can resume. */
  readonly position: number
  /** Where the dump defines it, which for a foreign key of SQLite is long before it runs. */
  readonly line: number
  readonly text: string
  readonly context: FileContext
  /** The name of an unsupported feature that the reader has recognized. Such a statement is never sent. */
  readonly lacks?: string
  /** What the user gets in its place. */
  readonly instead?: string
  /** It is one of the drops with which a dump made with --clean begins, so its object need not exist. */
  readonly isCleanup?: boolean
  /** Its unqualified names mean built-in functions and types, even if `public` has others of those names. */
  readonly needsEmptyPath?: boolean
  /** It runs instead if existing rows violate the foreign key that the statement adds. */
  readonly unvalidated?: string
}

/** The rows of one COPY, or of consecutive INSERTs, share this object. All names are SQL text. */
export interface RowTarget {
  readonly table: string
  /** Empty means all. */
  readonly columns: readonly string[]
  readonly skipsConflicts: boolean
  readonly context: FileContext
}

export interface DumpRow {
  readonly position: number
  readonly target: RowTarget
  /** Undefined stands for DEFAULT. */
  readonly values: readonly (SqlText | undefined)[]
  /** The same values in the text format of COPY, if the dump has them in that form. */
  readonly line?: string | undefined
}

/** One INSERT for rows of the same target. */
export function insertText(rows: readonly DumpRow[], written: (value: SqlText) => string): string {
  const { table, columns, skipsConflicts } = (rows[0] as DumpRow).target
  const tuples = rows.map(
    ({ values }) => `(${values.map((value) => (value === undefined ? 'DEFAULT' : written(value)))})`,
  )
  const source = tuples[0] === '()' ? 'DEFAULT VALUES' : `OVERRIDING SYSTEM VALUE VALUES ${tuples}`
  const list = columns.length > 0 ? `(${columns})` : ''
  return `INSERT INTO ${table} ${list} ${source}${skipsConflicts ? ' ON CONFLICT DO NOTHING' : ''}`
}

export type DumpRecord = DumpStatement | DumpRow
export type DumpRecords = (DumpRecord | BadInput)[]

/** A reader makes one pass over the lines of a dump. */
export interface DumpReader {
  add(line: InputLine, records: DumpRecords): void
  /** `position` is that of the last line. */
  end(position: number, records: DumpRecords): void
}

/** A dump is read several times. The first pass learns what the others must know in advance. */
export interface DumpFormat {
  readonly survey: DumpReader
  reader(): DumpReader
}

/** If the first line ends in CRLF, a carriage return has been added to every line, even within strings. */
export async function* recordsOf(
  lines: RecordBatches<InputLine>,
  reader: DumpReader,
): RecordBatches<DumpRecord> {
  let isCrlf = false
  let last = 0
  const records: DumpRecords = []
  try {
    for await (const batch of lines) {
      for (const line of batch as readonly InputLine[]) {
        const { position, text } = line
        if (position === 1) isCrlf = text.endsWith('\r')
        reader.add(isCrlf && text.endsWith('\r') ? { position, text: text.slice(0, -1) } : line, records)
        last = position
      }
      yield records.splice(0)
    }
    reader.end(last, records)
  } catch (error) {
    yield records
    throw error
  }
  yield records
}
