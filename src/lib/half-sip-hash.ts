/**
 * HalfSipHash with 32-bit output: a keyed hash for which collisions cannot be crafted without the key. The default
 * variant is 1-3 (one round per word, three to finalize); the published test vectors use 2-4.
 */
import { readU32 } from './bytes.ts'

export class HalfSipHash {
  readonly #k0: number
  readonly #k1: number
  readonly #wordRounds: number
  readonly #endRounds: number
  #v0 = 0
  #v1 = 0
  #v2 = 0
  #v3 = 0

  /** `key` has 8 bytes. */
  constructor(key: Buffer, wordRounds = 1, endRounds = 3) {
    this.#k0 = readU32(key, 0)
    this.#k1 = readU32(key, 4)
    this.#wordRounds = wordRounds
    this.#endRounds = endRounds
  }

  /** Hashes bytes [start, end). */
  hash(bytes: Buffer, start = 0, end = bytes.length): number {
    this.#v0 = this.#k0
    this.#v1 = this.#k1
    this.#v2 = 0x6c796765 ^ this.#k0
    this.#v3 = 0x74656462 ^ this.#k1
    let at = start
    for (; at + 4 <= end; at += 4) this.#word(readU32(bytes, at))
    let last = ((end - start) & 0xff) << 24
    for (let shift = 0; at < end; at++, shift += 8) last |= (bytes[at] as number) << shift
    this.#word(last)
    this.#v2 ^= 0xff
    this.#mix(this.#endRounds)
    return (this.#v1 ^ this.#v3) >>> 0
  }

  #word(word: number): void {
    this.#v3 ^= word
    this.#mix(this.#wordRounds)
    this.#v0 ^= word
  }

  #mix(rounds: number): void {
    let v0 = this.#v0
    let v1 = this.#v1
    let v2 = this.#v2
    let v3 = this.#v3
    for (let i = 0; i < rounds; i++) {
      v0 = (v0 + v1) | 0
      v1 = ((v1 << 5) | (v1 >>> 27)) ^ v0
      v0 = (v0 << 16) | (v0 >>> 16)
      v2 = (v2 + v3) | 0
      v3 = ((v3 << 8) | (v3 >>> 24)) ^ v2
      v0 = (v0 + v3) | 0
      v3 = ((v3 << 7) | (v3 >>> 25)) ^ v0
      v2 = (v2 + v1) | 0
      v1 = ((v1 << 13) | (v1 >>> 19)) ^ v2
      v2 = (v2 << 16) | (v2 >>> 16)
    }
    this.#v0 = v0
    this.#v1 = v1
    this.#v2 = v2
    this.#v3 = v3
  }
}
