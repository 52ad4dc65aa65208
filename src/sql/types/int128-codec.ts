/** Codec for 128-bit integers and UUIDs: their 16 bytes in rows, write plans and saved states. It must never change. */

import { type ByteString, fromByteString, readU32 } from '../../lib/bytes.ts'

/** Little-endian. */
export function writeI128(bytes: Buffer, at: number, value: bigint): void {
  bytes.writeBigUInt64LE(BigInt.asUintN(64, value), at)
  bytes.writeBigInt64LE(value >> 64n, at + 8)
}

const scratch = new DataView(new ArrayBuffer(8))

export function readI128(bytes: Buffer, at: number): bigint {
  const high = readU32(bytes, at + 4) | 0
  const sign = high >> 31
  if ((readU32(bytes, at + 8) | 0) !== sign || (readU32(bytes, at + 12) | 0) !== sign) {
    return (bytes.readBigInt64LE(at + 8) << 64n) | bytes.readBigUInt64LE(at)
  }
  // Most values fit 64 bits. A DataView creates their bigint without any intermediate ones.
  scratch.setUint32(0, readU32(bytes, at), true)
  scratch.setInt32(4, high, true)
  return scratch.getBigInt64(0, true)
}

/** `uuid`: 36 characters. */
export function writeUuid(bytes: Buffer, at: number, uuid: string): void {
  bytes.write(uuid.replaceAll('-', ''), at, 'hex')
}

export function readUuid(bytes: Buffer, at = 0): string {
  const hex = bytes.toString('hex', at, at + 16)
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}

export function uuidToKey(uuid: string): ByteString {
  return Buffer.from(uuid.replaceAll('-', ''), 'hex').toString('latin1')
}

export function uuidOfKey(key: ByteString): string {
  return readUuid(fromByteString(key))
}
