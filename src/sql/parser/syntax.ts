/**
 * Syntax tree (AST) of statements. It includes unsupported statements, so that errors can name them. See
 * query-syntax.ts for `at`, names and literals.
 */

import type { QualifiedName } from '../names/object-name.ts'
import type {
  ColumnTuning,
  KeyTiming,
  TableTuning,
  TriggerEvent,
  TriggerMode,
  VectorMetric,
} from '../schema/definition-parts.ts'
import type { IndexMethod } from '../schema/index-keys.ts'
import type { PolicyCommand, RowSecurity } from '../schema/policies.ts'
import type { TypeSyntax } from '../types/type-syntax.ts'
import type { ClusterAction } from './cluster-syntax.ts'
import type { CollationSyntax } from './collation-syntax.ts'
import type { ConsumerSyntax } from './consumers.ts'
import type { ReferenceSyntax, SetConstraintsSyntax } from './foreign-keys.ts'
import type { NameStatementSyntax, OptionSyntax, ViewSyntax } from './name-syntax.ts'
import type { ObjectStatementSyntax, SequenceOptions, TypeNameChange } from './object-syntax.ts'
import type { PublicationSyntax } from './publication-syntax.ts'
import type {
  ExpressionSyntax,
  Literal,
  Name,
  OrderSyntax,
  Positioned,
  QuerySyntax,
  WriteSyntax,
} from './query-syntax.ts'
import type { RoleName, RoleStatementSyntax } from './role-syntax.ts'
import type { RoutineStatementSyntax } from './routine-syntax.ts'
import type { SearchConfigSyntax } from './search-config-syntax.ts'
import type { SessionAction, SettingChange } from './session-syntax.ts'

/** An expression that a definition keeps, with its source text. */
export interface WrittenExpression {
  readonly expression: ExpressionSyntax
  readonly text: string
}

export interface IndexKeySyntax extends OrderSyntax, WrittenExpression {
  readonly operatorClass?: QualifiedName
  readonly collation?: QualifiedName
}

export type { OptionSyntax }

export interface TopicSourceName {
  readonly table: QualifiedName
  readonly op: 'insert' | 'update' | 'delete'
}

export type TopicChange =
  | (TopicSourceName & {
      readonly kind: 'add source'
      readonly filter: WrittenExpression | null
      readonly options: readonly OptionSyntax[]
    })
  | (TopicSourceName & { readonly kind: 'drop source' })
  | { readonly kind: 'set retention'; readonly options: readonly OptionSyntax[] }
  | { readonly kind: 'clear retention' }

export type TopicStatementSyntax = { readonly name: QualifiedName; readonly at: number } & (
  | {
      readonly kind: 'create topic'
      readonly ifNotExists: boolean
      readonly partitions: number
      readonly options: readonly OptionSyntax[]
    }
  | { readonly kind: 'alter topic'; readonly change: TopicChange }
  | { readonly kind: 'clear topic' }
  | { readonly kind: 'drop topic'; readonly ifExists: boolean }
)

export interface ColumnSyntax extends Positioned {
  readonly name: Name
  readonly type: TypeSyntax
  /** Null if unspecified. */
  readonly isNullable: boolean | null
  readonly default: ExpressionSyntax | null
  readonly defaultText: string
  readonly isPrimaryKey: boolean
  /** The name that CONSTRAINT gives to the primary key; otherwise ''. */
  readonly primaryKeyName: string
  readonly primaryKeyParameters?: readonly OptionSyntax[]
  readonly tuning?: ColumnTuning
  readonly uniqueKeys: readonly ConstraintSyntax[]
  /** The options of GENERATED … AS IDENTITY; null for other columns. */
  readonly identity: SequenceOptions | null
  /** GENERATED ALWAYS AS (…). */
  readonly computed: WrittenExpression | null
  /** STORED does not follow that. */
  readonly isVirtual?: boolean
  /** AUTO_INCREMENT, SERIAL, GENERATED … AS IDENTITY. */
  readonly isGenerated: boolean
  /** GENERATED ALWAYS: the column accepts no explicit values. */
  readonly isAlwaysGenerated: boolean
  /** CHECK and REFERENCES. */
  readonly checks: readonly ConstraintSyntax[]
}

