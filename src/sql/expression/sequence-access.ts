/** SequenceAccess: how expressions reach sequences, at apply and at the gateway node. */

import type { Integer } from '../types/value.ts'
import type { Pauses } from './pauses.ts'

export interface SequenceCounter {
  readonly value: bigint
  /** Whether `value` has been handed out. Otherwise it is the next one. */
  readonly isCalled: boolean
  /** F4: how often the replicated counter was replaced, from cluster version 17 on. Replicas omit 0. */
  readonly generation?: number | undefined
}

/** What write plans can do with sequences, by OID. next() throws SqlFailure. */
export interface SequenceAccess {
  next(oid: number): Integer
  /** The last value of each sequence that the statement has used so far, with the most recent one last. */
  readonly drawn: ReadonlyMap<number, Integer>
}

/** What queries can do with them (F4). */
export interface WaitingSequences {
  /** A default needs no privilege on its sequence. */
  next(oid: number, isDefault?: boolean): Pauses<Integer>
  set(oid: number, counter: SequenceCounter): Pauses
  read(oid: number): Pauses<SequenceCounter>
}
