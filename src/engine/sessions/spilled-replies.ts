/**
 * Spilled replies (C18): replies that contain data that a command removed, and are too large for the in-memory dedupe
 * table. They are stored as rows until the floor passes them or their session closes:
 *
 *   0 u32 | 0x42 | session u64 BE | sequence u64 BE | part u16 BE      up to 1 MiB of the reply
 */
import { bigEndian64 } from '../../lib/big-endian.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { EngineStore } from '../state/store.ts'

const PART_BYTES = 1024 * 1024
const PREFIX = '\0\0\0\0\x42'

export class SpilledReplies {
  readonly #store: Pick<EngineStore, 'get' | 'put'>

  constructor(store: Pick<EngineStore, 'get' | 'put'>) {
    this.#store = store
  }

  put(session: number, sequence: number, reply: Buffer): void {
    for (const [part, key] of keysOf(session, sequence, reply.length).entries())
      this.#store.put(key, reply.subarray(part * PART_BYTES, (part + 1) * PART_BYTES))
  }

  /** Reads a reply of `size` bytes. May throw MISS. */
  get(session: number, sequence: number, size: number): Buffer {
    const parts = keysOf(session, sequence, size).map((key) => this.#store.get(key) ?? Buffer.alloc(0))
    return Buffer.concat(parts)
  }

  remove(session: number, sequence: number, size: number): void {
    for (const key of keysOf(session, sequence, size)) this.#store.put(key, null)
  }
}

export function keysOf(session: number, sequence: number, size: number): ByteString[] {
  const prefix = PREFIX + bigEndian64(session) + bigEndian64(sequence)
  const count = Math.ceil(size / PART_BYTES)
  return Array.from({ length: count }, (_, part) => prefix + String.fromCharCode(part >>> 8, part & 0xff))
}
