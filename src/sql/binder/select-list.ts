/** Binding of select lists and RETURNING lists: their expressions and output names. */

import { limits } from '../../protocol/limits.ts'
import type { Dialect } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { type Expression, nodesOf } from '../expression/expression.ts'
import { bind, binderOf } from '../expression-binder/bind.ts'
import { expandedFields } from '../expression-binder/bind-containers.ts'
import { coerce, resolveUnknown } from '../expression-binder/coerce.ts'
import { typeWithCollation } from '../expression-binder/collation.ts'
import type { StatementInputs } from '../expression-binder/inputs.ts'
import { chargeNodes } from '../expression-binder/plan-size.ts'
import { qualifierOf } from '../expression-binder/qualifier.ts'
import type { NameScope, WholeRow } from '../expression-binder/scope.ts'
import { lowerBoundOf } from '../functions/postgres/container-forms.ts'
import type { ExpressionSyntax, QueryBody, SelectItem } from '../parser/query-syntax.ts'
import { withoutCollate } from '../parser/walk.ts'
import { catalogName } from '../types/postgres/type-names.ts'
import type { SqlType } from '../types/sql-type.ts'
import { declaredCollation, withCollation } from '../types/sql-type.ts'
import type { BoundQuery } from './bound-query.ts'
import { columnAt, columnNumber } from './column-numbers.ts'
import { type NamedColumn, NO_NAMES, type SourceNames, sourceNamed } from './source-names.ts'
import { COMPUTED } from './table-columns.ts'

/** Stars may exceed PostgreSQL's limit somewhat, because they count system columns too. */
const EXPANDED_MAX = 4 * limits.sqlTargetEntries

const UNNAMED = '?column?'

export interface PlannedItem extends NamedColumn {
  /** Like `expression`, but a string literal or NULL has no type yet. */
  readonly untyped: Expression
  /** The open type of a literal or parameter that was written without one, even if grouping has typed it since. */
  readonly inputType?: SqlType | null
  /** The name is an alias or a column name, not a generated one. */
  readonly isNamed: boolean
}

export interface ItemSource {
  readonly names: SourceNames
  /** PostgreSQL-compatible column names: generated names may be duplicates. */
  readonly isPlain: boolean
  readonly omitsSystemColumns: boolean
}

export function planItems(
  items: readonly SelectItem[],
  source: ItemSource,
  scope: NameScope,
): readonly PlannedItem[] {
  const { names, omitsSystemColumns } = source
  let expanded = 0
  const planned = items.flatMap((item) => {
    const { expression: syntax } = item
    if (syntax.kind === 'field' && syntax.name === null)
      return expandedFields(binderOf(scope), syntax).map(fieldItem)
    if (syntax.kind !== 'star') return [plannedItem(item, names, scope)]
    const table = qualifierOf(scope, syntax)
    const columns = (
      table === '' ? names : sourceNamed(names, table, scope.inputs.environment.dialect)
    )?.columns()
    if (columns === undefined && scope.inputs.environment.dialect === 'postgres')
      return expandedFields(binderOf(scope), syntax).map(fieldItem)
    if (columns === undefined) throw new SqlFailure('UNKNOWN_SOURCE', [syntax.table], syntax.at)
    if (names === NO_NAMES) throw new SqlFailure('STAR_WITHOUT_TABLE', [], syntax.at)
    expanded += columns.length
    if (items.length > 1 && expanded > EXPANDED_MAX)
      throw new SqlFailure('TOO_MANY_TARGETS', ['target lists', `${limits.sqlTargetEntries}`], syntax.at)
    for (const { expression } of columns) chargeNodes(scope.inputs, nodesOf(expression))
    return columns
      .filter(({ isSystem }) => !(isSystem && omitsSystemColumns))
      .map(({ shown, expression, isSystem, isCaseless = false }) => ({
        shown,
        isCaseless,
        expression,
        untyped: expression,
        isSystem,
        isNamed: true,
      }))
  })
  return source.isPlain ? planned : withUniqueNames(planned)
}

function fieldItem({ name, expression }: WholeRow['fields'][number]): PlannedItem {
  const shown = { name, type: expression.type, ...COMPUTED }
  return { shown, expression, untyped: expression, isSystem: false, isNamed: true }
}

/** The items of a query as the columns of `relation`, for the query that reads it. */
export function outputColumns(items: readonly PlannedItem[], relation: number): readonly NamedColumn[] {
  return items.map(({ shown, expression, isSystem, isCaseless = false }, i) => ({
    shown,
    isCaseless,
    expression: columnOfItem(expression, shown.type, columnNumber(relation, i)),
    isSystem,
  }))
}

/** Only its cast shows that an array such as indkey::int2[] counts from 0, so the column repeats the cast. */
function columnOfItem(item: Expression, type: SqlType, column: number): Expression {
  if (type.kind !== 'array' || type.variant !== undefined || lowerBoundOf(item) !== 0)
    return columnAt(type, column)
  const variant =
    type.element.kind === 'oid' ? 'oidvector' : type.element.kind === 'text' ? 'zero-based' : 'int2vector'
  return coerce(columnAt({ ...type, variant }, column), type, 'explicit')
}