export type ConstraintSyntax = Positioned & { readonly name: string } & (
    | {
        readonly kind: 'primary key' | 'unique'
        readonly columns: readonly Name[]
        readonly included?: readonly Name[]
        readonly parameters?: readonly OptionSyntax[] | undefined
        /** USING INDEX, in which case `columns` is empty. */
        readonly index?: Name
        /** Only a unique constraint can have these two. */
        readonly timing?: KeyTiming | undefined
        readonly isNullUnique?: boolean | undefined
      }
    | {
        readonly kind: 'exclusion'
        /** One for each key. */
        readonly operators: readonly string[]
        readonly method: IndexMethod
        readonly columns: readonly IndexKeySyntax[]
        readonly included: readonly Name[]
        readonly parameters: readonly OptionSyntax[]
        readonly where: WrittenExpression | null
        readonly timing?: KeyTiming | undefined
      }
    | {
        readonly kind: 'check'
        readonly condition: ExpressionSyntax
        readonly text: string
        readonly isNotValid?: boolean
      }
    | {
        readonly kind: 'foreign key'
        readonly columns: readonly Name[]
        readonly references: ReferenceSyntax
      }
  )

/** P26: an action of ALTER TABLE that only catalogs and dumps show. */
export type TuningSyntax =
  | { readonly kind: 'persistence'; readonly isUnlogged: boolean }
  | { readonly kind: 'cluster'; readonly index: Name | null }
  | {
      readonly kind: 'replica identity'
      readonly identity: TableTuning['replicaIdentity']
      readonly index: Name | null
    }
  | { readonly kind: 'column'; readonly column: Name; readonly tuning: ColumnTuning }
  | {
      readonly kind: 'column options'
      readonly column: Name
      readonly options: readonly OptionSyntax[]
      readonly isReset: boolean
    }

export interface CreateTableSyntax extends Positioned {
  readonly kind: 'create table'
  readonly table: QualifiedName
  /** The kind in CREATE SHARED TABLE; '' if it is left to the options. */
  readonly tableKind: '' | 'user' | 'shared' | 'stream'
  readonly ifNotExists: boolean
  readonly columns: readonly ColumnSyntax[]
  readonly constraints: readonly ConstraintSyntax[]
  /** The options of WITH (…) and of the legacy clauses: storage, flush_policy, ttl_seconds, access_level … */
  readonly options: readonly OptionSyntax[]
  /** For CREATE TABLE AS and SELECT INTO, whose `columns` are empty. */
  readonly contents?: TableContents
  readonly likes?: readonly LikeSyntax[]
  readonly partitionBy?: PartitionKeySyntax
  /** For PARTITION OF, whose own `columns` and `constraints` are empty. */
  readonly partitionOf?: PartitionOfSyntax
  /** The keys and indexes that LIKE copies, once it is expanded. They get new names. */
  readonly copiedKeys?: readonly ConstraintSyntax[]
  readonly indexes?: readonly Extract<StatementSyntax, { readonly kind: 'create index' }>[]
}

/** LIKE table [INCLUDING …] */
export interface LikeSyntax {
  readonly table: QualifiedName
  /** Words such as `defaults` and `indexes`. */
  readonly included: readonly string[]
  /** Its offsets in the text of the statement. */
  readonly start: number
  readonly end: number
}

export interface TableContents {
  readonly query: QuerySyntax
  /** They replace the names of the query's first columns. */
  readonly names: readonly Name[]
  /** False for WITH NO DATA. */
  readonly hasData: boolean
}

export interface CreateTriggerSyntax extends Positioned {
  readonly kind: 'create trigger'
  readonly isReplace: boolean
  /** The comments before EXECUTE, in which a dump names the author. */
  readonly marks: string
  readonly name: Name
  readonly table: QualifiedName
  readonly timing: 'before' | 'after' | 'instead'
  readonly level: 'row' | 'statement'
  readonly events: readonly TriggerEvent[]
  /** UPDATE OF. */
  readonly columns: readonly Name[]
  readonly condition: WrittenExpression | null
  readonly routine: QualifiedName
  readonly args: readonly string[]
  /** REFERENCING. */
  readonly oldTable?: string | undefined
  readonly newTable?: string | undefined
  /** Set for CREATE CONSTRAINT TRIGGER. */
  readonly constraintTiming?: KeyTiming | undefined
}

/** Each is null if it is not written. */
export interface PolicyClauses {
  readonly roles: readonly RoleName[] | null
  readonly using: (WrittenExpression & Positioned) | null
  readonly check: (WrittenExpression & Positioned) | null
}

