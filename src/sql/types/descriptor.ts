/** Type descriptors (F17): what the rest of the database needs to know about one kind of type. */

import type { ByteReader } from '../../lib/byte-reader.ts'
import type { Dialect, IntervalStyle } from '../environment.ts'
import type { ObjectValue } from './object-value.ts'
import type { InputSettings, TextSettings } from './postgres/text-settings.ts'
import type { SqlType, TypeKind, TypeVariant } from './sql-type.ts'
import type { TypeSyntax } from './type-syntax.ts'
import type { Value } from './value.ts'

/** An implicit cast applies anywhere, an assignment cast when storing into a column, an explicit one only in CAST. */
export type CastContext = 'implicit' | 'assignment' | 'explicit'

export type CastContexts = Readonly<Partial<Record<TypeKind | `${TypeKind}[]`, CastContext>>>

/** A row of pg_type. */
export interface CatalogType {
  readonly name: string
  readonly oid: number
  /** 0 if there is no array of it. */
  readonly arrayOid: number
  /** As format_type() prints it, without modifiers. The default is `name`. */
  readonly sqlName?: string
  /** The bytes of a value in PostgreSQL. The default is -1, which means that they vary. */
  readonly length?: number
  /** The letter of typcategory. */
  readonly category: string
  readonly variant?: TypeVariant
  /** The cluster version that adds it, if that is later than 17. A user's type may already have its name. */
  readonly level?: number
}

type CommonEncoding = 'boolean' | 'integer' | 'double' | 'decimal' | 'uuid' | 'text' | 'bytes' | 'embedding'

/** The encodings of rows/row-codec.ts. `tagged` is that of value-codec.ts, which holds any value. */
export type RowEncoding = CommonEncoding | 'halves' | 'tagged'

/** The encodings of rows/key-codec.ts. `object` is the `key` of an object value. */
export type KeyEncoding = CommonEncoding | 'interval' | 'numeric' | 'list' | 'object'

/** The column types of parquet/writer/columns.ts. */
export type ParquetForm =
  Exclude<CommonEncoding, 'integer'> | ('int16' | 'int32' | 'int64' | 'float' | 'date' | 'time' | 'timestamp')

/** For each character, byte or number of a value. */
export interface LengthSurcharge {
  /** Units of the cost meter. */
  readonly cost: number
  /** Memory that the function uses while it runs. */
  readonly bytes: number
}

/** Q8: the work on a long value that is slower than on text. It also applies inside arrays and records. */
export interface TypeSurcharges {
  /** For each character that is cast to the type. */
  readonly read?: LengthSurcharge
  /** For turning a value into text or JSON. */
  readonly print?: LengthSurcharge
  readonly compare?: LengthSurcharge
}

/** The part of a descriptor that arrays and records have too. Their other forms are built from those of their parts. */
export interface TypeTraits {
  /** Its number in type-codec.ts, which must never change. */
  readonly number: number
  /** Its names in PostgreSQL: its own and those of its variants. */
  readonly catalog: readonly CatalogType[]
  /**
   * The extension in whose schema its names exist. Its OIDs are the same in every database, so that it needs no schema
   * to be described. No release of PostgreSQL uses those from 8000 to 9999.
   */
  readonly extension?: string
  /** Only for the types that `classic` can create: KalamDB's name in results, and the names in statements. */
  readonly classic?: { readonly dataType: string; readonly names: readonly string[] }
  readonly row: RowEncoding
  readonly key: KeyEncoding
  /** Its keys are only good for equality, so it cannot be in a primary key or a B-tree index. */
  readonly hasUnorderedKeys?: true
  /** Equal values may print differently, and keys lose the difference. A tombstone then keeps the value as written. */
  readonly hasLossyKeys?: true
  /**
   * What PostgreSQL has for other types but not for this one. Each implies those after it. A type without ordering
   * operators, such as `<`, can still be sorted.
   */
  readonly lacks?: 'comparisons' | 'ordering operators' | 'min and max'
  readonly surcharges?: TypeSurcharges
  /** The name of its default class for B-trees and hash indexes, unless catalogs/operator-classes.ts lists it. */
  readonly operatorClass?: string
  /** Its values vary in length, and their cost grows with it. */
  readonly isLong?: true
  /** Its category prefers it when a call or a common type is resolved. */
  readonly isPreferred?: true
  /** The letter of pg_type.typstorage, if its values vary in length and it is not `x`. */
  readonly storage?: string
  /** The letter of pg_type.typalign, unless it follows from the length. */
  readonly alignment?: string
  /** The default is its text form. */
  readonly parquet?: ParquetForm
  /** The casts to and from other kinds, except those among numbers and those through the text form. */
  readonly castsTo?: CastContexts
  readonly castsFrom?: CastContexts
}

/** No method is given NULL. Those that read throw SqlFailure for bad input. */
export interface TypeDescriptor<V = NonNullable<Value>, T extends SqlType = SqlType> extends TypeTraits {
  /** Only if it has a value class. */
  readonly object?: {
    readonly tag: number
    /** The reverse of write(). The result must not share the reader's memory. */
    read(reader: ByteReader): ObjectValue
    /** A value that has this key. A primary key requires it, because a deleted row leaves only its key. */
    ofKey?(key: string): ObjectValue
  }
  /** PostgreSQL's output function. */
  text(value: V, type: T, timeZone: string, style?: IntervalStyle): string
  /** PostgreSQL's input function. It need not apply the modifiers. */
  readText(text: string, type: T, timeZone: string, settings?: InputSettings): V
  /** The binary form, unless that is the text form in UTF-8. */
  binary?(value: V, type: T): Buffer
  /** Returns null if the bytes are malformed. The result must not share their memory. */
  readBinary?(bytes: Buffer, type: T, settings?: InputSettings): V | null
  /** The result of a cast to a string type, unless that is the text form. */
  castText?(value: V): string
  /** The result of a cast to TEXT in `classic`, unless that is the text form. */
  classicText?(value: V): string
  /** Its cell in results and topics, unless that is the text form as a JSON string. */
  json?(value: V, type: T, dialect?: Dialect): string
  /** Validates the parameters of a type name, and returns its modifiers. Without it, the type takes none. */
  modifiers?(syntax: TypeSyntax, name: string): readonly number[]
  /** Makes a value fit the modifiers of `type`, which has some. */
  fit?(value: V, type: T, isExplicit: boolean): V
  /** Performs the casts of `castsTo` and `castsFrom`, unless postgres/cast-value.ts does. fit() follows it. */
  cast?(value: NonNullable<Value>, from: SqlType, to: SqlType, settings: TextSettings): Value
}
