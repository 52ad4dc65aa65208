/**
 * The codec of spilled rows (O12). Only the process that wrote them reads them, so the format may change freely.
 *
 * Rows also carry hash keys, which the codec of stored values would alter: it replaces lone surrogates, limits a bigint
 * to 64 bits, and turns a small one into a number. Its byte strings would also keep their whole block in memory.
 */

import type { ByteReader } from '../../../lib/byte-reader.ts'
import type { ByteWriter } from '../../../lib/byte-writer.ts'
import { isList, type Value } from '../../types/value.ts'
import { readValue, writeValue } from '../../types/value-codec.ts'
import { retainValue } from '../pipeline/retained-values.ts'

const TAGS = { stored: 0, latin1: 1, utf16: 2, bigint: 3, list: 4 } as const
const OUTSIDE_LATIN_1 = /[\u0100-\uffff]/

export function writeSpilled(writer: ByteWriter, values: readonly Value[]): void {
  writer.u32(values.length)
  for (const value of values) writeItem(writer, value)
}

function writeItem(writer: ByteWriter, value: Value): void {
  if (typeof value === 'string' && OUTSIDE_LATIN_1.test(value)) {
    writer.u8(TAGS.utf16)
    writer.bytes(Buffer.from(value, 'utf16le'))
  } else if (typeof value === 'string') {
    writer.u8(TAGS.latin1)
    writer.byteString(value)
  } else if (typeof value === 'bigint') {
    writer.u8(TAGS.bigint)
    writer.byteString(`${value}`)
  } else if (isList(value)) {
    writer.u8(TAGS.list)
    writeSpilled(writer, value)
  } else {
    writer.u8(TAGS.stored)
    writeValue(writer, value)
  }
}

export function readSpilled(reader: ByteReader): Value[] {
  const values = new Array<Value>(reader.u32())
  for (let i = 0; i < values.length; i++) values[i] = readItem(reader)
  return values
}

function readItem(reader: ByteReader): Value {
  switch (reader.u8()) {
    case TAGS.utf16:
      return reader.bytes().toString('utf16le')
    case TAGS.latin1:
      return reader.byteString()
    case TAGS.bigint:
      return BigInt(reader.byteString())
    case TAGS.list:
      return readSpilled(reader)
    default:
      return retainValue(readValue(reader))
  }
}
