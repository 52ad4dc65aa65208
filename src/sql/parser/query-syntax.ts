/**
 * Syntax tree (AST) of expressions, queries and writes. Statements that differ only in literals share one tree, so the
 * tree can serve as the key of their plan. `at` is a token number in the text of the request (source-position.ts maps
 * it to a line and column). Quoted names keep their case; others are folded to lower case.
 */

import type { QualifiedName } from '../names/object-name.ts'
import type { SourceColumn, ViewSource } from '../schema/objects.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { TypeSyntax } from '../types/type-syntax.ts'

export interface Name {
  readonly text: string
  readonly at: number
}

/** A literal value in the text. */
export type Literal =
  | { readonly kind: 'null' }
  | { readonly kind: 'boolean'; readonly value: boolean }
  /** Digits as written, without a sign: an integer, or with a point or exponent. */
  | { readonly kind: 'integer' | 'number'; readonly text: string }
  /** `isPadded` is set for N'…' with trailing spaces. In PostgreSQL it is a `character`, so those are padding. */
  | { readonly kind: 'text'; readonly text: string; readonly isPadded?: boolean }
  | { readonly kind: 'bytes'; readonly value: Buffer }

export interface Positioned {
  readonly at: number
}

/** What a name means if both a column and a variable have it. */
export type VariableConflict = 'error' | 'column' | 'variable'

