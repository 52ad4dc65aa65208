/**
 * Query rewriting: ts_rewrite(). Chains of AND and OR are flattened and sorted, so that a target matches its operands
 * in any order. The result has the order of operands that PostgreSQL gives it.
 */

import type { Meter } from '../../../../protocol/cost-meter.ts'
import {
  checkTreeSize,
  compareTerms,
  type TsNode,
  type TsQuery,
  type TsTerm,
  termOf,
  tsQueryOf,
} from '../../../types/text-search/tsquery.ts'

/** Units of the cost meter for comparing two nodes. */
const COMPARISON_COST = 100

export function rewriteQuery(
  query: TsQuery,
  target: TsQuery,
  substitute: TsQuery,
  meter: Meter | undefined,
): TsQuery {
  if (query.root === null || target.root === null) return query
  meter?.charge(COMPARISON_COST * query.count * target.count)
  const wanted = sorted(termOf(target.root), true)
  const replacement = substitute.root && termOf(substitute.root)
  const inserted = replacement === null ? [] : [sorted(replacement, false)]

  const rewrite = (term: TsTerm): TsTerm | null => {
    if (inserted.includes(term)) return term
    if (compareTerms(term, wanted) === 0) return replacement
    if (term.node.kind === 'lexeme') return term
    const rest = remainingChildren(term, wanted)
    const children: TsTerm[] = []
    for (const child of rest === null ? term.children : [...rest, ...inserted].sort(compareTerms)) {
      const rewritten = rewrite(child)
      if (rewritten !== null) children.push(rewritten)
    }
    return children.length < (term.node.kind === 'not' ? 1 : 2)
      ? (children[0] ?? null)
      : { ...term, children }
  }

  const result = rewrite(sorted(termOf(query.root), true))
  return tsQueryOf(result && binaryTree(result, 1, { count: 0 }))
}

function isCommutative({ node }: TsTerm): boolean {
  return node.kind === 'and' || node.kind === 'or'
}

function sorted(term: TsTerm, flattens: boolean): TsTerm {
  const children: TsTerm[] = []
  const pending = [...term.children].reverse()
  for (let child = pending.pop(); child !== undefined; child = pending.pop()) {
    if (flattens && isCommutative(term) && child.rank === term.rank)
      pending.push(...[...child.children].reverse())
    else children.push(sorted(child, flattens))
  }
  return { ...term, children: isCommutative(term) ? children.sort(compareTerms) : children }
}

/** The other children of `term`, if it has all those of `wanted` under the same operator. */
function remainingChildren(term: TsTerm, { rank, children }: TsTerm): TsTerm[] | null {
  if (term.rank !== rank || term.children.length <= children.length) return null
  const rest: TsTerm[] = []
  let found = 0
  for (const child of term.children) {
    if (found < children.length && compareTerms(child, children[found] as TsTerm) === 0) found++
    else rest.push(child)
  }
  return found === children.length ? rest : null
}

/** It counts the nodes as it goes, because each replacement adds a whole copy of the substitute. */
function binaryTree({ node, children }: TsTerm, depth: number, made: { count: number }): TsNode {
  checkTreeSize(++made.count, depth)
  if (node.kind === 'lexeme') return node
  let right = binaryTree(children[0] as TsTerm, depth + 1, made)
  if (node.kind === 'not') return { kind: 'not', operand: right }
  for (const child of [children[1] as TsTerm, ...children.slice(2).reverse()])
    right = { ...node, left: binaryTree(child, depth + 1, made), right }
  return right
}
