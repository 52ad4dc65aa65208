/**
 * MD5 (RFC 1321) for a runtime whose OpenSSL is in FIPS mode and refuses it. Replicas evaluate md5() at apply, so every
 * node must be able to compute it. Callers use digests.ts.
 */

const BLOCK = 64
const INITIAL = [0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476]
const SHIFTS = [7, 12, 17, 22, 5, 9, 14, 20, 4, 11, 16, 23, 6, 10, 15, 21]
/** The round constants: the sines of 1 to 64, scaled to 32-bit integers. */
const SINES =
  'd76aa478e8c7b756242070dbc1bdceeef57c0faf4787c62aa8304613fd469501' +
  '698098d88b44f7afffff5bb1895cd7be6b901122fd987193a679438e49b40821' +
  'f61e2562c040b340265e5a51e9b6c7aad62f105d02441453d8a1e681e7d3fbc8' +
  '21e1cde6c33707d6f4d50d87455a14eda9e3e905fcefa3f8676f02d98d2a4c8a' +
  'fffa39428771f6816d9d6122fde5380ca4beea444bdecfa9f6bb4b60bebfbc70' +
  '289b7ec6eaa127fad4ef308504881d05d9d4d039e6db99e51fa27cf8c4ac5665' +
  'f4292244432aff97ab9423a7fc93a039655b59c38f0ccc92ffeff47d85845dd1' +
  '6fa87e4ffe2ce6e0a30143144e0811a1f7537e82bd3af2352ad7d2bbeb86d391'
const constants = Int32Array.from({ length: 64 }, (_, i) =>
  Number.parseInt(SINES.slice(8 * i, 8 * i + 8), 16),
)

/** The words of the current block. */
const words = new Int32Array(16)

/** The digest in lower-case hexadecimal. */
export function portableMd5Hex(bytes: Buffer): string {
  const state = Int32Array.from(INITIAL)
  const whole = bytes.length - (bytes.length % BLOCK)
  for (let at = 0; at < whole; at += BLOCK) mix(state, bytes, at)
  const tail = padding(bytes.subarray(whole), bytes.length)
  for (let at = 0; at < tail.length; at += BLOCK) mix(state, tail, at)
  const digest = Buffer.alloc(16)
  for (const [i, word] of state.entries()) digest.writeInt32LE(word, 4 * i)
  return digest.toString('hex')
}

/** The final blocks: the remaining bytes, a one bit, zeros, and the length in bits. */
function padding(rest: Buffer, length: number): Buffer {
  const size = rest.length + 9 > BLOCK ? 2 * BLOCK : BLOCK
  const tail = Buffer.alloc(size)
  rest.copy(tail)
  tail[rest.length] = 0x80
  tail.writeUInt32LE((length * 8) >>> 0, size - 8)
  tail.writeUInt32LE(Math.floor(length / 2 ** 29), size - 4)
  return tail
}

function mix(state: Int32Array, bytes: Buffer, from: number): void {
  for (let word = 0; word < 16; word++) words[word] = bytes.readInt32LE(from + 4 * word)
  let [a, b, c, d] = state as unknown as [number, number, number, number]
  for (let i = 0; i < 64; i++) {
    // Each round has its own function, and its own order of the words.
    const round = i >> 4
    let mixed = c ^ (b | ~d)
    let word = 7 * i
    if (round === 0) {
      mixed = (b & c) | (~b & d)
      word = i
    } else if (round === 1) {
      mixed = (d & b) | (~d & c)
      word = 5 * i + 1
    } else if (round === 2) {
      mixed = b ^ c ^ d
      word = 3 * i + 5
    }
    const sum = (a + mixed + (constants[i] as number) + (words[word & 15] as number)) | 0
    const shift = SHIFTS[4 * round + (i & 3)] as number
    a = d
    d = c
    c = b
    b = (b + ((sum << shift) | (sum >>> (32 - shift)))) | 0
  }
  state[0] = (state[0] as number) + a
  state[1] = (state[1] as number) + b
  state[2] = (state[2] as number) + c
  state[3] = (state[3] as number) + d
}
