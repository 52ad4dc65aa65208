/**
 * Idempotency slots (R13). The cluster keeps only the latest reply of a slot, so writes that reuse one add no rows. A
 * slot serves one call at a time, and each call takes its next sequence number.
 */
import { CALL_WINDOW } from '../../protocol/multiplex.ts'
import { randomId } from './bytes.ts'

const PREFIX = 'kvorum-slot:'

export function isSlotKey(idempotencyKey: string): boolean {
  return idempotencyKey.startsWith(PREFIX)
}

export interface SlotLease {
  /** The call's idempotency key. */
  readonly key: string
  /** Only for a call that succeeded at its first attempt. Otherwise a copy of it may still be running. */
  release(): void
}

/** Each connection has its own slots, so that processes restored from one snapshot never share any. */
export class Slots {
  readonly #free: { readonly prefix: string; sequence: number }[] = []

  take(): SlotLease {
    const slot = this.#free.pop() ?? { prefix: `${PREFIX}${randomId()}:`, sequence: 0 }
    return {
      key: slot.prefix + ++slot.sequence,
      release: () => {
        if (this.#free.length < CALL_WINDOW) this.#free.push(slot)
      },
    }
  }
}
