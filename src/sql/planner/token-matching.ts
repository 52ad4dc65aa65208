/** GIN matching (F20): finds the index that serves a condition, and turns the condition's values into a token tree. */

import { SqlFailure } from '../errors/failure.ts'
import { evaluateOnce } from '../expression/compile.ts'
import {
  type CallExpression,
  columnsOf,
  type EvalFrame,
  type Expression,
  type StatementContext,
} from '../expression/expression.ts'
import { isVolatile, maySuspend } from '../expression-binder/hoist.ts'
import { QueryMeter } from '../expression-binder/query-meter.ts'
import { CASTS, FUNCTION } from '../functions/function-numbers.ts'
import { functionOf } from '../functions/function-table.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import type { TableDefinition } from '../schema/definition.ts'
import { indexTypes } from '../schema/index-keys.ts'
import { elementOf, type SqlType, TEXT } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { isSameRepresentation } from '../types/widening.ts'
import { isExact } from './constraints.ts'
import { isStored, type ValueTest } from './index-matching.ts'
import { COMMUTATORS, TOKEN_EQUALITY, TOKEN_OPERATORS, type TokenOperator } from './token-operators.ts'
import { allOf, anyOf, type GinKey, MAX_SEARCHED_TOKENS, NO_ROWS, type TokenTree } from './token-tree.ts'

/** A condition, read as an operator between a part of the row and values that are the same for all rows. */
interface SearchForm {
  readonly name: string
  readonly subject: Expression
  readonly operands: readonly Expression[]
  /** The operator must hold for its one operand, for any of an IN list, or for any or all elements of an array. */
  readonly quantifier: 'one' | 'list' | 'any' | 'all'
}

export interface TokenCondition extends Pick<SearchForm, 'operands' | 'quantifier'> {
  readonly key: GinKey
  readonly operator: TokenOperator
  readonly condition: Expression
}

const knownKeys = new WeakMap<TableDefinition, readonly GinKey[]>()

/** The keys of the table's ready GIN indexes. Those of partial indexes come first, because they have fewer entries. */
export function ginKeysOf(table: TableDefinition): readonly GinKey[] {
  if (table.indexes.every(({ extractors }) => extractors === undefined)) return []
  const keys =
    knownKeys.get(table) ??
    table.indexes
      .filter(({ state }) => state === 'ready')
      .sort((a, b) => Number(a.predicate === undefined) - Number(b.predicate === undefined))
      .flatMap((index) =>
        indexTypes(table, index).flatMap((type, position) => {
          const extractor = index.extractors?.[position]
          return extractor === undefined ? [] : { index, position, extractor, type }
        }),
      )
  knownKeys.set(table, keys)
  return keys
}

/** `condition` refers to columns by id. The caller decides whether a partial index has all rows that it needs. */
export function matchTokens(
  condition: Expression,
  keys: readonly GinKey[],
  holds: ValueTest,
): TokenCondition | null {
  const form = keys.length > 0 && condition.kind === 'call' ? formOf(condition, holds) : null
  if (form === null) return null
  const { name, subject, operands, quantifier } = form
  const isArray = quantifier === 'any' || quantifier === 'all'
  for (const key of keys) {
    const operator = TOKEN_OPERATORS[key.extractor][name]
    if (operator === undefined || !isKey(subject, key, holds)) continue
    const isEncoded = operator === TOKEN_EQUALITY || key.extractor === 'array'
    if (
      isEncoded &&
      !operands.every(({ type }) => isEncodedAlike(isArray ? elementOf(type) : type, key.type))
    )
      continue
    return operands.every(isFixed) ? { key, operator, operands, quantifier, condition } : null
  }
  return null
}

const SEARCH_NAMES = new Set(
  [TOKEN_OPERATORS.jsonb, TOKEN_OPERATORS.trigram, COMMUTATORS].flatMap(Object.keys),
)

/** Whether a GIN index might serve the condition, and a hash join cannot. */
export function isSearch(condition: Expression): boolean {
  if (condition.kind !== 'call' || condition.function === FUNCTION.equal) return false
  return isQuantified(condition) || SEARCH_NAMES.has(functionOf(condition.function).name)
}

function isQuantified({ function: number }: CallExpression): boolean {
  return number === CONTAINER.quantified || number === CONTAINER.quantifiedAtGateway
}