export type ExpressionSyntax = Positioned &
  /** The value is at `index` in the statement's literals. */
  (
    | { readonly kind: 'literal'; readonly index: number }
    /** $1 is 1. It may stand for a variable of a routine. */
    | {
        readonly kind: 'parameter'
        readonly number: number
        /** It is written as $1 in the body of a routine. */
        readonly isArgument?: boolean
        readonly variable?: {
          readonly table: string
          readonly name: string
          readonly conflict: VariableConflict
        }
      }
    /** `isQuoted` hints that a string may have been meant. */
    | (ColumnQualifier & {
        readonly kind: 'column'
        readonly name: string
        readonly isQuoted: boolean
        /** The parameter that has the qualifier's name but no such field, so that p.f can mean f(p). */
        readonly rowParameter?: ExpressionSyntax
      })
    /** ORDER BY 2, GROUP BY 2: a one-based position in the select list. */
    | { readonly kind: 'ordinal'; readonly number: number; readonly hasCollate?: boolean }
    /** A lower-case word that is part of the statement's shape, such as the field of EXTRACT. */
    | { readonly kind: 'symbol'; readonly text: string }
    /** The * of a select list or of COUNT(*). */
    | (ColumnQualifier & { readonly kind: 'star' })
    | { readonly kind: 'unary'; readonly operator: string; readonly operand: ExpressionSyntax }
    /**
     * 'and', 'or', '=', '<>', '<', '<=', '>', '>=', '+', '-', '*', '/', '%', '^', '||', '->', '->>', '?', '@>', '~' …
     */
    | {
        readonly kind: 'binary'
        /** That of OPERATOR(schema.symbol). */
        readonly schema?: string
        readonly operator: string
        readonly left: ExpressionSyntax
        readonly right: ExpressionSyntax
      }
    | {
        readonly kind: 'between'
        readonly operand: ExpressionSyntax
        readonly low: ExpressionSyntax
        readonly high: ExpressionSyntax
        /** BETWEEN SYMMETRIC: the bounds may be in either order. */
        readonly isSymmetric: boolean
        readonly isNegated: boolean
      }
    | {
        readonly kind: 'in'
        readonly operand: ExpressionSyntax
        readonly items: readonly ExpressionSyntax[] | QuerySyntax
        readonly isNegated: boolean
      }
    | {
        readonly kind: 'like'
        readonly operand: ExpressionSyntax
        readonly pattern: ExpressionSyntax
        readonly escape: ExpressionSyntax | null
        readonly operator: 'like' | 'ilike' | 'similar'
        readonly isNegated: boolean
      }
    | {
        readonly kind: 'is'
        readonly operand: ExpressionSyntax
        readonly what: 'null' | 'true' | 'false' | 'unknown'
        readonly isNegated: boolean
      }
    | {
        readonly kind: 'distinct'
        readonly left: ExpressionSyntax
        readonly right: ExpressionSyntax
        readonly isNegated: boolean
      }
    | {
        readonly kind: 'case'
        readonly operand: ExpressionSyntax | null
        readonly branches: readonly { readonly when: ExpressionSyntax; readonly then: ExpressionSyntax }[]
        readonly otherwise: ExpressionSyntax | null
      }
    /** TRY_CAST gives NULL where CAST fails. DATE '2026-01-02' and x::INT are casts. */
    | {
        readonly kind: 'cast'
        readonly operand: ExpressionSyntax
        readonly type: TypeSyntax
        readonly isTry: boolean
      }
    | { readonly kind: 'collate'; readonly operand: ExpressionSyntax; readonly collation: QualifiedName }
    /** INTERVAL '1 hour', INTERVAL '1' HOUR, INTERVAL 5 DAY. `unit` is '' if the string contains the unit. */
    | {
        readonly kind: 'interval'
        readonly text: string
        readonly unit: string
        readonly parameters: readonly number[]
      }
    /**
     * A call, with the name in lower case. EXTRACT(YEAR FROM x) becomes extract('year', x), POSITION(a IN b) becomes
     * position(a, b), and SUBSTRING and TRIM get positional arguments. CURRENT_TIMESTAMP and similar keywords are calls
     * without arguments.
     */
    | {
        readonly kind: 'call'
        readonly name: string
        readonly args: readonly ExpressionSyntax[]
        /** '' stands for the search path. It is absent if only a built-in function can be meant. */
        readonly schema?: string
        /** Those of the last arguments, which are written as name => value. */
        readonly argumentNames?: readonly string[]
        /** The last argument follows VARIADIC. */
        readonly isVariadic?: boolean
        readonly isProcedure?: boolean
        /** In stored text: the OID of the routine that it calls, or 0 for a built-in function. */
        readonly routine?: number
        readonly isDistinct: boolean
        readonly order: readonly OrderSyntax[]
        /** Whether `order` came from WITHIN GROUP (…). */
        readonly isWithinGroup: boolean
        readonly filter: ExpressionSyntax | null
        readonly window: WindowSyntax | null
        /** It is absent from a call without keywords, which can also mean a routine. */
        readonly json?: JsonClauses
      }
    | {
        readonly kind: 'array' | 'row'
        readonly items: readonly ExpressionSyntax[]
        /** In stored syntax: for each field of its type, the index in the expanded items, or -1. */
        readonly positions?: readonly number[]
        /** In stored syntax: the name of the subquery whose whole row it stands for. */
        readonly alias?: string
      }
    /** a[i] and a[i:j]. In SET a[i] = v, `assigned` is v, and the expression is the changed array. */
    | {
        readonly kind: 'subscript'
        readonly operand: ExpressionSyntax
        readonly subscripts: readonly SubscriptSyntax[]
        readonly assigned: ExpressionSyntax | null
        /** In SET a[i].f[j] = v, what follows the first subscripts, of which there may then be none. */
        readonly path?: readonly FieldStep[]
        /** In PL/pgSQL, a value that has no assignment cast is converted through its text. */
        readonly convertsThroughText?: boolean
      }
    /**
     * The operand of that subscript: the column's value before the write, which is NULL in an INSERT. The binder adds
     * `typeOf` in the query of an INSERT, because that may be planned by itself.
     */
    | { readonly kind: 'assigned column'; readonly typeOf?: () => SqlType }
    /** (x).f, or (x).* if `name` is null. */
    | {
        readonly kind: 'field'
        readonly operand: ExpressionSyntax
        readonly name: string | null
        /** In stored text: the fields that it meant when it was written. */
        readonly selected?: readonly SourceColumn[]
      }
    /** EXISTS (SELECT …), (SELECT …) and ARRAY (SELECT …). */
    | { readonly kind: 'exists' | 'subquery' | 'array query'; readonly query: QuerySyntax }
    /** x = ANY (…), x < ALL (…). */
    | {
        readonly kind: 'quantified'
        readonly schema?: string
        readonly operator: string
        readonly left: ExpressionSyntax
        readonly quantifier: 'any' | 'all'
        readonly right: ExpressionSyntax | QuerySyntax
        /** It was written as a long IN list. */
        readonly isList?: boolean
      }
    /** DEFAULT in a SET list or in VALUES. */
    | { readonly kind: 'default' }
  )