export type PolicyStatementSyntax = Positioned & { readonly name: Name; readonly table: QualifiedName } & (
    | (PolicyClauses & {
        readonly kind: 'create policy'
        readonly command: PolicyCommand
        readonly isRestrictive: boolean
      })
    | (PolicyClauses & { readonly kind: 'alter policy'; readonly to: Name | null })
    | { readonly kind: 'drop policy'; readonly ifExists: boolean }
  )

export type TableChange = Positioned &
  (
    | { readonly kind: 'add column'; readonly column: ColumnSyntax; readonly ifNotExists: boolean }
    | {
        readonly kind: 'drop column'
        readonly column: Name
        readonly ifExists: boolean
        readonly isCascade: boolean
      }
    | { readonly kind: 'rename column'; readonly column: Name; readonly to: Name }
    | { readonly kind: 'rename table'; readonly to: Name }
    | { readonly kind: 'set schema'; readonly to: Name }
    /** MODIFY COLUMN c type [NOT NULL | NULL] and ALTER COLUMN c TYPE type. */
    | {
        readonly kind: 'column type'
        readonly column: Name
        readonly type: TypeSyntax
        readonly isNullable: boolean | null
        readonly using?: ExpressionSyntax
      }
    | { readonly kind: 'nullable'; readonly column: Name; readonly isNullable: boolean }
    /** A null value stands for DROP DEFAULT. */
    | {
        readonly kind: 'default'
        readonly column: Name
        readonly value: ExpressionSyntax | null
        readonly text: string
      }
    | { readonly kind: 'add constraint'; readonly constraint: ConstraintSyntax }
    | {
        readonly kind: 'drop constraint'
        readonly name: Name
        readonly ifExists: boolean
        readonly isCascade: boolean
      }
    | { readonly kind: 'validate constraint'; readonly name: Name }
    | { readonly kind: 'alter constraint'; readonly name: Name; readonly timing: KeyTiming }
    | { readonly kind: 'rename constraint'; readonly name: Name; readonly to: Name }
    /** ADD GENERATED … AS IDENTITY; and SET GENERATED, SET of a sequence option or RESTART. */
    | {
        readonly kind: 'add identity' | 'alter identity'
        readonly column: Name
        readonly isAlways: boolean | null
        readonly options: SequenceOptions
      }
    | {
        readonly kind: 'drop identity' | 'drop expression'
        readonly column: Name
        readonly ifExists: boolean
      }
    /** KalamDB's CREATE INDEX column USING metric. DROP INDEX column has no metric. */
    | { readonly kind: 'vector index'; readonly column: Name; readonly metric: VectorMetric | null }
    /** ENABLE and DISABLE TRIGGER. */
    | { readonly kind: 'trigger mode'; readonly target: Name | 'all' | 'user'; readonly mode: TriggerMode }
    | { readonly kind: 'row security'; readonly action: string; readonly flags: Partial<RowSecurity> }
    /** P26: storage options, and OWNER TO among other actions. */
    | { readonly kind: 'no effect'; readonly owner?: RoleName; readonly setting?: TuningSyntax }
    /** SET TBLPROPERTIES (…), SET ACCESS LEVEL …, SET (…). */
    | { readonly kind: 'options'; readonly options: readonly OptionSyntax[]; readonly isReset?: boolean }
  )

export interface UserChange extends Positioned {
  readonly kind: 'password' | 'role' | 'email' | 'restore' | 'provider' | 'lockout'
  /** '' for RESTORE, `on` or `off` for LOCKOUT, and JSON for a provider. */
  readonly value: string
}

/** A domain is declared like a column. */
export interface CreateDomainSyntax extends Positioned {
  readonly kind: 'create domain'
  readonly name: QualifiedName
  readonly declaration: ColumnSyntax
}

export type DomainChange =
  | TypeNameChange
  | { readonly kind: 'default'; readonly value: WrittenExpression | null }
  | { readonly kind: 'nullable'; readonly isNullable: boolean }
  | { readonly kind: 'add constraint'; readonly constraint: ConstraintSyntax }
  | { readonly kind: 'drop constraint'; readonly name: Name; readonly ifExists: boolean }
  | { readonly kind: 'validate constraint'; readonly name: Name }
  | { readonly kind: 'rename constraint'; readonly name: Name; readonly to: Name }

