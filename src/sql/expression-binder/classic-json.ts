/** The arguments of JSON functions and operators in `classic`, where ARRAY[…] is otherwise an embedding (P1). */

import type { Expression } from '../expression/expression.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import { TEXT, UNKNOWN } from '../types/sql-type.ts'
import { bindArray } from './bind-containers.ts'
import { coerce, resolveUnknown } from './coerce.ts'
import { JSON_TYPE, JSONB_TYPE } from './json-operands.ts'
import type { Binder } from './scope.ts'

type ArraySyntax = Extract<ExpressionSyntax, { readonly kind: 'array' | 'row' }>

function isClassic({ scope }: Binder): boolean {
  return scope.inputs.environment.dialect === 'classic'
}

/** Binds ARRAY[…] as a JSON array, and anything else as usual. */
export function bindAsJson(binder: Binder, syntax: ExpressionSyntax): Expression {
  if (syntax.kind !== 'array' || !isClassic(binder)) return binder.bind(syntax)
  const args = syntax.items.map((item) => resolveUnknown(bindAsJson(binder, item)))
  return { kind: 'call', type: JSON_TYPE, function: CONTAINER.jsonArray, args, at: syntax.at }
}

/** Binds ARRAY[…] as a path such as '{a,b}', and anything else as usual. */
export function bindAsPath(binder: Binder, syntax: ExpressionSyntax): Expression {
  if (syntax.kind !== 'array' || !isClassic(binder)) return binder.bind(syntax)
  const args = syntax.items.map((item) => coerce(binder.bind(item), TEXT, 'explicit', item.at))
  return { kind: 'call', type: UNKNOWN, function: CONTAINER.jsonPath, args, at: syntax.at }
}

const PATH_OPERATORS: readonly string[] = ['#>', '#>>', '#-', '?|', '?&']

/** The operands of a binary operator. The meaning of ARRAY[…] follows from the type of the other operand. */
export function bindOperands(
  binder: Binder,
  operator: string,
  left: ExpressionSyntax,
  right: ExpressionSyntax,
): readonly Expression[] {
  if (!isClassic(binder)) return [binder.bind(left), binder.bind(right)]
  const like = (other: Expression, syntax: ExpressionSyntax): Expression => {
    if (syntax.kind === 'array' && other.type.kind === 'array')
      return bindArray(binder, syntax as ArraySyntax, other.type.element)
    if (PATH_OPERATORS.includes(operator)) return bindAsPath(binder, syntax)
    return other.type.kind === 'json' || other.type.kind === 'jsonb'
      ? bindAsJson(binder, syntax)
      : binder.bind(syntax)
  }
  const isSwapped = left.kind === 'array' && right.kind !== 'array'
  const first = binder.bind(isSwapped ? right : left)
  const operands = isSwapped ? [like(first, left), first] : [first, like(first, right)]
  return withOneJsonType(binder, operator, operands)
}

/**
 * `classic` has one JSON type, so its functions take jsonb columns too. A call uses jsonb if an argument has that type,
 * unless the function is one for json.
 */
export function withOneJsonType(
  { scope }: Binder,
  name: string,
  args: readonly Expression[],
): readonly Expression[] {
  if (scope.inputs.environment.dialect !== 'classic' || !args.some(({ type }) => type.kind === 'jsonb'))
    return args
  const target = name.startsWith('json_') || name === 'jsonb_object_keys' ? JSON_TYPE : JSONB_TYPE
  return args.map((arg) =>
    arg.type.kind === 'json' || arg.type.kind === 'jsonb' ? coerce(arg, target, 'explicit') : arg,
  )
}
