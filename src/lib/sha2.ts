/** SHA-224, SHA-256, SHA-384 and SHA-512 (FIPS 180-4), for layers that may not import node:crypto. */

const PRIMES: number[] = []
for (let n = 2; PRIMES.length < 80; n++) if (PRIMES.every((prime) => n % prime !== 0)) PRIMES.push(n)

/** The first 64 bits of the fraction of each number's root, as pairs of a high and a low word. */
function rootFractions(numbers: readonly number[], degree: bigint): Int32Array {
  const words = numbers.flatMap((number) => {
    const power = BigInt(number) << (64n * degree)
    let root = 0n
    for (let bit = 1n << 68n; bit > 0n; bit >>= 1n) if ((root | bit) ** degree <= power) root |= bit
    return [root >> 32n, root].map((word) => Number(BigInt.asIntN(32, word)))
  })
  return Int32Array.from(words)
}

let constants: { readonly rounds: Int32Array; readonly initial: Int32Array } | undefined

export function sha2(bytes: Buffer, bits: 224 | 256 | 384 | 512): Buffer {
  constants ??= { rounds: rootFractions(PRIMES, 3n), initial: rootFractions(PRIMES.slice(0, 16), 2n) }
  const isWide = bits > 256
  const initial = bits === 256 || bits === 512 ? constants.initial.slice(0, 16) : constants.initial.slice(16)
  const state = isWide ? initial : initial.filter((_word, at) => at % 2 === (bits === 256 ? 0 : 1))
  const block = isWide ? 128 : 64
  // The message is followed by a one bit, zeros, and its length in bits.
  const padded = Buffer.alloc(Math.ceil((bytes.length + 1 + block / 8) / block) * block)
  bytes.copy(padded)
  padded[bytes.length] = 0x80
  padded.writeUIntBE(bytes.length * 8, padded.length - 6, 6)
  const words = new Int32Array(160)
  for (let at = 0; at < padded.length; at += block) {
    for (let i = 0; i < block / 4; i++) words[i] = padded.readInt32BE(at + 4 * i)
    if (isWide) mixWide(state, words, constants.rounds)
    else mix(state, words, constants.rounds)
  }
  const digest = Buffer.alloc(bits / 8)
  for (let i = 0; i < bits / 32; i++) digest.writeInt32BE(word(state, i), 4 * i)
  return digest
}

function word(words: Int32Array, i: number): number {
  return words[i] as number
}

function rotated(value: number, bits: number): number {
  return (value >>> bits) | (value << (32 - bits))
}

function choice(words: Int32Array, i: number, step: number): number {
  return (word(words, i) & word(words, i + step)) ^ (~word(words, i) & word(words, i + 2 * step))
}

function majority(words: Int32Array, i: number, step: number): number {
  const a = word(words, i)
  const b = word(words, i + step)
  return (a & b) ^ ((a ^ b) & word(words, i + 2 * step))
}

function mix(state: Int32Array, words: Int32Array, rounds: Int32Array): void {
  for (let i = 16; i < 64; i++) {
    const x = word(words, i - 15)
    const y = word(words, i - 2)
    const spread =
      (rotated(x, 7) ^ rotated(x, 18) ^ (x >>> 3)) + (rotated(y, 17) ^ rotated(y, 19) ^ (y >>> 10))
    words[i] = word(words, i - 16) + word(words, i - 7) + spread
  }
  const work = state.slice()
  for (let i = 0; i < 64; i++) {
    const a = word(work, 0)
    const e = word(work, 4)
    const fed = word(work, 7) + word(rounds, 2 * i) + word(words, i)
    const first = fed + (rotated(e, 6) ^ rotated(e, 11) ^ rotated(e, 25)) + choice(work, 4, 1)
    const second = (rotated(a, 2) ^ rotated(a, 13) ^ rotated(a, 22)) + majority(work, 0, 1)
    for (let j = 7; j > 0; j--) work[j] = word(work, j - 1)
    work[4] = word(work, 4) + first
    work[0] = first + second
  }
  for (let i = 0; i < 8; i++) state[i] = word(state, i) + word(work, i)
}

/** One half of a 64-bit rotation to the right. `own` is the same half of the operand, and `other` its other half. */
function rotatedHalf(own: number, other: number, bits: number): number {
  return bits < 32 ? (own >>> bits) | (other << (32 - bits)) : rotatedHalf(other, own, bits - 32)
}

/** Word `i` of the XOR of three rotations. With `isShift`, the last is a shift. */
function sigma(words: Int32Array, i: number, a: number, b: number, c: number, isShift = false): number {
  const own = word(words, i)
  const other = word(words, i ^ 1)
  const last = rotatedHalf(own, isShift && i % 2 === 0 ? 0 : other, c)
  return (rotatedHalf(own, other, a) ^ rotatedHalf(own, other, b) ^ last) >>> 0
}

const carryOf = (sum: number): number => Math.floor(sum / 2 ** 32)

/** Each 64-bit word is a high and a low half. The low half is summed first, and carries into the high one. */
function mixWide(state: Int32Array, words: Int32Array, rounds: Int32Array): void {
  const unsigned = (from: Int32Array, i: number): number => word(from, i) >>> 0
  const scheduled = (i: number): number =>
    unsigned(words, i - 32) +
    unsigned(words, i - 14) +
    sigma(words, i - 30, 1, 8, 7, true) +
    sigma(words, i - 4, 19, 61, 6, true)
  for (let i = 32; i < 160; i += 2) store(words, i, scheduled(i), scheduled(i + 1))
  const work = state.slice()
  const first = (i: number, half: number): number =>
    unsigned(work, 14 + half) +
    unsigned(rounds, i + half) +
    unsigned(words, i + half) +
    sigma(work, 8 + half, 14, 18, 41) +
    (choice(work, 8 + half, 2) >>> 0)
  const second = (half: number): number => sigma(work, half, 28, 34, 39) + (majority(work, half, 2) >>> 0)
  for (let i = 0; i < 160; i += 2) {
    const [high, low, nextHigh, nextLow] = [first(i, 0), first(i, 1), second(0), second(1)]
    work.copyWithin(2, 0, 14)
    store(work, 8, unsigned(work, 8) + high, unsigned(work, 9) + low)
    store(work, 0, high + nextHigh, low + nextLow)
  }
  for (let i = 0; i < 16; i += 2)
    store(state, i, word(state, i) + word(work, i), unsigned(state, i + 1) + unsigned(work, i + 1))
}

function store(words: Int32Array, i: number, high: number, low: number): void {
  words[i] = high + carryOf(low)
  words[i + 1] = low
}
