/**
 * Pub/sub frames. A frame is encoded once per protocol and shared by all receivers. RESP3 uses the push type, and RESP2
 * an array of the same parts.
 */
import { bulkReply, integerReply, NULL_REPLY } from '../../../protocol/reply.ts'

const ARRAY = 0x2a

/** A frame in both protocols, each encoded on first use. */
export class PushFrame {
  readonly #parts: readonly Buffer[]
  #resp2: Buffer | null = null
  #resp3: Buffer | null = null

  constructor(parts: readonly Buffer[]) {
    this.#parts = parts
  }

  in(protocol: 2 | 3): Buffer {
    if (protocol === 3) {
      this.#resp3 ??= joined(this.#parts)
      return this.#resp3
    }
    this.#resp2 ??= asArray(joined(this.#parts))
    return this.#resp2
  }
}

/** A canonical reply (protocol/reply.ts) of the push type: `kind`, then `parts`. */
function pushReply(kind: string, ...parts: readonly Buffer[]): Buffer {
  return joined([bulkReply(Buffer.from(kind)), ...parts])
}

/** Confirms a subscribe or unsubscribe. `channel` is null if there was nothing to unsubscribe from. */
export function confirmation(kind: string, channel: Buffer | null, count: number): Buffer {
  return pushReply(kind, channel === null ? NULL_REPLY : bulkReply(channel), integerReply(count))
}

/** A message for the subscribers of `channel`. */
export function messageFrame(kind: 'message' | 'smessage', channel: Buffer, payload: Buffer): PushFrame {
  return new PushFrame([bulkReply(Buffer.from(kind)), bulkReply(channel), bulkReply(payload)])
}

/** A message for the subscribers of a pattern that `channel` matches. */
export function patternFrame(pattern: Buffer, channel: Buffer, payload: Buffer): PushFrame {
  return new PushFrame([PMESSAGE, bulkReply(pattern), bulkReply(channel), bulkReply(payload)])
}

const PMESSAGE = bulkReply(Buffer.from('pmessage'))

function joined(parts: readonly Buffer[]): Buffer {
  return Buffer.concat([Buffer.from(`>${parts.length}\r\n`), ...parts])
}

function asArray(frame: Buffer): Buffer {
  frame[0] = ARRAY
  return frame
}
