/** Property test: every access path (keys, ranges, indexes, in both directions) agrees with a full scan. */
import assert from 'node:assert/strict'
import { fromByteString } from '../../lib/bytes.ts'
import { type Random, SeededRandom } from '../../lib/random.ts'
import { encodeIndexColumns, encodeKey } from '../../sql/rows/key-codec.ts'
import { encodeRow } from '../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { IndexDefinition, TableDefinition } from '../../sql/schema/definition.ts'
import type { Value } from '../../sql/types/value.ts'
import type { PinnedState } from '../../storage/lsm/types.ts'
import { CountedSlice } from '../../testing/counted-slice.ts'
import { extendedTest as test } from '../../testing/extended.ts'
import { DirectSelect } from '../../testing/queries/direct-select.ts'
import { tableOf } from '../../testing/sql/tables.ts'
import { MapStore } from '../../testing/storage/map-store.ts'

type Row = readonly [id: number, a: number | null, s: string | null, u: number, k: string]

const COLUMNS = [
  { name: 'id', type: { kind: 'int' }, isNullable: false },
  { name: 'a', type: { kind: 'int' } },
  { name: 's', type: { kind: 'text' } },
  { name: 'u', type: { kind: 'int' }, isNullable: false },
  { name: 'k', type: { kind: 'text' }, isNullable: false },
] as const

function indexOf(id: number, columns: readonly number[], isUnique = false): IndexDefinition {
  return { id, name: `index${id}`, columns, isUnique, state: 'ready', problem: '' }
}

const INDEXES = [indexOf(1, [2]), indexOf(2, [3, 2]), indexOf(3, [4], true), indexOf(4, [2, 5])]

/** The same rows with a one-column, a two-column and an implicit primary key, with and without indexes. */
const TABLES: readonly TableDefinition[] = [
  tableOf(COLUMNS, { id: 7 }),
  tableOf(COLUMNS, { id: 8, indexes: INDEXES }),
  tableOf(COLUMNS, { id: 9, primaryKey: [4, 1], indexes: INDEXES }),
  tableOf(COLUMNS, { id: 10, primaryKey: [], indexes: INDEXES }),
  tableOf(COLUMNS, { id: 11, primaryKey: [5] }),
  tableOf(COLUMNS, { id: 12, primaryKey: [5, 1] }),
]

/** String prefixes. Some are prefixes of others, and some end in the highest possible byte or code point. */
const BEGINNINGS = ['', 'a', 'ab', 'a\u00bf', 'a\u{10ffff}', 'B', 'b', 'ab%'] as const

/** Returns a prefix without LIKE wildcards. */
function beginningAt(n: number): string {
  return BEGINNINGS[n % 7] as string
}

function fill(store: MapStore, table: TableDefinition, rows: readonly Row[]): void {
  const typesOf = (ids: readonly number[]) =>
    ids.map((id) => (COLUMNS[id - 1] as (typeof COLUMNS)[number]).type)
  for (const row of rows) {
    const valuesAt = (ids: readonly number[]): Value[] => ids.map((id) => row[id - 1] as Value)
    const columns = table.primaryKey.length === 0 ? [1] : table.primaryKey
    const key = encodeKey(typesOf(columns), valuesAt(columns))
    store.put(
      TableKeyspace.of(table, '').row(key),
      encodeRow(table, (column) => row[column - 1] as Value, 1, 1),
    )
    for (const { id, columns, isUnique } of table.indexes) {
      const values = valuesAt(columns)
      const prefix = TableKeyspace.of(table, '').index(id) + encodeIndexColumns(typesOf(columns), values)
      const isHeld = isUnique && !values.includes(null)
      store.put(isHeld ? prefix : prefix + key, fromByteString(isHeld ? key : ''))
    }
  }
}

/** The access paths that were used. */
const ways = new Set<string>()

function run(
  table: TableDefinition,
  state: PinnedState,
  text: string,
  tableRows: number,
  random: Random,
): Value[][] {
  const select = new DirectSelect(text, table, tableRows, state)
  const { index, low, isOrdered, isReverse } = select.access
  ways.add(`${index?.id ?? 'key'} ${isOrdered ? 'ordered' : 'gathered'} ${isReverse ? 'down' : 'up'}`)
  if (low?.isPattern === true) ways.add(`${index?.id ?? 'key'} like`)
  // The number of slices must not decide which queries follow.
  const slices = new SeededRandom(random.below(2 ** 30))
  for (;;) {
    const outcome = select.step(new CountedSlice(1 + slices.below(60)))
    if (outcome === 'done') return select.rows
    assert.equal(outcome, 'again')
  }
}

