/** Request builders for key-value loads: 16-byte keys and values of 128 random bytes. */
import { SeededRandom } from '../../lib/random.ts'

const VALUE_BYTES = 128
const POOL_BYTES = 16 * 1024 * 1024

export class RandomValues {
  readonly #pool = new SeededRandom(1).bytes(POOL_BYTES)

  /** Each key gets a different value, so SSTables cannot compress them. */
  of(key: number): Buffer {
    const at = (key * 7_919) % (POOL_BYTES - VALUE_BYTES)
    return this.#pool.subarray(at, at + VALUE_BYTES)
  }
}

export function keyOf(key: number): string {
  return `key:${String(key).padStart(12, '0')}`
}

/** Maps consecutive numbers to distinct keys that are scattered over the key space. */
export function scatteredKeyOf(n: number): string {
  return keyOf(Math.imul(n, 0x9e3779b1) >>> 0)
}

/** `suffix` holds complete commands to send after the SET. */
export function setRequest(key: string, value: Buffer, suffix = ''): Buffer {
  const head = `*3\r\n$3\r\nSET\r\n$${key.length}\r\n${key}\r\n$${value.length}\r\n`
  const bytes = Buffer.allocUnsafe(head.length + value.length + 2 + suffix.length)
  bytes.write(head, 0, 'latin1')
  value.copy(bytes, head.length)
  bytes.write(`\r\n${suffix}`, head.length + value.length, 'latin1')
  return bytes
}

export function getRequest(key: string): Buffer {
  return Buffer.from(`*2\r\n$3\r\nGET\r\n$${key.length}\r\n${key}\r\n`, 'latin1')
}

/** One MSET. */
export function msetRequest(entries: readonly (readonly [string, Buffer])[]): Buffer {
  const parts: Buffer[] = [Buffer.from(`*${1 + 2 * entries.length}\r\n$4\r\nMSET`, 'latin1')]
  for (const [key, value] of entries) {
    parts.push(Buffer.from(`\r\n$${key.length}\r\n${key}\r\n$${value.length}\r\n`, 'latin1'), value)
  }
  parts.push(Buffer.from('\r\n'))
  return Buffer.concat(parts)
}

/** Encodes any command with ASCII arguments. */
export function command(...words: readonly string[]): Buffer {
  const parts = words.map((word) => `$${word.length}\r\n${word}\r\n`)
  return Buffer.from(`*${words.length}\r\n${parts.join('')}`, 'latin1')
}
