/** Binding of locking clauses (P15): the tables whose rows FOR UPDATE and FOR SHARE lock, and PostgreSQL's refusals. */

import { SqlFailure } from '../errors/failure.ts'
import { localName } from '../names/name-match.ts'
import { LOCK_STRENGTHS, LOCK_WAITS, type LockingSyntax } from '../parser/query-syntax.ts'
import { orOnColumn } from '../privileges/role-privileges.ts'
import { maskOf } from '../privileges/securable.ts'
import { ROW_KEY_COLUMN, SEQ_COLUMN } from '../schema/definition.ts'
import { isMaterialized } from '../schema/materialized-views.ts'
import { TEXT } from '../types/sql-type.ts'
import {
  type BoundQuery,
  type JoinSource,
  leavesOf,
  type QueryBlock,
  type RowMark,
  type Source,
  type TableSource,
} from './bound-query.ts'
import { columnAt, columnNumber } from './column-numbers.ts'
import { type SourceNames, sourceNamed } from './source-names.ts'
import type { StatementBinding } from './statement.ts'

type Leaf = Exclude<Source, JoinSource>
type Locking = Omit<LockingSyntax, 'tables'>

export function rowMarkOf(
  { table, relation }: Omit<TableSource, 'kind'>,
  { strength, wait }: Pick<RowMark, 'strength' | 'wait'>,
): RowMark {
  const key = columnAt(TEXT, columnNumber(relation, ROW_KEY_COLUMN))
  const seq = columnAt({ kind: 'bigint' }, columnNumber(relation, SEQ_COLUMN))
  return { table, relation, key, seq, strength, wait }
}

/** `names` are those of the block's FROM clause. */
export function withRowMarks(
  block: QueryBlock,
  clauses: readonly LockingSyntax[],
  names: SourceNames,
  statement: StatementBinding,
): QueryBlock {
  const [first] = clauses
  if (first === undefined) return block
  if (statement.context.isInView === true) {
    const hint = 'put it in the query that reads the view'
    throw new SqlFailure('NOT_SUPPORTED', [`${clauseText(first)} in a view`, hint], first.at)
  }
  checkLockable(block, first)
  const leaves = leavesOf(block.from)
  const byRelation = new Map<number, Locking>()
  for (const clause of clauses) {
    for (const { relation } of clause.tables.length === 0 ? leaves : named(leaves, clause, names, statement))
      byRelation.set(relation, strictest(clause, byRelation.get(relation)))
  }
  return marked(block, ({ relation }) => byRelation.get(relation), statement)
}

function clauseText({ strength }: Locking): string {
  return `FOR ${strength.toUpperCase()}`
}

function strictest<Lock extends Pick<RowMark, 'strength' | 'wait'>>(
  one: Lock,
  other: Pick<RowMark, 'strength' | 'wait'> = one,
): Lock {
  const later = <Item>(order: readonly Item[], a: Item, b: Item): Item =>
    order.indexOf(a) > order.indexOf(b) ? a : b
  return {
    ...one,
    strength: later(LOCK_STRENGTHS, one.strength, other.strength),
    wait: later(LOCK_WAITS, one.wait, other.wait),
  }
}

/** The sources that OF names. */
function named(
  leaves: readonly Leaf[],
  clause: LockingSyntax,
  names: SourceNames,
  { labels, dialect }: StatementBinding,
): readonly Leaf[] {
  return clause.tables.flatMap(({ text, at }) => {
    const refuse = (what: string): never => {
      throw new SqlFailure('LOCKED_SOURCE', [clauseText(clause), what], at)
    }
    const found = leaves.filter(
      ({ relation }) => localName(labels.get(relation)?.name ?? '', dialect) === localName(text, dialect),
    )
    if (found.some(({ kind }) => kind === 'common table' || kind === 'work table')) refuse('a WITH query')
    if (found.some(isFunction)) refuse('a function')
    if (found.length > 0) return found
    if (sourceNamed(names, text, dialect) !== undefined) refuse('a join')
    throw new SqlFailure('LOCKED_UNKNOWN', [text, clauseText(clause)], at)
  })
}

function isFunction(leaf: Leaf): boolean {
  return leaf.kind === 'query' && leaf.query.from.kind === 'values' && leaf.query.expansions.length > 0
}

