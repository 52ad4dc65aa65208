/** Cell formatting for display: times as times and bytes in hexadecimal, as PostgreSQL prints them. */
import { exactInteger, isSubarrayCell } from '../../client/sql/cells.ts'
import { isJsonObject, type Json, writeJson } from '../../lib/exact-json.ts'
import { integerOf } from '../../sql/types/integer.ts'
import { outputText } from '../../sql/types/postgres/text-form.ts'
import { printValue } from '../../sql/types/print.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { SqlApiColumn } from './response.ts'

/** Types that JSON encodes as a number that is hard to read. */
const TIMES: Readonly<Record<string, SqlType>> = {
  Timestamp: { kind: 'timestamp' },
  DateTime: { kind: 'datetime' },
  Date: { kind: 'date' },
  Time: { kind: 'time' },
}
const NUMBERS = new Set(['SmallInt', 'Int', 'BigInt', 'Float', 'Double'])
const NUMBERS_AS_TEXT = /^(?:real|oid|numeric(?:\(.*\))?)$/
const TEXTS: SqlType = { kind: 'array', element: { kind: 'text' } }

/** Returns null for NULL. */
export function cellText(cell: Json, type: Json): string | null {
  if (cell === null) return null
  if (typeof cell === 'string') return cell
  if (isJsonObject(type) && 'Array' in type)
    return listText(
      cell as readonly Json[],
      (item) => cellText(item, type.Array as Json),
      type.Array === 'Bytes',
    )
  const time = typeof type === 'string' ? TIMES[type] : undefined
  if (time !== undefined) return printValue(integerOf(exactInteger(cell)), time)
  if (type === 'Bytes' && Array.isArray(cell)) return `\\x${Buffer.from(cell as number[]).toString('hex')}`
  return writeJson(cell)
}

/** The text form of an array cell. `hasBytes` is null if a nested list is an element, whatever it contains. */
export function listText(
  items: readonly Json[],
  textOf: (item: Json) => string | null,
  hasBytes: boolean | null,
): string {
  if (hasBytes === null || !items.some((item) => isSubarrayCell(item, hasBytes)))
    return outputText(items.map(textOf), TEXTS, 'UTC')
  return `{${items.map((item) => (Array.isArray(item) ? listText(item, textOf, hasBytes) : 'NULL')).join(',')}}`
}

export function isNumeric({ data_type: type, sql_type = '' }: SqlApiColumn): boolean {
  if (typeof type === 'string') return NUMBERS.has(type) || NUMBERS_AS_TEXT.test(sql_type)
  return typeof type === 'object' && type !== null && 'Decimal' in type
}
