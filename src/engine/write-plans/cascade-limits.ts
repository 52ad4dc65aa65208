/**
 * Cascade limits (O17): the errors of a cascade that is too large. A large statement can split its rows into batches,
 * but not the cascade of one row. That case has a final error, so that no table is copied in vain.
 */

import { limits } from '../../protocol/limits.ts'
import { type SqlErrorName, SqlFailure } from '../../sql/errors/failure.ts'
import { quoteName } from '../../sql/functions/quotes.ts'
import type { KeyLink } from './key-link.ts'
import { qualifiedName } from './violations.ts'

/** The action with which a cascade begins. */
export interface CascadeOrigin {
  readonly link: KeyLink
  readonly isDeleted: boolean
}

const OVERFLOWS: ReadonlySet<SqlErrorName> = new Set([
  'TOO_MANY_COMMIT_ROWS',
  'CASCADE_EXCEEDS_COMMIT',
  'TOO_MANY_BYTES',
  'TOO_MUCH_FOUND',
  'COMMIT_TOO_EXPENSIVE',
])

export function isOverflow(thrown: unknown): boolean {
  return thrown instanceof SqlFailure && OVERFLOWS.has(thrown.code)
}

/** Its hint has a statement that does the work of the action. The parameters are the old key, and then the new one. */
export function rowCascadeTooLarge({ link: { key, table, columns }, isDeleted }: CascadeOrigin): SqlFailure {
  const action = isDeleted ? key.onDelete : key.onUpdate
  const assigned = (isDeleted && key.deleteColumns) || key.columns
  const assignments = columns.flatMap(({ id, name }, at) => {
    const value =
      action === 'cascade' ? `$${columns.length + at + 1}` : action === 'set null' ? 'NULL' : 'DEFAULT'
    return assigned.includes(id) ? `${quoteName(name)} = ${value}` : []
  })
  const change =
    isDeleted && action === 'cascade'
      ? `DELETE FROM ${qualifiedName(table)}`
      : `UPDATE ${qualifiedName(table)} SET ${assignments.join(', ')}`
  const condition = columns.map(({ name }, at) => `${quoteName(name)} = $${at + 1}`).join(' AND ')
  return new SqlFailure('ROW_CASCADE_TOO_LARGE', [
    key.name,
    `${limits.sqlCommitRows}`,
    `${change} WHERE ${condition}`,
  ])
}

/** The position that occurs most often. */
export function mostFrequent(positions: Iterable<number>): number {
  const counts = new Map<number, number>()
  for (const position of positions) counts.set(position, (counts.get(position) ?? 0) + 1)
  return [...counts].reduce((best, each) => (each[1] > best[1] ? each : best))[0]
}