/** Each row of the result must stand for one row of each table. */
function checkLockable(block: QueryBlock, locking: Locking): void {
  const refuse = (what: string): never => {
    throw new SqlFailure('LOCKING_CONFLICTS', [clauseText(locking), what], locking.at)
  }
  const { from, distinct, grouping } = block
  if (from.kind === 'set' || from.kind === 'recursive') refuse('UNION/INTERSECT/EXCEPT')
  if (distinct !== null) refuse('DISTINCT clause')
  if (grouping !== null && grouping.keys.length > 0) refuse('GROUP BY clause')
  if (grouping !== null) refuse(grouping.having.length > 0 ? 'HAVING clause' : 'aggregate functions')
  if (block.windows.length > 0) refuse('window functions')
  if (block.expansions.length > 0) refuse('set-returning functions in the target list')
}

function marked<Block extends QueryBlock>(
  block: Block,
  lockingOf: (leaf: Leaf) => Locking | undefined,
  statement: StatementBinding,
): Block {
  const marks = new Map(block.marks.map((mark) => [mark.relation, mark]))
  const visit = (source: Source): Source => {
    if (source.kind === 'join') return { ...source, left: visit(source.left), right: visit(source.right) }
    const locking = lockingOf(source)
    if (locking === undefined || !isLockable(source)) return source
    const { source: locked, found } = lockedSource(source, locking, statement)
    if (found.length > 0 && statement.markers.has(source.relation)) {
      const what = 'the nullable side of an outer join'
      throw new SqlFailure('LOCKED_SOURCE', [clauseText(locking), what], locking.at)
    }
    for (const mark of found) marks.set(mark.relation, strictest(mark, marks.get(mark.relation)))
    return locked
  }
  return { ...block, from: visit(block.from), marks: [...marks.values()] }
}

type LockableSource = Extract<Source, { readonly kind: 'table' | 'secured table' | 'query' }>

function isLockable(source: Source): source is LockableSource {
  return source.kind === 'table' || source.kind === 'secured table' || source.kind === 'query'
}

/** Returns the marks that the block around the source must lock. */
function lockedSource(
  source: LockableSource,
  locking: Locking,
  statement: StatementBinding,
): { readonly source: Source; readonly found: readonly RowMark[] } {
  if (source.kind !== 'query') {
    const { table, isDeleted } = source
    if (table.kind === 'system')
      throw new SqlFailure('SYSTEM_TABLE', ['lock rows of', `${table.namespace}.${table.name}`], locking.at)
    if (isMaterialized(table))
      throw new SqlFailure('MATERIALIZED_WRITE', ['lock rows in', table.name], locking.at)
    if (isDeleted) throw new SqlFailure('LOCKED_SOURCE', [clauseText(locking), 'deleted rows'], locking.at)
    statement.use(table, 'lock', locking.at, [orOnColumn(maskOf('update'))])
    const added = statement.secured.get(source.relation)?.require('update') ?? []
    const locked =
      source.kind === 'table' ? source : { ...source, conditions: [...source.conditions, ...added] }
    return { source: locked, found: [rowMarkOf(source, locking)] }
  }
  if (isFunction(source)) return { source, found: [] }
  checkLockable(source.query, locking)
  const query = marked(source.query, () => locking, statement)
  if (!isTransparent(source.query)) {
    const isVolatile = query.isVolatile || query.marks.length > 0
    return { source: { ...source, query: { ...query, isVolatile } }, found: [] }
  }
  // The subquery passes on the identity of its rows, so that only those which the outer query keeps are locked.
  const items = [...query.items]
  const passed = (column: RowMark['key']): RowMark['key'] =>
    columnAt(column.type, columnNumber(source.relation, items.push(column) - 1))
  const found = query.marks.map((mark) => ({ ...mark, key: passed(mark.key), seq: passed(mark.seq) }))
  return { source: { ...source, query: { ...query, items, marks: [] } }, found }
}

/** Whether the query gives the same result for a row when it is evaluated again for that row alone. */
function isTransparent({ limit, offset, isVolatile }: BoundQuery): boolean {
  return limit === null && offset === null && !isVolatile
}
