/**
 * The format of a HyperLogLog: a string with Redis' layout, so that GET, SET, DUMP and RDB files move it between the
 * two systems. A client can store any bytes in it, so nothing after the header is trusted.
 *
 *   header   'HYLL', u8 encoding, 3 unused bytes, u64 cached count (little-endian; stale if the top bit is set)
 *   dense    16,384 registers of 6 bits, lowest bits first
 *   sparse   runs of registers with the same rank (sparse.ts)
 */

export const INDEX_BITS = 14
export const REGISTERS = 1 << INDEX_BITS
/** The rank of a hash whose other bits are all 0. */
export const RANK_MAX = 64 - INDEX_BITS + 1
export const HEADER_SIZE = 16

const MAGIC = Buffer.from('HYLL')
const ENCODING_AT = 4
const DENSE = 0
const SPARSE = 1
const COUNT_AT = 8
const STALE = 0x80
const REGISTER_BITS = 6
const REGISTER_MASK = (1 << REGISTER_BITS) - 1
export const DENSE_SIZE = HEADER_SIZE + (REGISTERS * REGISTER_BITS) / 8

/** All registers are 0: the header, and one run. */
export const EMPTY_HYPERLOGLOG = Buffer.from([...MAGIC, SPARSE, ...Buffer.alloc(11), 0x7f, 0xff])

/** Checks the header and the size. The runs of a sparse value are checked when they are read. */
export function isHyperLogLog(value: Buffer): boolean {
  if (value.length < HEADER_SIZE || MAGIC.compare(value, 0, MAGIC.length) !== 0) return false
  return isDense(value) ? value.length === DENSE_SIZE : value[ENCODING_AT] === SPARSE
}

export function isDense(value: Buffer): boolean {
  return value[ENCODING_AT] === DENSE
}

/** Null if it is stale. Only values that come from Redis have one, because PFCOUNT does not write. */
export function cachedCount(value: Buffer): bigint | null {
  return ((value[HEADER_SIZE - 1] as number) & STALE) === 0 ? value.readBigInt64LE(COUNT_AT) : null
}

export function markCountStale(value: Buffer): void {
  value[HEADER_SIZE - 1] = (value[HEADER_SIZE - 1] as number) | STALE
}

/** A dense value with these registers and the header of `value`. */
export function encodeDense(value: Buffer, registers: Uint8Array): Buffer {
  const dense = Buffer.allocUnsafe(DENSE_SIZE)
  value.copy(dense, 0, 0, HEADER_SIZE)
  dense[ENCODING_AT] = DENSE
  for (let at = HEADER_SIZE, index = 0; at < DENSE_SIZE; at += 3) {
    let four = 0
    for (let shift = 0; shift < 24; shift += REGISTER_BITS) four |= (registers[index++] as number) << shift
    dense[at] = four
    dense[at + 1] = four >>> 8
    dense[at + 2] = four >>> 16
  }
  return dense
}

/** Raises each of `registers` to its rank in the dense value. */
export function mergeDense(dense: Buffer, registers: Uint8Array): void {
  for (let at = HEADER_SIZE, index = 0; at < DENSE_SIZE; at += 3) {
    let four = fourRegisters(dense, at)
    for (const end = index + 4; index < end; index++, four >>>= REGISTER_BITS)
      registers[index] = Math.max(registers[index] as number, four & REGISTER_MASK)
  }
}

/** Raises one register to at least `rank`, in place. Returns whether it changed. */
export function raiseDense(dense: Buffer, index: number, rank: number): boolean {
  const at = HEADER_SIZE + 3 * (index >>> 2)
  const shift = REGISTER_BITS * (index & 3)
  const four = fourRegisters(dense, at)
  if (((four >>> shift) & REGISTER_MASK) >= rank) return false
  dense.writeUIntLE((four & ~(REGISTER_MASK << shift)) | (rank << shift), at, 3)
  return true
}

/** Three bytes hold exactly four registers. */
function fourRegisters(dense: Buffer, at: number): number {
  return (dense[at] as number) | ((dense[at + 1] as number) << 8) | ((dense[at + 2] as number) << 16)
}
