/** The output buffer of the LZ77 decoders: Snappy, LZ4 and Zstandard. It throws rather than grow beyond its size. */

/** A loop copies fewer bytes than this faster than a call does. */
const SHORT_COPY = 32

export function wrongSize(): Error {
  return new Error('its size differs from the size in its header')
}

export class LzOutput {
  readonly #bytes: Buffer
  length = 0

  constructor(size: number) {
    this.#bytes = Buffer.allocUnsafe(size)
  }

  get written(): Buffer {
    return this.#bytes.subarray(0, this.length)
  }

  append(source: Uint8Array, from: number, count: number): void {
    const to = this.#advance(count)
    if (count >= SHORT_COPY) this.#bytes.set(source.subarray(from, from + count), to)
    else for (let at = 0; at < count; at++) this.#bytes[to + at] = source[from + at] as number
  }

  /** Repeats earlier output. The source may overlap the destination. */
  repeat(distance: number, count: number): void {
    if (distance === 0 || distance > this.length) throw new Error('a match starts outside the page')
    const from = this.length - distance
    if (count < SHORT_COPY || count <= distance) this.append(this.#bytes, from, count)
    else this.#bytes.fill(this.#bytes.subarray(from, this.length), this.#advance(count), this.length)
  }

  #advance(count: number): number {
    if (count > this.#bytes.length - this.length) throw wrongSize()
    this.length += count
    return this.length - count
  }
}
