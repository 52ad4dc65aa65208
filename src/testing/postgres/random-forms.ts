/**
 * Generated expressions that have their own syntax, so that no signature in the catalogs describes them: arrays with
 * several dimensions, and SQL/JSON. `RandomCalls` compares them with PostgreSQL.
 */

import type { SeededChoices } from '../random-choice.ts'

export type TopicExpression = readonly [topic: string, text: string]

const ELEMENTS = {
  int: ['1', '2', '3', '-1'],
  text: ["'a'", "'b'", "''", "'x y'", "'NULL'", `'{"}'`],
  numeric: ['1.0', '1.00', '2.5'],
  boolean: ['true', 'false'],
  jsonb: ["'1'", "'[1]'", "'null'"],
  date: ["'2024-02-29'", "'2000-01-01'"],
}
type ElementType = keyof typeof ELEMENTS

const ARRAY_TEXTS = [
  '{{1,2},{3}}',
  '{{1},{}}',
  '{{1},2}',
  ' { {1 } , {"2"} } ',
  '[1:1][1:2]={{1,2}}',
  '[2]={1}',
]
const ARRAY_READERS = 'array_dims array_ndims cardinality to_json to_jsonb array_to_json quote_literal'.split(
  ' ',
)

/** Most arrays of one expression have the same type and shape, so that they can be combined. */
export class RandomArrays {
  readonly #random: SeededChoices
  readonly #type: ElementType
  readonly #shape: readonly number[]

  constructor(random: SeededChoices, type = random.pick(Object.keys(ELEMENTS) as ElementType[])) {
    this.#random = random
    this.#type = type
    this.#shape = this.#newShape()
  }

