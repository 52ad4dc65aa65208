/** Syntax tree of CREATE, ALTER and DROP TEXT SEARCH CONFIGURATION. */

import type { QualifiedName } from '../names/object-name.ts'
import type { Name, Positioned } from './query-syntax.ts'

export type SearchConfigChange =
  | { readonly kind: 'rename' | 'set schema'; readonly to: Name }
  | {
      readonly kind: 'add' | 'alter'
      readonly tokens: readonly Name[]
      readonly dictionaries: readonly QualifiedName[]
    }
  /** Without tokens, it concerns all. */
  | {
      readonly kind: 'replace'
      readonly tokens: readonly Name[]
      readonly from: QualifiedName
      readonly to: QualifiedName
    }
  | { readonly kind: 'drop'; readonly tokens: readonly Name[]; readonly ifExists: boolean }

export type SearchConfigSyntax = Positioned &
  (
    | {
        readonly kind: 'create search config'
        readonly name: QualifiedName
        readonly option: 'parser' | 'copy'
        readonly source: QualifiedName
      }
    | {
        readonly kind: 'alter search config'
        readonly name: QualifiedName
        readonly change: SearchConfigChange
      }
    | {
        readonly kind: 'drop search config'
        readonly names: readonly QualifiedName[]
        readonly ifExists: boolean
        readonly isCascade: boolean
      }
  )
