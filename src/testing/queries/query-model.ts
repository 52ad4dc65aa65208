/**
 * Query model: random queries over one small table, with their expected results. The reference implementation keeps all
 * rows in arrays and knows nothing of plans, operators or slices.
 */

import type { Random } from '../../lib/random.ts'
import { pick } from '../random-choice.ts'

type Cell = number | string | null
export type QueryModelRow = readonly Cell[]

/** The columns of table `t`: a key, two numbers and a string. */
export const MODEL_COLUMNS = ['id', 'a', 'b', 's'] as const

interface Condition {
  readonly text: string
  readonly holds: (row: QueryModelRow) => boolean
}

interface Item {
  readonly text: string
  readonly of: (rows: readonly QueryModelRow[]) => Cell
}

interface SortKey {
  readonly item: number
  readonly isDescending: boolean
  readonly nullsFirst: boolean
}

export interface RandomQuery {
  readonly text: string
  /** The expected rows in order. Ties are ordered by the row's key, or by the first row of the group. */
  readonly answer: (rows: readonly QueryModelRow[]) => Cell[][]
}

export function randomRows(random: Random, count: number): QueryModelRow[] {
  const cell = <T extends Cell>(value: T): T | null => (random.below(6) === 0 ? null : value)
  return Array.from({ length: count }, (_none, id) => [
    id,
    cell(random.below(10)),
    cell(random.below(1_000) - 500),
    cell('xyzé\u{10ffff}\ue000'.slice(0, random.below(4)) + String.fromCharCode(97 + random.below(3))),
  ])
}

export function randomQuery(random: Random): RandomQuery {
  const conditions = Array.from({ length: random.below(3) }, () => randomCondition(random))
  const isGrouped = random.below(2) === 0
  const keys = isGrouped ? subset(random, [1, 3]) : []
  const aggregates = isGrouped
    ? Array.from({ length: 1 + random.below(3) }, () => randomAggregate(random))
    : []
  const columns = isGrouped ? keys : [...subset(random, [0, 1, 2, 3]), 1]
  const items: Item[] = [...columns.map(columnItem), ...aggregates]
  const isDistinct = random.below(3) === 0
  const order = Array.from({ length: random.below(3) }, () => randomOrder(random, items.length))
  const offset = random.below(3) === 0 ? random.below(5) : 0
  const limit = random.below(2) === 0 ? random.below(20) : Number.POSITIVE_INFINITY
  const text = [
    `SELECT${isDistinct ? ' DISTINCT' : ''} ${items.map((item) => item.text).join(', ')} FROM t`,
    conditions.length === 0 ? '' : `WHERE ${conditions.map((condition) => condition.text).join(' AND ')}`,
    keys.length === 0 ? '' : `GROUP BY ${keys.map((key) => MODEL_COLUMNS[key]).join(', ')}`,
    order.length === 0 ? '' : `ORDER BY ${order.map(orderText).join(', ')}`,
    limit < Number.POSITIVE_INFINITY ? `LIMIT ${limit}` : '',
    offset > 0 ? `OFFSET ${offset}` : '',
  ]
  return {
    text: text.filter((part) => part !== '').join(' '),
    answer: (rows) => {
      const matches = rows.filter((row) => conditions.every(({ holds }) => holds(row)))
      const groups = isGrouped ? groupRows(matches, keys) : matches.map((row) => [row])
      const all = groups.map((group) => items.map(({ of }) => of(group)))
      const different = isDistinct ? unique(all) : all
      return different.toSorted((x, y) => compareRows(x, y, order)).slice(offset, offset + limit)
    },
  }
}

function subset(random: Random, columns: readonly number[]): number[] {
  return columns.filter(() => random.below(2) === 0)
}

function columnItem(column: number): Item {
  return { text: MODEL_COLUMNS[column] as string, of: ([row]) => row?.[column] ?? null }
}

