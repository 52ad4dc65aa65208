/**
 * Collated parts (D18): the one conversion by which a value of any type comes to compare under its collations. The
 * *text parts* of a type are the type itself, or its elements and fields at any depth, if they are text, citext or
 * jsonb. The order of a type lists the name of an order for each of them, and '' for one that stays as it is.
 */

import { textOrder } from '../collation/orders.ts'
import { mapList } from './array-shape.ts'
import { Jsonb } from './jsonb.ts'
import { Citext } from './kinds/citext.ts'
import { CollatedText } from './kinds/collated.ts'
import { isCollatable, partsOf, type SqlType } from './sql-type.ts'
import { isList, type Value } from './value.ts'

const COLLATED: SqlType = { kind: 'collated' }
/** No locale has this character. */
const SEPARATOR = '\0'

function isTextPart(type: SqlType): boolean {
  return type.kind === 'jsonb' || (type.kind !== 'array' && isCollatable(type))
}

export function textPartsOf(type: SqlType): SqlType[] {
  return partsOf(type).filter(isTextPart)
}

/** The order of a type. It is '' if all parts are compared by their bytes. */
export function orderOfParts(orders: readonly string[]): string {
  return orders.every((order) => order === '') ? '' : orders.join(SEPARATOR)
}

export function partOrders(order: string): string[] {
  return order.split(SEPARATOR)
}

/** The type of the values that converterOf() returns. */
export function collatedType(given: SqlType, order: string): SqlType {
  const orders = partOrders(order).values()
  const convert = (type: SqlType): SqlType => {
    if (type.kind === 'array') return { kind: 'array', element: convert(type.element) }
    if (type.kind !== 'record') return isTextPart(type) && orders.next().value ? COLLATED : type
    return { kind: 'record', fields: type.fields.map((field) => ({ ...field, type: convert(field.type) })) }
  }
  return convert(given)
}

export type CollatedConverter = (value: Value) => Value

const unchanged: CollatedConverter = (value) => value

/** The converter leaves NULL alone, and the parts that are collated already. */
export function converterOf(given: SqlType, order: string): CollatedConverter {
  const orders = partOrders(order).values()
  const convert = (type: SqlType): CollatedConverter => {
    if (type.kind === 'array' || type.kind === 'record') {
      const parts =
        type.kind === 'array' ? [convert(type.element)] : type.fields.map((field) => convert(field.type))
      const [first = unchanged] = parts
      if (parts.every((part) => part === unchanged)) return unchanged
      if (type.kind === 'array') return (value) => (isList(value) ? mapList(value, first) : value)
      return (value) => (isList(value) ? value.map((field, at) => (parts[at] ?? unchanged)(field)) : value)
    }
    const name = isTextPart(type) && orders.next().value
    if (!name) return unchanged
    const own = textOrder(type.kind === 'text' ? name : `${type.kind}/${name}`)
    return (value) =>
      value === null || value instanceof CollatedText ? value : new CollatedText(String(value), own)
  }
  return convert(given)
}

/** Undoes any converter. */
export function uncollatedValue(value: Value): Value {
  if (isList(value)) return mapList(value, uncollatedValue)
  if (!(value instanceof CollatedText)) return value
  const { text, order } = value
  return order.kind === 'text' ? text : order.kind === 'citext' ? new Citext(text) : new Jsonb(text)
}