export type StatementSyntax = Positioned &
  (
    | { readonly kind: 'select'; readonly query: QuerySyntax }
    | WriteSyntax
    | RoleStatementSyntax
    /** EXECUTE AS USER 'alice' (…), and … AS USER 'alice'. `user` is the index of the name's literal. */
    | {
        readonly kind: 'execute as'
        readonly user: number
        readonly statement: Extract<StatementSyntax, { readonly kind: 'select' | WriteSyntax['kind'] }>
      }
    /** Only `postgres` records the modes. */
    | { readonly kind: 'begin'; readonly modes?: readonly SettingChange[] }
    | { readonly kind: 'commit' | 'rollback' }
    | SessionAction
    | SetConstraintsSyntax
    | CreateTableSyntax
    | ObjectStatementSyntax
    | PartitionStatementSyntax
    | CreateDomainSyntax
    | (Positioned & {
        readonly kind: 'alter domain'
        readonly name: QualifiedName
        readonly change: DomainChange
      })
    | NameStatementSyntax
    | RoutineStatementSyntax
    | TopicStatementSyntax
    | PolicyStatementSyntax
    | CreateTriggerSyntax
    | SearchConfigSyntax
    | CollationSyntax
    | PublicationSyntax
    | {
        readonly kind: 'alter trigger'
        readonly name: Name
        readonly table: QualifiedName
        /** Null for OWNER TO kvorum_service. */
        readonly to: Name | null
      }
    | {
        readonly kind: 'drop trigger'
        readonly name: Name
        readonly table: QualifiedName
        readonly ifExists: boolean
      }
    | {
        readonly kind: 'drop table'
        readonly isMaterialized?: true
        readonly tableKind: CreateTableSyntax['tableKind']
        readonly tables: readonly QualifiedName[]
        readonly ifExists: boolean
        readonly isCascade: boolean
      }
    | (ViewSyntax & {
        readonly kind: 'create materialized view'
        readonly ifNotExists: boolean
        readonly options: readonly OptionSyntax[]
        readonly hasData: boolean
      })
    | {
        readonly kind: 'refresh materialized view'
        readonly view: QualifiedName
        readonly isConcurrently: boolean
        readonly hasData: boolean
      }
    | {
        readonly kind: 'alter table'
        /** It was written as ALTER VIEW. */
        readonly isView?: true
        readonly isMaterialized?: true
        readonly table: QualifiedName
        readonly ifExists: boolean
        readonly changes: readonly TableChange[]
      }
    | {
        readonly kind: 'lock table'
        readonly tables: readonly QualifiedName[]
        /** `read` is the shared lock of a reader, and `single` one that only one transaction can have. */
        readonly mode: 'read' | 'shared' | 'single' | 'exclusive'
        readonly isNowait: boolean
      }
    | {
        readonly kind: 'truncate'
        readonly tables: readonly QualifiedName[]
        readonly restartsIdentity: boolean
        readonly isCascade: boolean
      }
    | {
        readonly kind: 'create index'
        readonly isConcurrent?: boolean
        /** If '', the name is derived from the column names. */
        readonly name: string
        readonly table: QualifiedName
        readonly columns: readonly IndexKeySyntax[]
        readonly included: readonly Name[]
        readonly where: WrittenExpression | null
        readonly method: IndexMethod
        readonly parameters?: readonly OptionSyntax[]
        readonly isUnique: boolean
        readonly isNullUnique?: boolean
        readonly ifNotExists: boolean
      }
    | {
        readonly kind: 'drop index'
        readonly isConcurrent?: boolean
        readonly indexes: readonly QualifiedName[]
        readonly ifExists: boolean
        readonly isCascade: boolean
      }
    | {
        readonly kind: 'create namespace'
        readonly owner?: RoleName
        readonly name: Name
        readonly ifNotExists: boolean
        readonly options: readonly OptionSyntax[]
      }
    | { readonly kind: 'alter namespace'; readonly name: Name; readonly options: readonly OptionSyntax[] }
    | {
        readonly kind: 'drop namespace'
        readonly name: Name
        /** Those after the first, which `postgres` allows. */
        readonly others?: readonly Name[]
        readonly ifExists: boolean
        readonly isCascade: boolean
      }
    | { readonly kind: 'use namespace'; readonly name: Name }
    | { readonly kind: 'describe'; readonly table: QualifiedName; readonly isHistory: boolean }
    /** 'tables', 'namespaces', 'storages', 'manifest', 'columns', 'stats', 'all', 'indexes', or a setting's name. */
    | {
        readonly kind: 'show'
        readonly what: string
        readonly table: QualifiedName | null
        readonly namespace: string
      }
    | { readonly kind: 'set'; readonly name: string; readonly value: string }
    | ({ readonly kind: 'explain'; readonly statement: StatementSyntax } & ExplainOptions)
    /** [STORAGE] FLUSH TABLE t. A null `table` flushes a namespace or everything. `isOld`: without STORAGE. */
    | {
        readonly kind: 'flush'
        readonly table: QualifiedName | null
        readonly namespace: string
        readonly isOld: boolean
      }
    /** STORAGE COMPACT. A null `table` compacts a namespace or everything. */
    | { readonly kind: 'compact'; readonly table: QualifiedName | null; readonly namespace: string }
    | { readonly kind: 'backup database'; readonly path: string }
    | {
        readonly kind: 'reindex'
        readonly target: 'index' | 'table'
        readonly name: QualifiedName
        readonly isConcurrent?: boolean
      }
    /** CHECK TABLE, or CHECK DATABASE if `table` is null. */
    | { readonly kind: 'check'; readonly table: QualifiedName | null }
    | { readonly kind: 'cluster'; readonly action: ClusterAction }
    | { readonly kind: 'check storage'; readonly storage: string; readonly isExtended: boolean }
    | {
        readonly kind: 'create storage' | 'alter storage'
        readonly name: Name
        readonly ifNotExists: boolean
        readonly options: readonly OptionSyntax[]
      }
    | { readonly kind: 'drop storage'; readonly name: Name; readonly ifExists: boolean }
    | ConsumerSyntax
    | { readonly kind: 'export user data' }
    | { readonly kind: 'show export' }
    | { readonly kind: 'kill job'; readonly job: string }
    | { readonly kind: 'kill live'; readonly query: string }
    /** SUBSCRIBE TO: `sql` is the equivalent SELECT. */
    | { readonly kind: 'subscribe'; readonly sql: string; readonly options: readonly OptionSyntax[] }
    | {
        readonly kind: 'create user'
        readonly name: Name
        readonly ifNotExists: boolean
        readonly changes: readonly UserChange[]
      }
    | { readonly kind: 'alter user'; readonly name: Name; readonly changes: readonly UserChange[] }
    | {
        readonly kind: 'drop user'
        readonly name: Name
        readonly ifExists: boolean
        /** PURGE: the user cannot be restored. */
        readonly isPurged: boolean
      }
    /** A recognized but unsupported statement. `what` names it, as in 'CREATE VIEW'; the rest is not parsed. */
    | { readonly kind: 'unsupported'; readonly what: string; readonly hint: string }
  )

