/**
 * Hidden keys (F15): an expression that an index stores in a hidden column is replaced by that column. The rest of the
 * planner then sees an index on plain columns, and no row computes the expression again.
 *
 * A routine can be replaced and a text search configuration altered, which leaves the stored results outdated (F16). As
 * in PostgreSQL, those may therefore only find and order the rows of a scan of their index.
 */

import { must } from '../../lib/assert.ts'
import { type BoundQuery, leavesOf, type Source } from '../binder/bound-query.ts'
import { columnAt, columnNumber, indexOf, renumbered } from '../binder/column-numbers.ts'
import { bindStored } from '../binder/gateway-expression.ts'
import { columnsOf, type Expression } from '../expression/expression.ts'
import { rewriteExpression } from '../expression-binder/hoist.ts'
import type { StatementInputs } from '../expression-binder/inputs.ts'
import type { Definitions, IndexDefinition } from '../schema/definition.ts'
import type { StoredExpression } from '../schema/definition-parts.ts'
import { gatewayExpressionsOf, hiddenColumnsOf, routinesUsedBy } from '../schema/gateway-expressions.ts'
import { coversRows, isInPredicate, isStored, testOfInputs } from './index-matching.ts'
import type { Planning } from './planning.ts'

interface HiddenIndex {
  readonly relation: number
  /** It has the predicate as it was written, over the columns of `relation`. */
  readonly index: IndexDefinition
  readonly mayBeOutdated: boolean
  readonly keys: readonly { readonly source: StoredExpression; readonly column: Expression }[]
  /** The column that stores the predicate, unless that is frozen. */
  readonly selector: Expression | null
}

/** Units of the cost meter for comparing one call with one key. */
const MATCH_COST = 100

/** The constants of the block must not be hoisted yet. `filters` are the conditions on its result. */
export function withHiddenKeys(
  block: BoundQuery,
  { statement, routineIndexes }: Planning,
  filters: readonly Expression[],
): BoundQuery {
  const { inputs, isLive, definitions } = statement.context
  // A live query outlasts DROP INDEX.
  const all = isLive ? [] : leavesOf(block.from).flatMap((leaf) => hiddenIndexesOf(leaf, inputs, definitions))
  const indexes = all.filter(
    ({ relation, index, mayBeOutdated }) => !mayBeOutdated || routineIndexes.allows(relation, index),
  )
  if (indexes.length === 0) return block
  const use = ({ relation, index, mayBeOutdated }: HiddenIndex, column: Expression): Expression => {
    if (mayBeOutdated) routineIndexes.use(relation, index)
    return column
  }
  const holds = testOfInputs(inputs, null)
  // A hidden key is NULL in a row that its partial index leaves out.
  const usable = (sources: readonly Source[], conjuncts: readonly Expression[]): HiddenIndex[] => {
    const relations = sources.flatMap(unpaddedRelations)
    return indexes.filter(
      ({ relation, index }) => relations.includes(relation) && coversRows(index, conjuncts, holds),
    )
  }
  const replaceKeys = (expression: Expression, found: readonly HiddenIndex[]): Expression => {
    const keys = found.flatMap((owner) => owner.keys.map((key) => ({ ...key, owner })))
    return rewriteExpression(expression, (part) => {
      if (part.kind !== 'call') return part
      inputs.meter.charge(MATCH_COST * keys.length)
      const key = keys.find(({ source }) => isStored(part, source, holds))
      return key === undefined ? null : use(key.owner, key.column)
    })
  }
  const replaceIn = (conjuncts: readonly Expression[], found: readonly HiddenIndex[]): Expression[] => {
    const tests = found.flatMap(({ index, selector }) =>
      selector && index.predicate ? isInPredicate(index.predicate, holds) : [],
    )
    const rest = conjuncts.filter((conjunct) => !tests.some((isStated) => isStated(conjunct)))
    return [
      ...found.flatMap((each) => (each.selector ? use(each, each.selector) : [])),
      ...rest.map((each) => replaceKeys(each, found)),
    ]
  }
  const inJoins = (source: Source): Source => {
    if (source.kind !== 'join') return source
    const { left, right, on } = source
    return {
      ...source,
      left: inJoins(left),
      right: inJoins(right),
      on: replaceIn(on, usable([left, right], on)),
    }
  }
  const found = usable([block.from], block.where)
  const filtered = { ...block, from: inJoins(block.from), where: replaceIn(block.where, found) }
  if (block.grouping !== null || block.write !== null) return filtered
  const builtIn = found.filter(({ mayBeOutdated }) => !mayBeOutdated)
  const tested = new Set(filters.flatMap((filter) => [...columnsOf(filter)].map(indexOf)))
  const items = block.items.map((item, at) => replaceKeys(item, tested.has(at) ? found : builtIn))
  if (builtIn.length === found.length || block.distinct !== null) return { ...filtered, items }
  const order = block.order.map((key) => {
    const stored = replaceKeys(block.items[key.item] as Expression, found)
    if (stored.kind !== 'column' || items[key.item]?.kind === 'column') return key
    // A sort key that is also shown gets an item of its own.
    const item = key.item < block.columns.length ? items.length : key.item
    items[item] = stored
    return { ...key, item }
  })
  return { ...filtered, items, order }
}

/** Those that no outer join pads with NULLs, for which an expression need not be NULL itself. */
function unpaddedRelations(source: Source): readonly number[] {
  if (source.kind !== 'join') return [source.relation]
  if (source.type === 'full') return []
  return (source.type === 'left' ? [source.left] : [source.left, source.right]).flatMap(unpaddedRelations)
}

function hiddenIndexesOf(source: Source, inputs: StatementInputs, definitions: Definitions): HiddenIndex[] {
  if (source.kind !== 'table' || source.isDeleted || gatewayExpressionsOf(source.table).length === 0)
    return []
  const { table, relation } = source
  // F23: the hidden columns of a partition are its own.
  if (table.partitioning !== undefined) return []
  const inRelation = ({ expression, values }: StoredExpression): StoredExpression => ({
    expression: renumbered(expression, (id) => columnNumber(relation, id)),
    values,
  })
  return table.indexes.flatMap((stored) => {
    const hidden = stored.state === 'ready' ? hiddenColumnsOf(table, stored) : []
    if (hidden.length === 0) return []
    const all = hidden.map(({ id, type, generated }) => ({
      isKey: stored.columns.includes(id),
      source: inRelation(bindStored(must(generated, 'expression of a hidden column'), inputs)),
      column: columnAt(type, columnNumber(relation, id)),
    }))
    const selector = all.find(({ isKey }) => !isKey)
    const predicate = selector?.source ?? (stored.predicate && inRelation(stored.predicate))
    const index = { ...stored, ...(predicate && { predicate }) }
    const mayBeOutdated = hidden.some(
      ({ generated }) =>
        generated &&
        (routinesUsedBy(generated, definitions).length > 0 ||
          generated.dependsOn?.some(({ oid }) => definitions.objectByOid(oid)?.kind === 'search config')),
    )
    return {
      relation,
      index,
      mayBeOutdated,
      keys: all.filter(({ isKey }) => isKey),
      selector: selector?.column ?? null,
    }
  })
}
