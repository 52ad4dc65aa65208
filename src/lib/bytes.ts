/**
 * Little-endian field access for the codecs. 64-bit fields hold non-negative integers up to 2^53 - 1 and are read
 * and written as two 32-bit halves: BigInt costs several times more.
 */
import { assert } from './assert.ts'

/** A key or other byte sequence as a string whose code units are the bytes (latin1): compares and hashes as bytes. */
export type ByteString = string

/** Writes the low 32 bits of a non-negative integer. */
export function writeU32(buffer: Buffer, offset: number, value: number): void {
  buffer[offset] = value & 0xff
  buffer[offset + 1] = (value >>> 8) & 0xff
  buffer[offset + 2] = (value >>> 16) & 0xff
  buffer[offset + 3] = value >>> 24
}

export function readU32(buffer: Buffer, offset: number): number {
  return (
    ((buffer[offset] as number) |
      ((buffer[offset + 1] as number) << 8) |
      ((buffer[offset + 2] as number) << 16) |
      ((buffer[offset + 3] as number) << 24)) >>>
    0
  )
}

export function writeU16(buffer: Buffer, offset: number, value: number): void {
  buffer[offset] = value & 0xff
  buffer[offset + 1] = (value >>> 8) & 0xff
}

export function readU16(buffer: Buffer, offset: number): number {
  return (buffer[offset] as number) | ((buffer[offset + 1] as number) << 8)
}

export function writeU64(buffer: Buffer, offset: number, value: number): void {
  writeU32(buffer, offset, value >>> 0)
  writeU32(buffer, offset + 4, Math.floor(value / 2 ** 32))
}

/** Throws when the stored value is above 2^53 - 1: no writer of ours produces one. */
export function readU64(buffer: Buffer, offset: number): number {
  const high = readU32(buffer, offset + 4)
  assert(high < 2 ** 21, () => `Integer at offset ${offset} is above 2^53 - 1`)
  return fromHalves(high, readU32(buffer, offset))
}

/** V8 keeps the result of the multiplication as a double, and so every field that it is stored in. */
export function fromHalves(high: number, low: number): number {
  return high === 0 ? low : high * 2 ** 32 + low
}

/** `size` rounded up to a multiple of 8. */
export function align8(size: number): number {
  return Math.ceil(size / 8) * 8
}

/** What toString() and write() call once they have checked their arguments and found the encoding. */
const latin1Slice: (start: number, end: number) => string = Buffer.prototype.latin1Slice
const utf8Slice: typeof latin1Slice = Buffer.prototype.utf8Slice
const latin1Write: (text: string, at: number, length: number) => number = Buffer.prototype.latin1Write
const utf8Write: typeof latin1Write = Buffer.prototype.utf8Write

export function toByteString(bytes: Buffer): ByteString {
  return byteStringAt(bytes, 0, bytes.length)
}

/** All bytes of the range must exist. */
export function byteStringAt(bytes: Buffer, start: number, end: number): ByteString {
  return latin1Slice.call(bytes, start, end)
}

/** Decodes UTF-8. All bytes of the range must exist. */
export function textAt(bytes: Buffer, start: number, end: number): string {
  return utf8Slice.call(bytes, start, end)
}

/** False for a longer text, which native code handles faster than a loop. */
export function isShortAscii(text: string): boolean {
  if (text.length > LOOP_BYTES) return false
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) >= 0x80) return false
  return true
}

/** The UTF-8 bytes of a text, one in each character. */
export function utf8Of(text: string): ByteString {
  return isShortAscii(text) || Buffer.byteLength(text) === text.length
    ? text
    : Buffer.from(text).toString('latin1')
}

export function fromByteString(text: ByteString): Buffer {
  const bytes = Buffer.allocUnsafe(text.length)
  writeByteString(bytes, 0, text)
  return bytes
}

/**
 * V8's background optimizer may resolve no property that a typed array inherits, except for its length.
 * Each use of another one is a generic lookup, so the hottest helpers call these functions directly.
 */
