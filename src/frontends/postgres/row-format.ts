/** RowFormat: the RowDescription and DataRow messages of one result, with the text or binary form of each column. */

import type { DescribedColumn } from '../../api/sql-connection.ts'
import { descriptors } from '../../sql/types/descriptors.ts'
import { checkOutputSize } from '../../sql/types/postgres/array-text.ts'
import { postgresBinary } from '../../sql/types/postgres/binary-form.ts'
import { builtinOf, modifierOf, oidOfType } from '../../sql/types/postgres/builtin-types.ts'
import { outputText } from '../../sql/types/postgres/text-form.ts'
import type { TextSettings } from '../../sql/types/postgres/text-settings.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { Value } from '../../sql/types/value.ts'
import { MessageWriter, ServerMessage } from './message-writer.ts'

/** As in a Bind message: no code means text, and a single code applies to all values. */
export type FormatCodes = readonly number[]

export const ALL_TEXT: FormatCodes = []
const BINARY = 1
const ENUM_SIZE = 4

type WriteValue = (out: MessageWriter, value: Value, type: SqlType, settings: TextSettings) => void

export function isBinary(codes: FormatCodes, index: number): boolean {
  return codes.length > 0 && codes[codes.length === 1 ? 0 : index] === BINARY
}

export interface RowEncoder {
  /** Returns the size of the message. If it throws, nothing was written. */
  writeRow(out: MessageWriter, row: readonly Value[], settings: TextSettings): number
}

export class RowFormat implements RowEncoder {
  /** The format that was last used for a prepared statement's columns. */
  static readonly #cache = new WeakMap<readonly DescribedColumn[], RowFormat>()
  readonly columns: readonly DescribedColumn[]
  readonly #codes: FormatCodes
  readonly #writers: readonly WriteValue[]
  #description: Buffer | null = null

  constructor(columns: readonly DescribedColumn[], codes: FormatCodes) {
    this.columns = columns
    this.#codes = codes
    this.#writers = columns.map(({ type }, index) => writerOf(type, isBinary(codes, index)))
  }

  static cached(columns: readonly DescribedColumn[], codes: FormatCodes): RowFormat {
    const known = RowFormat.#cache.get(columns)
    if (known !== undefined && isSameList(known.#codes, codes)) return known
    const format = new RowFormat(columns, codes)
    RowFormat.#cache.set(columns, format)
    return format
  }

  /** The same formats for the columns as they were planned for one run. */
  forColumns(columns: readonly DescribedColumn[]): RowFormat {
    return columns === this.columns ? this : RowFormat.cached(columns, this.#codes)
  }

  /** The RowDescription message. */
  get description(): Buffer {
    if (this.#description === null) {
      const out = new MessageWriter()
      this.writeDescription(out)
      this.#description = out.view()
    }
    return this.#description
  }

  writeDescription(out: MessageWriter): void {
    const at = out.begin(ServerMessage.rowDescription)
    out.int16(this.columns.length)
    for (const [index, { name, type, origin }] of this.columns.entries()) {
      out.string(name)
      out.int32(origin?.tableOid ?? 0)
      out.int16(origin?.column ?? 0)
      out.int32(oidOfType(type))
      out.int16(type.kind === 'enum' ? ENUM_SIZE : (builtinOf(type)?.length ?? -1))
      out.int32(modifierOf(type))
      out.int16(isBinary(this.#codes, index) ? BINARY : 0)
    }
    out.end(at)
  }

  /** `begin` starts another message in place of a DataRow. */
  writeRow(out: MessageWriter, row: readonly Value[], settings: TextSettings, begin?: () => number): number {
    const start = out.length
    try {
      const at = begin?.() ?? out.begin(ServerMessage.dataRow)
      out.int16(this.columns.length)
      for (let index = 0; index < this.columns.length; index++) {
        const value = row[index] ?? null
        const { type } = this.columns[index] as DescribedColumn
        if (value === null) out.int32(-1)
        else (this.#writers[index] as WriteValue)(out, value, type, settings)
        // Many columns can show one large value, so a row can be far larger than its query's memory.
        checkOutputSize(out.length - start)
      }
      out.end(at)
      return out.length - start
    } catch (error) {
      out.length = start
      throw error
    }
  }
}

function isSameList(a: FormatCodes, b: FormatCodes): boolean {
  return a === b || (a.length === b.length && a.every((code, index) => code === b[index]))
}

function writerOf(type: SqlType, binary: boolean): WriteValue {
  const { kind } = type
  // Both forms of a string are the same, except for these two.
  if (type.kind === 'text' && type.variant !== 'char' && type.variant !== 'jsonpath') return writeText
  if (binary) return kind === 'int' ? writeBinaryInt : writeBinary
  if (kind === 'int' || kind === 'bigint' || kind === 'smallint') return writeInteger
  if (kind === 'text' || kind === 'array' || kind === 'record') return writeText
  const { text } = descriptors[kind]
  return (out, value, type, { timeZone, intervalStyle }) =>
    out.sizedText(text(value as NonNullable<Value>, type, timeZone, intervalStyle))
}

const writeInteger: WriteValue = (out, value) => out.sizedInteger(value as number | bigint)
const writeText: WriteValue = (out, value, type, settings) =>
  out.sizedText(outputText(value, type, settings.timeZone, settings.intervalStyle))

const writeBinaryInt: WriteValue = (out, value) => {
  out.int32(4)
  out.int32(value as number)
}

const writeBinary: WriteValue = (out, value, type) => {
  const bytes = postgresBinary(value, type)
  out.int32(bytes.length)
  out.raw(bytes)
}
