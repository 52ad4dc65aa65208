/**
 * Stars in stored views (P10). In VALUES, and in a row that is compared with a subquery, t.* stands for the columns of
 * t. In a view from before cluster version 17 it is one record there, so such a view is read as if it had t.*::record.
 */

import { must } from '../../lib/assert.ts'
import type { Meter } from '../../protocol/cost-meter.ts'
import type { parseViewQuery } from '../parser/parse.ts'
import type { ExpressionSyntax, QueryBody, QuerySyntax } from '../parser/query-syntax.ts'
import { isExpanded, queryOf, walkSyntax } from '../parser/walk.ts'
import type { Definitions } from '../schema/definition.ts'
import type { ViewDefinition } from '../schema/objects.ts'
import { parseStored } from './stored-syntax.ts'

/** The stars whose meaning depends on ViewDefinition.expandsStars. */
export function ambiguousStars(query: QuerySyntax): ExpressionSyntax[] {
  const stars: ExpressionSyntax[] = []
  walkSyntax(query, null, (node) => {
    for (const item of itemsOf(node as ExpressionSyntax | QueryBody)) if (isExpanded(item)) stars.push(item)
    return null
  })
  return stars
}

function itemsOf(node: ExpressionSyntax | QueryBody): readonly ExpressionSyntax[] {
  const fields = (row: ExpressionSyntax): readonly ExpressionSyntax[] => (row.kind === 'row' ? row.items : [])
  switch (node.kind) {
    case 'values':
      return node.rows.flat()
    case 'in':
      return 'kind' in node.items || node.items.every(({ kind }) => kind === 'subquery')
        ? fields(node.operand)
        : []
    case 'quantified':
      return node.right.kind === 'query' ? fields(node.left) : []
    case 'binary':
      return node.right.kind === 'subquery' && /^[<=>]+$/.test(node.operator) ? fields(node.left) : []
    default:
      return []
  }
}

/** The stars in `query`, which is that of `view`, that must not be expanded. */
export function recordStars(view: ViewDefinition, query: QuerySyntax): ExpressionSyntax[] {
  const mayHave = view.queryDialect === 'postgres' && !view.expandsStars && view.text.includes('*')
  return mayHave ? ambiguousStars(query) : []
}

export function parseStoredView(
  view: ViewDefinition,
  definitions: Definitions,
  meter?: Meter,
): ReturnType<typeof parseViewQuery> {
  const { statement, literals } = must(
    parseStored(view.text, view, definitions, meter, view.queryDialect)[0],
    'query',
  )
  const query = queryOf(statement) as QuerySyntax
  for (const star of recordStars(view, query)) {
    const { at } = star
    const type = { name: 'record', parameters: [], isArray: false, at }
    const cast: ExpressionSyntax = { kind: 'cast', operand: { ...star }, type, isTry: false, at }
    Object.assign(star, cast)
  }
  return { query, literals }
}
