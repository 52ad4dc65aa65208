/** CommandFit: whether the statements of a transaction, given in their order, can be one command. */

import type { StatementUses } from '../../sql/binder/uses.ts'
import type { QueryPlan } from '../../sql/planner/plan.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { isTemporaryObject } from '../../sql/schema/temporary.ts'
import { isResultQuery } from '../../sql/write-plan/encode-result-query.ts'
import { fitsTarget } from '../../sql/write-plan/plan-target.ts'
import type { PreparedWrite } from '../../sql/write-plan/prepared-write.ts'

export class CommandFit {
  /** A query with side effects runs before the cost of the writes is known, and a transaction would repeat it. */
  staysCommand = false
  readonly #definitions: Definitions
  /** The ids of the tables that the statements so far may change. */
  readonly #written = new Set<number>()
  #drawsAtGateway = false
  #usesRowVersions = false

  constructor(definitions: Definitions) {
    this.#definitions = definitions
  }

  /** Whether a connection should use a write set although all statements fit. That has no final `_seq` to show. */
  get prefersWriteSet(): boolean {
    return this.#drawsAtGateway && !this.#usesRowVersions
  }

  addWrite(plan: PreparedWrite): boolean {
    const { table, template, computed, uses } = plan
    const written = this.#written
    // The rows are computed before the transaction runs, so they would miss its own changes.
    if (computed?.table && written.has(computed.table.id)) return false
    written.add(table.id)
    // Foreign keys may cascade into other tables. The loop also visits the ids that it adds.
    if (template.kind !== 'insert' || template.conflict !== null) {
      for (const id of written) {
        const oid = this.#definitions.tableById(id)?.oid
        for (const child of oid === undefined ? [] : this.#definitions.tablesReferencing(oid))
          written.add(child.id)
      }
    }
    this.#drawsAtGateway ||= drawsAtGateway(plan)
    this.#usesRowVersions ||= uses.rowVersions === true
    return !usesSession(uses) && !writesUntilCommit(uses)
  }

  addQuery({ tableQuery, uses, columns, tables }: QueryPlan): boolean {
    this.#usesRowVersions ||= uses.rowVersions === true
    if (uses.systemColumns || usesSession(uses)) return false
    if (tableQuery !== null) {
      // Replicas find the rows of a query as they find those of a write.
      const { isDeleted, where } = tableQuery
      return !isDeleted && (where === null || fitsTarget(where)) && isResultQuery(tableQuery, columns.length)
    }
    // A query that replicas cannot run has to run before the writes, so it must not depend on them.
    this.staysCommand ||= !suitsOperators(uses)
    if (uses.sequences && this.#written.size > 0) return false
    return tables.keys().every(({ kind }) => kind === 'system')
  }
}

/**
 * Whether operators would give the same result after the write plan has given way. They have no final `_seq` to show,
 * and would repeat the side effects of a query that has already run to find the rows.
 */
export function suitsOperators({ rowVersions, sideEffects }: StatementUses): boolean {
  return !rowVersions && !sideEffects
}

/** These effects must happen in the order of the statements, and last until the commit. */
export function usesSession(uses: StatementUses): boolean {
  const { notifications, advisoryLocks, changesSettings, transactionIds, routines } = uses
  return notifications ?? advisoryLocks ?? changesSettings ?? transactionIds ?? routines !== undefined
}

/** Such values stay drawn if the write plan fails, so a connection could not run the statement again unnoticed. */
export function drawsAtGateway({ computed, uses }: PreparedWrite): boolean {
  return Boolean(computed && uses.sequences)
}

/** Whether it, or a partition of it, may have ON COMMIT DELETE ROWS. Only a write set can hold those rows. */
export function mayEmptyOnCommit(relation: { readonly namespace: string } | null): boolean {
  return (
    relation !== null &&
    ('onCommit' in relation || ('partitioning' in relation && isTemporaryObject(relation)))
  )
}

export function writesUntilCommit({ relations }: StatementUses): boolean {
  return relations.some(({ relation, use }) => use === 'write to' && mayEmptyOnCommit(relation))
}
