/** Syntax tree of the statements about views, databases, comments and owners. */

import type { QualifiedName } from '../names/object-name.ts'
import type { Name, Positioned, QuerySyntax } from './query-syntax.ts'
import type { RoleName } from './role-syntax.ts'
import type { RoutineName } from './routine-syntax.ts'

/** The object of COMMENT ON or OWNER TO. For a column, constraint, trigger or policy, `name` is that of its table. */
export type ObjectName =
  | RoutineName
  | { readonly kind: 'search config'; readonly name: QualifiedName }
  | { readonly kind: 'collation'; readonly name: QualifiedName }
  | {
      readonly kind: 'table' | 'view' | 'materialized view' | 'index' | 'sequence' | 'type' | 'domain'
      readonly name: QualifiedName
    }
  | {
      readonly kind: 'column' | 'constraint' | 'domain constraint' | 'trigger' | 'policy'
      readonly name: QualifiedName
      readonly part: Name
    }
  | { readonly kind: 'schema' | 'database' | 'extension' | 'publication'; readonly name: Name }

/** An option of a table, namespace or storage: its name in lower case, and its value as text. */
export interface OptionSyntax extends Positioned {
  readonly name: string
  readonly value: string
}

/** What views and materialized views have in common. */
export interface ViewSyntax extends Positioned {
  readonly view: QualifiedName
  readonly columns: readonly Name[]
  readonly query: QuerySyntax
  /** The text of `query`, and the number of its first token. */
  readonly text: string
  readonly textAt: number
}

export interface CreateViewSyntax extends ViewSyntax {
  readonly kind: 'create view'
  readonly isReplace: boolean
  /** WITH CHECK OPTION is the option check_option. */
  readonly options: readonly OptionSyntax[]
}

export type ViewChange =
  | { readonly kind: 'rename' | 'set schema'; readonly to: Name }
  | { readonly kind: 'rename column'; readonly column: Name; readonly to: Name }

export type NameStatementSyntax = Positioned &
  (
    | CreateViewSyntax
    | {
        readonly kind: 'alter view'
        readonly view: QualifiedName
        readonly ifExists: boolean
        readonly change: ViewChange
      }
    | {
        readonly kind: 'drop view'
        readonly views: readonly QualifiedName[]
        readonly ifExists: boolean
        readonly isCascade: boolean
        /** RESTRICT was written, rather than implied. */
        readonly isRestrict: boolean
      }
    | {
        readonly kind: 'create database'
        readonly name: Name
        /** LOCALE, LC_COLLATE and the like, by their names in lower case. */
        readonly locale: Readonly<Record<string, string>>
        readonly template: Name | null
        readonly owner?: RoleName
      }
    | {
        readonly kind: 'database locale'
        readonly name: Name
        readonly locale: Readonly<Record<string, string>>
      }
    | {
        readonly kind: 'drop database'
        readonly name: Name
        readonly ifExists: boolean
        readonly isForced: boolean
      }
    | { readonly kind: 'alter schema'; readonly name: Name; readonly to: Name }
    /** An empty text removes the comment. */
    | { readonly kind: 'comment'; readonly target: ObjectName; readonly text: string }
    | {
        readonly kind: 'owner'
        readonly target: ObjectName
        readonly ifExists: boolean
        readonly to: RoleName
      }
    /** The name is qualified with the schema of WITH SCHEMA. */
    | { readonly kind: 'create extension'; readonly name: QualifiedName; readonly ifNotExists: boolean }
    /** Without a schema it is UPDATE, which has no effect: an extension has only one version. */
    | { readonly kind: 'alter extension'; readonly name: Name; readonly schema: Name | null }
    | {
        readonly kind: 'drop extension'
        readonly names: readonly Name[]
        readonly ifExists: boolean
        readonly isCascade: boolean
      }
  )
