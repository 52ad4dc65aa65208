/** Binding of a function in FROM, which becomes a lateral subquery that expands one row. */

import { SqlFailure } from '../errors/failure.ts'
import { bind, binderOf } from '../expression-binder/bind.ts'
import { bindSetCall, declaredColumn, valuesCall } from '../expression-binder/bind-set-call.ts'
import { resolveUnknown } from '../expression-binder/coerce.ts'
import type { NameScope } from '../expression-binder/scope.ts'
import type { SetCall } from '../functions/set-function.ts'
import { setFunctionsNamed } from '../functions/set-returning.ts'
import { plainCall } from '../parser/calls.ts'
import type { SourceSyntax } from '../parser/query-syntax.ts'
import { misplacedFunction, TEMPORARY_PREFIX } from '../parser/routines.ts'
import type { TypeSyntax } from '../types/type-syntax.ts'
import { type BoundQuery, blockOver } from './bound-query.ts'
import { columnAt, columnNumber } from './column-numbers.ts'
import type { StatementBinding } from './statement.ts'

type FunctionSyntax = Extract<SourceSyntax, { readonly kind: 'function' }>

export interface FunctionQuery {
  readonly query: BoundQuery
  /** The function returns one value for each row, so its alias stands for that value. */
  readonly isScalar: boolean
}

/** `scope` has the names that the arguments can refer to. */
export function bindFunction(
  syntax: FunctionSyntax,
  scope: NameScope,
  statement: StatementBinding,
): FunctionQuery {
  const { alias, hasOrdinality, types, at } = syntax
  if (syntax.name.startsWith(TEMPORARY_PREFIX)) throw misplacedFunction(at)
  const first = statement.relations
  const calls = callsOf(syntax, scope).map((call) => ({
    ...withDefinitions(call, syntax, scope),
    relation: statement.newRelation(),
  }))
  // The alias of a function names its column too, unless the function has a name for it.
  const takesAlias = alias !== '' && calls.length === 1 && calls[0]?.callee.columns[0] === ''
  const items = calls.flatMap(({ columns, relation }) =>
    columns.map(({ name, type }, i) => ({
      name: takesAlias ? alias : name,
      expression: columnAt(type, columnNumber(relation, i)),
    })),
  )
  const ordinality = hasOrdinality ? columnNumber(statement.newRelation(), 0) : null
  if (ordinality !== null)
    items.push({ name: 'ordinality', expression: columnAt({ kind: 'bigint' }, ordinality) })
  const oneRow = { kind: 'values', relation: statement.newRelation(), rows: [[]] } as const
  const block = { ...blockOver(oneRow, items), expansions: [{ calls, ordinality }] }
  return { query: statement.complete(block, first, at), isScalar: items.length === 1 && types.length === 0 }
}

/** UNNEST(a, b) is two calls that run side by side. A scalar function returns one row. */
function callsOf({ name, args, at }: FunctionSyntax, scope: NameScope): readonly SetCall[] {
  if (setFunctionsNamed(name, scope.inputs.environment.dialect).length === 0)
    return [valuesCall(name, [resolveUnknown(bind(plainCall(name, args, at), scope))], at)]
  const binder = binderOf(scope)
  const lists = name === 'unnest' && args.length > 1 ? args.map((arg) => [arg]) : [args]
  return lists.map((list) => bindSetCall(binder, { name, args: list, at }))
}

/** Applies the column definition list, AS x (a INT, b TEXT). */
function withDefinitions(
  call: SetCall,
  { name, columns: names, types, at }: FunctionSyntax,
  { inputs }: NameScope,
): SetCall {
  if (call.columns[0]?.type.kind === 'record')
    throw new SqlFailure('NOT_SUPPORTED', [`${name}() of records in FROM`, 'call it in the select list'], at)
  const needsList = call.columns.length === 0
  if (needsList !== types.length > 0)
    throw new SqlFailure('COLUMN_DEFINITIONS', [needsList ? 'required' : 'not allowed', name], at)
  if (!needsList) return call
  const seen = new Set<string>()
  const columns = names.map(({ text, at: position }, i) => {
    if (seen.has(text)) throw new SqlFailure('DEFINITION_REPEATED', [text], position)
    seen.add(text)
    return declaredColumn(text, types[i] as TypeSyntax, inputs)
  })
  return { ...call, columns }
}
