/** The syntax tree of the SQL/JSON path language. */

export interface SqlJsonPath {
  readonly isStrict: boolean
  readonly root: PathNode
  /** It has like_regex or .datetime(), which replicas may not evaluate (P5). */
  readonly needsGateway: boolean
}

export type PathNode =
  | { readonly kind: '$' | '@' | 'last' }
  /** `json` is the canonical text of a scalar. */
  | { readonly kind: 'scalar'; readonly json: string }
  | { readonly kind: 'variable'; readonly name: string }
  | { readonly kind: 'chain'; readonly head: PathNode; readonly accessors: readonly PathAccessor[] }
  | { readonly kind: 'sign'; readonly operator: string; readonly operand: PathNode }
  | ({ readonly kind: 'arithmetic' } & PathOperation)
  | PathPredicate

export type PathPredicate =
  | ({ readonly kind: 'comparison' } & PathOperation)
  | ({ readonly kind: 'logic' } & PathOperation<PathPredicate>)
  | { readonly kind: 'not' | 'is unknown'; readonly operand: PathPredicate }
  | { readonly kind: 'exists'; readonly operand: PathNode }
  | {
      readonly kind: 'like_regex'
      readonly operand: PathNode
      readonly pattern: string
      readonly flags: string
    }

export interface PathOperation<Operand = PathNode> {
  readonly operator: string
  readonly left: Operand
  readonly right: Operand
}

export type PathAccessor =
  | { readonly kind: 'key'; readonly name: string }
  | { readonly kind: '.*' | '[*]' }
  /** The level `last` is infinity. */
  | { readonly kind: '.**'; readonly from: number; readonly to: number }
  | { readonly kind: 'subscripts'; readonly ranges: readonly (readonly PathNode[])[] }
  | { readonly kind: 'filter'; readonly condition: PathPredicate }
  | { readonly kind: 'method'; readonly name: string; readonly template: string | null }

export const COMPARISON_PRIORITY = 2
export const SIGN_PRIORITY = 5
export const PRIORITIES: ReadonlyMap<string, number> = new Map(
  ['||', '&&', '==,!=,<,<=,>,>=,starts with', '+,-', '*,/,%'].flatMap((operators, priority) =>
    operators.split(',').map((operator) => [operator, priority] as const),
  ),
)

const PREDICATES = new Set(['comparison', 'logic', 'not', 'is unknown', 'exists', 'like_regex'])

export function isPredicate(node: PathNode): node is PathPredicate {
  return PREDICATES.has(node.kind)
}

export function isJsonNumber(item: unknown): item is string {
  return typeof item === 'string' && /^[-\d]/.test(item)
}

export function negatedJsonNumber(number: string): string {
  if (number.startsWith('-')) return number.slice(1)
  return /[1-9]/.test(number) ? `-${number}` : number
}
