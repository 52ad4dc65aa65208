/** An incremental CRC-64. */
import { crc64 } from '../../lib/crc64.ts'

export const CHECKSUM_BYTES = 8

export class Checksum {
  value: Buffer = Buffer.alloc(CHECKSUM_BYTES)

  add(bytes: Buffer): void {
    this.value = crc64(bytes, this.value)
  }
}
