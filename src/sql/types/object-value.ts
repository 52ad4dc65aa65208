/** Object values (F17): instances of the value class of a type, which are compared and stored without their type. */

import type { ByteWriter } from '../../lib/byte-writer.ts'

/** It is immutable and shares no memory with a row. Log entries depend on every member. */
export interface ObjectValue {
  /** Its tag in value-codec.ts, which names the descriptor that reads it back. */
  readonly tag: number
  /** Its characters or bytes, to which the cost of a function is proportional. It must be quick to get. */
  readonly extent: number
  /** Its approximate memory, including whatever it may come to cache. */
  readonly memory: number
  /**
   * Bytes, one in each character, which are equal exactly if the values are. If the type can be indexed, they also sort
   * as the values do.
   */
  readonly key: string
  /**
   * Negative if it sorts before `other`, which has the same class. Callers are charged once for each value, so any work
   * beyond the extent of the shorter one must be cached.
   */
  compare(other: this): number
  /** Whether nothing tells the values apart. Equal values may still print differently. */
  isIdentical(other: this): boolean
  /** Writes what follows the tag. */
  write(writer: ByteWriter): void
  /** PostgreSQL's text form. */
  toString(): string
}

export function isObjectValue(value: unknown): value is ObjectValue {
  return typeof value === 'object' && value !== null && 'tag' in value
}
