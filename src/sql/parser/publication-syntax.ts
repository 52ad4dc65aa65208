/** Syntax tree of CREATE, ALTER and DROP PUBLICATION. */

import type { QualifiedName } from '../names/object-name.ts'
import type { OptionSyntax } from './name-syntax.ts'
import type { Name, Positioned } from './query-syntax.ts'

export interface PublicationMembers {
  readonly tables: readonly QualifiedName[]
  /** Null stands for CURRENT_SCHEMA. */
  readonly schemas: readonly (Name | null)[]
}

export type PublicationChange =
  | { readonly kind: 'rename'; readonly to: Name }
  | { readonly kind: 'options'; readonly options: readonly OptionSyntax[] }
  | { readonly kind: 'add' | 'set' | 'drop'; readonly members: PublicationMembers }

export type PublicationSyntax = Positioned &
  (
    | {
        readonly kind: 'create publication'
        readonly name: Name
        readonly isAllTables: boolean
        readonly members: PublicationMembers
        readonly options: readonly OptionSyntax[]
      }
    | { readonly kind: 'alter publication'; readonly name: Name; readonly change: PublicationChange }
    | { readonly kind: 'drop publication'; readonly names: readonly Name[]; readonly ifExists: boolean }
  )
