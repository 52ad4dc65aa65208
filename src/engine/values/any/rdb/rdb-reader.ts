/** Reader for untrusted RDB bytes. Corrupt or truncated input throws a DumpError. */
import { mapKey } from '../../../../lib/string-map.ts'
import { limits } from '../../../../protocol/limits.ts'
import { errorCodeReply, errorReply } from '../../../../protocol/reply.ts'
import { ENGINE_LEVEL } from '../../../level.ts'
import type { Work } from '../../../state/work.ts'

/** Parsing or checksumming a byte of a dump. */
export const DUMP_BYTE_PRICE = 8

const BAD_FORMAT = errorReply('ERR Bad data format')
const TOO_LARGE = errorCodeReply(
  'TOO_LARGE',
  `RESTORE accepts at most ${limits.commandEntries} elements, names of ${limits.keyBytes} bytes, and ${limits.requestBytes} bytes after decompression; write the key in parts`,
)

/** Thrown while decoding a dump; RESTORE answers with `reply`. */
export class DumpError extends Error {
  override readonly name = 'DumpError'
  readonly reply: Buffer

  constructor(reply = BAD_FORMAT) {
    super(reply.toString('latin1'))
    this.reply = reply
  }
}

/** A forward-only cursor. The buffers that it returns are views of the input. */
export class RdbReader {
  /** The cluster version, which determines the forms that are accepted. */
  readonly level: number
  readonly #bytes: Buffer
  readonly #work: Work | null
  #at = 0
  #unpackedBytes = 0

  constructor(bytes: Buffer, work: Work | null = null, level: number = ENGINE_LEVEL) {
    this.level = level
    this.#work = work
    this.#bytes = bytes
  }

  get left(): number {
    return this.#bytes.length - this.#at
  }

  /** Returns the next byte without consuming it. */
  peek(): number {
    const at = this.#take(1)
    this.#at = at
    return this.#bytes[at] as number
  }

  u8(): number {
    return this.#bytes[this.#take(1)] as number
  }

  /** Reads an unsigned little-endian integer of 1 to 6 bytes. */
  uint(size: number): number {
    return this.#bytes.readUIntLE(this.#take(size), size)
  }

  uintBigEndian(size: number): number {
    return this.#bytes.readUIntBE(this.#take(size), size)
  }

  /** A signed integer of 1, 2, 3, 4 or 8 bytes, as text. */
  integer(size: number): Buffer {
    const at = this.#take(size)
    const value = size === 8 ? this.#bytes.readBigInt64LE(at) : this.#bytes.readIntLE(at, size)
    return Buffer.from(String(value), 'latin1')
  }

  raw(size: number): Buffer {
    const at = this.#take(size)
    return this.#bytes.subarray(at, at + size)
  }

  /** Throws if any input remains. */
  end(): void {
    if (this.left > 0) throw new DumpError()
  }

  /** Accounts for the output of decompression, so that a short dump cannot exhaust memory. */
  chargeDecompressed(bytes: number): void {
    this.#unpackedBytes += bytes
    if (this.#unpackedBytes > limits.requestBytes) throw new DumpError(TOO_LARGE)
    this.#work?.hold(bytes)
    this.#work?.charge(bytes * DUMP_BYTE_PRICE)
  }

  #take(size: number): number {
    if (size > this.left) throw new DumpError()
    const at = this.#at
    this.#at = at + size
    return at
  }
}

/** Enforces the limit on the number of entries, either before or after they are read. */
export function checkCount(entries: number): void {
  if (entries > limits.commandEntries) throw new DumpError(TOO_LARGE)
}

/** Validates the entry names of a collection: there must be at least one, and no duplicates. */
export function checkNames(names: readonly Buffer[]): void {
  checkCount(names.length)
  if (names.some(({ length }) => length > limits.keyBytes)) throw new DumpError(TOO_LARGE)
  const different = new Set(names.map(mapKey))
  if (names.length === 0 || different.size < names.length) throw new DumpError()
}
