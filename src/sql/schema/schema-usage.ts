/**
 * Schema usage: how much of each limit a schema takes up. Temporary objects (F11) have limits of their own, so no
 * session can use them to keep others from creating permanent ones.
 */

import { limits } from '../../protocol/limits.ts'

/** The limits that a change may exceed. The order must never change, because replies carry the index. */
export const SCHEMA_LIMITS = [
  'sqlNamespaces',
  'sqlTables',
  'sqlSchemaBytes',
  'sqlObjects',
  'sqlTemporaryObjects',
  'sqlTemporarySchemaBytes',
] as const
export type SchemaLimit = (typeof SCHEMA_LIMITS)[number]

export type SchemaUsage = Readonly<Record<SchemaLimit, number>>

export const NO_USAGE = Object.fromEntries(SCHEMA_LIMITS.map((limit) => [limit, 0])) as SchemaUsage

/** M7: each copy of a permanent definition counts with its bytes. */
export function usageOfCopies(usage: SchemaUsage, copies: number): SchemaUsage {
  return { ...usage, sqlSchemaBytes: usage.sqlSchemaBytes * copies }
}

/** The first limit that `now` exceeds while also having grown since `before`. */
export function exceededLimit(now: SchemaUsage, before: SchemaUsage): SchemaLimit | null {
  return SCHEMA_LIMITS.find((name) => now[name] > limits[name] && now[name] > before[name]) ?? null
}
