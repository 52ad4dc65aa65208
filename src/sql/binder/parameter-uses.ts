/**
 * Parameter uses (P7), in the order in which PostgreSQL analyzes a statement. The first use determines the type of a
 * parameter, and that order is neither the order of the text nor the one in which the binder works.
 */

import type { ExpressionSyntax, QuerySyntax, SelectItem } from '../parser/query-syntax.ts'

interface ParameterUse {
  readonly syntax: Extract<ExpressionSyntax, { readonly kind: 'parameter' }>
  /** The cast whose operand it is. */
  readonly cast: ExpressionSyntax | null
  /** False if it is returned, stored or cast as it is. */
  readonly isOperand: boolean
}

export type ParameterUses = [first: ParameterUse, ...later: ParameterUse[]]

type AnyNode = { readonly kind?: string } & Readonly<Record<string, unknown>>

const CLAUSES = [
  'with',
  'body',
  'from',
  'items',
  'where',
  'having',
  'order',
  'group',
  'distinct',
  'offset',
  'limit',
]
/** The fields of a node that are analyzed first. The others follow in the order of the text. */
const FIRST_FIELDS: Readonly<Record<string, readonly string[]>> = {
  query: CLAUSES,
  select: CLAUSES,
  insert: ['with', 'source', 'conflict'],
  update: ['with', 'from', 'where', 'returning'],
  delete: ['with', 'using', 'where'],
  call: ['args', 'filter'],
}

/** Returns the uses of each parameter that has several. */
export function repeatedParameters(statement: object): ParameterUses[] {
  const uses = new Map<number, ParameterUses>()
  // `late` collects what is analyzed at the end of a query. It is on the stack below the clauses of that query.
  const stack: { node: object; parent: AnyNode; late: unknown[] }[] = [
    { node: statement, parent: {}, late: [] },
  ]
  for (let top = stack.pop(); top !== undefined; top = stack.pop()) {
    const node = top.node as AnyNode
    if (node.kind === 'parameter') {
      const use = useOf(top.node, top.parent)
      if (uses.get(use.syntax.number)?.push(use) === undefined) uses.set(use.syntax.number, [use])
      continue
    }
    const late = isBlock(node) ? [] : top.late
    if (late !== top.late) stack.push({ node: late, parent: node, late })
    const parent = node.kind === undefined ? top.parent : node
    for (const child of childrenOf(node, late).toReversed())
      if (typeof child === 'object' && child !== null) stack.push({ node: child, parent, late })
  }
  return [...uses.values()].filter(({ length }) => length > 1)
}

function useOf(syntax: object, parent: object): ParameterUse {
  const { kind, isTry } = parent as AnyNode
  return {
    syntax: syntax as ParameterUse['syntax'],
    cast: kind === 'cast' && isTry === false ? (parent as ExpressionSyntax) : null,
    isOperand: !(kind === 'cast' || kind === 'values' || isBlock(parent as AnyNode)),
  }
}

function isBlock(node: AnyNode): boolean {
  return node.kind === 'select' || Object.hasOwn(node, 'with')
}

function childrenOf(given: AnyNode, late: unknown[]): readonly unknown[] {
  if (Array.isArray(given)) return given
  if (given.kind === 'literal') return []
  // ORDER BY is analyzed among the clauses of its SELECT.
  const body = given.body as QuerySyntax['body'] | undefined
  const { window, ...node }: AnyNode = body?.kind === 'select' ? { ...given, ...body, body: null } : given
  if (window) late.push(window)
  // A parameter that is a whole item of a select list is text only if no other clause gives it a type.
  if ('alias' in node && (node as Partial<SelectItem>).expression?.kind === 'parameter') {
    late.push(node.expression)
    return []
  }
  return [...new Set([...firstFields(node), ...Object.keys(node)])].map((field) => node[field])
}

function firstFields(node: AnyNode): readonly string[] {
  const kindOf = (field: string): string | undefined => (node[field] as AnyNode | undefined)?.kind
  // A subquery comes before what is compared with its rows.
  if (node.kind === 'in' || node.kind === 'quantified')
    return ['items', 'right'].filter((field) => kindOf(field) === 'query')
  if (node.kind === 'binary' && kindOf('left') === 'row' && kindOf('right') === 'subquery') return ['right']
  return 'partition' in node ? ['order', 'partition'] : (FIRST_FIELDS[node.kind ?? ''] ?? [])
}