/** Replaces the items of a query by casts of them. DISTINCT and ORDER BY keep using the values before the cast. */
export function withItems(
  query: BoundQuery,
  cast: readonly Expression[],
  inputs: StatementInputs,
): BoundQuery {
  const items = [...cast, ...query.items.slice(cast.length)]
  const moved = new Map<number, number>()
  const original = (item: number): number => {
    const expression = query.items[item] as Expression
    if (expression === items[item]) return item
    if (!moved.has(item)) {
      chargeNodes(inputs, nodesOf(expression))
      moved.set(item, items.push(expression) - 1)
    }
    return moved.get(item) as number
  }
  return {
    ...query,
    columns: query.columns.map((column, i) => ({
      ...column,
      type: withCollation((cast[i] as Expression).type, declaredCollation(column.type)),
    })),
    distinct: query.distinct && { ...query.distinct, items: query.distinct.items.map(original) },
    order: query.order.map((key) => ({ ...key, item: original(key.item) })),
    items,
  }
}

/** KalamDB's clients turn rows into objects, so a generated name must differ from all other column names. */
export function withUniqueNames<Item extends Pick<PlannedItem, 'shown' | 'isNamed'>>(
  items: readonly Item[],
): readonly Item[] {
  const taken = new Set(items.filter(({ isNamed }) => isNamed).map(({ shown }) => shown.name))
  const numbers = new Map<string, number>()
  return items.map((item) => {
    if (item.isNamed) return item
    const { name: chosen } = item.shown
    let name = chosen
    while (taken.has(name)) {
      const number = (numbers.get(chosen) ?? 1) + 1
      numbers.set(chosen, number)
      name = `${chosen}_${number}`
    }
    taken.add(name)
    return { ...item, shown: { ...item.shown, name } }
  })
}

function plannedItem(item: SelectItem, names: SourceNames, scope: NameScope): PlannedItem {
  const { expression: syntax } = item
  const untyped = bind(syntax, scope)
  const expression = resolveUnknown(untyped)
  let named = syntax
  while (named.kind === 'cast' || named.kind === 'collate') named = named.operand
  const column =
    named.kind === 'column' && expression.kind === 'column'
      ? names.find(named.name, scope.inputs.environment.dialect)[0]
      : undefined
  const { isKey, isRequired, isUnique, origin } = column?.shown ?? COMPUTED
  return {
    shown: {
      name: outputName(item, scope.inputs.environment.dialect),
      type: typeWithCollation(expression.type, [expression], scope.inputs),
      isKey,
      isRequired,
      isUnique,
      origin,
    },
    expression,
    untyped,
    inputType: untyped.kind === 'value' && untyped.type.kind === 'unknown' ? untyped.type : null,
    isSystem: false,
    isNamed: item.alias !== '' || withoutCollate(syntax).kind === 'column',
  }
}

/** The alias of a result column, or else the default name that PostgreSQL chooses. */
export function outputName({ alias, expression }: SelectItem, dialect: Dialect): string {
  return alias === '' ? (nameOf(expression, dialect) ?? UNNAMED) : alias
}

/** Within a cast or CASE, PostgreSQL ignores the names that only say what kind of expression it is. */
export function nameOf(syntax: ExpressionSyntax, dialect: Dialect, isInner = false): string | null {
  const isIgnored = isInner && dialect === 'postgres'
  switch (syntax.kind) {
    case 'column':
      return syntax.name
    case 'call':
      return (syntax.json && syntax.name === 'is json') || syntax.name === 'is document' ? null : syntax.name
    case 'parameter':
      return syntax.variable?.name ?? null
    case 'star':
      return syntax.table
    case 'field':
      return syntax.name ?? nameOf(syntax.operand, dialect, isInner)
    case 'subscript':
    case 'collate':
      return nameOf(syntax.operand, dialect, isInner)
    case 'cast': {
      // A bit string literal has no name.
      if (syntax.type.name === 'bit' && syntax.type.at === syntax.operand.at) return null
      const type = dialect === 'postgres' ? catalogName(syntax.type) : syntax.type.name
      return nameOf(syntax.operand, dialect, true) ?? (isIgnored ? null : type)
    }
    case 'case':
      return (syntax.otherwise && nameOf(syntax.otherwise, dialect, true)) ?? (isIgnored ? null : 'case')
    case 'subquery':
      return firstNameOf(syntax.query.body, dialect) ?? (dialect === 'postgres' ? UNNAMED : null)
    case 'array query':
      return 'array'
    case 'interval':
      return isIgnored ? null : syntax.kind
    case 'array':
    case 'row':
      return syntax.alias ?? syntax.kind
    case 'exists':
      return syntax.kind
    default:
      return null
  }
}

function firstNameOf(body: QueryBody, dialect: Dialect): string | null {
  if (body.kind === 'set') return firstNameOf(body.left, dialect)
  if (body.kind === 'values') return 'column1'
  const [item] = body.items
  return item === undefined || item.expression.kind === 'star'
    ? null
    : item.alias || nameOf(item.expression, dialect)
}