function randomCondition(random: Random): Condition {
  const number = random.below(10)
  const a = (row: QueryModelRow): number | null => row[1] as number | null
  const all: readonly Condition[] = [
    { text: `a > ${number}`, holds: (row) => a(row) !== null && (a(row) as number) > number },
    { text: `a IN (${number}, 3)`, holds: (row) => a(row) === number || a(row) === 3 },
    { text: 's IS NOT NULL', holds: (row) => row[3] !== null },
    { text: `id < ${5 * number}`, holds: (row) => (row[0] as number) < 5 * number },
    { text: `id BETWEEN ${number} AND ${3 * number}`, holds: (row) => isBetween(row[0], number, 3 * number) },
    {
      text: `(b < 0 OR a = ${number})`,
      holds: (row) => (row[2] !== null && (row[2] as number) < 0) || a(row) === number,
    },
  ]
  return pick(random, all)
}

function isBetween(value: Cell | undefined, low: number, high: number): boolean {
  return typeof value === 'number' && value >= low && value <= high
}

function randomAggregate(random: Random): Item {
  const column = 1 + random.below(3)
  const name = MODEL_COLUMNS[column] as string
  const present = (rows: readonly QueryModelRow[]): Cell[] =>
    rows.map((row) => row[column] ?? null).filter((cell) => cell !== null)
  const sum = (rows: readonly QueryModelRow[]): Cell => {
    const numbers = rows.map((row) => row[2] ?? null).filter((cell) => cell !== null) as number[]
    return numbers.length === 0 ? null : numbers.reduce((total, number) => total + number, 0)
  }
  const all: readonly Item[] = [
    { text: 'COUNT(*)', of: (rows) => rows.length },
    { text: `COUNT(${name})`, of: (rows) => present(rows).length },
    { text: `COUNT(DISTINCT ${name})`, of: (rows) => new Set(present(rows)).size },
    { text: 'SUM(b)', of: sum },
    { text: `MIN(${name})`, of: (rows) => present(rows).sort(compareCells)[0] ?? null },
    { text: `MAX(${name})`, of: (rows) => present(rows).sort(compareCells).at(-1) ?? null },
  ]
  return pick(random, all)
}

/** Without keys there is one group, even of no rows. */
function groupRows(rows: readonly QueryModelRow[], keys: readonly number[]): QueryModelRow[][] {
  if (keys.length === 0) return [[...rows]]
  const groups = new Map<string, QueryModelRow[]>()
  for (const row of rows) {
    const name = JSON.stringify(keys.map((key) => row[key]))
    groups.set(name, [...(groups.get(name) ?? []), row])
  }
  return [...groups.values()]
}

function unique(rows: readonly Cell[][]): Cell[][] {
  const seen = new Map(rows.toReversed().map((row) => [JSON.stringify(row), row]))
  return rows.filter((row) => seen.get(JSON.stringify(row)) === row)
}

function randomOrder(random: Random, items: number): SortKey {
  const isDescending = random.below(2) === 0
  const nullsFirst = random.below(3) === 0 ? !isDescending : isDescending
  return { item: random.below(items), isDescending, nullsFirst }
}

function orderText({ item, isDescending, nullsFirst }: SortKey): string {
  const nulls = nullsFirst === isDescending ? '' : ` NULLS ${nullsFirst ? 'FIRST' : 'LAST'}`
  return `${item + 1}${isDescending ? ' DESC' : ''}${nulls}`
}

function compareRows(x: readonly Cell[], y: readonly Cell[], order: readonly SortKey[]): number {
  for (const { item, isDescending, nullsFirst } of order) {
    const [left, right] = [x[item] ?? null, y[item] ?? null]
    if (left === right) continue
    if (left === null || right === null) return (left === null) === nullsFirst ? -1 : 1
    return isDescending ? -compareCells(left, right) : compareCells(left, right)
  }
  return 0
}

/** Strings are compared by their bytes. */
function compareCells(x: Cell, y: Cell): number {
  if (typeof x === 'string') return Buffer.from(x).compare(Buffer.from(y as string))
  return (x as number) - (y as number)
}