/** The clauses of an SQL/JSON function or of IS JSON. The arguments of JSON_OBJECT are keys and values in turn. */
export interface JsonClauses {
  /** That of RETURNING, or of a column of JSON_TABLE. */
  readonly type?: TypeSyntax
  /** FORMAT JSON follows that type. */
  readonly isFormatted?: boolean
  /** The indexes of the arguments that FORMAT JSON follows. */
  readonly formatted?: readonly number[]
  /** JSON_ARRAY(SELECT …). Its argument is ARRAY(SELECT …). */
  readonly isQuery?: boolean
  readonly onNull?: 'null' | 'absent'
  readonly hasUniqueKeys?: boolean
  /** What IS JSON asks for. */
  readonly item?: 'object' | 'array' | 'scalar'
  /** The names of the last arguments, which follow PASSING. */
  readonly passing?: readonly string[]
  readonly wrapper?: 'none' | 'conditional' | 'unconditional'
  readonly quotes?: 'keep' | 'omit'
  readonly onEmpty?: JsonBehavior
  readonly onError?: JsonBehavior
  /** The name after a path of JSON_TABLE. */
  readonly pathName?: Name
  readonly tableColumns?: readonly JsonTableColumn[]
}

export type JsonBehavior = Positioned &
  (
    | { readonly action: 'error' | 'null' | 'true' | 'false' | 'unknown' | 'empty array' | 'empty object' }
    | { readonly action: 'default'; readonly value: ExpressionSyntax }
  )

export type JsonTableColumn =
  | { readonly form: 'ordinality'; readonly name: Name }
  | {
      readonly form: 'value' | 'exists'
      readonly name: Name
      readonly path: string
      readonly json: JsonClauses
    }
  | { readonly form: 'nested'; readonly path: string; readonly json: JsonClauses }

/** Only a slice may lack `from`, and only a slice may have `to`. */
export interface FieldStep {
  readonly field: Name
  readonly subscripts: readonly SubscriptSyntax[]
}

export interface SubscriptSyntax {
  readonly from: ExpressionSyntax | null
  readonly to: ExpressionSyntax | null
  readonly isSlice: boolean
}

export interface WindowSyntax {
  /** The named window that this one refers to or extends; '' if there is none. */
  readonly name: string
  readonly partition: readonly ExpressionSyntax[]
  readonly order: readonly OrderSyntax[]
  readonly frame: WindowFrame<ExpressionSyntax> | null
  /** Whether this is OVER name, which uses the named window as it is. OVER (name) extends it. */
  readonly isReference: boolean
  readonly at: number
}

/** ROWS BETWEEN start AND end EXCLUDE …, with offsets of the type `Offset`. */
export interface WindowFrame<Offset> {
  readonly unit: 'rows' | 'range' | 'groups'
  readonly start: FrameBound<Offset>
  readonly end: FrameBound<Offset>
  readonly exclude: 'no others' | 'current row' | 'group' | 'ties'
}

export interface FrameBound<Offset> {
  readonly side: 'preceding' | 'current row' | 'following'
  /** Null for UNBOUNDED and for CURRENT ROW. */
  readonly offset: Offset | null
}

export interface OrderSyntax {
  readonly expression: ExpressionSyntax
  readonly isDescending: boolean
  /** Null means PostgreSQL's default: NULLs last when ascending. */
  readonly nullsFirst: boolean | null
  /** USING ~<~ or ~>~. They order text by its bytes, whatever its collation. */
  readonly patternOperator?: string
}

export interface SelectItem {
  readonly expression: ExpressionSyntax
  /** '' when none is given. */
  readonly alias: string
}

export interface SourceCallSyntax {
  readonly call: Extract<ExpressionSyntax, { readonly kind: 'call' }>
  /** The column definition list, AS (a INT, b TEXT). */
  readonly definitions: readonly { readonly name: Name; readonly type: TypeSyntax }[]
}

export interface NamedTable {
  readonly table: QualifiedName
  readonly alias: string
  /** In stored text: the table as it was then. As a function, it is neither walked nor copied with the tree. */
  readonly stored?: () => ViewSource
  /** F12: set by REFRESH, and never by the parser. The view may be written, and in FROM it stands for its query. */
  readonly isRefresh?: true
}

