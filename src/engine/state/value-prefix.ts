/** Value prefix: the start of a stored value, which is all that is held in memory if a command needs no more. */

/** Enough for a record's header, the longest content type, and the id and size of a collection. */
export const PREFIX_BYTES = 320

export class ValuePrefix {
  /** The first PREFIX_BYTES of the value. */
  readonly bytes: Buffer
  /** The length of the whole value. */
  readonly length: number

  constructor(bytes: Buffer, length: number) {
    this.bytes = bytes
    this.length = length
  }
}

/** A copy of `value`, or of its prefix if it is longer than that. */
export function prefixOf(value: Buffer): Buffer | ValuePrefix {
  if (value.length <= PREFIX_BYTES) return Buffer.from(value)
  return new ValuePrefix(Buffer.from(value.subarray(0, PREFIX_BYTES)), value.length)
}
