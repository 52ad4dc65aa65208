/** Planning of select lists and RETURNING lists: their expressions and output names. */

import { SqlFailure } from '../errors/failure.ts'
import { bind } from '../expression/bind.ts'
import { resolveUnknown } from '../expression/coerce.ts'
import type { Expression } from '../expression/expression.ts'
import { chargeNodes } from '../expression/plan-size.ts'
import type { NameScope } from '../expression/scope.ts'
import type { ExpressionSyntax, SelectItem } from '../parser/query-syntax.ts'
import type { OutputColumn } from './plan.ts'
import type { Relation, RelationColumn } from './relation.ts'

const UNNAMED = '?column?'

export interface PlannedItem {
  readonly shown: OutputColumn
  readonly expression: Expression
  /** The name is an alias or a column name, not a generated one. */
  readonly isNamed: boolean
}

export function planItems(
  items: readonly SelectItem[],
  relation: Pick<Relation, 'name' | 'columns' | 'isPlain'>,
  scope: NameScope,
): readonly PlannedItem[] {
  const planned = items.flatMap((item) => {
    const { expression: syntax } = item
    if (syntax.kind !== 'star') return [plannedItem(item, relation.columns, scope)]
    if (syntax.table !== '' && syntax.table.toLowerCase() !== relation.name.toLowerCase()) {
      throw new SqlFailure('UNKNOWN_SOURCE', [syntax.table], syntax.at)
    }
    if (relation.columns.length === 0) throw new SqlFailure('STAR_WITHOUT_TABLE', [], syntax.at)
    chargeNodes(scope.inputs, relation.columns.length)
    return relation.columns.map((column) => ({
      shown: column,
      expression: columnExpression(column),
      isNamed: true,
    }))
  })
  return relation.isPlain ? planned : withUniqueNames(planned)
}

/** KalamDB's clients turn rows into objects, so a generated name must differ from all other column names. */
function withUniqueNames(items: readonly PlannedItem[]): readonly PlannedItem[] {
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

function plannedItem(item: SelectItem, columns: readonly RelationColumn[], scope: NameScope): PlannedItem {
  const expression = resolveUnknown(bind(item.expression, scope))
  const column =
    expression.kind === 'column' ? columns.find((one) => one.column === expression.column) : undefined
  const { isKey = false, isRequired = false, isUnique = false } = column ?? {}
  return {
    shown: { name: outputName(item), type: expression.type, isKey, isRequired, isUnique },
    expression,
    isNamed: item.alias !== '' || item.expression.kind === 'column',
  }
}

function columnExpression({ column, type }: RelationColumn): Expression {
  return { kind: 'column', type, column }
}

/** The alias of a result column, or else the default name that PostgreSQL chooses. */
function outputName({ alias, expression }: SelectItem): string {
  return alias === '' ? (nameOf(expression) ?? UNNAMED) : alias
}

function nameOf(syntax: ExpressionSyntax): string | null {
  switch (syntax.kind) {
    case 'column':
    case 'call':
      return syntax.name
    case 'cast':
      return nameOf(syntax.operand) ?? syntax.type.name
    case 'case':
      return (syntax.otherwise === null ? null : nameOf(syntax.otherwise)) ?? 'case'
    case 'array':
    case 'row':
    case 'exists':
    case 'interval':
      return syntax.kind
    default:
      return null
  }
}
