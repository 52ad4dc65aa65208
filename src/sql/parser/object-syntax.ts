/** Syntax tree of the statements about sequences, types and index names, which the `postgres` dialect adds. */

import type { QualifiedName } from '../names/object-name.ts'
import type { TypeSyntax } from '../types/type-syntax.ts'
import type { Name, Positioned } from './query-syntax.ts'

/** An option that the statement omits is absent. */
export interface SequenceOptions {
  readonly type?: TypeSyntax
  readonly increment?: bigint
  /** Null for NO MINVALUE and NO MAXVALUE. */
  readonly min?: bigint | null
  readonly max?: bigint | null
  readonly start?: bigint
  /** Null for RESTART without a value. */
  readonly restart?: bigint | null
  readonly cache?: bigint
  readonly isCycle?: boolean
  /** Null for OWNED BY NONE. */
  readonly owner?: { readonly table: QualifiedName; readonly column: Name } | null
  /** SEQUENCE NAME of an identity column. */
  readonly name?: QualifiedName
}

export type SequenceChange =
  | { readonly kind: 'options'; readonly options: SequenceOptions }
  | { readonly kind: 'rename' | 'set schema'; readonly to: Name }

export type EnumChange =
  | {
      readonly kind: 'add value'
      readonly label: string
      readonly ifNotExists: boolean
      /** Null adds it at the end. */
      readonly neighbor: { readonly label: string; readonly isBefore: boolean } | null
    }
  | { readonly kind: 'rename value'; readonly label: string; readonly to: string }

export interface AttributeSyntax {
  readonly name: Name
  readonly type: TypeSyntax
}

export type AttributeChange =
  | (AttributeSyntax & { readonly kind: 'add' | 'retype' })
  | { readonly kind: 'drop'; readonly name: Name; readonly ifExists: boolean }
  | { readonly kind: 'rename'; readonly name: Name; readonly to: Name }

/** What can be done to any user-defined type. */
export type TypeNameChange = { readonly kind: 'rename' | 'set schema'; readonly to: Name }

export type UserTypeChange =
  | TypeNameChange
  | EnumChange
  | { readonly kind: 'attributes'; readonly changes: readonly AttributeChange[]; readonly isCascade: boolean }

interface Named extends Positioned {
  readonly name: QualifiedName
}

interface Dropping extends Positioned {
  readonly names: readonly QualifiedName[]
  readonly ifExists: boolean
  readonly isCascade: boolean
}

export type ObjectStatementSyntax =
  | (Named & {
      readonly kind: 'create sequence'
      readonly ifNotExists: boolean
      readonly settings: SequenceOptions
    })
  | (Named & { readonly kind: 'alter sequence'; readonly ifExists: boolean; readonly change: SequenceChange })
  | (Dropping & { readonly kind: 'drop sequence' })
  | (Named & { readonly kind: 'create type' } & (
        | { readonly labels: readonly string[] }
        | { readonly attributes: readonly AttributeSyntax[] }
      ))
  | (Named & { readonly kind: 'alter type'; readonly change: UserTypeChange })
  | (Dropping & { readonly kind: 'drop type' })
  | (Dropping & { readonly kind: 'drop domain' })
  | (Named & {
      readonly kind: 'alter index'
      readonly ifExists: boolean
      readonly to: Name | ParameterChange
    })

/** ALTER INDEX … SET (…) or RESET (…). */
interface ParameterChange {
  readonly parameters: readonly { readonly name: string; readonly value: string; readonly at: number }[]
  readonly isReset: boolean
}
