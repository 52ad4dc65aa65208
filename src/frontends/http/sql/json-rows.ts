/**
 * Row sink that encodes the rows of one result as JSON as they are produced, and keeps only the text. Its memory is
 * charged as it grows (R20).
 */
import type { ResultColumn, RowSink } from '../../../api/sql.ts'
import type { Dialect } from '../../../sql/environment.ts'
import { jsonCellWriter, typeMembers } from '../../../sql/types/kalam-json.ts'
import type { Value } from '../../../sql/types/value.ts'

/** The amount of text that is sealed into one buffer. */
const CHUNK_CHARACTERS = 64 * 1024
/** The approximate size of a column in the response's schema. */
const COLUMN_BYTES = 48

export class JsonRows implements RowSink {
  readonly #columns: readonly ResultColumn[]
  /** Charges additional bytes. Returns false if they do not fit. */
  readonly #grow: (bytes: number) => boolean
  readonly #writers: readonly ((value: Value) => string)[]
  readonly #dialect: Dialect | undefined
  /** The cells of the dialects differ only in NaN and the infinities. */
  readonly #cellDialect: Dialect | undefined
  #chunks: Buffer[] = []
  #text = ''
  #chunkBytes = 0
  /** The response did not fit, so nothing more is kept. */
  #isOver = false

  constructor(
    columns: readonly ResultColumn[],
    grow: (bytes: number) => boolean,
    dialect?: Dialect,
    cellDialect = dialect,
  ) {
    this.#writers = columns.map(({ type }) => jsonCellWriter(type, cellDialect))
    this.#cellDialect = cellDialect
    this.#dialect = dialect
    this.#columns = columns
    this.#grow = grow
  }

  /** The column schema as JSON. */
  get schema(): string {
    return schemaJson(this.#columns, this.#dialect)
  }

  add(row: readonly Value[]): number {
    let before = this.#text === '' && this.#chunkBytes === 0 ? '[' : ',['
    let bytes = 0
    for (const [at, write] of this.#writers.entries()) {
      if (this.#isOver) break
      bytes += this.#append(before + write(row[at] as Value))
      before = ','
    }
    bytes += this.#append(before === ',' ? ']' : `${before}]`)
    return this.#isOver ? Number.POSITIVE_INFINITY : bytes
  }

  discard(): void {
    this.#grow(-this.#chunks.splice(0).reduce((sum, { length }) => sum + length, 0))
    this.#text = ''
  }

  get isOver(): boolean {
    return this.#isOver
  }

  /** The sink for the next result of the same request. Small results are counted too, since there may be thousands. */
  next(columns: readonly ResultColumn[]): JsonRows {
    if (this.#text !== '') this.#seal()
    if (!this.#grow(COLUMN_BYTES * this.#columns.length)) this.#isOver = true
    const rows = new JsonRows(columns, this.#grow, this.#dialect, this.#cellDialect)
    rows.#isOver = this.#isOver
    return rows
  }

  #append(text: string): number {
    this.#text += text
    if (this.#text.length >= CHUNK_CHARACTERS) this.#seal()
    return text.length
  }

  /** Yields the chunks once, releasing each one. */
  *chunks(): Generator<string | Buffer> {
    for (let chunk = this.#chunks.shift(); chunk !== undefined; chunk = this.#chunks.shift()) yield chunk
    yield this.#text
  }

  #seal(): void {
    const chunk = Buffer.from(this.#text)
    this.#text = ''
    this.#chunkBytes += chunk.length
    if (!this.#isOver && this.#grow(chunk.length)) this.#chunks.push(chunk)
    else this.#isOver = true
  }
}

export function schemaJson(columns: readonly ResultColumn[], dialect?: Dialect): string {
  return `[${columns.map((column, index) => columnJson(column, index, dialect)).join(',')}]`
}

function columnJson(
  { name, type, isKey, isRequired, isUnique }: ResultColumn,
  index: number,
  dialect?: Dialect,
): string {
  const flags = [isKey ? '"pk"' : '', isRequired ? '"nn"' : '', isUnique ? '"uq"' : ''].filter(
    (flag) => flag !== '',
  )
  const kind = `{"name":${JSON.stringify(name)},${typeMembers(type, dialect)},"index":${index}`
  return flags.length === 0 ? `${kind}}` : `${kind},"flags":[${flags.join(',')}]}`
}
