/**
 * Clock frames (R12): the leader sends log time, and members reply with their clocks. Little-endian, times in ms:
 *
 *   leader  u8 0, u64 term, u64 log time (0: not known yet), f64 sent (the leader's own clock, echoed back)
 *   member  u8 1, u64 term, u64 log time carried (0: none), f64 sent, u64 wall time
 */
import { readU64, writeU64 } from '../../lib/bytes.ts'

const LEADER_FRAME_SIZE = 25
const MEMBER_FRAME_SIZE = 33

export interface LeaderClockFrame {
  readonly kind: 'leader'
  readonly term: number
  readonly logMs: number
  readonly sentMs: number
}

export interface MemberClockFrame {
  readonly kind: 'member'
  readonly term: number
  readonly logMs: number
  readonly sentMs: number
  readonly wallMs: number
}

export type ClockFrame = LeaderClockFrame | MemberClockFrame

export function encodeClockFrame(frame: ClockFrame): Buffer {
  const out = Buffer.alloc(frame.kind === 'leader' ? LEADER_FRAME_SIZE : MEMBER_FRAME_SIZE)
  out[0] = frame.kind === 'leader' ? 0 : 1
  writeU64(out, 1, frame.term)
  writeU64(out, 9, Math.floor(frame.logMs))
  out.writeDoubleLE(frame.sentMs, 17)
  if (frame.kind === 'member') writeU64(out, LEADER_FRAME_SIZE, Math.max(0, Math.floor(frame.wallMs)))
  return out
}

/** Null if this binary does not know the frame's format. */
export function decodeClockFrame(payload: Buffer): ClockFrame | null {
  const isFromLeader = payload[0] === 0
  if (
    payload.length < (isFromLeader ? LEADER_FRAME_SIZE : MEMBER_FRAME_SIZE) ||
    (!isFromLeader && payload[0] !== 1)
  )
    return null
  const common = { term: readU64(payload, 1), logMs: readU64(payload, 9), sentMs: payload.readDoubleLE(17) }
  return isFromLeader
    ? { kind: 'leader', ...common }
    : { kind: 'member', ...common, wallMs: readU64(payload, LEADER_FRAME_SIZE) }
}
