/** Functions of the `postgres` dialect for bytea: encodings, hashes, and access to single bytes and bits. */

import { sha2 } from '../../../lib/digests.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { checkNoNul, readEscapedBytes, readHexBytes, textOfUtf8 } from '../../types/postgres/bytes-input.ts'
import { shortened } from '../../types/value.ts'
import { lowerCase } from '../case-mapping.ts'
import { finderOf } from '../characters.ts'
import { type CompileCall, define, type SqlFunction, strict } from '../function.ts'
import { decode } from '../strings.ts'

const BASE64_LINE = 76

function encode(bytes: Buffer, name: string): string {
  switch (lowerCase(name)) {
    case 'hex':
      return bytes.toString('hex')
    case 'base64': {
      const text = bytes.toString('base64')
      const lines: string[] = []
      for (let at = 0; at <= text.length; at += BASE64_LINE) lines.push(text.slice(at, at + BASE64_LINE))
      // Only a line that is full before the padding ends in a newline.
      return lines.join('\n').replace(/=\n$/, '=')
    }
    case 'escape':
      return escapedText(bytes)
    default:
      throw new SqlFailure('INVALID_ARGUMENT', [`unrecognized encoding: "${shortened(name)}"`])
  }
}

const BACKSLASH = 0x5c

function escapedText(bytes: Buffer): string {
  const text = Buffer.allocUnsafe(4 * bytes.length)
  let length = 0
  for (const byte of bytes) {
    const isPlain = byte > 0 && byte < 0x80
    if (!isPlain || byte === BACKSLASH) text[length++] = BACKSLASH
    if (isPlain) text[length++] = byte
    else for (let shift = 6; shift >= 0; shift -= 3) text[length++] = 0x30 + ((byte >> shift) & 7)
  }
  return text.toString('latin1', 0, length)
}

function decodeBytes(text: string, name: string): Buffer {
  const encoding = lowerCase(name)
  if (encoding === 'hex') return readHexBytes(text)
  return encoding === 'escape' ? readEscapedBytes(text) : decode(text, shortened(encoding))
}

function isLatin1(name: string): boolean {
  const plain = lowerCase(name).replace(/[^a-z\d]/g, '')
  if (plain === 'utf8' || plain === 'unicode' || plain === 'sqlascii') return false
  if (plain === 'latin1' || plain === 'iso88591') return true
  throw new SqlFailure('NOT_SUPPORTED', [`the encoding "${shortened(name)}"`, 'use UTF8 or LATIN1'])
}

function convertTo(text: string, encoding: string): Buffer {
  if (!isLatin1(encoding)) return Buffer.from(text)
  const [other] = /[^\0-\xff]/u.exec(text) ?? []
  if (other !== undefined) throw new SqlFailure('UNTRANSLATABLE_CHARACTER', [other, 'LATIN1'])
  return Buffer.from(text, 'latin1')
}

function convertFrom(bytes: Buffer, encoding: string): string {
  return isLatin1(encoding) ? checkNoNul(bytes.toString('latin1')) : textOfUtf8(bytes)
}

function checkIndex(index: number, count: number): number {
  if (index >= 0 && index < count) return index
  throw new SqlFailure('BYTE_INDEX_OUT_OF_RANGE', [`${index}`, `${count - 1}`])
}

function getByte(bytes: Buffer, index: number): number {
  return bytes[checkIndex(index, bytes.length)] as number
}

function setByte(bytes: Buffer, index: number, byte: number): Buffer {
  const copy = Buffer.from(bytes)
  copy[checkIndex(index, bytes.length)] = byte
  return copy
}

/** The bits of a byte are numbered from its least significant one. */
function getBit(bytes: Buffer, index: number): number {
  return (getByte(bytes, checkIndex(index, 8 * bytes.length) >> 3) >> (index & 7)) & 1
}

function setBit(bytes: Buffer, index: number, bit: number): Buffer {
  const change = getBit(bytes, index) ^ bit
  if (bit !== 0 && bit !== 1) throw new SqlFailure('INVALID_ARGUMENT', ['new bit must be 0 or 1'])
  return setByte(bytes, index >> 3, getByte(bytes, index >> 3) ^ (change << (index & 7)))
}

function position(part: Buffer, bytes: Buffer): number {
  return finderOf(part.toString('latin1'))(bytes.toString('latin1'), 0) + 1
}

function overlay(bytes: Buffer, other: Buffer, from: number, count = other.length): Buffer {
  if (from <= 0) throw new SqlFailure('NEGATIVE_LENGTH')
  return Buffer.concat([bytes.subarray(0, from - 1), other, bytes.subarray(Math.max(from - 1 + count, 0))])
}

function trimmer(isLeft: boolean, isRight: boolean): CompileCall {
  return strict((bytes: Buffer, others: Buffer) => {
    const unwanted = new Set<number | undefined>(others)
    let [from, to] = [0, bytes.length]
    if (isLeft) while (from < to && unwanted.has(bytes[from])) from++
    if (isRight) while (to > from && unwanted.has(bytes[to - 1])) to--
    return bytes.subarray(from, to)
  })
}

const hash = (bits: Parameters<typeof sha2>[1]): CompileCall => strict((bytes: Buffer) => sha2(bytes, bits))
const bitLength = strict((bytes: Buffer) => 8 * bytes.length)

const SLOW = { steps: { call: 1000, character: 30 } } as const
const SLOWER = { steps: { call: 10_000, character: 60 } } as const
const SLOWEST = { steps: { call: 30_000, character: 200 } } as const

export const byteFunctions: readonly SqlFunction[] = [
  define(1720, 'encode', 'bytes text -> text', strict(encode), { steps: { call: 1000, character: 20 } }),
  define(1721, 'decode', 'text text -> bytes', strict(decodeBytes), { steps: { call: 1000, character: 10 } }),
  define(1722, 'convert_to', 'text name -> bytes', strict(convertTo), {
    steps: { call: 1000, character: 5 },
  }),
  define(1723, 'convert_from', 'bytes name -> text', strict(convertFrom), {
    steps: { call: 1000, character: 10 },
  }),
  define(1724, 'get_byte', 'bytes int -> int', strict(getByte)),
  define(1725, 'set_byte', 'bytes int int -> bytes', strict(setByte), { steps: { call: 500 } }),
  define(1726, 'get_bit', 'bytes bigint -> int', strict(getBit)),
  define(1727, 'set_bit', 'bytes bigint int -> bytes', strict(setBit), { steps: { call: 500 } }),
  define(1728, 'position', 'bytes bytes -> int', strict(position), SLOW),
  define(1729, 'overlay', 'bytes bytes int [int] -> bytes', strict(overlay), { steps: { call: 1000 } }),
  define(1730, 'btrim', 'bytes bytes -> bytes', trimmer(true, true), SLOW),
  define(1731, 'ltrim', 'bytes bytes -> bytes', trimmer(true, false), SLOW),
  define(1732, 'rtrim', 'bytes bytes -> bytes', trimmer(false, true), SLOW),
  define(1733, 'bit_length', 'bytes -> int', bitLength),
  define(1734, 'sha224', 'bytes -> bytes', hash(224), SLOWER),
  define(1735, 'sha256', 'bytes -> bytes', hash(256), SLOWER),
  define(1736, 'sha384', 'bytes -> bytes', hash(384), SLOWEST),
  define(1737, 'sha512', 'bytes -> bytes', hash(512), SLOWEST),
]
