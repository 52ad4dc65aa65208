/**
 * The payload of a `tick` entry (R12): u64 stamp in log time, and, from cluster version 3 on, u64 wall time at that
 * stamp; both in ms.
 */
import { readU64, writeU64 } from '../lib/bytes.ts'
import { encodeStamp, STAMP_SIZE } from './runs.ts'

export interface Tick {
  readonly stampMs: number
  /** Null below cluster version 3: the wall time is the stamp. */
  readonly wallMs: number | null
}

export function encodeTick({ stampMs, wallMs }: Tick): Buffer {
  if (wallMs === null) return encodeStamp(stampMs)
  const out = Buffer.allocUnsafe(2 * STAMP_SIZE)
  writeU64(out, 0, stampMs)
  writeU64(out, STAMP_SIZE, wallMs)
  return out
}

export function decodeTick(payload: Buffer): Tick {
  const stampMs = readU64(payload, 0)
  return { stampMs, wallMs: payload.length > STAMP_SIZE ? readU64(payload, STAMP_SIZE) : null }
}
