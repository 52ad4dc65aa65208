/** Syntax tree of the statements that act on a session in the `postgres` dialect. */

import type { Positioned, QualifiedName } from './query-syntax.ts'

export interface SettingChange {
  readonly name: string
  /** Null stands for DEFAULT. */
  readonly values: readonly string[] | null
  readonly isLocal: boolean
}

export type SessionAction =
  | { readonly kind: 'set'; readonly changes: readonly SettingChange[] }
  /** SET TIME ZONE INTERVAL '…' */
  | {
      readonly kind: 'set offset'
      readonly interval: string
      readonly unit: string
      readonly isLocal: boolean
    }
  | { readonly kind: 'show'; readonly name: string }
  /** A null name stands for ALL. */
  | { readonly kind: 'deallocate'; readonly name: string | null }
  | { readonly kind: 'show all' | 'reset all' | 'discard all' | 'discard sequences' }
  /** A statement that has nothing to do here, such as VACUUM. The tables that it names must exist. */
  | { readonly kind: 'nothing'; readonly tables: readonly QualifiedName[] }

export interface SessionSyntax extends Positioned {
  readonly kind: 'session'
  /** PostgreSQL's command tag. */
  readonly tag: string
  readonly action: SessionAction
}
