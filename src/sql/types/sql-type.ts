/** SQL types. value.ts describes how their values are represented in memory. */

/** Types without parameters. String literals, string parameters and NULL are `unknown` until their use decides. */
export type PlainKind =
  | 'boolean'
  | 'smallint'
  | 'int'
  | 'bigint'
  | 'float'
  | 'double'
  | 'text'
  | 'json'
  | 'bytes'
  | 'timestamp'
  | 'datetime'
  | 'date'
  | 'time'
  | 'uuid'
  | 'file'
  | 'interval'
  | 'unknown'

export type SqlType =
  | { readonly kind: PlainKind }
  /** 1 <= precision <= 38, 0 <= scale <= precision. */
  | { readonly kind: 'decimal'; readonly precision: number; readonly scale: number }
  /** 1 <= dimensions <= 8192. */
  | { readonly kind: 'embedding'; readonly dimensions: number }

export type TypeKind = SqlType['kind']

/** Variable-length types, whose cost grows with the length of the value. */
export const LONG_KINDS: ReadonlySet<TypeKind> = new Set(['text', 'json', 'file', 'bytes', 'embedding'])
