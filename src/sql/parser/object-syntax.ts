/** Syntax tree of the statements about sequences, enums and index names, which the `postgres` dialect adds. */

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
  | { readonly kind: 'rename'; readonly to: Name }

export type EnumChange =
  | {
      readonly kind: 'add value'
      readonly label: string
      readonly ifNotExists: boolean
      /** Null adds it at the end. */
      readonly neighbor: { readonly label: string; readonly isBefore: boolean } | null
    }
  | { readonly kind: 'rename value'; readonly label: string; readonly to: string }
  | { readonly kind: 'rename'; readonly to: Name }
  /** OWNER TO. */
  | { readonly kind: 'no effect' }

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
  | (Named & { readonly kind: 'create type'; readonly labels: readonly string[] })
  | (Named & { readonly kind: 'alter type'; readonly change: EnumChange })
  | (Dropping & { readonly kind: 'drop type' })
  | (Named & { readonly kind: 'alter index'; readonly ifExists: boolean; readonly to: Name })
