/** Column mapping for keys in CSV and JSON Lines: the name, database, TTL and media type. */

import { suggestion } from '../../lib/suggest.ts'
import { DATABASE_COUNT } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { readTimestamp } from '../../sql/types/times.ts'
import { BadInput, quoteValue } from '../bad-input.ts'
import { jsonText } from '../files/json-lines.ts'
import { type FileCell, type FileRow, isJsonCell, normalizeName } from '../files/rows.ts'
import type { ImportOptions } from '../options.ts'
import type { KeyHead, TextOrBytes, TransferKey } from './key-record.ts'

const HEAD_COLUMNS = ['key', 'key_base64', 'ttl', 'expires_at', 'db']
const STRING_COLUMNS = [...HEAD_COLUMNS, 'value', 'value_base64', 'media_type']
const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1e3, m: 6e4, h: 36e5, d: 864e5 }
/** A time in 1973. A smaller number was probably meant as seconds. */
const FIRST_MS = 1e11
/** The end of the year 9999. */
const LAST_DATE_MS = 253_402_300_799_999
const JSON_TYPE = 'application/json'
const MEDIA_TYPE = /^[\x20-\x7e]{1,255}$/

export interface KeyImportOptions extends ImportOptions {
  /** The cluster's time. */
  readonly nowMs: () => number
}

/** Locates the cells in rows that share the same column names. */
export class KeyColumns {
  readonly names: readonly string[]
  readonly #options: KeyImportOptions
  readonly #indexes = new Map<string, number>()
  /** If there is no value column, these columns become the fields of a hash. */
  readonly #fields: number[] = []

