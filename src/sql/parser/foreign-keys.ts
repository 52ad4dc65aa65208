/** Grammar of foreign keys: REFERENCES with its options, the timing of constraints, and SET CONSTRAINTS. */

import { SqlFailure } from '../errors/failure.ts'
import type { QualifiedName } from '../names/object-name.ts'
import { KEY_ACTIONS, type KeyAction, type KeyTiming } from '../schema/definition-parts.ts'
import type { Name, Positioned } from './query-syntax.ts'
import type { TokenReader } from './token-reader.ts'

export interface ReferenceSyntax {
  readonly table: QualifiedName
  /** None means the primary key. */
  readonly columns: readonly Name[]
  readonly isMatchFull: boolean
  readonly onUpdate: KeyAction
  readonly onDelete: KeyAction
  /** The columns of ON DELETE SET NULL (…) or SET DEFAULT (…). */
  readonly deleteColumns: readonly Name[]
  readonly timing: KeyTiming
  readonly isNotValid: boolean
}

/** Only a table constraint may be NOT VALID. */
export function parseReferences(reader: TokenReader, isTableConstraint: boolean): ReferenceSyntax {
  reader.expect('references')
  const table = reader.qualified()
  const columns = reader.is('(') ? reader.names() : []
  const match = reader.take('match') ? reader.expectOne(['full', 'partial', 'simple']) : 'simple'
  if (match === 'partial') reader.unsupported('MATCH PARTIAL')
  const actions = new Map<string, KeyAction>()
  let deleteColumns: readonly Name[] = []
  while (reader.take('on')) {
    const event = reader.expectOne(['delete', 'update'].filter((each) => !actions.has(each)))
    const action = KEY_ACTIONS.find((each) => reader.takeAll(each))
    if (action === undefined)
      return reader.fail('NO ACTION, RESTRICT, CASCADE, SET NULL or SET DEFAULT is expected')
    actions.set(event, action)
    if (!action.startsWith('set') || !reader.is('(')) continue
    if (event === 'update') reader.unsupported('a column list in ON UPDATE')
    deleteColumns = reader.names()
  }
  const isEarly = isTableConstraint && reader.takeAll('not valid')
  return {
    table,
    columns,
    isMatchFull: match === 'full',
    onUpdate: actions.get('update') ?? 'no action',
    onDelete: actions.get('delete') ?? 'no action',
    deleteColumns,
    timing: parseTiming(reader) ?? 'immediate',
    isNotValid: isEarly || (isTableConstraint && reader.takeAll('not valid')),
  }
}

const TIMING_CLAUSES = ['deferrable', 'not deferrable', 'initially deferred', 'initially immediate'] as const

/** Null if no such clause follows. */
export function parseTiming(reader: TokenReader): KeyTiming | null {
  const { at } = reader
  const next = (): (typeof TIMING_CLAUSES)[number] | undefined =>
    TIMING_CLAUSES.find((clause) => reader.takeAll(clause))
  const clauses = new Set<(typeof TIMING_CLAUSES)[number]>()
  for (let clause = next(); clause !== undefined; clause = next()) clauses.add(clause)
  const isDeferred = clauses.has('initially deferred')
  if (isDeferred && clauses.has('not deferrable'))
    throw new SqlFailure(
      'CONFLICTING_CLAUSES',
      ['constraint declared INITIALLY DEFERRED must be DEFERRABLE'],
      at,
    )
  if (
    isDeferred
      ? clauses.has('initially immediate')
      : clauses.has('deferrable') && clauses.has('not deferrable')
  )
    throw new SqlFailure('CONFLICTING_CLAUSES', ['conflicting constraint properties'], at)
  if (clauses.size === 0) return null
  return isDeferred ? 'deferred' : clauses.has('deferrable') ? 'deferrable' : 'immediate'
}

export interface SetConstraintsSyntax extends Positioned {
  readonly kind: 'set constraints'
  /** Null stands for ALL. */
  readonly names: readonly QualifiedName[] | null
  readonly isDeferred: boolean
}

export function parseSetConstraints(reader: TokenReader): SetConstraintsSyntax | null {
  const { at } = reader
  if (!reader.takeAll('set constraints')) return null
  const names: QualifiedName[] = []
  const isAll = reader.take('all')
  while (!isAll && (names.length === 0 || reader.take(','))) names.push(reader.qualified('a constraint name'))
  const isDeferred = reader.expectOne(['deferred', 'immediate']) === 'deferred'
  return { kind: 'set constraints', names: isAll ? null : names, isDeferred, at }
}
