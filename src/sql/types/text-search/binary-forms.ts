/**
 * The binary forms of tsvector and tsquery in PostgreSQL's protocol. A vector is the number of its lexemes as u32, and
 * for each its UTF-8, a zero byte, and the number of its positions and the positions as u16.
 */

import { textOfUtf8 } from '../postgres/bytes-input.ts'
import { decodeTree, operandsOf, type TsQuery, tsQueryOf } from './tsquery.ts'
import {
  checkContentLength,
  MAX_POSITION,
  MAX_POSITIONS,
  type TsEntry,
  type TsVector,
  tsVectorOf,
} from './tsvector.ts'

export function tsVectorBinary(vector: TsVector): Buffer {
  // Three bytes replace the four of each directory entry.
  const bytes = Buffer.allocUnsafe(vector.bytes.length - vector.count)
  let to = bytes.writeUInt32BE(vector.count)
  for (let at = 0; at < vector.count; at++) {
    to += vector.bytes.copy(bytes, to, vector.start(at), vector.end(at))
    bytes[to++] = 0
    to = bytes.writeUInt16BE(vector.positionCount(at), to)
    to += vector.bytes.copy(bytes, to, vector.end(at), vector.start(at + 1))
  }
  return bytes
}

/** Null if the bytes are malformed. */
export function readBinaryTsVector(bytes: Buffer): TsVector | null {
  const entries: TsEntry[] = []
  let from = 4
  while (from < bytes.length) {
    checkContentLength('tsvector', from - 4 - 3 * entries.length)
    const end = bytes.indexOf(0, from)
    if (end <= from || end + 3 > bytes.length) return null
    const lexeme = textOfUtf8(bytes.subarray(from, end))
    const count = bytes.readUInt16BE(end + 1)
    from = end + 3
    if (count > MAX_POSITIONS || from + 2 * count > bytes.length) return null
    const positions: number[] = []
    for (; positions.length < count; from += 2) {
      const position = bytes.readUInt16BE(from)
      if ((position & MAX_POSITION) <= ((positions.at(-1) ?? 0) & MAX_POSITION)) return null
      positions.push(position)
    }
    entries.push({ lexeme, positions })
  }
  return from === bytes.length && entries.length === bytes.readUInt32BE(0) ? tsVectorOf(entries) : null
}

export function readBinaryTsQuery(bytes: Buffer): TsQuery {
  const query = tsQueryOf(decodeTree(bytes))
  for (const { word } of operandsOf(query)) textOfUtf8(word)
  return query
}
