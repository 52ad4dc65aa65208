/**
 * Generator of the expressions in random queries, including aggregates and window functions. No expression can fail or
 * lose precision, so its value does not depend on the plan.
 */

import type { SeededChoices } from '../../random-choice.ts'
import { list, optional, reducible, type SqlFragment, sql } from './fragment.ts'
import { type FamilyColumn, LITERALS, type TypeFamily } from './random-tables.ts'

/** A column reference, or a grouping key. */
export interface ScopeTerm {
  readonly text: string
  readonly family: TypeFamily
  /** Subqueries cannot use it: it is an unqualified name that they may hide, or a grouped expression. */
  readonly isLocal?: boolean
}

/** A table or WITH query. */
export interface NamedRelation {
  readonly name: string
  readonly columns: readonly FamilyColumn[]
  readonly key: readonly FamilyColumn[]
  /** An estimate of its row count. */
  readonly size: number
}

export interface GeneratorScope {
  readonly own: readonly ScopeTerm[]
  /** The terms of all enclosing queries. */
  readonly outer: readonly ScopeTerm[]
  readonly withQueries: readonly NamedRelation[]
  /** Makes an aggregate or a window function, where the clause allows one. */
  readonly call?: (family: TypeFamily) => SqlFragment
}

/** What expressions need from the generator of queries. */
export interface SubqueryGenerator {
  /** Whether the statement is still small enough for another subquery. */
  hasRoom(): boolean
  anyRows(scope: GeneratorScope, families: readonly TypeFamily[]): SqlFragment
  atMostOneRow(scope: GeneratorScope, families: readonly TypeFamily[]): SqlFragment
}

const FAMILIES: readonly TypeFamily[] = ['integer', 'integer', 'integer', 'number', 'text', 'date', 'boolean']
const COMPARISONS = ['=', '<>', '<>', '<>', '<', '<=', '<=', '<=', '>', '>=', '>=', '>=']

export const CAST_TYPES: Readonly<Record<TypeFamily, string>> = {
  integer: 'bigint',
  number: 'numeric(24,2)',
  text: 'text',
  date: 'date',
  boolean: 'boolean',
}

/** Templates by result: # stands for an expression of the same family, and {family} for one of another. */
const ANY_FORMS = [
  'coalesce(#, #)',
  'CASE WHEN {boolean} THEN # ELSE # END',
  'CASE WHEN {boolean} THEN # END',
]
const FORMS: Readonly<Record<TypeFamily, readonly string[]>> = {
  integer: ['(# + #)', '(# - #)', '(# % 2)', '(# / 2)', 'abs(#)', 'nullif(#, #)', 'length({text})'],
  number: ['(# + #)', '(# - #)', '(# * 2)', '(- (#))', 'greatest(#, #)', 'CAST(# AS double precision)'],
  text: ['(# || #)', 'lower(#)', 'nullif(#, #)', 'concat(#, {integer})'],
  date: ['(# + 1)', 'least(#, #)'],
  boolean: ['(NOT #)', '(# IS NOT TRUE)', '(# IS NOT FALSE)', "({text} LIKE 'a%')"],
}

/** Values that compare differently with '10' as numbers and as text. */
export const PARAMETER_VALUES = ['2', '3']
/** Uses of a parameter, written as $, that are valid whether its first use has made it a number or text. */
const PARAMETER_USES: Readonly<Record<TypeFamily, readonly string[]>> = {
  integer: ['$::int', 'abs($::int)', 'CAST($ AS bigint)', "($ < '10')::int", "(least($, '10')::int % 9)"],
  number: ['$::numeric', "($ IN ('02', '03'))::int"],
  text: ["greatest($, '10')::text"],
  date: ["(DATE '2024-02-27' + $::int)"],
  boolean: ["($ < '10')", "(CASE WHEN $::int > 0 THEN $ ELSE '0' END < '10')"],
}

