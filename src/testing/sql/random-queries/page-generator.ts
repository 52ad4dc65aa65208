/**
 * Generator of page queries: the statements that applications send, with conditions and orders that indexes can serve
 * (O3 to O9). A query with a limit has one correct result, because it orders by unique keys or returns only sort keys.
 */

import { SeededChoices } from '../../random-choice.ts'
import { list, optional, reducible, type SqlFragment, sql } from './fragment.ts'
import { dayLiteral, INDEX_KEYS, INDEX_PREDICATES, INDEXED_EXPRESSIONS } from './page-tables.ts'
import { conjunction, type GeneratedQuery } from './query-generator.ts'
import { LITERALS, namesOf, type RandomTable } from './random-tables.ts'

const COLUMNS = ['i1', 'i2', 'i3', 'n1', 't1', 'd1', 'b1']
const INEQUALITIES = ['<', '<=', '>', '>=']

/** What a join adds to a query. `ids` tell its matches for one row apart. */
interface Joined {
  /** Set if it has the columns of a table. */
  readonly alias?: string
  readonly text: SqlFragment
  readonly terms: readonly string[]
  readonly ids: readonly string[]
}

/** Queries with the same `seed` differ only in their literals. */
export function randomPageQuery(
  seed: number,
  literalSeed: number,
  tables: readonly RandomTable[],
): GeneratedQuery {
  return new PageGenerator(seed, literalSeed).query(tables)
}