  expression(): TopicExpression {
    const random = this.#random
    const [a, b, c, element] = [this.array(), this.array(), this.array(), this.element()]
    const rows = `FROM (VALUES (${a}), (${b}), (${c})) t (a)`
    const comparison = random.pick(['=', '<>', '<', '>=', 'IS DISTINCT FROM'])
    const aggregate = random.pick([
      'array_agg(a)',
      'array_agg(DISTINCT a)',
      'min(a)',
      'max(a)',
      'jsonb_agg(a)',
    ])
    const [topic, text] = random.pick([
      ['constructor', a],
      ['input', `'${random.pick(ARRAY_TEXTS)}'::text::int[]`],
      ['cast', `${a}::${random.pick(['text', 'text[]', 'varchar(1)[]', `text::${this.#type}[]`])}`],
      ['subscript', `(${a})${this.subscripts(false)}`],
      ['slice', `(${a})${this.subscripts(true)}`],
      ['comparison', `${a} ${comparison} ${b}`],
      ['containment', `${a} ${random.pick(['@>', '<@', '&&'])} ${b}`],
      ['quantifier', `${element} ${random.pick(['= ANY', '<> ALL', '< ANY'])} (${a})`],
      ['function', `${random.pick(ARRAY_READERS)}(${a})`],
      ['function', `array_${random.pick(['length', 'lower', 'upper'])}(${a}, ${this.#index()})`],
      ['function', `array_${random.pick(['append', 'remove', 'position', 'positions'])}(${a}, ${element})`],
      ['function', random.pick([`array_to_string(${a}, ',', '*')`, `trim_array(${a}, ${this.#index()})`])],
      [
        'rows',
        `ARRAY(SELECT ${random.pick([`unnest(${a})`, `generate_subscripts(${a}, ${this.#index()})`])})`,
      ],
      ['rows', `ARRAY(SELECT a ${rows})`],
      ['order', `ARRAY(SELECT a::text ${rows} ORDER BY t.a, 1)`],
      ['aggregate', `(SELECT ${aggregate} ${rows})`],
      ['aggregate', `(SELECT count(*) FROM (SELECT a ${rows} GROUP BY a) g)`],
    ] as const)
    return [`array ${topic}`, text]
  }

  array(depth = 2): string {
    const random = this.#random
    const inner = (): string => this.array(depth - 1)
    const nested = depth > 0 ? 1 : 0
    return random.weighted(
      [12, () => `${this.#constructorOf(this.#shape)}::${this.#type}[]`],
      [3, () => `${this.#constructorOf(this.#newShape())}::${this.#type}[]`],
      [1, () => `${random.pick(['NULL', "'{}'"])}::${this.#type}[]`],
      [1, () => `array_fill(${this.element()}, ARRAY[${this.#shape}])`],
      [nested, () => `ARRAY[${inner()}, ${inner()}]`],
      [2 * nested, () => `(${inner()} || ${inner()})`],
      [2 * nested, () => `(${inner()})${this.subscripts(true)}`],
      [nested, () => `array_replace(${inner()}, ${this.element()}, ${this.element()})`],
    )
  }

  element(): string {
    return `(${this.#random.pick([...ELEMENTS[this.#type], 'NULL'])})::${this.#type}`
  }

  subscripts(isSlice: boolean): string {
    const random = this.#random
    const bound = (): string => (random.chance(25) ? '' : this.#index())
    return (random.chance(75) ? this.#shape : this.#newShape())
      .map((_length, at) =>
        isSlice && (at === 0 || random.chance(80)) ? `[${bound()}:${bound()}]` : `[${this.#index()}]`,
      )
      .join('')
  }

  #index(): string {
    return this.#random.pick(this.#random.chance(85) ? ['1', '1', '2', '2', '3'] : ['0', '-1', '5', 'NULL'])
  }

  #newShape(): number[] {
    return Array.from({ length: this.#random.pick([1, 2, 2, 3]) }, () => this.#random.pick([1, 2, 2, 3]))
  }

  #constructorOf([length = 0, ...rest]: readonly number[]): string {
    const item = (): string =>
      rest.length > 0 ? this.#constructorOf(rest) : this.#random.pick([...ELEMENTS[this.#type], 'NULL'])
    return `ARRAY[${Array.from({ length }, item)}]`
  }
}

const KEYS = ['a', 'a', 'b', 'c']
const SCALARS = ['1', '2', '1.50', '-7e2', '"x"', '"12"', '"[1]"', '"2024-02-29"', '""', 'true', 'null']
const SQL_VALUES = [
  ...['1', '1.50', "'a'", "'[1]'", 'true', 'NULL', 'NULL::int', "'NaN'::float8", "date '2024-02-29'"],
  ...['ARRAY[[1], [2]]', "ROW(1, 'a')", "'null'::json", `'{"b":1,  "a":2}'::jsonb`, "'\\x31'::bytea"],
]
const PATH_STEPS = [
  ...['.a', '.a', '.b', '.*', '[*]', '[*]', '[0]', '[last]', '[0 to 1]', '.size()', '.type()', '.double()'],
  ...[' ? (@ > 1)', ' ? (@ == $x)', ' ? (exists (@.a))'],
]
const RETURNED_TYPES = 'text int numeric(3,1) boolean json jsonb varchar(2) char(3) date int[] bytea'.split(
  ' ',
)
const DEFAULTS = ["DEFAULT '1'", 'DEFAULT 7', 'DEFAULT NULL']

/** The forms of SQL/JSON, which PostgreSQL has had since version 17. */
export class RandomJson {
  readonly #random: SeededChoices
  #columns = 0

  constructor(random: SeededChoices) {
    this.#random = random
  }

  expression(): TopicExpression {
    const random = this.#random
    const kind = this.#optional('VALUE', 'OBJECT', 'ARRAY', 'SCALAR')
    const unique = this.#optional('WITH UNIQUE KEYS', 'WITHOUT UNIQUE')
    const nulls = this.#optional('NULL ON NULL', 'ABSENT ON NULL')
    const output = this.#optional(
      ...['json', 'jsonb', 'text', 'bytea', 'varchar(9)'].map((t) => `RETURNING ${t}`),
    )
    const key = (): string => random.pick(random.chance(90) ? KEYS.map((name) => `'${name}'`) : SQL_VALUES)
    const pairs = random.times(3, () => `(${key()}) ${random.pick([':', 'VALUE'])} ${this.#value()}`)
    const values = random.times(3, () => this.#value())
    const value = random.pick(SQL_VALUES)
    const rows = `FROM (VALUES (1, ${key()}, ${value}), (2, ${key()}, NULL), (3, 'b', ${value})) t (n, k, v)`
    const filter = this.#optional('FILTER (WHERE n > 1)', 'FILTER (WHERE false)')
    const query = `${this.#input()}, ${this.#path()} PASSING ${random.pick(SQL_VALUES.slice(0, 7))} AS x`
    const returning = this.#optional(`RETURNING ${this.#type()}`)
    const [topic, text] = random.pick([
      ['predicate', `${this.#input()} IS${this.#optional('NOT')} JSON${kind}${unique}`],
      ['object', `JSON_OBJECT(${pairs}${pairs.length > 0 ? nulls + unique : ''}${output})`],
      ['array', `JSON_ARRAY(${values}${values.length > 0 ? nulls : ''}${output})`],
      ['array', `JSON_ARRAY(SELECT v ${rows}${output})`],
      ['objectagg', `(SELECT JSON_OBJECTAGG(k : v${nulls}${unique}${output})${filter} ${rows})`],
      ['arrayagg', `(SELECT JSON_ARRAYAGG(v ORDER BY n DESC${nulls}${output})${filter} ${rows})`],
      [
        'conversion',
        random.pick([`JSON(${this.#input()}${unique && `::text${unique}`})`, `JSON_SCALAR(${value})`]),
      ],
      ['conversion', `JSON_SERIALIZE(${this.#input().replace('jsonb', 'json')}${output})`],
      ['exists', `JSON_EXISTS(${query}${this.#existsClauses()})`],
      ['value', `JSON_VALUE(${query}${returning}${this.#behaviors()})`],
      ['query', `JSON_QUERY(${query}${returning}${this.#queryClauses()})`],
      ['table', `ARRAY(SELECT t::text FROM ${this.table(this.#input())} t)`],
    ] as const)
    return [`sql/json ${topic}`, text]
  }

  table(input: string): string {
    const path = this.#random.pick(["'$'", "'$[*]'", this.#path()])
    const onError = this.#optional('ERROR ON ERROR', 'EMPTY ON ERROR')
    return `JSON_TABLE(${input}, ${path} PASSING 1 AS x ${this.#columnList(2)}${onError})`
  }

  #columnList(depth: number): string {
    const random = this.#random
    const column = (): string => {
      const name = ['a', 'b'][this.#columns++] ?? `c${this.#columns}`
      const path = this.#optional(`PATH ${this.#path()}`, "PATH '$'")
      return random.weighted(
        [1, () => `${name} FOR ORDINALITY`],
        [3, () => `${name} ${this.#type()}${path}${this.#behaviors()}`],
        [1, () => `${name} ${this.#type()}${this.#optional('FORMAT JSON')}${path}${this.#queryClauses()}`],
        [1, () => `${name} ${random.pick(['boolean', 'int', 'text'])} EXISTS${path}${this.#existsClauses()}`],
        [
          depth,
          () => `NESTED ${random.pick(["'$.*'", "'$[*]'", this.#path()])} ${this.#columnList(depth - 1)}`,
        ],
      )
    }
    return `COLUMNS (${[column(), ...random.times(2, column)]})`
  }

  #existsClauses(): string {
    return this.#optional(...['TRUE', 'FALSE', 'UNKNOWN', 'ERROR'].map((result) => `${result} ON ERROR`))
  }

  #queryClauses(): string {
    const wrapper = this.#optional('WITH WRAPPER', 'WITH CONDITIONAL WRAPPER', 'WITHOUT WRAPPER')
    const quotes = this.#random.chance(40) ? this.#optional('OMIT QUOTES', 'KEEP QUOTES') : ''
    return wrapper + quotes + this.#behaviors('EMPTY ARRAY', 'EMPTY OBJECT')
  }

  #behaviors(...more: string[]): string {
    const behaviors = ['NULL', 'ERROR', this.#random.pick(DEFAULTS), ...more]
    return ['EMPTY', 'ERROR'].map((on) => this.#optional(...behaviors.map((b) => `${b} ON ${on}`))).join('')
  }

  #type(): string {
    return this.#random.pick(RETURNED_TYPES)
  }

  #path(): string {
    const steps = this.#random.times(2, () => this.#random.pick(PATH_STEPS))
    return `'${this.#random.pick(['', '', 'strict '])}$${steps.join('')}'`
  }

  #value(): string {
    const random = this.#random
    return random.weighted(
      [6, () => random.pick(SQL_VALUES)],
      [2, () => `${this.#input()}${this.#optional('FORMAT JSON')}`],
      [1, () => `JSON_ARRAY(${this.#value()}${this.#optional('RETURNING jsonb', 'RETURNING text')})`],
    )
  }

  #input(): string {
    const random = this.#random
    if (random.chance(6)) return random.pick(['NULL::text', 'NULL::jsonb', "'[1,'::text", "''::text"])
    return `'${this.#document(2)}'::${random.pick(['jsonb', 'jsonb', 'json', 'text'])}`
  }

  #document(depth: number): string {
    const random = this.#random
    return random.weighted(
      [2, () => random.pick(SCALARS)],
      [depth, () => `[${random.times(3, () => this.#document(depth - 1))}]`],
      [depth, () => `{${random.times(3, () => `"${random.pick(KEYS)}": ${this.#document(depth - 1)}`)}}`],
    )
  }

  /** One of the clauses after a space, or nothing. */
  #optional(...clauses: string[]): string {
    return this.#random.chance(50) ? ` ${this.#random.pick(clauses)}` : ''
  }
}
