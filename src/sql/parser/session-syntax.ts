/** Syntax tree of the statements that act on a session in the `postgres` dialect. */

import type { Positioned, QualifiedName } from './query-syntax.ts'

export interface SettingChange {
  readonly name: string
  /** Null stands for DEFAULT. */
  readonly values: readonly string[] | null
  readonly isLocal: boolean
}

/** What only a connection can do. A null name or channel stands for all. */
export type ConnectionAction =
  | { readonly kind: 'savepoint' | 'release' | 'rollback to'; readonly name: string }
  /** COMMIT AND CHAIN, ROLLBACK AND CHAIN */
  | { readonly kind: 'chain'; readonly isCommit: boolean }
  | {
      readonly kind: 'declare'
      readonly name: string
      readonly isHoldable: boolean
      /** Null if unspecified. */
      readonly isScrollable: boolean | null
      readonly query: string
    }
  /** A negative count goes backward, or for `absolute` counts from the end. */
  | {
      readonly kind: 'fetch'
      readonly name: string
      readonly isMove: boolean
      readonly direction: 'forward' | 'absolute' | 'relative'
      readonly count: number
    }
  | { readonly kind: 'close'; readonly name: string | null }
  /** The types and the values are SQL texts. */
  | {
      readonly kind: 'prepare'
      readonly name: string
      readonly types: readonly string[]
      readonly text: string
    }
  | { readonly kind: 'execute'; readonly name: string; readonly values: readonly string[] }
  | { readonly kind: 'listen'; readonly channel: string }
  | { readonly kind: 'unlisten'; readonly channel: string | null }

export type SessionAction =
  | ConnectionAction
  | { readonly kind: 'notify'; readonly channel: string; readonly payload: string }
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

export type TaggedAction = readonly [tag: string, action: SessionAction]

export interface SessionSyntax extends Positioned {
  readonly kind: 'session'
  /** PostgreSQL's command tag. */
  readonly tag: string
  readonly action: SessionAction
}
