/** Property test (O5, O6): random indexes over all key encodings give the same answers as a table without any. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Random, SeededRandom } from '../../lib/random.ts'
import { sized } from '../../testing/extended.ts'
import { CountingSession } from '../../testing/queries/counting-session.ts'

const TYPES: Readonly<Record<string, readonly string[]>> = {
  int: ['-1', '0', '255', '256'],
  bigint: ['-9223372036854775807', '9007199254740991', '9007199254740993', '9223372036854775807'],
  text: ['', 'a', 'a_b', 'ab', 'ÿ€'],
  'char(3)': ['a', 'a ', 'ab', 'b'],
  boolean: ['true', 'false'],
  numeric: ['-1.5', '1.0', '1.00', '20'],
  float8: ['-0', '0', 'NaN', '1.5'],
  interval: ['1 month', '30 days', '1 hour'],
  date: ['1960-01-01', '2024-02-29', '2024-03-01'],
  uuid: ['0', '7', 'f'].map((digit) => digit.repeat(32)),
}
const COLUMNS = ['a', 'b', 'c', 'k']

class RandomTable {
  readonly #random: Random
  readonly #types: ReadonlyMap<string, string>
  readonly #key: readonly string[]
  readonly #indexes: readonly (readonly string[])[]

  constructor(random: Random) {
    this.#random = random
    this.#types = new Map(COLUMNS.map((name) => [name, this.#pick(Object.keys(TYPES))]))
    this.#key = this.#pick([['id'], ['id'], ['k', 'id'], ['id', 'k'], []])
    this.#indexes = ['a', 'b', 'c'].map((first) => [
      ...new Set([first, this.#pick([first, 'id', ...COLUMNS])]),
    ])
  }

  /** Creates `plain` and `indexed` with the same rows. */
  definitions(): string[] {
    const columns = `id int, ${[...this.#types].map((column) => column.join(' '))}`
    const cell = (name: string): string =>
      name !== 'k' && this.#random.below(5) === 0 ? 'NULL' : this.#value(name)
    const directed = (name: string): string =>
      name + this.#pick(['', '', '', ' DESC', ' NULLS FIRST', ' DESC NULLS LAST'])
    return [
      `CREATE TABLE plain (${columns})`,
      `CREATE TABLE indexed (${columns}${this.#key.length === 0 ? '' : `, PRIMARY KEY (${this.#key})`})`,
      ...this.#indexes.map(
        (keys) => `CREATE ${keys.includes('id') ? 'UNIQUE' : ''} INDEX ON indexed (${keys.map(directed)})`,
      ),
      `INSERT INTO plain VALUES ${Array.from({ length: 120 }, (_row, id) => `(${id}, ${COLUMNS.map(cell)})`)}`,
      'INSERT INTO indexed SELECT * FROM plain',
    ]
  }

  /** A condition that follows the columns of one index. It fixes those of `keys` that precede `rest`. */
  #search() {
    const keys = [...new Set([...this.#pick(this.#indexes), ...this.#key, 'id'])]
    const fixed = this.#random.below(keys.length)
    const rest = keys.slice(fixed)
    const any = (): string => this.#test(this.#pick([...COLUMNS, 'id']))
    const where = [
      ...keys.slice(0, fixed).map((name) => this.#point(name)),
      this.#pick([
        this.#test(rest[0] as string),
        this.#after(rest),
        `(${this.#point('a')} OR ${any()})`,
        '1 = 1',
      ]),
      this.#pick(['true', 'true', any(), this.#test(rest[0] as string)]),
    ].join(' AND ')
    return { keys, rest, where }
  }

  /** An UPDATE or DELETE of some rows of the table `@`. */
  write(): string {
    const where = `WHERE ${this.#search().where} AND id % 4 = ${this.#random.below(4)}`
    const name = this.#pick(COLUMNS)
    return this.#random.below(5) === 0
      ? `DELETE FROM @ ${where}`
      : `UPDATE @ SET ${name} = ${this.#value(name)} ${where}`
  }

  query(): string {
    const { keys, rest, where } = this.#search()
    if (this.#random.below(5) === 0)
      return `SELECT count(${this.#pick(['*', ...COLUMNS])}) FROM @ WHERE ${where}`
    const direction = this.#pick(['', ' DESC'])
    const order = this.#pick([keys, rest, []]).map(
      (name) => name + this.#pick([direction, direction, direction, ' DESC NULLS LAST', '']),
    )
    const limit = this.#pick(['', 'LIMIT 2', 'LIMIT 2 OFFSET 3'])
    const items = this.#pick([keys, keys, ['*']])
    return `SELECT ${items} FROM @ WHERE ${where} ORDER BY ${[...order, `id${direction}`]} ${limit}`
  }

  #point(name: string): string {
    const equal = `${name} = ${this.#value(name)}`
    return this.#pick([equal, equal, `${name} IS NULL`, `(${equal} OR ${name} IS NULL)`])
  }

  #test(name: string): string {
    const own = {
      boolean: [name, `NOT ${name}`, `${name} IS NOT TRUE`],
      text: [`${name} LIKE 'a%'`, `${name} LIKE 'aa_%' ESCAPE 'a'`, `${name} LIKE 'a\\_%'`],
    }[this.#types.get(name) ?? '']
    const bounds = ['<', '<=', '>', '>='].map((sign) => `${name} ${sign} ${this.#value(name)}`)
    return this.#pick([
      ...bounds,
      `NOT ${this.#pick(bounds)}`,
      ...(own ?? []),
      this.#point(name),
      `${name} IS NOT NULL`,
    ])
  }

  /** A condition like that of keyset pagination, with any signs, and sometimes with values that do not agree. */
  #after([name = 'id', ...rest]: readonly string[]): string {
    const value = this.#random.below(12) === 0 ? 'NULL' : this.#value(name)
    const bound = `${name} ${this.#pick(['<', '<', '>', '>', '<=', '>='])} ${value}`
    return rest.length === 0
      ? bound
      : `(${bound} OR ${name} = ${this.#pick([value, value, this.#value(name)])} AND ${this.#after(rest)})`
  }

  #value(name: string): string {
    const values = TYPES[this.#types.get(name) ?? '']
    return values === undefined ? `${this.#random.below(120)}` : `'${this.#pick(values)}'`
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.below(items.length)] as Item
  }
}

test('O6: reads and writes through random indexes agree with a table scan, also over uncommitted rows', async () => {
  for (let seed = 0; seed < sized(4, 12); seed++) {
    const table = new RandomTable(new SeededRandom(seed))
    const session = new CountingSession()
    await session.run(...table.definitions())
    const compare = async (text: string): Promise<void> =>
      assert.deepEqual(
        await session.run(text.replace('@', 'indexed')),
        await session.run(text.replace('@', 'plain')),
        `seed ${seed}: ${text}`,
      )
    for (let round = 0; round < 60; round++) {
      if (round === 40) {
        await session.run('BEGIN')
        await compare('UPDATE @ SET a = NULL WHERE id % 7 = 0')
        await compare('DELETE FROM @ WHERE id % 5 = 0')
      }
      await compare(table.query())
      if (round % 5 !== 0) continue
      const write = `${table.write()} RETURNING id`
      const changed = async (name: string) => (await session.run(write.replace('@', name))).flat().sort()
      assert.deepEqual(await changed('indexed'), await changed('plain'), `seed ${seed}: ${write}`)
    }
  }
})
