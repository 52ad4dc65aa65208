/** Syntax tree traversal, and the facts about a statement that it finds without the schema. */

import type { QualifiedName, QuerySyntax, SourceSyntax } from './query-syntax.ts'

/** Any object in a syntax tree other than an array. */
export interface SyntaxNode {
  readonly kind?: string
  readonly at?: number
}

/**
 * Visits every node except literals, parents first. `visit` returns the state for the node's children. There is no
 * recursion, so the tree may have any depth.
 */
export function walkSyntax<State>(
  root: object,
  first: State,
  visit: (node: SyntaxNode, state: State) => State,
): void {
  const nodes: SyntaxNode[] = [root]
  const states = [first]
  for (let node = nodes.pop(); node !== undefined; node = nodes.pop()) {
    const given = states.pop() as State
    const state = Array.isArray(node) ? given : visit(node, given)
    for (const child of Object.values(node) as (SyntaxNode | null)[]) {
      // Most nodes of a long statement are literals.
      if (typeof child !== 'object' || child === null || child.kind === 'literal') continue
      nodes.push(child)
      states.push(state)
    }
  }
}

/** The names of one WITH clause, of which the first `visible` are in scope. */
interface WithScope {
  readonly byName: ReadonlyMap<string, number>
  /** The position of each query of the clause. It is empty under RECURSIVE, where each of them sees all names. */
  readonly byNode: ReadonlyMap<object, number>
  readonly visible: number
  readonly outer: WithScope | null
}

/** The tables in the FROM clauses of a statement, in the order written. A name that refers to a WITH query is none. */
export function tablesInFrom(statement: object): QualifiedName[] {
  const tables: QualifiedName[] = []
  walkSyntax<WithScope | null>(statement, null, (node, scope) => {
    const position = scope?.byNode.get(node)
    if (scope !== null && position !== undefined) return { ...scope, visible: position }
    // A subquery in FROM has the same kind as a query, but no WITH clause.
    if (node.kind === 'query' && 'with' in node) return scopeOf(node as QuerySyntax, scope)
    const { table } = node as Partial<Extract<SourceSyntax, { readonly kind: 'table' }>>
    if (node.kind === 'table' && table !== undefined && !isInScope(table, scope)) tables.push(table)
    return scope
  })
  return tables.sort((a, b) => a.at - b.at)
}

function scopeOf({ with: queries, isRecursive }: QuerySyntax, outer: WithScope | null): WithScope | null {
  if (queries.length === 0) return outer
  return {
    byName: new Map(queries.map(({ name }, position) => [withKey(name.text), position])),
    byNode: new Map(isRecursive ? [] : queries.map((query, position) => [query, position])),
    visible: queries.length,
    outer,
  }
}

function isInScope({ namespace, name }: QualifiedName, innermost: WithScope | null): boolean {
  if (namespace !== '' || innermost === null) return false
  const key = withKey(name)
  for (let scope: WithScope | null = innermost; scope !== null; scope = scope.outer) {
    if ((scope.byName.get(key) ?? scope.visible) < scope.visible) return true
  }
  return false
}

/** The names of WITH queries are equal if they differ only in ASCII case. */
function withKey(name: string): string {
  return name.replace(/[A-Z]+/g, (letters) => letters.toLowerCase())
}

/** The number of nodes on the longest path from the root. */
export function depthOfSyntax(root: object): number {
  let deepest = 0
  walkSyntax(root, 1, (_node, depth) => {
    deepest = Math.max(deepest, depth)
    return depth + 1
  })
  return deepest
}
