/** GatewayState: what functions can read and change only on the gateway node, and so never in a write plan (P5). */

import type { SqlEnvironment } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Definitions } from '../schema/definition.ts'
import type { Integer } from '../types/value.ts'
import type { StatementContext } from './expression.ts'

export interface GatewayState {
  readonly environment: SqlEnvironment
  readonly definitions: Definitions
  readonly actor: { readonly user: string; readonly owner: string; readonly role: string }
  readonly session: GatewaySession
  readonly transaction: { notify(channel: string, payload: string): void } | null
  readonly control: {
    /** pg_sleep() adds to this, and the query pauses before its next row. */
    sleepMs: number
    readonly statement: { readonly triggers: { readonly depth: number }; readonly clientText: string | null }
  }
}

/** The state of a PostgreSQL connection, or of one HTTP request. */
export interface GatewaySession {
  /** 0 for a request. */
  readonly processId: number
  readonly connection: { readonly socket?: SessionSocket | undefined; channels(): readonly string[] }
  /** For currval() and lastval(): the last value of each sequence by OID, with the most recently drawn one last. */
  readonly sequenceValues: Map<number, Integer>
  /** Null if there is no such setting. */
  setting(name: string): string | null
  /** Like setting(), but throws SqlFailure instead. */
  show(name: string): string
  /** Null resets the setting. Throws SqlFailure. */
  set(name: string, value: string | null, isLocal: boolean): void
  /** For pg_settings and SHOW ALL, in name order. */
  listSettings(): readonly ListedSetting[]
}

/** The TCP connection of a session. Its ends are written as host:port. */
export interface SessionSocket {
  readonly client: string
  readonly server: string
  /** The most clients that the node accepts. */
  readonly maxConnections: () => number
  readonly dataDirectory: string
}

export interface ListedSetting {
  readonly name: string
  /** As SHOW prints it. */
  readonly shown: string
  /** In `unit`, if there is one. */
  readonly value: string
  readonly resetValue: string
  readonly bootValue: string
  readonly source: 'default' | 'client' | 'session'
  readonly range: readonly [min: string, max: string] | null
  readonly choices: readonly string[] | null
  readonly unit: string | null
  readonly type: 'bool' | 'integer' | 'real' | 'enum' | 'string'
  readonly description: string
  readonly isReadOnly: boolean
}

/** `name` is the function that needs it, for the error. */
export function gatewayOf({ gateway }: StatementContext, name: string): GatewayState {
  if (gateway !== undefined) return gateway as GatewayState
  throw new SqlFailure('NOT_SUPPORTED', [`${name}() outside a statement`, ''])
}

/** P19: a statement that notifies is routed to a transaction, if the cluster has them. Throws SqlFailure. */
export function notify({ transaction }: GatewayState, channel: string, payload: string): void {
  if (transaction === null)
    throw new SqlFailure('NOT_SUPPORTED', [
      'a notification from a request or a view',
      "send it with PostgreSQL's protocol",
    ])
  transaction.notify(channel, payload)
}
