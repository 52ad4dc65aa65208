/** The cells of a SQL result in PostgreSQL's text form, at full precision. Timestamps are in UTC. */
import { toHex } from '../../client/link/bytes.ts'
import { type Column, exactInteger, infinityIn, isSubarrayCell, rowOf } from '../../client/sql/cells.ts'
import { type Json, writeJson } from '../../lib/exact-json.ts'

const DAY_MICROS = 86_400_000_000n

/** Returns null for NULL. */
export function cellText(column: Column, cell: unknown): string | null {
  if (cell === null || cell === undefined) return null
  switch (column.type) {
    case 'Timestamp':
    case 'DateTime':
      return timestampText(exactInteger(cell as Json), column.type === 'DateTime' ? '+00' : '')
    case 'Date':
      return dateText(cell, '')
    case 'Time':
      return calendarText('Time', cell)
    case 'Array':
      return arrayText({ ...column, type: column.elementType ?? '' }, cell as unknown[])
    case 'Bytes':
      return `\\x${toHex(Uint8Array.from(cell as number[]))}`
    default:
      if (Array.isArray(cell) && column.sqlType !== undefined) return arrayText(column, cell)
      return typeof cell === 'object' ? writeJson(cell as Json) : String(cell)
  }
}

/** Elements are quoted where PostgreSQL quotes them. */
function arrayText(element: Column, cells: readonly unknown[]): string {
  const items = cells.map((cell) => {
    if (isSubarrayCell(cell, element.type === 'Bytes')) return arrayText(element, cell)
    const text = cellText(element, cell)
    if (text === null) return 'NULL'
    return /^(?:null)?$|[\s{},"\\]/i.test(text) ? `"${text.replace(/["\\]/g, '\\$&')}"` : text
  })
  return `{${items.join(',')}}`
}

function timestampText(micros: bigint, zone: string): string {
  const infinity = infinityIn(micros, 64)
  if (infinity !== null) return infinity
  const time = ((micros % DAY_MICROS) + DAY_MICROS) % DAY_MICROS
  return dateText(Number((micros - time) / DAY_MICROS), ` ${calendarText('Time', Number(time))}${zone}`)
}

/** The client writes dates as ISO 8601 does, where the year 0 is 1 BC. */
function dateText(days: unknown, time: string): string {
  const iso = calendarText('Date', days)
  if (iso.endsWith('infinity')) return iso
  const year = Number(iso.slice(0, -6))
  return `${String(year > 0 ? year : 1 - year).padStart(4, '0')}${iso.slice(-6)}${time}${year > 0 ? '' : ' BC'}`
}

function calendarText(type: string, cell: unknown): string {
  return rowOf<{ text: string }>([{ name: 'text', type }], () => cell).text
}
