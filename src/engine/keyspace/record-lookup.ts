/** Record lookup by user key. It caches the last result, so reading and then writing a key takes one lookup. */
import type { ByteString } from '../../lib/bytes.ts'
import type { Rows } from '../state/rows.ts'
import { ValuePrefix } from '../state/value-prefix.ts'
import type { Databases } from './databases.ts'
import { recordKey } from './keys.ts'
import { type KeyHeader, KeyRecord } from './records.ts'

export class RecordLookup {
  readonly #rows: Rows
  readonly #databases: Databases
  #key: Buffer | null = null
  #database = 0
  #found: KeyRecord | null = null
  #hasValue = false
  /** The physical key of the last lookup. */
  physicalKey: ByteString = ''
  /** The total size of the records that the command looked up. It limits scripts below COST_METER_LEVEL. */
  readBytes = 0

  constructor(rows: Rows, databases: Databases) {
    this.#rows = rows
    this.#databases = databases
  }

  /** Invalidates the cached result. */
  forget(): void {
    this.#key = null
    this.#found = null
  }

  /** The stored record, expired or not. */
  record(database: number, key: Buffer): KeyRecord | null {
    const isLast = key === this.#key && database === this.#database
    if (isLast && (this.#found === null || this.#hasValue)) return this.#found
    const physicalKey = isLast ? this.physicalKey : recordKey(this.#databases.prefixOf(database), key)
    const bytes = this.#rows.get(physicalKey)
    const record = bytes === null ? null : new KeyRecord(bytes)
    if (isLast) this.#found = record
    else this.#remember(database, key, physicalKey, record)
    this.#hasValue = true
    return record
  }

  /** The same without the value, which need not be in memory. */
  header(database: number, key: Buffer): KeyHeader | null {
    if (key === this.#key && database === this.#database) return this.#found
    const physicalKey = recordKey(this.#databases.prefixOf(database), key)
    const row = this.#rows.getPrefix(physicalKey)
    const header =
      row === null ? null : new KeyRecord(row instanceof ValuePrefix ? row.bytes : row, row.length)
    this.#remember(database, key, physicalKey, header)
    this.#hasValue = false
    return header
  }

  #remember(database: number, key: Buffer, physicalKey: ByteString, found: KeyRecord | null): void {
    this.readBytes += found?.size ?? 0
    this.#key = key
    this.#database = database
    this.physicalKey = physicalKey
    this.#found = found
  }
}