/** `columns` are the column aliases of AS alias (a, b). */
export type SourceSyntax = Positioned &
  (
    | (NamedTable & { readonly kind: 'table'; readonly columns: readonly Name[] })
    | {
        readonly kind: 'query'
        readonly query: QuerySyntax
        readonly isLateral: boolean
        readonly alias: string
        readonly columns: readonly Name[]
      }
    /** A function is always lateral, with or without the keyword. */
    | {
        readonly kind: 'function'
        /** That of the first call. Only ROWS FROM (…) has several. */
        readonly name: string
        readonly calls: readonly SourceCallSyntax[]
        readonly isRowsFrom?: boolean
        readonly hasOrdinality: boolean
        /** In stored text: the fields that each call returned when the text was written. */
        readonly formerFields?: Readonly<Record<number, readonly SourceColumn[]>>
        readonly alias: string
        readonly columns: readonly Name[]
      }
    /** vector_search('namespace.table', 'column', vector, count). `source` reads that table. */
    | {
        readonly kind: 'vector search'
        readonly source: SourceSyntax
        readonly table: QualifiedName
        readonly column: Name
        readonly vector: ExpressionSyntax
        readonly count: ExpressionSyntax | null
        readonly alias: string
        readonly columns: readonly Name[]
      }
    | {
        readonly kind: 'join'
        readonly join: 'inner' | 'left' | 'right' | 'full' | 'cross'
        readonly left: SourceSyntax
        readonly right: SourceSyntax
        readonly on: ExpressionSyntax | null
        readonly using: readonly Name[]
        readonly isNatural: boolean
        readonly alias: string
        readonly columns: readonly Name[]
      }
  )

/** An element of GROUP BY. `keys` are indexes into `SelectSyntax.group`: one for a, two for (a, b), none for (). */
export type GroupingElement =
  | { readonly kind: 'keys'; readonly keys: readonly number[] }
  | { readonly kind: 'rollup' | 'cube'; readonly items: readonly (readonly number[])[] }
  | { readonly kind: 'sets'; readonly elements: readonly GroupingElement[] }

export interface GroupingSetsSyntax extends Positioned {
  readonly elements: readonly GroupingElement[]
  /** GROUP BY DISTINCT removes duplicate grouping sets. */
  readonly isDistinct: boolean
}

export interface SelectSyntax extends Positioned {
  readonly kind: 'select'
  /** An array holds the expressions of DISTINCT ON (…). */
  readonly distinct: 'all' | 'distinct' | readonly ExpressionSyntax[]
  readonly items: readonly SelectItem[]
  /** SELECT … INTO table. It is left in the tree only where it is not allowed. */
  readonly into?: QualifiedName | undefined
  /** Null without FROM; FROM a, b is a cross join. */
  readonly from: SourceSyntax | null
  readonly where: ExpressionSyntax | null
  /** All expressions of GROUP BY in the order written, including those inside ROLLUP, CUBE and GROUPING SETS. */
  readonly group: readonly ExpressionSyntax[]
  /** Null unless GROUP BY contains ROLLUP, CUBE, GROUPING SETS or (). */
  readonly groupingSets: GroupingSetsSyntax | null
  readonly having: ExpressionSyntax | null
  /** WINDOW name AS (…). */
  readonly windows: readonly { readonly name: string; readonly window: WindowSyntax }[]
}

export type QueryBody =
  | SelectSyntax
  | (Positioned & { readonly kind: 'values'; readonly rows: readonly (readonly ExpressionSyntax[])[] })
  | (Positioned & {
      readonly kind: 'set'
      readonly operator: 'union' | 'intersect' | 'except'
      readonly isAll: boolean
      readonly left: QueryBody
      readonly right: QueryBody
    })

/** What precedes a column name or a star. `table` is '' if nothing does. */
export interface ColumnQualifier {
  readonly namespace?: string
  readonly table: string
}

export interface CommonTableSyntax {
  readonly name: Name
  readonly columns: readonly Name[]
  readonly query: QuerySyntax | WriteSyntax
  /** AS [NOT] MATERIALIZED; null if neither is written. */
  readonly isMaterialized: boolean | null
}

export interface WithClause {
  readonly with: readonly CommonTableSyntax[]
  readonly isRecursive: boolean
}

/** If several clauses apply to a table, the later item of each of these lists wins. */
export const LOCK_STRENGTHS = ['key share', 'share', 'no key update', 'update'] as const
export const LOCK_WAITS = ['wait', 'skip locked', 'nowait'] as const

