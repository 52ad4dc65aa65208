/** The CRC-64 of bytes that come in pieces. */
import { crc64 } from '../../../lib/crc64.ts'

export const CHECKSUM_BYTES = 8

/**
 * crc64() begins at 0. To begin at another value is the same as to add that to the first eight bytes: so eight are
 * always held back.
 */
export class Checksum {
  #sum: Buffer = Buffer.alloc(CHECKSUM_BYTES)
  #held: Buffer = Buffer.alloc(0)

  add(bytes: Buffer): void {
    this.#held = Buffer.concat([this.#held, bytes])
    const end = this.#held.length - CHECKSUM_BYTES
    if (end < CHECKSUM_BYTES) return
    this.#sum = this.#continued(this.#held.subarray(0, end))
    this.#held = this.#held.subarray(end)
  }

  /** Of eight bytes or more. */
  get value(): Buffer {
    return this.#continued(Buffer.from(this.#held))
  }

  /** Changes `bytes`. */
  #continued(bytes: Buffer): Buffer {
    bytes.writeBigUInt64LE(bytes.readBigUInt64LE() ^ this.#sum.readBigUInt64LE())
    return crc64(bytes)
  }
}
