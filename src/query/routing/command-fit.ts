/**
 * CommandFit: whether the statements of a transaction, given in their order, can be one command. For one that cannot,
 * it returns the error that a cluster without write sets reports.
 */

import { TRANSACTIONS_LEVEL } from '../../protocol/cluster-versions.ts'
import type { StatementUses } from '../../sql/binder/uses.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { isVolatile } from '../../sql/expression-binder/hoist.ts'
import type { StatementSyntax } from '../../sql/parser/syntax.ts'
import { firstFeature } from '../../sql/parser/walk.ts'
import type { QueryPlan, TableQuery } from '../../sql/planner/plan.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { isTemporaryObject } from '../../sql/schema/temporary.ts'
import { isResultQuery } from '../../sql/write-plan/encode-result-query.ts'
import { fitsTarget } from '../../sql/write-plan/plan-target.ts'
import type { PreparedWrite } from '../../sql/write-plan/prepared-write.ts'

export class CommandFit {
  readonly #definitions: Definitions
  readonly #hasWriteSets: boolean
  /** The ids of the tables that the statements so far may change. */
  readonly #written = new Set<number>()
  #drawsAtGateway = false
  #usesRowVersions = false

  constructor(definitions: Definitions, clusterVersion: number) {
    this.#definitions = definitions
    this.#hasWriteSets = clusterVersion >= TRANSACTIONS_LEVEL
  }

  /** Whether a connection should use a write set although all statements fit. R7: that has no final `_seq`. */
  get prefersWriteSet(): boolean {
    return this.#hasWriteSets && this.#drawsAtGateway && !this.#usesRowVersions
  }

  addWrite(plan: PreparedWrite): SqlFailure | null {
    const { verb, table, template, computed, uses } = plan
    const written = this.#written
    // The rows are computed before the transaction runs, so they would miss its own changes.
    if (computed?.table && written.has(computed.table.id))
      return new SqlFailure('NOT_IN_TRANSACTION', [
        'INSERT … SELECT from a table that the transaction has already changed',
      ])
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
    return this.#hasWriteSets && (usesSession(uses) || writesUntilCommit(uses)) ? noWritePlan(verb) : null
  }

  addQuery(plan: QueryPlan, statement: StatementSyntax): SqlFailure | null {
    const { tableQuery, uses, columns } = plan
    this.#usesRowVersions ||= uses.rowVersions === true
    if (uses.systemColumns) return noWritePlan('select')
    const misfit = tableQuery === null ? this.#earlyMisfit(plan, statement) : applyMisfit(tableQuery)
    // Without write sets, the remaining cases fail only when they are reached.
    if (misfit !== null || !this.#hasWriteSets) return misfit
    const fits = !usesSession(uses) && (tableQuery === null || isResultQuery(tableQuery, columns.length))
    return fits ? null : noWritePlan('select')
  }

  /** A query that replicas cannot run has to run before the writes, so it must not depend on them. */
  #earlyMisfit({ uses, tables, views }: QueryPlan, statement: StatementSyntax): SqlFailure | null {
    if (uses.sequences && this.#written.size > 0) {
      const hint = 'send it after the transaction, or use RETURNING'
      return new SqlFailure('NOT_SUPPORTED', [
        'a SELECT of sequence functions after a write in a transaction',
        hint,
      ])
    }
    if ([...tables.keys()].every(({ kind }) => kind === 'system')) return null
    const { name, at } = firstFeature(statement) ?? {
      name: views.length > 0 ? 'a view' : 'this query',
      at: -1,
    }
    const hint =
      'run the query outside BEGIN … COMMIT or the batch; one statement reads all its tables from one snapshot'
    return new SqlFailure('NOT_SUPPORTED', [`${name} in a transaction`, hint], at)
  }
}

export function noWritePlan(kind: string): SqlFailure {
  return new SqlFailure('NO_WRITE_PLAN', [kind.toUpperCase()])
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

/** F11: whether it, or a partition of it, may have ON COMMIT DELETE ROWS. Only a write set can hold those rows. */
export function mayEmptyOnCommit(relation: { readonly namespace: string } | null): boolean {
  return (
    relation !== null &&
    ('onCommit' in relation || ('partitioning' in relation && isTemporaryObject(relation)))
  )
}

export function writesUntilCommit({ relations }: StatementUses): boolean {
  return relations.some(({ relation, use }) => use === 'write to' && mayEmptyOnCommit(relation))
}

/** Replicas find the rows of a query as they find those of a write. */
function applyMisfit({ isDeleted, where }: TableQuery): SqlFailure | null {
  if (isDeleted) return new SqlFailure('NOT_IN_TRANSACTION', ['SELECT of deleted rows'])
  if (where === null || fitsTarget(where)) return null
  const what = isVolatile(where)
    ? 'A volatile function in the WHERE clause of a write'
    : 'Applying this function to columns in a write'
  return new SqlFailure('NOT_SUPPORTED', [what, ''])
}
