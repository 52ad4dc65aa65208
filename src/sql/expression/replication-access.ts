/** How functions reach the replication slots and the replication log (D5). All methods throw SqlFailure. */

import type { Pauses } from './pauses.ts'

/** One message of pgoutput. */
export interface SlotChange {
  readonly position: number
  readonly xid: number
  readonly data: Buffer
}

export interface ChangesRequest {
  readonly slot: string
  /** Only the transactions that end by this position are read. */
  readonly upTo: number
  /** No transaction is begun after this many changes. */
  readonly maxChanges: number
  readonly options: readonly (readonly [name: string, value: string])[]
  readonly consumes: boolean
}

export interface SlotChanges {
  /** Null if load() must run first, and undefined at the end. */
  next(): SlotChange | null | undefined
  /** Returns the memory of what it has read, which replaces what was read before. */
  load(): Pauses<number>
}

export interface ReplicationAccess {
  /** These two return the slot's position. */
  createSlot(name: string, plugin: string, isTemporary: boolean): Pauses<number>
  advanceSlot(name: string, position: number): Pauses<number>
  dropSlot(name: string): Pauses
  openChanges(request: ChangesRequest): Pauses<SlotChanges>
  /** Returns the end of the message, or a position before the commit if it is transactional. */
  emit(isTransactional: boolean, prefix: string, content: Buffer): Pauses<number>
}
