/**
 * The tokens of a JSON path (F20). An equality such as $.a[*].b == 1 requires the token of {"a": {"b": 1}}, because
 * tokens ignore the arrays on the way to a value.
 */

import { Jsonb } from '../types/jsonb.ts'
import { parseJsonPath } from '../types/postgres/jsonpath/parser.ts'
import type { PathNode } from '../types/postgres/jsonpath/syntax.ts'
import { allOf, anyOf, type TokenTree } from './token-tree.ts'

/** The object keys that lead to an item, or null if they are unknown. */
type KeyPath = readonly string[] | null

const MAX_KEYS = 32

/** What a document needs for the path to be true (@@), or without `isPredicate` to have an item (@?). */
export function jsonPathTree(
  path: string,
  isPredicate: boolean,
  treeOf: (contained: Jsonb) => TokenTree | null,
): TokenTree | null {
  /** `current` leads to @. With `scalar`, the item must equal it. */
  function ofItem(node: PathNode, current: KeyPath, scalar?: string): TokenTree | null {
    const { head, accessors } = node.kind === 'chain' ? node : { head: node, accessors: [] }
    const required: (TokenTree | null)[] = []
    let keys: KeyPath = head.kind === '$' ? [] : head.kind === '@' ? current : null
    for (const accessor of accessors) {
      if (accessor.kind === 'filter') required.push(ofTruth(accessor.condition, keys))
      else if (accessor.kind === 'key' && keys !== null && keys.length < MAX_KEYS)
        keys = [...keys, accessor.name]
      else if (accessor.kind !== '[*]' && accessor.kind !== 'subscripts') keys = null
    }
    if (keys !== null && scalar !== undefined)
      required.push(
        treeOf(new Jsonb(keys.reduceRight((json, key) => `{${JSON.stringify(key)}: ${json}}`, scalar))),
      )
    return allOf(required)
  }

  function ofTruth(node: PathNode, current: KeyPath): TokenTree | null {
    if (node.kind === 'exists') return ofItem(node.operand, current)
    if (node.kind === 'logic')
      return (node.operator === '&&' ? allOf : anyOf)([
        ofTruth(node.left, current),
        ofTruth(node.right, current),
      ])
    if (node.kind !== 'comparison' || node.operator !== '==') return null
    const [item, value] = node.left.kind === 'scalar' ? [node.right, node.left] : [node.left, node.right]
    return value.kind === 'scalar' ? ofItem(item, current, value.json) : null
  }

  return (isPredicate ? ofTruth : ofItem)(parseJsonPath(path).root, null)
}
