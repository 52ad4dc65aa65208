/** SequenceAccess: how expressions reach sequences, at apply and at the gateway node. */

import type { Integer } from '../types/value.ts'

export interface SequenceCounter {
  readonly value: bigint
  /** Whether `value` has been handed out. Otherwise it is the next one. */
  readonly isCalled: boolean
}

/** What expressions can do with sequences, by OID. All but `drawn` throw SqlFailure. */
export interface SequenceAccess {
  next(oid: number): Integer
  /** The last value of each sequence that the statement has used so far, with the most recent one last. */
  readonly drawn: ReadonlyMap<number, Integer>
  /** These two are missing at apply. */
  set?(oid: number, counter: SequenceCounter): void
  read?(oid: number): SequenceCounter
  /** To be called before a query stores rows. It throws if the query must first start again on reserved values. */
  beforeStoring?: (() => void) | undefined
}
