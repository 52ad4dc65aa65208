/** The parts that the definitions of tables and of other schema objects have in common. */

import type { Expression } from '../expression/expression.ts'
import type { Collation, SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'

/** What a definition needs in order to stay valid. */
export interface Dependency {
  readonly oid: number
  /** The id of a column of that table, or 0 for the object as a whole. */
  readonly column: number
}

/** An expression in a definition, with the values that it refers to. */
export interface StoredExpression {
  readonly expression: Expression
  readonly values: readonly Value[]
  /** The expression as SQL text, for the catalogs. */
  readonly source?: string
  /** What the names in `source` meant when it was written (source-text.ts). From cluster version 13 on. */
  readonly references?: readonly SourceReference[]
  /** The sequences and enums that it refers to. */
  readonly dependsOn?: readonly Dependency[]
  /**
   * F15: only the gateway node evaluates it, from `source`. Then `expression` is a placeholder with the same type. Its
   * arguments are the columns that the text uses or, in a default, its calls of nextval(). From cluster version 17 on.
   */
  readonly gateway?: GatewayTraits
  /** The cluster version whose meaning its text has. It is absent if it was written before version 19. */
  readonly clusterVersion?: number | undefined
}

export interface GatewayTraits {
  /** F26: who wrote the text. */
  readonly author: number
  /** Its result can depend on more than its row. */
  readonly isMutable: boolean
  /**
   * F10: it is a condition on the elements or fields of its column. This has a position for each level, which is 0 for
   * an array. From cluster version 18 on.
   */
  readonly path?: readonly number[]
  /** D18: the default of its database, unless that sorts by bytes. */
  readonly collation?: Collation | undefined
}

/** A token that names a column, or names an enum or a sequence, or is a string with labels of an enum. */
export interface SourceReference {
  readonly at: number
  readonly column?: number
  readonly oid?: number
  /** F10: the token names the field with this id, of the type that `oid` defines. */
  readonly field?: number
  /** The type of the string, with only the labels that it contains. */
  readonly type?: SqlType
}

/** Indexes into these lists are stored, so their order must never change. */
export const KEY_ACTIONS = ['no action', 'restrict', 'cascade', 'set null', 'set default'] as const
/** `deferrable` is DEFERRABLE INITIALLY IMMEDIATE. */
export const KEY_TIMINGS = ['immediate', 'deferrable', 'deferred'] as const

export const VECTOR_METRICS = ['cosine', 'l2', 'dot'] as const

export type KeyAction = (typeof KEY_ACTIONS)[number]
export type KeyTiming = (typeof KEY_TIMINGS)[number]

/** What SET CONSTRAINTS needs of a foreign key, or of the index of a unique or exclusion constraint. */
export interface DeferrableConstraint {
  readonly oid?: number
  readonly timing: KeyTiming
}

export type VectorMetric = (typeof VECTOR_METRICS)[number]

/** F1: an expression that only the gateway node evaluates. It is bound again from its text. */
export type GatewayExpression = Required<Pick<StoredExpression, 'source' | 'references' | 'dependsOn'>>

/** Indexes into these lists are stored too. */
export const TRIGGER_EVENTS = ['insert', 'delete', 'update', 'truncate'] as const
/** No session is a replica, so `origin` and `always` fire, and the others do not. */
export const TRIGGER_MODES = ['origin', 'disabled', 'replica', 'always'] as const

export type TriggerEvent = (typeof TRIGGER_EVENTS)[number]
export type TriggerMode = (typeof TRIGGER_MODES)[number]

/** F19: how a GIN index turns a value into tokens. Positions are stored, and changed tokens need a new item. */
export const TOKEN_EXTRACTORS = [
  'scalar',
  'array',
  'jsonb',
  'jsonb path',
  'tsvector',
  'trigram',
  'range',
  'hstore',
  'ltree',
] as const
export type TokenExtractor = (typeof TOKEN_EXTRACTORS)[number]

/** F36: two rows conflict if the operator of each key holds between them. Positions are stored. */
export const EXCLUSION_OPERATORS = ['=', '<>', '&&', '-|-'] as const
export type ExclusionOperator = (typeof EXCLUSION_OPERATORS)[number]

export interface Partitioning {
  readonly strategy: 'list' | 'range' | 'hash'
  /** Column ids. */
  readonly columns: readonly number[]
  /** Increases whenever a partition is attached, detached or dropped. */
  readonly revision: number
  /** Its primary key was added with ONLY, and some partition has not attached its own yet. */
  readonly isKeyInvalid?: boolean
  /** D18: the order of the bounds in each column of a range key. Before cluster version 19 they were bytewise. */
  readonly orders?: readonly string[]
}

/** One column of a range bound. `value` is NULL for MINVALUE and MAXVALUE, and collated if its column has an order. */
export interface RangeLimit {
  readonly kind: 'minvalue' | 'value' | 'maxvalue'
  readonly value: Value
}

/** Only a list has `values`, and only a range has `from` and `to`. The others are empty. */
export interface PartitionBound {
  readonly kind: 'list' | 'range' | 'default' | 'hash'
  readonly values: readonly Value[]
  readonly from: readonly RangeLimit[]
  /** It is excluded. */
  readonly to: readonly RangeLimit[]
  /** Only a hash bound has these two, from cluster version 18 on. */
  readonly modulus?: number
  readonly remainder?: number
}

export interface PartitionLink {
  /** The OID of the partitioned table. */
  readonly parent: number
  readonly bound: PartitionBound
  /** Its primary key belongs to that of the parent. */
  readonly inheritsKey?: boolean
}

/** P26: settings that only catalogs, dumps and logical replication use. From cluster version 18 on. */
export interface TableTuning {
  /** `name=value` pairs. */
  readonly parameters?: readonly string[] | undefined
  readonly isUnlogged?: boolean | undefined
  readonly replicaIdentity?: 'full' | 'nothing' | 'index' | undefined
  readonly primaryKey?: IndexTuning | undefined
}

export interface IndexTuning {
  /** The `name=value` pairs of WITH. Cluster version 17 has them only with `declaredMethod`. */
  readonly storageParameters?: readonly string[] | undefined
  /** CLUSTER ON and REPLICA IDENTITY USING INDEX have named it. */
  readonly isClustered?: boolean | undefined
  readonly isReplicaIdentity?: boolean | undefined
}

export const COLUMN_STORAGES = ['plain', 'external', 'extended', 'main'] as const
export const COLUMN_COMPRESSIONS = ['pglz', 'lz4'] as const

export interface ColumnTuning {
  readonly parameters?: readonly string[] | undefined
  readonly statistics?: number | undefined
  readonly storage?: (typeof COLUMN_STORAGES)[number] | undefined
  readonly compression?: (typeof COLUMN_COMPRESSIONS)[number] | undefined
}

/** F1. Replicas store it, and only the gateway node fires it. From cluster version 17 on. */
export interface TriggerDefinition {
  /** If it is absent from a change of a table, it is assigned at apply. */
  readonly oid?: number
  readonly comment?: string
  /** Unique in its table. */
  readonly name: string
  /** Only a view has `instead`, from cluster version 18 on. */
  readonly timing: 'before' | 'after' | 'instead'
  readonly level: 'row' | 'statement'
  /** In the order of TRIGGER_EVENTS. */
  readonly events: readonly TriggerEvent[]
  /** The column ids of UPDATE OF. If empty, every update fires it. */
  readonly columns: readonly number[]
  /** WHEN. */
  readonly condition?: GatewayExpression | undefined
  /** The OID of its function. */
  readonly routine: number
  readonly args: readonly string[]
  readonly mode: TriggerMode
  /** F26: who created it. */
  readonly author: number
  /** F40: the names of its transition tables. These and the following fields exist from cluster version 18 on. */
  readonly oldTable?: string | undefined
  readonly newTable?: string | undefined
  /** Set for a constraint trigger, whose constraint has its name and its OID. */
  readonly constraintTiming?: KeyTiming | undefined
  /** It is a partition's copy of the row trigger that has this name in the parent. */
  readonly isInherited?: boolean
}

/** As SQL writes them. */
export const TRIGGER_TIMINGS = { before: 'BEFORE', after: 'AFTER', instead: 'INSTEAD OF' } as const
