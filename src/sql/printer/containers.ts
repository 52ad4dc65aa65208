/** Printing of the special forms on arrays, records and JSON. */

import type { CallExpression } from '../expression/expression.ts'
import { functionOf } from '../functions/function-table.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import { typeText } from '../types/print.ts'
import type { RowType } from '../types/sql-type.ts'

type Form = (args: readonly string[], call: CallExpression) => string

const operand: Form = ([first = '']) => first
const list: Form = (items, { type }) =>
  `ARRAY[${items.join(', ')}]${items.length === 0 ? `::${typeText(type)}` : ''}`
const subscripts: Form = ([value, ...steps]) => `(${value})[${steps.join('][')}]`
const slices: Form = ([value, ...bounds]) =>
  `(${value})${bounds.map((bound, at) => (at % 2 === 0 ? `[${bound}:` : `${bound}]`)).join('')}`
const quantified: Form = ([value, items, number, isNegated, isAny]) => {
  const operator = `${isNegated === 'true' ? 'NOT ' : ''}${functionOf(Number(number)).name.toUpperCase()}`
  return `(${value} ${operator} ${isAny === 'true' ? 'ANY' : 'ALL'} (${items}))`
}

export const containerTexts: readonly (readonly [number, Form])[] = [
  [CONTAINER.array, list],
  [CONTAINER.arrayOfArrays, list],
  [CONTAINER.jsonPath, list],
  [CONTAINER.row, (fields) => `ROW(${fields.join(', ')})`],
  [
    CONTAINER.field,
    ([row, at], { args }) => `(${row}).${(args[0]?.type as RowType | undefined)?.fields[Number(at)]?.name}`,
  ],
  [CONTAINER.element, subscripts],
  [CONTAINER.jsonbSubscript, subscripts],
  [CONTAINER.slice, slices],
  [CONTAINER.inArray, ([value, items]) => `(${value} = ANY (${items}))`],
  [CONTAINER.quantified, quantified],
  [CONTAINER.quantifiedAtGateway, quantified],
  [CONTAINER.hasOnlyNulls, ([row]) => `(${row} IS NULL)`],
  [CONTAINER.hasNoNulls, ([row]) => `(${row} IS NOT NULL)`],
  // The binder adds these again.
  [CONTAINER.jsonByValue, operand],
  [CONTAINER.withKeys, operand],
  [CONTAINER.jsonInZone, operand],
  [CONTAINER.styledIntervals, operand],
  [CONTAINER.arrayOfJson, operand],
]