/** One statement of a text. */
export interface ParsedStatement {
  /** Statements that differ only in literals share this object for as long as it is cached. */
  readonly statement: StatementSyntax
  /** Its own text, without the semicolon. */
  readonly text: string
  /** Every literal of its expressions, by `index`. */
  readonly literals: readonly Literal[]
  /** The highest $n; 0 when there are none. */
  readonly parameters: number
}

export interface ExplainOptions {
  readonly isAnalyze: boolean
  readonly format: 'text' | 'json'
  readonly showsCosts: boolean
  readonly showsSummary: boolean
}

export interface PartitionKeySyntax {
  readonly strategy: 'list' | 'range' | 'hash'
  readonly columns: readonly (Name & { readonly collation?: QualifiedName })[]
  readonly at: number
}

/** MINVALUE and MAXVALUE are parsed as columns. */
export type BoundSyntax = { readonly at: number } & (
  | { readonly kind: 'default' }
  | { readonly kind: 'hash'; readonly modulus: number; readonly remainder: number }
  | { readonly kind: 'list'; readonly values: readonly WrittenExpression[] }
  | {
      readonly kind: 'range'
      readonly from: readonly WrittenExpression[]
      readonly to: readonly WrittenExpression[]
    }
)

export interface PartitionOfSyntax {
  readonly parent: QualifiedName
  /** They have no types. */
  readonly columns: readonly ColumnSyntax[]
  readonly constraints: readonly ConstraintSyntax[]
  readonly bound: BoundSyntax
}

export type PartitionStatementSyntax = {
  readonly parent: QualifiedName
  readonly partition: QualifiedName
  readonly ifExists: boolean
  readonly at: number
} & (
  | { readonly kind: 'attach partition'; readonly bound: BoundSyntax }
  | { readonly kind: 'detach partition' }
  | { readonly kind: 'attach index' }
)