const BufferView: new (memory: ArrayBufferLike, at: number, length: number) => Buffer = Reflect.get(
  Buffer,
  Symbol.species,
)
const GETTERS = Object.getOwnPropertyDescriptors(Object.getPrototypeOf(Uint8Array.prototype) as Uint8Array)
const memoryOf = GETTERS.buffer.get as () => ArrayBufferLike
const offsetOf = GETTERS.byteOffset.get as () => number
const setBytes = Uint8Array.prototype.set

/** A faster subarray(), for offsets that are not negative. */
export function viewOf(bytes: Buffer, start: number, end = bytes.length): Buffer {
  const to = Math.min(end, bytes.length)
  const from = Math.min(start, to)
  return new BufferView(memoryOf.call(bytes), offsetOf.call(bytes) + from, to - from)
}

/** Up to these sizes a loop is quicker than a native call: for bytes, and for the characters of a string. */
const LOOP_BYTES = 32
const LOOP_CHARACTERS = 48
/** The native copy of a part of a buffer has to create a view first. */
const LOOP_PART_BYTES = 80

export function writeByteString(to: Buffer, at: number, text: ByteString): void {
  // Some versions of Node.js would truncate the text, and others would throw.
  assert(at + text.length <= to.length, 'The text does not fit in the buffer')
  if (text.length > LOOP_CHARACTERS) latin1Write.call(to, text, at, text.length)
  else for (let i = 0; i < text.length; i++) to[at + i] = text.charCodeAt(i)
}

/** Returns the number of bytes, for which there must be room. */
export function writeUtf8(to: Buffer, at: number, text: string): number {
  return utf8Write.call(to, text, at, to.length - at)
}

/** Copies all of `from` to `at`; Buffer.copy() does the same and costs more. */
export function copyInto(to: Buffer, at: number, from: Buffer): void {
  if (from.length > LOOP_BYTES) setBytes.call(to, from, at)
  else for (let i = 0; i < from.length; i++) to[at + i] = from[i] as number
}

export function sameBytes(a: Buffer, b: Buffer): boolean {
  if (a.length > LOOP_BYTES) return a.equals(b)
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return a.length === b.length
}

/** Copies bytes [start, end) of `from` to `at`. Within one buffer, `at` must not exceed `start`. */
export function copyRange(to: Buffer, at: number, from: Buffer, start: number, end: number): void {
  if (end - start === from.length) copyInto(to, at, from)
  else if (end - start <= LOOP_PART_BYTES)
    for (let i = start; i < end; i++) to[at + i - start] = from[i] as number
  else from.copy(to, at, start, end)
}

/** Buffer.concat() for two buffers, without its list and its checks. */
export function joined(first: Buffer, second: Buffer): Buffer {
  const out = Buffer.allocUnsafe(first.length + second.length)
  copyInto(out, 0, first)
  copyInto(out, first.length, second)
  return out
}

/** A copy that retains no other memory, for bytes that far outlive those allocated around them. */
export function unpooledCopy(source: Buffer, start = 0, end = source.length): Buffer {
  const copy = Buffer.allocUnsafeSlow(end - start)
  source.copy(copy, 0, start, end)
  return copy
}

/** Small copies share slabs of this size. A slab stays alive while any part of it is referenced. */
export const SLAB_BYTES = 8 * 1024
/** Longer copies get their own buffer, because they would waste much of a slab. */
const SHARED_BYTES = 2 * 1024
let slab: Buffer = Buffer.alloc(0)
let slabOffset = 0

/**
 * Copies bytes [start, end) of `source` for long-term use. The copy retains less than 8 KiB of other memory, and
 * none of the short-lived buffers that fill Node's own pool.
 */
export function copyToKeep(source: Buffer, start: number, end: number): Buffer {
  const length = end - start
  if (length > SHARED_BYTES) return unpooledCopy(source, start, end)
  if (length > slab.length - slabOffset) {
    slab = Buffer.allocUnsafeSlow(SLAB_BYTES)
    slabOffset = 0
  }
  const copy = viewOf(slab, slabOffset, slabOffset + length)
  copyRange(copy, 0, source, start, end)
  slabOffset += length
  return copy
}