/** The value of a constant that may have been hoisted. The plan then depends on it. */
function constantOf(part: Expression, holds: ValueTest): Value {
  let first: Value = null
  const isSame = (value: Value): boolean => {
    first ??= value
    return value === first
  }
  return holds(part, isSame) ? first : null
}

function formOf(call: CallExpression, holds: ValueTest): SearchForm | null {
  const [subject, operand] = call.args
  if (subject === undefined || operand === undefined) return null
  if (call.function === CONTAINER.inArray)
    return { name: '=', subject, operands: [operand], quantifier: 'any' }
  if (isQuantified(call)) {
    const [number, isNegated, isAny] = call.args.slice(2).map((arg) => constantOf(arg, holds))
    if (typeof number !== 'number' || isNegated !== false || isAny === null) return null
    return {
      name: functionOf(number).name,
      subject,
      operands: [operand],
      quantifier: isAny ? 'any' : 'all',
    }
  }
  if (call.args.length > MAX_SEARCHED_TOKENS) return null
  const operands = call.args.slice(1)
  if (call.function === FUNCTION.in) return { name: '=', subject, operands, quantifier: 'list' }
  const { name } = functionOf(call.function)
  if (!SEARCH_NAMES.has(name)) return null
  if (columnsOf(subject).size > 0) return { name, subject, operands, quantifier: 'one' }
  return { name: COMMUTATORS[name] ?? '', subject: operand, operands: [subject], quantifier: 'one' }
}

function isFixed(operand: Expression): boolean {
  if (operand.kind !== 'call') return operand.kind !== 'column'
  return columnsOf(operand).size === 0 && !isVolatile(operand) && !maySuspend(operand)
}

function isKey(subject: Expression, key: GinKey, holds: ValueTest): boolean {
  const { index, position } = key
  if (subject.kind !== 'call') return subject.kind === 'column' && subject.column === index.columns[position]
  const stored = index.keys?.[position]?.expression
  if (stored !== undefined && isStored(subject, stored, holds)) return true
  if (!CASTS.has(subject.function)) return false
  const inner = subject.args[0] as Expression
  const type = inner.type.kind === 'citext' && key.extractor === 'trigram' ? TEXT : inner.type
  return isRelabeling(type, subject.type) && isKey(inner, key, holds)
}

/** Whether a cast changes no value, as that from varchar to text. */
function isRelabeling(from: SqlType, to: SqlType): boolean {
  if (from.kind === 'array' && to.kind === 'array') return isRelabeling(from.element, to.element)
  if (to.kind === 'bigint') return isSameRepresentation(from.kind, to.kind)
  if (from.kind !== 'text' || to.kind !== 'text' || to.modifiers !== undefined) return false
  return [from, to].every(({ variant }) => variant === undefined || variant === 'varchar')
}

function isEncodedAlike(operand: SqlType, key: SqlType): boolean {
  return operand.kind === 'array' && key.kind === 'array'
    ? isExact(operand.element, key.element)
    : isExact(operand, key)
}

/** `values` are those of the operands. Throws SqlFailure if they are too large for the context's meter. */
export function treeOfValues(
  { key, operator, quantifier }: TokenCondition,
  values: readonly Value[],
  context: StatementContext,
): TokenTree | null {
  const [first = null, second = '\\'] = values
  const request = {
    key,
    meter: context.meter ?? new QueryMeter(),
    context,
    escapeChar: quantifier === 'one' ? second : '\\',
  }
  const treeOf = (value: Value): TokenTree | null =>
    value === null ? NO_ROWS : operator.treeOf(value, request)
  if (quantifier === 'list') return anyOf(values.map(treeOf))
  if (quantifier === 'one' || first === null) return treeOf(first)
  const items = first as readonly Value[]
  return items.length > MAX_SEARCHED_TOKENS ? null : (quantifier === 'any' ? anyOf : allOf)(items.map(treeOf))
}

/** The tokens that the conditions require in one execution. */
export function treeOfConditions(conditions: readonly TokenCondition[], frame: EvalFrame): TokenTree | null {
  const treeOf = (condition: TokenCondition): TokenTree | null => {
    try {
      const values = condition.operands.map((operand) => evaluateOnce(operand, frame))
      return treeOfValues(condition, values, frame.context)
    } catch (error) {
      // Another condition may guard this one, so only a row may raise its error.
      if (error instanceof SqlFailure) return null
      throw error
    }
  }
  return allOf(conditions.map(treeOf))
}
