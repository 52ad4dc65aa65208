/** What a command waits for: rows of commands that wait say it of their arguments. */
import type { RecordType } from '../keyspace/records.ts'

/**
 * Where what a command took goes back to when its client is gone: an end of its list, or its sorted set. `nowhere`: it
 * took nothing, or has put it into another list.
 */
export type TakenFrom = 'LEFT' | 'RIGHT' | 'set' | 'nowhere'

export interface Wish {
  /** Of them one must come to be of that type, with something in it. */
  readonly keys: readonly Buffer[]
  readonly type: RecordType
  /** It takes what it answers. Else it reads, and reads again whenever one of the keys has changed. */
  readonly isTaking: boolean
  readonly takenFrom: TakenFrom
  /** Infinity: for ever. */
  readonly timeoutMs: number
}

/** Null: it does not wait at all. Or the error reply for arguments that are wrong. */
export type WishOf = (args: readonly Buffer[]) => Wish | Buffer | null