const conditions: readonly ((n: number, m: number) => readonly [string, (row: Row) => boolean])[] = [
  (n) => [`id = ${n}`, ([id]) => id === n],
  (n, m) => [`id IN (${m}, ${n}, ${n})`, ([id]) => id === n || id === m],
  (n, m) => [`id > ${n} AND id <= ${n + m}`, ([id]) => id > n && id <= n + m],
  (n, m) => [`(id = ${n} OR id IN (${m}, 3) OR ${m} = id)`, ([id]) => id === n || id === m || id === 3],
  (n) => [`(a = ${n % 10} OR s = 's1')`, ([, a, s]) => a === n % 10 || s === 's1'],
  (n) => [`a = ${n % 10}`, ([, a]) => a === n % 10],
  (n) => [`a < ${n % 10}`, ([, a]) => a !== null && a < n % 10],
  (n) => [`${n % 10} <= a`, ([, a]) => a !== null && a >= n % 10],
  (n) => [`s = 's${n % 4}'`, ([, , s]) => s === `s${n % 4}`],
  (n) => [`s IN ('s1', 's${n % 4}')`, ([, , s]) => s === 's1' || s === `s${n % 4}`],
  (n) => [`s > 's${n % 4}'`, ([, , s]) => s !== null && s > `s${n % 4}`],
  (n) => [`u = ${n}`, ([, , , u]) => u === n],
  (n, m) => [`u BETWEEN ${n} AND ${n + m}`, ([, , , u]) => u >= n && u <= n + m],
  (n) => [`s LIKE 's${n % 4}%'`, ([, , s]) => s === `s${n % 4}`],
  (n) => [`k LIKE '${beginningAt(n)}%'`, ([, , , , k]) => k.startsWith(beginningAt(n))],
  (n, m) => [`k LIKE '${beginningAt(n)}${m}%'`, ([, , , , k]) => k.startsWith(`${beginningAt(n)}${m}`)],
  (n) => [`k LIKE 'a_${n}'`, ([, , , , k]) => new RegExp(`^a.${n}$`, 'su').test(k)],
  () => ["k LIKE 'ab\\%%'", ([, , , , k]) => k.startsWith('ab%')],
  () => ["k ILIKE 'b%'", ([, , , , k]) => /^b/i.test(k)],
  (n) => [`k LIKE 'a%' AND k < 'ab${n}'`, ([, , , , k]) => k.startsWith('a') && k < `ab${n}`],
  () => ['a IS NULL', ([, a]) => a === null],
  () => ['a = NULL', () => false],
]

/** `key` extracts the sort key from a row. */
const orders: readonly {
  readonly text: string
  readonly key: (row: Row) => readonly (number | string | null)[]
}[] = [
  { text: 'id', key: ([id]) => [id] },
  { text: 'a, id', key: ([id, a]) => [a, id] },
  { text: 's, a, id', key: ([id, a, s]) => [s, a, id] },
  { text: 'u', key: ([, , , u]) => [u] },
  { text: 'u, id', key: ([id, , , u]) => [u, id] },
]

function compare(x: readonly (number | string | null)[], y: readonly (number | string | null)[]): number {
  for (const [i, left] of x.entries()) {
    const right = y[i] ?? null
    if (left === right) continue
    // NULLs sort last.
    if (left === null || right === null) return left === null ? 1 : -1
    return left < right ? -1 : 1
  }
  return 0
}

test('keys, ranges and indexes lead to the rows that match, in the order that is wanted', () => {
  const random = new SeededRandom(5)
  for (const count of [0, 1, 60, 300]) {
    const store = new MapStore()
    const rows = Array.from({ length: count }, (_none, id): Row => {
      const [a, s] = [random.below(12), random.below(5)]
      const k = `${BEGINNINGS[random.below(BEGINNINGS.length)]}${id}`
      return [id, a > 9 ? null : a, s > 3 ? null : `s${s}`, (id * 11) % Math.max(1, count), k]
    })
    for (const table of TABLES) fill(store, table, rows)
    const state = store.pin()
    for (let i = 0; i < 40; i++) {
      const [text, holds] = (conditions[random.below(conditions.length)] as (typeof conditions)[number])(
        random.below(count + 1),
        random.below(30),
      )
      const column = random.below(COLUMNS.length)
      const values = rows.filter(holds).map((row) => row[column] as number | string | null)
      const present = values.filter((value) => value !== null).sort((x, y) => compare([x], [y]))
      for (const table of TABLES) {
        for (const [name, expected] of [
          ['MIN', present[0]],
          ['MAX', present.at(-1)],
        ] as const) {
          const query = `SELECT ${name}(${COLUMNS[column]?.name}) FROM t WHERE ${text}`
          assert.deepEqual(run(table, state, query, count, random), [[expected ?? null]], query)
        }
      }
    }
    for (let i = 0; i < 200; i++) {
      const chosen = Array.from({ length: random.below(4) }, () =>
        (conditions[random.below(conditions.length)] as (typeof conditions)[number])(
          random.below(count + 1),
          random.below(30),
        ),
      )
      const order =
        random.below(2) === 0 ? null : (orders[random.below(orders.length)] as (typeof orders)[number])
      const isDown = random.below(2) === 0
      const limit = random.below(3) === 0 ? random.below(20) : count
      const where = chosen.length === 0 ? '' : `WHERE ${chosen.map(([text]) => text).join(' AND ')}`
      const by =
        order === null
          ? ''
          : `ORDER BY ${order.text
              .split(', ')
              .map((name) => `${name}${isDown ? ' DESC' : ''}`)
              .join(', ')}`
      const text = `SELECT id, a, s, u, k FROM t ${where} ${by} LIMIT ${limit}`
      for (const table of TABLES) {
        const keyOf =
          order?.key ??
          ((row: Row) =>
            table.primaryKey.length === 0 ? [row[0]] : table.primaryKey.map((id) => row[id - 1] as number))
        const expected = rows
          .filter((row) => chosen.every(([, holds]) => holds(row)))
          .sort((x, y) => (order !== null && isDown ? -1 : 1) * compare(keyOf(x), keyOf(y)))
          .slice(0, limit)
        assert.deepEqual(run(table, state, text, count, random), expected, `${text} of table ${table.id}`)
      }
    }
  }
  assert.equal(ways.size, 18, `${[...ways]}`)
})
