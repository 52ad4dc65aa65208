/** Gateway expressions (F15) in ALTER COLUMN … TYPE. Their text is bound again, and must keep its meaning. */

import type { ColumnExpression } from '../binder/column-numbers.ts'
import { bindGateway, literalTypes } from '../binder/gateway-expression.ts'
import { SqlFailure } from '../errors/failure.ts'
import { columnsOf } from '../expression/expression.ts'
import type { StatementInputs } from '../expression-binder/inputs.ts'
import { isIntegerType } from '../functions/function.ts'
import { parseExpressionText } from '../parser/name-text.ts'
import { replaceTokens } from '../parser/replace-tokens.ts'
import { literalNodes } from '../parser/walk.ts'
import type { StoredExpression, TableDefinition } from '../schema/definition.ts'
import {
  gatewayExpressionsOf,
  isGateway,
  type StoredGatewayExpression,
} from '../schema/gateway-expressions.ts'
import { isSameType } from '../types/compatibility.ts'
import { builtinOf, postgresTypeText } from '../types/postgres/builtin-types.ts'
import { postgresText, readPostgresText } from '../types/postgres/text-form.ts'
import { elementOf, type SqlType, UNKNOWN, withoutDomain } from '../types/sql-type.ts'
import { isWidening } from '../types/widening.ts'
import type { TableDdlContext } from './constraints.ts'
import { asMutable, hasBecomeMutable, notImmutable } from './stored-expression.ts'

/** A string of these types is read as the column's new type, as it is in frozen expressions. */
const STRING_TYPES = ['text', 'varchar', 'citext']
/** The tokens of `::"name"`. */
const CAST_TOKENS = 2

/** Gives the column its new type in the gateway expressions that use it. Throws SqlFailure. */
export function withGatewayInput(
  table: TableDefinition,
  input: ColumnExpression,
  { inputs, effects }: TableDdlContext,
  at: number,
): TableDefinition {
  const follow = (stored: StoredExpression, isKey: boolean): StoredExpression => {
    if (!isGateway(stored) || !columnsOf(stored.expression).has(input.column)) return stored
    const args = stored.expression.args.map((arg) => (columnsOf(arg).has(input.column) ? input : arg))
    const expression = { ...stored.expression, args }
    const retyped = withLiteralTypes({ ...stored, expression }, literalTypes(stored, inputs), inputs, at)
    const { type } = bindGateway(retyped, inputs, isKey ? undefined : expression.type).expression
    return { ...retyped, expression: { ...expression, type: withoutDomain(type) } }
  }
  const columns = table.columns.map((column) => {
    if (!column.isHidden || column.generated === undefined) return column
    const generated = follow(column.generated, true)
    const { type } = generated.expression
    if (elementOf(type).kind !== elementOf(column.type).kind)
      throw new SqlFailure(
        'NOT_SUPPORTED',
        [`changing the type of the index expression ${column.name}`, 'drop the index first'],
        at,
      )
    if (!isSameType(type, column.type)) effects.rewrite('changing the type of an index expression', at)
    return { ...column, type, generated }
  })
  const checks = table.checks.map((check) => ({ ...check, condition: follow(check.condition, false) }))
  return { ...table, columns, checks }
}

/**
 * Casts each string whose meaning would change to its former type, as in PostgreSQL. Otherwise '0.1' or '2020-01-01'
 * would no longer equal the converted values. Throws SqlFailure unless one cast to a built-in type can do that.
 */
function withLiteralTypes(
  stored: StoredGatewayExpression,
  former: ReadonlyMap<number, readonly SqlType[]>,
  inputs: StatementInputs,
  at: number,
): StoredGatewayExpression {
  const current = literalTypes(stored, inputs)
  const casts = new Map<number, string>()
  const { expression, literals } = parseExpressionText(stored.source)
  for (const { index, at: token } of literalNodes(expression)) {
    const literal = literals[index]
    if (literal?.kind !== 'text') continue
    const types = former.get(index) ?? []
    const type = types.find((each, use) =>
      needsCast(literal.text, each, current.get(index)?.[use] ?? UNKNOWN),
    )
    if (type === undefined) continue
    const builtin = builtinOf(elementOf(type))
    if (
      builtin === null ||
      builtin.extension !== undefined ||
      !types.every((each) => isSameType(each, type))
    ) {
      const what = `changing the type of a column that is compared with a constant of type ${postgresTypeText(type)}`
      throw new SqlFailure('NOT_SUPPORTED', [what, 'drop the check or index first'], at)
    }
    casts.set(token, `::"${type.kind === 'array' ? '_' : ''}${builtin.name}"`)
  }
  return withCasts(stored, casts)
}

/** A needless cast would keep queries and ON CONFLICT clauses, which do not have it, from matching the index. */
function needsCast(text: string, former: SqlType, current: SqlType): boolean {
  const [from, to] = [elementOf(former), elementOf(current)]
  if (isSameType(former, current) || STRING_TYPES.includes(builtinOf(from)?.name ?? '')) return false
  if (isIntegerType(from)) return to.kind !== 'numeric' && !(isIntegerType(to) && isWidening(from, to))
  if (former.kind !== 'date' || current.kind !== 'timestamp') return true
  // A date ignores the time of day in its text.
  const day = postgresText(readPostgresText(text, former, 'UTC'), former, 'UTC')
  return readPostgresText(day, current, 'UTC') !== readPostgresText(text, current, 'UTC')
}

/** Appends each cast to the token with that number, and renumbers the references after it. */
function withCasts(
  stored: StoredGatewayExpression,
  casts: ReadonlyMap<number, string>,
): StoredGatewayExpression {
  const positions: number[] = []
  let added = 0
  const source = replaceTokens(
    stored.source,
    (token, tokens) => {
      positions[token] = token + added
      const cast = casts.get(token)
      if (cast === undefined) return undefined
      added += CAST_TOKENS
      return tokens.slice(token) + cast
    },
    true,
  )
  const references = stored.references.map((each) => ({ ...each, at: positions[each.at] ?? each.at }))
  return { ...stored, source, references }
}

/**
 * Marks the checks that now depend on the session, and throws SqlFailure if an index does. It runs after all actions,
 * because an expression may compare columns that change together.
 */
export function withNewMutability(
  before: TableDefinition,
  after: TableDefinition,
  { inputs }: TableDdlContext,
  at: number,
): TableDefinition {
  const unchanged = new Set<StoredExpression>(gatewayExpressionsOf(before))
  const isNewlyMutable = (stored: StoredExpression | undefined): stored is StoredGatewayExpression =>
    isGateway(stored) &&
    !unchanged.has(stored) &&
    !stored.gateway.isMutable &&
    hasBecomeMutable(stored, inputs)
  for (const { isHidden, generated, droppedIn } of after.columns)
    if (isHidden && droppedIn === 0 && isNewlyMutable(generated)) throw notImmutable('index expression', at)
  const checks = after.checks.map((check) =>
    isNewlyMutable(check.condition) ? { ...check, condition: asMutable(check.condition) } : check,
  )
  return { ...after, checks }
}
