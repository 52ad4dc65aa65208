/** Held results: the memory of results, or of a message, that wait for a slow client. Others may take it back. */

import { COUNTED_BYTES, SMALL_VALUES_BYTES, syntaxBytesOf } from '../runtime/kept-values.ts'
import type { SessionState } from '../session/session-state.ts'
import { bytesOfSettings } from '../session/transaction-block.ts'
import type { ConnectionState } from './connection-state.ts'

/** Returns the function that releases it. `evict` must call that, and discard the results. Throws SqlFailure. */
export function holdResults(
  { services, options }: ConnectionState,
  bytes: number,
  evict: () => void,
): () => void {
  const memory = services.reads.memory.open(options.principal, Number.POSITIVE_INFINITY)
  memory.take(bytes, 'The result')
  const endPause = services.reads.paused.hold(
    { hasSnapshot: false, heldBytes: bytes, evict },
    options.principal,
  )
  return () => {
    memory.release()
    endPause()
  }
}

/**
 * What a query keeps while it pauses: its message of `length` characters and, if other statements may run meanwhile,
 * the write set and the settings of its start. Returns 0 if that is too little to be counted.
 */
export function bytesOfInputs(session: SessionState, length: number, maySuspend: boolean): number {
  const { writeSet } = (maySuspend && session.transaction?.state) || {}
  const settingBytes = maySuspend ? bytesOfSettings(session.saveSettings()) : 0
  const bytes = syntaxBytesOf(length) + settingBytes + (writeSet?.total('heldBytes') ?? 0)
  return bytes < COUNTED_BYTES && settingBytes < SMALL_VALUES_BYTES ? 0 : bytes
}