/** FOR UPDATE OF a, b NOWAIT */
export interface LockingSyntax extends Positioned {
  readonly kind: 'locking'
  readonly strength: (typeof LOCK_STRENGTHS)[number]
  /** Empty means all. */
  readonly tables: readonly Name[]
  readonly wait: (typeof LOCK_WAITS)[number]
}

export interface QuerySyntax extends Positioned, WithClause {
  readonly kind: 'query'
  readonly locking?: readonly LockingSyntax[]
  readonly body: QueryBody
  readonly order: readonly OrderSyntax[]
  readonly limit: ExpressionSyntax | null
  /** FETCH FIRST … WITH TIES. If it is set, `order` is not empty and `limit` is not null. */
  readonly withTies: boolean
  /** `*` leaves out _seq and _deleted. The planner of INSERT … SELECT sets it. */
  readonly omitsSystemColumns?: boolean
  /** It is a whole statement, so no other query or write reads its rows. */
  readonly isStatement?: boolean
  readonly offset: ExpressionSyntax | null
}

export type WriteSyntax = InsertSyntax | UpdateSyntax | DeleteSyntax | MergeSyntax

export interface Assignment {
  readonly column: Name
  readonly value: ExpressionSyntax
  /** In SET (a, b) = (SELECT …) or ROW(t.*), all columns share that as their value, and each gets this field of it. */
  readonly field?: number
}

export interface ReturningClause {
  readonly returning: readonly SelectItem[]
  /** RETURNING WITH (OLD AS o, NEW AS n) */
  readonly versionNames?: { readonly old?: Name; readonly new?: Name }
}

export interface InsertSyntax extends Positioned, WithClause, NamedTable, ReturningClause {
  readonly kind: 'insert'
  /** Empty means all columns, in table order. */
  readonly columns: readonly Name[]
  /** 'default' stands for DEFAULT VALUES. */
  readonly source: QuerySyntax | 'default'
  /** Set if `source` assigns the columns of its subquery to subscripts: how many columns that must have. */
  readonly targetCount?: number
  /** OVERRIDING SYSTEM VALUE */
  readonly isOverriding: boolean
  readonly conflict: ConflictSyntax | null
}

export interface ConflictSyntax extends Positioned {
  /** Empty means any conflict, unless `constraint` is named. */
  readonly columns: readonly Name[]
  /** The keys that are not plain columns, and the condition that lets partial indexes match. */
  readonly expressions: readonly ExpressionSyntax[]
  readonly indexWhere: ExpressionSyntax | null
  readonly constraint: string
  /** In stored text: the id of that constraint's index. */
  readonly arbiter?: number
  /** Null for DO NOTHING. */
  readonly assignments: readonly Assignment[] | null
  readonly where: ExpressionSyntax | null
}

export interface UpdateSyntax extends Positioned, WithClause, NamedTable, ReturningClause {
  readonly kind: 'update'
  readonly assignments: readonly Assignment[]
  readonly from: SourceSyntax | null
  readonly where: ExpressionSyntax | null
}

export interface DeleteSyntax extends Positioned, WithClause, NamedTable, ReturningClause {
  readonly kind: 'delete'
  readonly using: SourceSyntax | null
  readonly where: ExpressionSyntax | null
}

export interface MergeSyntax extends Positioned, WithClause, NamedTable, ReturningClause {
  readonly kind: 'merge'
  readonly source: SourceSyntax
  readonly on: ExpressionSyntax
  readonly clauses: readonly MergeClauseSyntax[]
}

export interface MergeClauseSyntax extends Positioned {
  /** It applies to a row of the target. With `lacksSource`, it is WHEN NOT MATCHED BY SOURCE. */
  readonly isMatched: boolean
  readonly lacksSource: boolean
  readonly condition: ExpressionSyntax | null
  /** Null for DO NOTHING. */
  readonly action: MergeAction | null
}

export type MergeAction =
  /** Its source is one row of VALUES. */
  | ({ readonly verb: 'insert' } & Pick<InsertSyntax, 'columns' | 'source' | 'isOverriding'>)
  | { readonly verb: 'update'; readonly assignments: readonly Assignment[] }
  | { readonly verb: 'delete' }
