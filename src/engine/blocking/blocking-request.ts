/** Blocking request: what a blocking command waits for. The command's row derives it from the arguments. */
import type { RecordType } from '../keyspace/records.ts'

/**
 * Where popped elements go back to if the client disconnects: an end of the list, or the sorted set. With `nowhere`,
 * the command popped nothing or moved the element to another list.
 */
export type TakenFrom = 'LEFT' | 'RIGHT' | 'set' | 'nowhere'

export interface BlockingRequest {
  /** The client is unblocked when one of these keys has that type and is not empty. */
  readonly keys: readonly Buffer[]
  readonly type: RecordType
  /** The command pops what it returns. Otherwise it is a read, retried whenever one of the keys changes. */
  readonly isTaking: boolean
  readonly takenFrom: TakenFrom
  /** Infinity means no timeout. */
  readonly timeoutMs: number
  /**
   * XREADGROUP waits for entries that this consumer group has not delivered, and takes up to `count` from each key. It
   * also runs once before it waits, because that creates its consumer and records when the consumer was seen.
   */
  readonly group?: { readonly name: Buffer; readonly count: number }
}

/** Returns null if the command does not block, or an error reply for invalid arguments. */
export type ParseBlockingRequest = (args: readonly Buffer[]) => BlockingRequest | Buffer | null