/** Removes an ORDER BY that only PostgreSQL needs, because `classic` returns the rows of a table in key order. */
export function withoutKeyOrder(text: string): string {
  return text.replace(/ORDER BY [^/]*\/\* implied \*\//, '')
}

class PageGenerator {
  readonly #choices: SeededChoices
  readonly #literals: SeededChoices
  #names = 0

  constructor(seed: number, literalSeed: number) {
    this.#choices = new SeededChoices(seed)
    this.#literals = new SeededChoices(literalSeed)
  }

  query(tables: readonly RandomTable[]): GeneratedQuery {
    const choices = this.#choices
    const { name, key } = choices.pick(tables.slice(1))
    if (key.length === 0 || choices.chance(88))
      return {
        text: this.#statement(),
        isOrdered: true,
        dialect: choices.pick(['classic', 'postgres', 'postgres']),
      }
    const conditions = [this.#condition('r'), ...choices.times(2, () => this.#condition('r'))]
    const limit = choices.pick(['', ' LIMIT 5', ' LIMIT 20 OFFSET 3'])
    const rows = sql`SELECT ${list(choices.some(COLUMNS, 2))} FROM ${name} r${where(conditions)}`
    return { text: sql`${rows} ORDER BY ${namesOf(key)} /* implied */${optional(limit)}`, isOrdered: true }
  }

  #statement(): SqlFragment {
    const choices = this.#choices
    // Without rewrites, joins are nested loops, so the large table has few of them.
    const isLarge = choices.chance(45)
    const others = isLarge ? ['p0'] : ['p0', 'p1', 'p1']
    const [table, alias] = this.#relation([isLarge ? 'p2' : 'p1'])
    const count = choices.pick(isLarge ? [0, 0, 0, 0, 1] : [0, 1, 1, 2])
    const joins = Array.from({ length: count }, () => this.#join(alias, others))
    // Conditions fix the first columns of a likely index, and the order follows the others.
    const key = [...choices.pick(INDEX_KEYS).split(' '), 'i1']
    const fixed = key.splice(0, choices.below(isLarge ? key.length : 2))
    // The order may instead be that of another index, in which the rows of a tenant can be far from the start (O4).
    if (isLarge && choices.chance(30)) {
      fixed.splice(0, fixed.length, 'i2')
      key.splice(0, key.length, 'd1', 'i1')
    }
    if (count > 0 && choices.chance(20)) fixed.splice(0, fixed.length, choices.pick(['i1', 'i2']))
    const conditions = [
      ...fixed.map((column) => this.#point(alias, column)),
      ...(choices.chance(20) ? [this.#range(alias, key)] : []),
      ...choices.times((isLarge ? 1 : 0) + (fixed.length === 0 ? 1 : 0), () => this.#condition(alias)),
      ...joins.flatMap((join) => (join.alias && choices.chance(25) ? [this.#condition(join.alias)] : [])),
      ...(choices.chance(isLarge ? 3 : 35) ? [this.#existence(alias, others)] : []),
    ]
    const joined = joins.reduce((left, { text }) => sql`${left}${optional(text)}`, table)
    const from = sql`FROM ${joined}${where(conditions)}`
    const terms = [...COLUMNS.map((column) => `${alias}.${column}`), ...joins.flatMap(({ terms }) => terms)]
    const names = choices.chance(70)
      ? key.slice(0, 1 + choices.below(key.length))
      : [choices.pick(['i1', 'd1'])]
    const keys = [
      ...new Set([
        ...names.map((name) => `${alias}.${name}`),
        ...(choices.chance(20) ? [choices.pick(terms)] : []),
      ]),
    ]
    const items = [
      ...choices.some(terms, 2),
      ...joins.flatMap(({ terms }) => (choices.chance(75) ? [choices.pick(terms)] : [])),
    ]
    return this.#select(from, alias, keys, items, [`${alias}.i1`, ...joins.flatMap(({ ids }) => ids)])
  }

  #select(from: SqlFragment, alias: string, keys: string[], items: string[], ids: string[]): SqlFragment {
    const choices = this.#choices
    const total = [...new Set([...keys, ...ids])]
    const [first = ''] = keys
    const named = (terms: readonly string[]): SqlFragment =>
      list(terms.map((term, at) => `${term} AS c${at}`))
    const positions = (terms: readonly string[]): string[] => terms.map((_, at) => `${at + 1}`)
    const aggregate = (): string =>
      `${choices.pick(['min', 'max', 'min', 'max', 'count'])}(${first.endsWith('b1') || choices.chance(30) ? `${alias}.d1` : first})`
    const union = (): SqlFragment => {
      const [table, other] = this.#relation(['p0', 'p1'])
      const own = keys.filter((key) => key.startsWith(`${alias}.`))
      const same = list(own.map((key) => key.replace(alias, other)))
      const second = sql`SELECT ${same} FROM ${table}${this.#filter(other)}`
      return sql`SELECT ${named(own)} ${from} UNION ALL ${second}${this.#page(positions(own))}`
    }
    const nested = (): SqlFragment => {
      const order = positions(total).slice(0, 1 + choices.below(total.length))
      const inner = sql`SELECT ${named(total)} ${from}${this.#page(total)}`
      return sql`SELECT ${list(order.map((_, at) => `c${at}`))} FROM (${inner}) s${this.#page(order)}`
    }
    const numbered = (): SqlFragment => {
      const inner = sql`SELECT row_number() OVER (${this.#order(total)}) AS n, ${named(items)} ${from}`
      const bound = `${choices.pick(['<', '<=', '='])} ${this.#literals.pick([0, 1, 3, 40])}`
      return sql`SELECT * FROM (${inner}) s WHERE n ${bound}${choices.pick(['', ' AND c0 IS NOT NULL'])} ORDER BY n`
    }
    const annotated = (): SqlFragment => {
      const inner = sql`SELECT ${named(total)}, ${this.#scalar(alias)} AS n ${from}`
      return sql`SELECT *${choices.pick(['', ', n + 1'])} FROM (${inner}) s${this.#page(positions(total))}`
    }
    return choices.weighted(
      [12, () => sql`SELECT ${named(items)} ${from}${this.#page(total)}`],
      [5, () => sql`SELECT ${choices.pick(['', '', 'DISTINCT '])}${named(keys)} ${from}${this.#page(keys)}`],
      [1, () => sql`SELECT DISTINCT ON (${first}) ${named(items)} ${from}${this.#page(total)}`],
      [
        3,
        () =>
          sql`SELECT ${named(keys)}, count(*), ${aggregate()} ${from} GROUP BY ${list(keys)}${this.#page(keys)}`,
      ],
      [2, () => sql`SELECT ${list([aggregate(), ...choices.times(2, aggregate)])} ${from}`],
      [
        2,
        () => sql`SELECT count(*)${choices.pick(['', `, sum(${alias}.i1)`, `, sum(${alias}.i3)`])} ${from}`,
      ],
      [1, () => sql`SELECT count(*) FROM (SELECT 1 ${from} LIMIT 5 OFFSET ${`${choices.below(9)}`}) s`],
      [1, () => sql`SELECT ${named(items)}, rank() OVER (${this.#order(keys)}) ${from}${this.#page(total)}`],
      [1, () => sql`SELECT ${named(keys)} ${from} ${this.#order(keys)} FETCH FIRST 3 ROWS WITH TIES`],
      [1, () => sql`SELECT * FROM (SELECT ${named(items)} ${from} ${this.#order(total)}) s LIMIT 3`],
      [1, numbered],
      [1, annotated],
      [2, union],
      [2, nested],
    )
  }

  /** One of the tables or a view of it, and its alias. */
  #relation(tables: readonly string[]): [text: SqlFragment, alias: string] {
    const choices = this.#choices
    const [table, alias] = [choices.pick(tables), `r${++this.#names}`]
    const name = choices.chance(80) ? table : reducible(`${table}_v${choices.below(4)}`, table)
    return [sql`${name} ${alias}`, alias]
  }

  #order(keys: readonly string[]): SqlFragment {
    const choices = this.#choices
    const usual = choices.pick(['', ' DESC'])
    const direction = (): string =>
      choices.chance(88) ? usual : choices.pick(['', ' DESC', ' NULLS FIRST', ' DESC NULLS LAST'])
    return sql`ORDER BY ${list(keys.map((key) => sql`${key}${optional(direction())}`))}`
  }

  #page(keys: readonly string[]): SqlFragment {
    const [choices, literals] = [this.#choices, this.#literals]
    const limit = choices.chance(90) ? optional(` LIMIT ${literals.pick([1, 1, 2, 3, 5, 10, 20, 70])}`) : ''
    const offset = choices.chance(20) ? optional(` OFFSET ${literals.pick([0, 1, 2, 7, 40])}`) : ''
    return sql` ${this.#order(keys)}${limit}${offset}`
  }

  #literal(column: string): string {
    const literals = this.#literals
    if (column === 'i2') return `${literals.pick([0, 1, 1, 1, 1, 2, 2, 3, 3, 4])}`
    if (column.startsWith('i'))
      return `${literals.below(literals.pick([4, 4, 24, column === 'i1' ? 600 : 8]))}`
    if (column === 'd1') return dayLiteral(literals.below(31))
    if (column === 't1') return literals.chance(40) ? "'a'" : literals.pick(LITERALS.text)
    return literals.pick(column === 'b1' ? LITERALS.boolean : LITERALS.number)
  }

  #point(alias: string, column: string): SqlFragment {
    const choices = this.#choices
    const term = `${alias}.${column}`
    const value = (): string => this.#literal(column)
    const orNull = (): string => (this.#literals.chance(30) ? 'NULL' : value())
    return choices.weighted(
      [10, () => `${term} = ${value()}`],
      [4, () => `${term} IN (${value()}, ${value()}, ${orNull()})`],
      [column === 'i1' || column === 'i2' ? 0 : 3, () => `${term} IS NULL`],
      [column.startsWith('i') ? 2 : 0, () => `${term} = ANY ('{${value()},${orNull()}}')`],
      [1, () => `(${term} = ${value()} OR ${term} IS NULL)`],
      [1, () => ((given) => `(${given} IS NULL OR ${term} = ${given})`)(orNull())],
      [column === 't1' ? 2 : 0, () => `${term}::text ${choices.pick(["LIKE 'a%'", "= 'b'"])}`],
      [
        column === 'b1' ? 25 : 0,
        () => choices.pick([term, `NOT ${term}`, `${term} IS TRUE`, `${term} IS NOT FALSE`]),
      ],
    )
  }

  /** A bound on the first of the columns, or on all of them as in keyset pagination. */
  #range(alias: string, columns: readonly string[]): SqlFragment {
    const choices = this.#choices
    const used = choices.chance(40) ? columns.slice(0, 1) : columns
    const bound = (signs: readonly string[]): string =>
      `(${used.map((one) => `${alias}.${one}`)}) ${choices.pick(signs)} (${used.map((one) => this.#literal(one))})`
    return choices.chance(80) ? bound(INEQUALITIES) : conjunction([bound(['>', '>=']), bound(['<', '<='])])
  }

  #condition(alias: string, depth = 2): SqlFragment {
    const choices = this.#choices
    const qualified = (text: string): string => text.replaceAll('@', `${alias}.`)
    const both = (operator: string): SqlFragment => {
      const [a, b] = [this.#condition(alias, depth - 1), this.#condition(alias, depth - 1)]
      return reducible(sql`(${a} ${operator} ${b})`, a, b)
    }
    const [expression, family] = choices.pick(INDEXED_EXPRESSIONS)
    const pair = (): string => `(${this.#literal('i2')}, ${this.#literal('i3')})`
    return choices.weighted(
      [5, () => this.#point(alias, 'i2')],
      [6, () => this.#point(alias, choices.pick(COLUMNS))],
      [3, () => this.#range(alias, choices.some(COLUMNS, 2))],
      [4, () => qualified(choices.pick(INDEX_PREDICATES))],
      [2, () => `${qualified(expression)} = ${this.#literals.pick(LITERALS[family])}`],
      [1, () => qualified(`(@i2, @i3) IN (${pair()}, ${pair()}, ${pair()})`)],
      [
        2 * depth,
        () => sql`(${this.#point(alias, 'i3')} OR ${this.#point(alias, choices.pick(['i1', 'd1', 'i2']))})`,
      ],
      [2 * depth, () => both('OR')],
      [depth === 1 ? 3 : 0, () => both('AND')],
    )
  }

  #filter(alias: string, ...conditions: readonly SqlFragment[]): SqlFragment {
    return where([...conditions, ...(this.#choices.chance(35) ? [this.#condition(alias)] : [])])
  }

  /** An equality by which a row of `outer` can have several rows of `alias`. */
  #link(alias: string, outer: string): string {
    const links = [
      '@i3 = #i1',
      '@i3 = #i1',
      '@i2 = #i2',
      '@i1 = #i3',
      '@d1 = #d1',
      'lower(@t1) = #t1',
      '(@i3 % 4) = #i2',
    ]
    return this.#choices.pick(links).replace('@', `${alias}.`).replace('#', `${outer}.`)
  }

  /** A relation that is sometimes joined with another, without repeating its rows. */
  #child(tables: readonly string[]): [text: SqlFragment, alias: string] {
    const [table, alias] = this.#relation(tables)
    if (this.#choices.chance(65)) return [table, alias]
    return [reducible(sql`(${table}${this.#parent(alias, ['p0']).text})`, table), alias]
  }

  /** A subquery that gives an id for each row of `outer`. */
  #scalar(outer: string): SqlFragment {
    const [table, alias] = this.#relation(['p0', 'p1'])
    const rows = sql`FROM ${table}${this.#filter(alias, this.#link(alias, outer))}`
    if (this.#choices.chance(50)) return sql`(SELECT max(${alias}.i1) ${rows})`
    return sql`(SELECT ${alias}.i1 ${rows} ${this.#order([`${alias}.d1`, `${alias}.i1`])} LIMIT 1)`
  }

  #parent(outer: string, tables: readonly string[]): Joined {
    const [table, alias] = this.#relation(tables)
    return this.#joined(table, alias, `${alias}.i1 = ${outer}.${this.#choices.pick(['i2', 'i3'])}`, [])
  }

  #joined(table: SqlFragment, alias: string, link: SqlFragment, ids: readonly string[]): Joined {
    const choices = this.#choices
    const filter = choices.chance(30) ? optional(sql` AND ${this.#condition(alias)}`) : ''
    const text = sql` ${choices.pick(['', 'LEFT '])}JOIN ${table} ON ${link}${filter}`
    return { text, terms: COLUMNS.map((column) => `${alias}.${column}`), ids, alias }
  }

  #join(outer: string, tables: readonly string[]): Joined {
    const choices = this.#choices
    const [table, alias] = this.#child(tables)
    const name = `s${alias}`
    const derived = (query: SqlFragment, on: string, ids: readonly string[] = []): Joined => ({
      text: sql` ${choices.pick(['', 'LEFT ', 'LEFT '])}JOIN ${query} ${name} (k, n) ON ${on}`,
      terms: [`${name}.k`, `${name}.n`, `coalesce(${name}.n, 0)`],
      ids,
    })
    const rows = (): SqlFragment => sql`FROM ${table}${this.#filter(alias, this.#link(alias, outer))}`
    const byDate = [`${alias}.d1`, `${alias}.i1`]
    const newest = (limit: string): SqlFragment =>
      sql`LATERAL (SELECT ${alias}.i1, ${alias}.i3 ${rows()} ${this.#order(byDate)} LIMIT ${limit})`
    const counts = (): SqlFragment =>
      sql`(SELECT ${alias}.${choices.pick(['i2', 'i3'])}, count(*) FROM ${table}${this.#filter(alias)} GROUP BY 1)`
    return choices.weighted(
      [5, () => this.#parent(outer, tables)],
      [
        2,
        () =>
          this.#joined(
            table,
            alias,
            `${alias}.i2 = ${outer}.i2 AND ${alias}.i1 = ${this.#literal('i2')}`,
            [],
          ),
      ],
      [1, () => this.#joined(table, alias, sql`${alias}.i1 = ${this.#scalar(outer)}`, [])],
      [4, () => this.#joined(table, alias, this.#link(alias, outer), [`${alias}.i1`])],
      [3, () => derived(counts(), `${name}.k = ${outer}.${choices.pick(['i1', 'i2', 'i3'])}`)],
      [1, () => derived(sql`LATERAL (SELECT max(${alias}.i1), count(*) ${rows()})`, 'true')],
      [1, () => derived(newest('1'), choices.pick(['true', `${name}.n > 2`]))],
      [1, () => derived(newest('2'), 'true', [`${name}.k`])],
    )
  }

  #existence(alias: string, tables: readonly string[]): SqlFragment {
    const exists = this.#exists([alias], tables)
    return this.#choices.chance(75)
      ? exists
      : reducible(sql`(${exists} OR ${this.#condition(alias)})`, exists)
  }

  /** `outer` has the aliases of the enclosing queries. */
  #exists(outer: readonly string[], tables: readonly string[]): SqlFragment {
    const choices = this.#choices
    const [table, alias] = this.#child(tables)
    const not = choices.pick(['', '', 'NOT '])
    if (choices.chance(15))
      return sql`${choices.pick(outer)}.i1 ${not}IN (SELECT ${alias}.i3 FROM ${table}${this.#filter(alias)})`
    const links = choices.some(outer, outer.length).map((other) => this.#link(alias, other))
    const nested = outer.length === 1 && choices.chance(30) ? [this.#exists([...outer, alias], ['p0'])] : []
    return sql`${not}EXISTS (SELECT 1 FROM ${table}${this.#filter(alias, ...links, ...nested)})`
  }
}

function where(conditions: readonly SqlFragment[]): SqlFragment {
  return conditions.length === 0 ? '' : optional(sql` WHERE ${conjunction(conditions)}`)
}