const AGGREGATES: Readonly<Record<TypeFamily, readonly (readonly [name: string, argument?: TypeFamily])[]>> =
  {
    integer: [
      ['count'],
      ['count'],
      ['count', 'integer'],
      ['count', 'text'],
      ['min', 'integer'],
      ['max', 'integer'],
    ],
    number: [
      ['sum', 'integer'],
      ['sum', 'number'],
      ['avg', 'integer'],
      ['min', 'number'],
      ['max', 'number'],
    ],
    text: [
      ['min', 'text'],
      ['max', 'text'],
      ['string_agg', 'text'],
    ],
    date: [
      ['min', 'date'],
      ['max', 'date'],
    ],
    boolean: [
      ['bool_and', 'boolean'],
      ['bool_or', 'boolean'],
    ],
  }

/** The scope of a query that is nested in `scope`, before its own FROM clause. */
export function nested({ own, outer, withQueries }: GeneratorScope): GeneratorScope {
  return { own: [], outer: [...own.filter(({ isLocal }) => isLocal !== true), ...outer], withQueries }
}

/** The outer terms without the aggregates that a grouped query shares with its subqueries. */
export function outerColumns({ outer }: GeneratorScope): readonly ScopeTerm[] {
  return outer.filter(({ text }) => !text.startsWith('max('))
}

function fits(found: TypeFamily, family: TypeFamily): boolean {
  return found === family || (found === 'integer' && family === 'number')
}

export class ExpressionGenerator {
  readonly #choices: SeededChoices
  readonly #literals: SeededChoices
  readonly #queries: SubqueryGenerator
  readonly #hasParameters: boolean

  constructor(
    choices: SeededChoices,
    literals: SeededChoices,
    queries: SubqueryGenerator,
    hasParameters: boolean,
  ) {
    this.#hasParameters = hasParameters
    this.#literals = literals
    this.#choices = choices
    this.#queries = queries
  }

  /** A family, usually that of one of the scope's columns. */
  family({ own }: GeneratorScope): TypeFamily {
    const choices = this.#choices
    return own.length > 0 && choices.chance(85) ? choices.pick(own).family : choices.pick(FAMILIES)
  }

  literal(family: TypeFamily): string {
    return this.#choices.chance(5) ? `NULL::${CAST_TYPES[family]}` : this.#literals.pick(LITERALS[family])
  }

  /** A column if there is one of this family, and otherwise a literal. */
  column({ own, outer }: GeneratorScope, family: TypeFamily): string {
    const choices = this.#choices
    for (const terms of choices.chance(80) ? [own, outer] : [outer, own]) {
      const fitting = terms.filter((term) => fits(term.family, family))
      if (fitting.length > 0) return choices.pick(fitting).text
    }
    return this.literal(family)
  }

