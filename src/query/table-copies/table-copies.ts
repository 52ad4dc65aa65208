/**
 * TableCopies (L15, O17): where no layer is allowed, a transaction outgrows one commit by making a table private
 * although it has rows, which copies them. This is the only entry point of the code that chooses such tables. It is
 * needed as long as a cluster can be below the version of layers.
 */

import { StatementFailure } from '../../api/command-error.ts'
import type { StatementError } from '../../api/sql.ts'
import { tableLock } from '../../engine/locks/lock-request.ts'
import { qualifiedName } from '../../engine/write-plans/violations.ts'
import { LARGE_COMMITS_LEVEL } from '../../protocol/cluster-versions.ts'
import { limits } from '../../protocol/limits.ts'
import type { BlockWrite } from '../../sql/binder/write-operation.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { fileColumnsOf } from '../../sql/schema/file-columns.ts'
import { partitionsOf } from '../../sql/schema/partitions.ts'
import type { TransactionCall } from '../call.ts'
import { holderOf } from '../session/session-holder.ts'
import { cascadesOf } from './cascades.ts'

/** Without lock escalation, a holder with fewer free locks than this makes its tables private while it still can. */
const SPARE_LOCKS = 256
/** The share of a transaction's memory that a copy needs for the records that it has yet to stage. */
const COPY_MEMORY_SHARE = 0.375

/** What holds for any private table, also one without rows. */
export interface PrivateTableRules {
  isEligible(table: TableDefinition): boolean
  isOuterTarget(table: TableDefinition): boolean
  sourceRefusal(table: TableDefinition): SqlFailure | null
}

export class TableCopies {
  readonly #call: TransactionCall
  readonly #rules: PrivateTableRules

  constructor(call: TransactionCall, rules: PrivateTableRules) {
    this.#call = call
    this.#rules = rules
  }

  /** Whether the holder must make its tables private, although their rows fit into a commit. */
  static needsLocks({ session: { holder }, environment }: TransactionCall): boolean {
    if (environment.clusterVersion >= LARGE_COMMITS_LEVEL) return false
    return (holder?.lockCount ?? 0) > limits.sqlHolderLocks - SPARE_LOCKS
  }

  /** Whether a savepoint, which keeps the write set, would leave no room for a later copy. */
  get isShortOfMemory(): boolean {
    return this.#call.transaction.freeBytes < COPY_MEMORY_SHARE * limits.queryBytes
  }

  /** Why the table is not copied unasked; null if it is. The hint also allows the copies of `others`. */
  refusal(table: TableDefinition, others: readonly TableDefinition[] = []): SqlFailure | null {
    const refusal = this.#rules.sourceRefusal(table)
    if (refusal !== null || !this.#needsConsent(table)) return refusal
    const tables = new Set([table, ...others.filter((other) => this.#needsConsent(other))])
    const names = [...tables].map(qualifiedName).join(', ')
    return new SqlFailure('TOO_LARGE_TO_COPY', [table.name, `${limits.sqlCopiedRows}`, names])
  }

  /** Chooses among `written`, largest first. Throws StatementFailure if they are too large, and none can be copied. */
  nextTable(written: readonly TableDefinition[]): TableDefinition | undefined {
    const { excess } = this.#call.transaction
    const needsLocks = TableCopies.needsLocks(this.#call)
    if (excess === null && !needsLocks) return undefined
    const candidates = written.filter((table) =>
      needsLocks ? this.#mayBePrivate(table) : this.#rules.isEligible(table),
    )
    const copyable = candidates.filter((table) => this.refusal(table) === null)
    // The copy of a table fails if it has uploaded files.
    const chosen = copyable.find((table) => fileColumnsOf(table).length === 0) ?? copyable[0]
    // The enclosing statement makes room when it ends. Until then, the limits on locks and memory bound the excess.
    if (chosen !== undefined) return this.#rules.isOuterTarget(chosen) ? undefined : chosen
    if (excess === null) return undefined
    throw new StatementFailure((candidates[0] && this.refusal(candidates[0])) ?? excess)
  }

  /** Null if the write cannot run on a copy, because an action leads back to its table. */
  cascadesOf(write: BlockWrite): readonly TableDefinition[] | null {
    return cascadesOf(this.#call.definitions, write)
  }

  /**
   * The tables that a large statement must copy, and those among its `cascades` that it copies if it can. `cause` is
   * its size error. What is certain to fail is refused here, before the first copy.
   */
  tablesOf(
    table: TableDefinition,
    cascades: readonly TableDefinition[],
    cause?: StatementError,
  ): { readonly required: readonly TableDefinition[]; readonly optional: readonly TableDefinition[] } {
    const { transaction } = this.#call
    const overflow =
      cause?.kind === 'sql' && cause.failure.code === 'CASCADE_EXCEEDS_COMMIT' ? cause.failure : null
    const partitions = partitionsOf(transaction.schema.newest, table)
    const required = [table, ...partitions, ...cascades.filter(({ oid }) => `${oid}` === overflow?.values[2])]
    for (const each of required) {
      const refusal = this.#mayBePrivate(each)
        ? this.refusal(each, [...partitions, ...cascades])
        : (overflow ?? notPrivate(each))
      if (refusal !== null) throw new StatementFailure(refusal)
    }
    const optional = cascades.filter(
      (other) =>
        transaction.tables.rowsOf(other.id) > 0 && this.#mayBePrivate(other) && this.refusal(other) === null,
    )
    return { required, optional }
  }

  #mayBePrivate(table: TableDefinition): boolean {
    return !this.#rules.isOuterTarget(table) && this.#rules.isEligible(table)
  }

  #needsConsent(table: TableDefinition): boolean {
    const { transaction, session } = this.#call
    const { host } = transaction
    if (host.group.state.tables.rowsOf(table.id) <= limits.sqlCopiedRows) return false
    const holder = holderOf(host, session)
    const request = tableLock(table, 'exclusive')
    return !holder.holds(request) || holder.escalation.hasTaken(request)
  }
}

function notPrivate({ name }: TableDefinition): SqlFailure {
  const hint = 'write fewer rows in one statement'
  return new SqlFailure('NOT_SUPPORTED', [
    `a large write while the partition "${name}" cannot be copied`,
    hint,
  ])
}