  /** `more` lists the format's columns beyond those for strings. Throws BadInput. */
  constructor(names: readonly string[], options: KeyImportOptions, more: readonly string[] = []) {
    this.names = names
    this.#options = options
    const { keyColumn, valueColumn } = options
    const isChosen = keyColumn !== undefined || valueColumn !== undefined
    const roles = new Map((isChosen ? ['ttl'] : [...STRING_COLUMNS, ...more]).map((role) => [role, role]))
    if (isChosen)
      roles.set(normalizeName(keyColumn ?? 'key'), 'key').set(normalizeName(valueColumn ?? 'value'), 'value')
    // An exact match wins, so that --key-column id leaves a column ID alone.
    const exact = names.filter((name) => name === keyColumn || name === valueColumn)
    for (const [at, name] of names.entries()) {
      const isOther = !exact.includes(name) && exact.map(normalizeName).includes(normalizeName(name))
      const role = isOther ? undefined : roles.get(normalizeName(name))
      if (role !== undefined && this.#indexes.has(role))
        throw new BadInput(`column ${quoteValue(name)} appears more than once`)
      if (role !== undefined) this.#indexes.set(role, at)
      else if (name !== '') this.#fields.push(at)
    }
    this.#check(isChosen, [...roles.keys()])
  }

  text({ cells }: FileRow, role: string): string | null {
    return cellText(cells[this.#indexes.get(role) ?? -1] ?? null)
  }

  cell({ cells }: FileRow, role: string): FileCell {
    return cells[this.#indexes.get(role) ?? -1] ?? null
  }

  head(row: FileRow): KeyHead {
    const key = this.#word(row, 'key')
    if (key === null) throw new BadInput('the key is missing', 'add the key, or remove the line')
    const database = this.text(row, 'db')?.trim() ?? ''
    if (database !== '' && !(/^\d+$/.test(database) && Number(database) < DATABASE_COUNT)) {
      throw new BadInput(`invalid db ${quoteValue(database)}`, `use a number from 0 to ${DATABASE_COUNT - 1}`)
    }
    const number = database === '' ? (this.#options.database ?? 0) : Number(database)
    return { position: row.position, database: number, key, expiresAt: this.#expiresAt(row) }
  }

  /** Returns a string, or a hash of all other columns. */
  record(row: FileRow): TransferKey {
    const { position, database, key, expiresAt } = this.head(row)
    if (!this.#has('value')) {
      const entries = this.#fields.flatMap((at) => {
        const text = cellText(row.cells[at] ?? null)
        return text === null ? [] : [[Buffer.from(this.names[at] ?? ''), Buffer.from(text)]]
      })
      if (entries.length === 0) throw new BadInput(`key ${quoteValue(key)} has no value in any column`)
      return {
        position,
        database,
        key,
        expiresAt,
        type: 'hash',
        entries,
        part: 1,
        isLast: true,
        facts: null,
        groups: [],
      }
    }
    const mediaType =
      this.text(row, 'media_type') || (isJsonValue(this.cell(row, 'value')) ? JSON_TYPE : null)
    if (mediaType !== null && !MEDIA_TYPE.test(mediaType)) {
      throw new BadInput(`invalid media_type ${quoteValue(mediaType)}`, 'use a media type such as text/plain')
    }
    return {
      position,
      database,
      key,
      expiresAt,
      type: 'string',
      value: this.#word(row, 'value') ?? '',
      mediaType,
    }
  }

  #has(role: string): boolean {
    return this.#indexes.has(role) || this.#indexes.has(`${role}_base64`)
  }

  #check(isChosen: boolean, known: readonly string[]): void {
    const { keyColumn = 'key', valueColumn } = this.#options
    const missing = (name: string, remedy: string): BadInput =>
      new BadInput(
        `column ${quoteValue(name)} not found; the columns are ${quoteValue(this.names.join(', '))}`,
        remedy,
      )
    if (!this.#has('key')) {
      throw missing(
        keyColumn,
        'use --key-column NAME to choose the key column, or --table NAME to import rows; ' +
          'for CSV, use --no-header if this line is data, --header-line N if it is a title, or --delimiter',
      )
    }
    const other = this.names[this.#fields[0] ?? -1]
    // Suggesting --value-column would import the base64 text as the values.
    if (!isChosen && `${this.names}` === 'key,flags,value') {
      const remedy = "jq -c '.[] | {key, value_base64: .value}' FILE | kvorum import - --format jsonl"
      throw new BadInput(
        'the file is the output of consul kv export, whose values are base64-encoded',
        remedy,
      )
    }
    if (!isChosen && other !== undefined) {
      const remedy =
        'use --value-column NAME to import one column, or --key-column key to import all columns as a hash'
      throw new BadInput(`unknown column ${quoteValue(other)}${suggestion(other, known)}`, remedy)
    }
    if (!this.#has('value') && (valueColumn !== undefined || other === undefined)) {
      throw missing(valueColumn ?? 'value', '--value-column NAME')
    }
  }

  #word(row: FileRow, role: 'key' | 'value'): TextOrBytes | null {
    const encoded = this.text(row, role === 'key' ? 'key_base64' : 'value_base64')
    const text = this.text(row, role)
    if (encoded === null) return text
    if (text !== null)
      throw new BadInput(`the record has both ${role} and ${role}_base64`, 'remove one of them')
    return fromBase64(encoded)
  }

  #expiresAt(row: FileRow): number {
    const ttl = this.text(row, 'ttl')?.trim() ?? ''
    const end = this.text(row, 'expires_at')?.trim() ?? ''
    // -1 is what Redis' TTL returns for a key without expiry.
    if (ttl === '' || ttl === '-1') return end === '' ? 0 : parseExpiry(end)
    if (end !== '') throw new BadInput('the record has both ttl and expires_at', 'remove one of them')
    const [, amount, unit = 's'] = /^(\d+)(?:\.0)?\s?(ms|[smhd])?$/.exec(ttl) ?? []
    const ms = Number(amount) * (UNIT_MS[unit] ?? 0)
    if (ms > 0 && ms <= limits.ttlMs) return this.#options.nowMs() + ms
    throw new BadInput(
      `invalid ttl ${quoteValue(ttl)}`,
      'use a positive number of seconds or a duration such as 1500ms, 5m, 2h or 1d; leave it empty for no expiry',
    )
  }
}

/** The client's set() stores anything but a string as JSON, and get() parses only what has that media type. */
function isJsonValue(cell: FileCell): boolean {
  return isJsonCell(cell) && !cell.json.startsWith('"')
}

function cellText(cell: FileCell): string | null {
  return isJsonCell(cell) ? jsonText(cell.json) : (cell as string | null)
}

export function fromBase64(text: string): Buffer {
  const bytes = Buffer.from(text, 'base64')
  if (bytes.toString('base64').replace(/=+$/, '') === text.replace(/=+$/, '')) return bytes
  throw new BadInput(`${quoteValue(text)} is not valid base64`)
}

/** Parses to Unix milliseconds. A time without a zone is ambiguous and is rejected. */
export function parseExpiry(text: string): number {
  if (/^\d{1,16}$/.test(text) && Number(text) >= FIRST_MS && Number.isSafeInteger(Number(text)))
    return Number(text)
  try {
    const micros = /:.*(?:Z|UTC|[+-][\d:]+)$/i.test(text) ? readTimestamp(text) : null
    if (micros !== null) return Math.max(1, Number(BigInt(micros) / 1000n))
  } catch {
    // An invalid date is reported below, like any other bad text.
  }
  throw new BadInput(
    `invalid expires_at ${quoteValue(text)}`,
    'use a timestamp with a time zone, such as 2030-01-31T12:00:00Z, or Unix time in milliseconds',
  )
}

/** The inverse of parseExpiry(). */
export function formatExpiry(ms: number): string {
  return ms <= LAST_DATE_MS ? new Date(ms).toISOString() : `${ms}`
}