  value(scope: GeneratorScope, family: TypeFamily, depth = 1): SqlFragment {
    const choices = this.#choices
    const simplest = LITERALS[family][1] ?? ''
    if (scope.call !== undefined && choices.chance(50)) return reducible(scope.call(family), simplest)
    if (this.#hasParameters && choices.chance(35)) return reducible(this.#parameter(family), simplest)
    if (family === 'boolean' && depth >= 0) return this.condition(scope, depth - 1)
    if (this.#queries.hasRoom() && choices.chance(10))
      return reducible(sql`(${this.#queries.atMostOneRow(nested(scope), [family])})`, simplest)
    if (depth > 0 && choices.chance(25)) return this.#form(scope, family, depth)
    return choices.chance(8) ? this.literal(family) : reducible(this.column(scope, family), simplest)
  }

  #parameter(family: TypeFamily): string {
    const name = this.#choices.chance(75) ? '$1' : '$2'
    return this.#choices.pick(PARAMETER_USES[family]).replaceAll('$', () => name)
  }

  #form(scope: GeneratorScope, family: TypeFamily, depth: number): SqlFragment {
    const choices = this.#choices
    const operands: SqlFragment[] = []
    const form = choices.pick(choices.chance(40) ? ANY_FORMS : FORMS[family])
    // Here a choice between decimals has the scale of the one with 38 digits, so all must have the largest scale.
    const isChoice = family === 'number' && /^(coalesce|CASE|greatest)/.test(form)
    const pieces = (isChoice ? form.replaceAll('#', '(# + 0.00)') : form).split(/(#|\{\w+\})/)
    const parts = pieces.map((piece, at) => {
      if (at % 2 === 0) return piece
      const operand = this.value(
        scope,
        piece === '#' ? family : (piece.slice(1, -1) as TypeFamily),
        depth - 1,
      )
      if (piece === '#') operands.push(operand)
      return operand
    })
    return { parts, simpler: operands }
  }

  condition(scope: GeneratorScope, depth = 1): SqlFragment {
    const choices = this.#choices
    const family = this.family(scope)
    const value = (): SqlFragment => this.value(scope, family, family === 'boolean' ? -1 : depth)
    const literal = (): string => this.literal(family)
    const not = (): string => choices.pick(['', 'NOT '])
    const both = (operator: string): SqlFragment => {
      const [a, b] = [this.condition(scope, depth - 1), this.condition(scope, depth - 1)]
      return reducible(sql`(${a} ${operator} ${b})`, a, b)
    }
    const condition = choices.weighted(
      [5, () => sql`(${value()} ${choices.pick(COMPARISONS)} ${literal()})`],
      [4, () => sql`(${value()} ${choices.pick(COMPARISONS)} ${value()})`],
      [3, () => sql`(${value()} IS ${choices.pick(['', 'NOT ', 'NOT ', 'NOT '])}NULL)`],
      [1, () => sql`(${value()} IS ${not()}DISTINCT FROM ${value()})`],
      [1, () => sql`(${value()} ${not()}IN (${literal()}, ${literal()}, ${value()}))`],
      [1, () => sql`(${value()} ${not()}BETWEEN ${literal()} AND ${value()})`],
      [depth > 0 ? 1 : 0, () => both('AND')],
      [depth > 0 ? 6 : 0, () => both('OR')],
      [depth > 0 ? 2 : 0, () => this.#form(scope, 'boolean', depth)],
      [this.#queries.hasRoom() ? 14 : 0, () => this.#subqueryCondition(scope)],
    )
    return reducible(condition, 'true', 'false')
  }

  #subqueryCondition(scope: GeneratorScope): SqlFragment {
    const choices = this.#choices
    const families = [this.family(scope), ...(choices.chance(20) ? [this.family(scope)] : [])]
    const left = (): SqlFragment => sql`(${list(families.map((family) => this.value(scope, family, 0)))})`
    const others = families.map((family) => this.#comparable(family))
    const rows = (): SqlFragment => this.#queries.anyRows(nested(scope), others)
    const row = (): SqlFragment => this.#queries.atMostOneRow(nested(scope), others)
    const operator = choices.pick(COMPARISONS)
    return choices.weighted(
      [5, () => sql`(${choices.pick(['', '', 'NOT '])}EXISTS (${rows()}))`],
      [5, () => sql`(${left()} ${choices.pick(['', '', 'NOT '])}IN (${rows()}))`],
      [3, () => sql`(${left()} ${operator} ${choices.pick(['ANY', 'ALL'])} (${rows()}))`],
      [2, () => sql`(${left()} ${operator} (${row()}))`],
    )
  }

  #comparable(family: TypeFamily): TypeFamily {
    return family === 'integer' && this.#choices.chance(25) ? 'number' : family
  }

  /** An equality of a term of `own` and one of `others`, as in a join or a correlated subquery. */
  equality(own: readonly ScopeTerm[], others: readonly ScopeTerm[]): SqlFragment {
    return this.#link(own, others, '=')
  }

  /** Like equality(), but a range or a choice of values, which needs another join method. */
  range(own: readonly ScopeTerm[], others: readonly ScopeTerm[]): SqlFragment {
    const choices = this.#choices
    const terms = choices.chance(60) ? own.slice(0, 1) : [choices.pick(own)]
    const [a, b] = [0, 1].map(() => this.#link(terms, others, choices.pick(['=', '<', '<=', '>', '>='])))
    return reducible(
      sql`(${a as SqlFragment} ${choices.pick(['AND', 'AND', 'OR'])} ${b as SqlFragment})`,
      'true',
    )
  }

  #link(own: readonly ScopeTerm[], others: readonly ScopeTerm[], operator: string): SqlFragment {
    const choices = this.#choices
    const matches = (a: ScopeTerm): ScopeTerm[] =>
      others.filter((b) => fits(a.family, b.family) || fits(b.family, a.family))
    const candidates = own.filter((term) => matches(term).length > 0)
    if (candidates.length === 0) return 'true'
    const term = choices.pick(candidates)
    const sides = [term, choices.pick(matches(term))].map(({ text, family }) => {
      if (choices.chance(88)) return text
      const isSum = fits(family, 'number') && choices.chance(50)
      return reducible(isSum ? `${text} + 1` : `coalesce(${text}, ${this.literal(family)})`, text)
    })
    const [a = '', b = ''] = choices.chance(50) ? sides : sides.reverse()
    return reducible(sql`${a} ${operator} ${b}`, 'true')
  }

  /** A comparison with literals, which the planner can push down and use for a range of a key. */
  restriction(terms: readonly ScopeTerm[]): SqlFragment {
    const choices = this.#choices
    const [first, second] = [choices.pick(terms), choices.pick(terms)]
    const simple = ({ text, family }: ScopeTerm): string =>
      `${text} ${choices.pick(COMPARISONS)} ${this.literal(family)}`
    const row = `(${first.text}, ${second.text})`
    const literals = (): string => `(${this.literal(first.family)}, ${this.literal(second.family)})`
    const condition = choices.weighted(
      [4, () => simple(first)],
      [1, () => `${row} ${choices.pick(COMPARISONS)} ${literals()}`],
      [1, () => `${row} IN (${Array.from({ length: 8 }, literals).join(', ')})`],
      [1, () => `(${simple(first)} OR ${simple(first)} AND ${simple(second)})`],
    )
    return reducible(condition, 'true')
  }

  direction(): SqlFragment {
    return optional(this.#choices.pick(['', '', ' DESC', ' DESC', ' NULLS FIRST', ' DESC NULLS LAST']))
  }

  /** An aggregate over the rows of `input`, or over the frame of `window`. */
  aggregate(input: GeneratorScope, family: TypeFamily, window?: SqlFragment): SqlFragment {
    const choices = this.#choices
    const [first, of] = choices.pick(AGGREGATES[family])
    const name = first === 'string_agg' && window !== undefined ? 'max' : first
    // An aggregate whose columns all come from an outer query would belong to that query.
    const local = { ...input, outer: [] }
    const { own, withQueries } = input
    const argumentOf = (family: TypeFamily): SqlFragment => {
      if (input.outer.length === 0 || input.own.length === 0 || choices.chance(85))
        return this.value(local, family)
      const outer = this.column({ ...input, own: [], outer: outerColumns(input) }, family)
      return sql`CASE WHEN ${choices.pick(input.own).text} IS NULL THEN ${outer} ELSE ${this.value(local, family)} END`
    }
    const argument = of === undefined ? '*' : argumentOf(of)
    const distinct =
      of !== undefined && window === undefined && choices.chance(15) ? optional('DISTINCT ') : ''
    const rest = name === 'string_agg' ? sql`, ',' ORDER BY (${argument})::text` : ''
    const typed = name === 'string_agg' ? sql`(${argument})::text` : argument
    const filter = choices.chance(10)
      ? optional(sql` FILTER (WHERE ${this.condition({ own, outer: [], withQueries }, 0)})`)
      : ''
    const call = sql`${name}(${distinct}${typed}${rest})${filter}${window === undefined ? '' : sql` OVER ${window}`}`
    return name === 'avg' ? sql`floor(${call} * 4)` : call
  }

  /** A window function whose result is the same for any order of peers. */
  peerWindowCall(input: GeneratorScope, family: TypeFamily): SqlFragment {
    const choices = this.#choices
    const key = choices.pick(input.own)
    const keys = [key, ...choices.times(1, () => choices.pick(input.own))]
    const order = sql`ORDER BY ${list(keys.map(({ text }) => sql`${text}${this.direction()}`))}`
    const hasOffsets = keys.length === 1 && (fits(key.family, 'number') || key.family === 'date')
    const frame = choices.weighted(
      [3, () => ''],
      [2, () => this.#frame('GROUPS', true)],
      [hasOffsets ? 6 : 1, () => this.#frame('RANGE', hasOffsets, key.family)],
    )
    const window = sql`(${this.#partition(input)}${choices.chance(80) ? optional(sql`${order}${frame}`) : ''})`
    if (family === 'integer' && choices.chance(40))
      return sql`${choices.pick(['rank', 'dense_rank'])}() OVER ${window}`
    if (family === 'number' && choices.chance(20))
      return sql`floor(${choices.pick(['percent_rank', 'cume_dist'])}() OVER ${window} * 16)`
    return this.aggregate(input, family, window)
  }

  /** The definition of a window that orders by all terms of `input`, so that peers cannot be told apart. */
  totalWindow(input: GeneratorScope): SqlFragment {
    const order = list(input.own.map(({ text }) => sql`${text}${this.direction()}`))
    const choices = this.#choices
    const frame = choices.chance(75) ? this.#frame(choices.pick(['ROWS', 'ROWS', 'GROUPS']), true) : ''
    return sql`(${this.#partition(input)}ORDER BY ${order}${frame})`
  }

  /** A window function that depends on the position of each row in `window`. */
  rowWindowCall(input: GeneratorScope, family: TypeFamily, window: SqlFragment): SqlFragment {
    const choices = this.#choices
    const value = (): SqlFragment => sql`CAST(${this.value(input, family)} AS ${CAST_TYPES[family]})`
    const shift = (): SqlFragment => {
      const rest = choices.weighted<SqlFragment>(
        [1, () => ''],
        [1, () => `, ${choices.below(4) - 1}`],
        [1, () => sql`, ${`${choices.below(3)}`}, ${value()}`],
      )
      return sql`${choices.pick(['lag', 'lead'])}(${value()}${optional(rest)})`
    }
    if (choices.chance(35)) return this.aggregate(input, family, window)
    const call = choices.weighted(
      [
        family === 'integer' ? 3 : 0,
        () => choices.pick(['row_number()', 'row_number()', 'ntile(2)', 'ntile(3)']),
      ],
      [3, shift],
      [2, () => sql`${choices.pick(['first_value', 'last_value'])}(${value()})`],
      [1, () => sql`nth_value(${value()}, ${`${1 + choices.below(3)}`})`],
    )
    return sql`${call} OVER ${window}`
  }

  #partition({ own }: GeneratorScope): SqlFragment {
    const choices = this.#choices
    return choices.chance(50) ? optional(`PARTITION BY ${choices.some(own, 2).map(({ text }) => text)} `) : ''
  }

  #frame(unit: string, hasOffsets: boolean, family: TypeFamily = 'integer'): SqlFragment {
    const choices = this.#choices
    const offset = (): string =>
      family === 'date' ? `INTERVAL '${choices.below(3)} days'` : `${choices.below(3)}`
    const bounds = (): string[] => [
      'UNBOUNDED PRECEDING',
      ...(hasOffsets ? [`${offset()} PRECEDING`] : []),
      'CURRENT ROW',
      ...(hasOffsets ? [`${offset()} FOLLOWING`] : []),
      'UNBOUNDED FOLLOWING',
    ]
    const starts = bounds().slice(0, -1)
    const start = choices.below(starts.length)
    const end = choices.pick(bounds().slice(Math.max(1, start)))
    // With EXCLUDE TIES, PostgreSQL's FIRST_VALUE and LAST_VALUE assume that a frame of ROWS has the current row.
    const isAside = unit === 'ROWS' && (starts[start]?.endsWith('FOLLOWING') || end.endsWith('PRECEDING'))
    const exclusions = ['CURRENT ROW', 'GROUP', ...(isAside ? [] : ['TIES'])]
    const excluded = choices.chance(30) ? ` EXCLUDE ${choices.pick(exclusions)}` : ''
    return optional(sql` ${unit} BETWEEN ${starts[start] ?? ''} AND ${end}${optional(excluded)}`)
  }
}
