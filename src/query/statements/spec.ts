/** StatementSpec: a row of the statement table, which has all that depends only on the kind of a statement. */

import type { StatementResult } from '../../api/sql.ts'
import type { DescribedColumn } from '../../api/sql-connection.ts'
import type { StatementSyntax } from '../../sql/parser/syntax.ts'
import type { NamedUse } from '../authorization.ts'
import type { RunnerOf, StatementKind, SyntaxOf } from '../call.ts'
import type { StatementPlacement } from '../forwarding/destination.ts'
import type { AuditSpec } from './audit-notes.ts'
import type { StatementServices } from './services.ts'

/**
 * - nothing: at most the session. A SELECT may still lock rows, or have a write among its WITH queries.
 * - rows: the rows of a table.
 * - schema: definitions, through a single `internal|schema` command.
 * - metadata: users, storages, jobs or consumer groups. Marks make it run at most once under an idempotency key.
 * - offsets: the position of a consumer group, if it names one.
 * - nested: whatever its nested statements change.
 * - untracked: something that is safe to repeat, and is not reported as an effect of its request.
 */
type Changes = 'nothing' | 'rows' | 'schema' | 'metadata' | 'offsets' | 'nested' | 'untracked'

/**
 * - optional: it runs in the open transaction, or else by itself.
 * - ignored: it leaves nothing for `session.transaction` to undo, so none is opened for it.
 * - required: one is opened even if the statement is alone.
 * - forbidden, unsupported: it takes effect at once, so a transaction refuses it, with 25001 or 0A000.
 */
type TransactionRule = 'optional' | 'ignored' | 'required' | 'forbidden' | 'unsupported'

/** A request that has a statement which is refused in 'request' fails before any of its statements runs. */
export type StatementContainer =
  'request' | 'request transaction' | 'interactive transaction' | 'connection block' | 'routine' | 'execute'

/** The lowest account role that may run a statement, and how the error for lower roles names it. */
export type RequiredRole = 'none' | readonly [role: 'user' | 'service' | 'dba', what: string]

/** A property that is either fixed, or depends on a clause. */
type Property<K extends StatementKind, T> = T | ((statement: SyntaxOf<K>) => T)

export interface StatementSpec<K extends StatementKind = StatementKind> {
  readonly role: Property<K, RequiredRole>
  /** The relations that it names outside queries and writes. A role below `dba` needs the privilege for each use. */
  readonly uses?: Property<K, readonly NamedUse[]>
  /**
   * F24: a lower role may run it too, with CONNECT on the session's database or without. Ownership and grants then
   * decide, through `uses`, the binder and the planned schema change.
   */
  readonly byGrants?: 'never' | 'in database' | 'anywhere'
  readonly changes: Changes
  /** M9: it may change a part of the catalog other than the schema. */
  readonly changesCatalog?: boolean
  readonly placement?: StatementPlacement
  readonly run: RunnerOf<K, StatementServices>
  /** PostgreSQL's command tag. The default is the kind in upper case. */
  readonly tag?: string | ((statement: SyntaxOf<K>, text: string) => string)
  /** The tag on completion, if it has a row count. */
  readonly countedTag?: ((result: StatementResult, statement: SyntaxOf<K>) => string | null) | null
  /**
   * How a prepared statement learns its result columns: by binding its query, by running it if that is cheap and
   * changes nothing, or from this list. Null if it returns no rows.
   */
  readonly columns?: Property<K, 'bind' | 'run' | readonly DescribedColumn[] | null>
  readonly audit?: AuditSpec<K> | null
  readonly transaction?: TransactionRule
  readonly refusedIn?: readonly StatementContainer[]
  /** SET TRANSACTION is refused after it. */
  readonly fixesModes?: boolean
  /** The first such statement of a transaction takes its snapshot. */
  readonly takesSnapshot?: Property<K, boolean>
  /** It is accepted in a failed transaction block. */
  readonly endsFailure?: boolean
  /** Its result is withheld if the account's privileges have changed while it ran. */
  readonly isRead?: boolean
  /** It can be part of a transaction that is sent as one command. */
  readonly fitsCommand?: boolean
  /** Its runner binds it, and authorizes what the binder has recorded (plan-cache.ts). */
  readonly isBound?: boolean
  /** It can be part of an HTTP batch. */
  readonly fitsBatch?: boolean
  /** It can sleep or wait for its client, so the memory of its message is counted (Q11). */
  readonly mayPause?: boolean
  /** The PostgreSQL frontend treats it as a write, whatever it changes itself. */
  readonly countsAsWrite?: boolean
  /** A connection performs it (connection/connection-actions.ts), so only other sessions call `run`. */
  readonly isConnectionAction?: boolean
}

export const SPEC_DEFAULTS: Omit<Required<StatementSpec>, 'role' | 'changes' | 'run' | 'tag'> = {
  uses: [],
  byGrants: 'never',
  changesCatalog: false,
  placement: 'anywhere',
  countedTag: null,
  columns: null,
  audit: null,
  transaction: 'optional',
  refusedIn: [],
  fixesModes: true,
  takesSnapshot: false,
  endsFailure: false,
  isRead: false,
  fitsCommand: false,
  isBound: false,
  fitsBatch: false,
  mayPause: false,
  countsAsWrite: false,
  isConnectionAction: false,
}

export type StatementRows = { readonly [K in StatementKind]: StatementSpec<K> }

export function propertyOf<T extends string | boolean | readonly unknown[] | null>(
  property: Property<StatementKind, T>,
  statement: StatementSyntax,
): T {
  return typeof property === 'function' ? property(statement) : property
}
