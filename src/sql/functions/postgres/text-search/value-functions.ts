/** The operators and functions of tsvector and tsquery that need no configuration. */

import type { Meter } from '../../../../protocol/cost-meter.ts'
import { SqlFailure } from '../../../errors/failure.ts'
import type { Evaluate } from '../../../expression/expression.ts'
import { type SqlType, TEXT } from '../../../types/sql-type.ts'
import {
  checkDistance,
  nodeText,
  operandsOf,
  type TsBinary,
  type TsNode,
  type TsQuery,
  tsQueryOf,
} from '../../../types/text-search/tsquery.ts'
import { MAX_POSITION, TsVector, WEIGHT_LETTERS, WEIGHT_SHIFT } from '../../../types/text-search/tsvector.ts'
import type { Value } from '../../../types/value.ts'
import {
  type CompileCall,
  declaredType,
  define,
  type SqlFunction,
  signature,
  strict,
  strictInContext,
} from '../../function.ts'
import { FUNCTION } from '../../function-numbers.ts'
import { defineSet, type SetRows } from '../../set-function.ts'
import type { FunctionSet } from '../function-set.ts'
import { vectorMatches } from './match.ts'
import { checkedScores, coverDensityRank, DEFAULT_SCORES, type Ranking, rank } from './rank.ts'
import { rewriteQuery } from './rewrite.ts'
import {
  concatenated,
  filteredByWeight,
  stripped,
  vectorOfLexemes,
  withoutLexemes,
  withWeight,
} from './vector-changes.ts'

/** `at` is the argument that is the vector. */
function matching(at: number): CompileCall {
  return (_call, args) => {
    const [vectorOf, queryOf] = [args[at] as Evaluate, args[1 - at] as Evaluate]
    return (row, frame) => {
      const vector = vectorOf(row, frame) as TsVector | null
      const query = vector && (queryOf(row, frame) as TsQuery | null)
      return vector && query && vectorMatches(vector, query, frame.context.meter)
    }
  }
}

/** A ranking cannot pause. These limits, in units of the cost meter, end it well within the election timeout. */
const RANKING_LIMITS = { ts_rank: 200_000_000, ts_rank_cd: 1_000_000_000 }
type RankingName = keyof typeof RANKING_LIMITS

/** Passes charges on, and fails at the limit of one call. */
class RankingMeter implements Meter {
  readonly #meter: Meter
  readonly #name: RankingName
  #left: number

  constructor(meter: Meter, name: RankingName) {
    this.#meter = meter
    this.#name = name
    this.#left = RANKING_LIMITS[name]
  }

  get heldBytes(): number {
    return this.#meter.heldBytes
  }

  charge(units: number): void {
    this.#meter.charge(units)
    this.#left -= units
    if (this.#left < 0) throw new SqlFailure('CALL_TOO_SLOW', [this.#name])
  }

  hold(bytes: number): void {
    this.#meter.hold(bytes)
  }

  release(bytes: number): void {
    this.#meter.release(bytes)
  }
}

/** It is not frozen, because it uses the runtime's logarithm and exponential function. */
function ranking(number: number, name: RankingName, rankOf: Ranking): SqlFunction {
  const compile = strictInContext(({ meter }, ...values: Value[]) => {
    const scores = Array.isArray(values[0]) ? checkedScores(values.shift() as number[]) : DEFAULT_SCORES
    return rankOf(
      scores,
      values[0] as TsVector,
      values[1] as TsQuery,
      (values[2] ?? 0) as number,
      meter && new RankingMeter(meter, name),
    )
  })
  const signatures = 'tsvector tsquery [int] -> real, real[] tsvector tsquery [int] -> real'
  return define(number, name, signatures, compile, { isFrozen: false, steps: { call: 500 } })
}

/** The steps of a character are low enough to admit the largest vector, so its lexemes are charged separately. */
const DECODING = { steps: { call: 2_000, character: 20 } }
const LEXEME_COST = 800
const LEXEME_BYTES = 250

/** A function that takes its arguments apart. */
function decoding(
  number: number,
  name: string,
  signatures: string,
  evaluate: (...args: never[]) => Value,
): SqlFunction {
  const compile = strictInContext(({ meter }, ...values: Value[]) => {
    for (const value of values) {
      const count = value instanceof TsVector ? value.count : Array.isArray(value) ? value.length : 0
      meter?.charge(LEXEME_COST * count)
      meter?.hold(LEXEME_BYTES * count)
    }
    return evaluate(...(values as never[]))
  })
  return define(number, name, signatures, compile, DECODING)
}

function joined(kind: TsBinary['kind']): (left: TsQuery, right: TsQuery, distance?: number) => TsQuery {
  return (left, right, distance = kind === 'phrase' ? 1 : 0) => {
    checkDistance(distance)
    if (left.root === null) return right
    return right.root === null ? left : tsQueryOf({ kind, left: left.root, right: right.root, distance })
  }
}

function negated({ root }: TsQuery): TsQuery {
  return tsQueryOf(root && { kind: 'not', operand: root })
}

function hasAllWords(query: TsQuery, other: TsQuery): boolean {
  const words = new Set(operandsOf(query).map(({ word }) => word.toString('latin1')))
  return operandsOf(other).every(({ word }) => words.has(word.toString('latin1')))
}

/** The part of a query that an index can search for. Null if any document may match. */
function withoutNegations(node: TsNode): TsNode | null {
  if (node.kind === 'lexeme') return node
  if (node.kind === 'not') return null
  const left = withoutNegations(node.left)
  const right = withoutNegations(node.right)
  if (left !== null && right !== null) return { ...node, left, right }
  return node.kind === 'or' ? null : (left ?? right)
}

function indexableText({ root }: TsQuery): string {
  if (root === null) return ''
  const node = withoutNegations(root)
  return node === null ? 'T' : nodeText(node)
}

function lexemeArray(vector: TsVector): string[] {
  return Array.from({ length: vector.count }, (_, at) => vector.lexeme(at))
}

const LEXEME_ROW = {
  kind: 'record',
  fields: [
    { name: 'lexeme', type: TEXT },
    { name: 'positions', type: declaredType('smallint[]') },
    { name: 'weights', type: declaredType('text[]') },
  ],
} as const satisfies SqlType

function* lexemeRows([vector]: readonly [TsVector]): SetRows {
  for (let at = 0; at < vector.count; at++) {
    const positions = vector.positionCount(at) === 0 ? null : vector.positions(at)
    yield [
      vector.lexeme(at),
      positions?.map((position) => position & MAX_POSITION) ?? null,
      positions?.map((position) => WEIGHT_LETTERS.charAt(position >> WEIGHT_SHIFT)) ?? null,
    ]
  }
}

const count = strict((value: TsVector | TsQuery) => value.count)
const rewrite = strictInContext(({ meter }, ...queries: [TsQuery, TsQuery, TsQuery]) =>
  rewriteQuery(...queries, meter),
)
const JOINING = 'tsquery tsquery -> tsquery'
const MATCHING = { steps: { call: 300 } }

export const searchValueSet: FunctionSet = {
  title: 'Text search vectors and queries',
  hides: [],
  functions: [
    define(
      FUNCTION.vectorMatches,
      '@@,@@@,ts_match_vq',
      'tsvector tsquery -> boolean',
      matching(0),
      MATCHING,
    ),
    define(FUNCTION.queryMatches, '@@,@@@,ts_match_qv', 'tsquery tsvector -> boolean', matching(1), MATCHING),
    ranking(4102, 'ts_rank', rank),
    ranking(4103, 'ts_rank_cd', coverDensityRank),
    define(4110, 'length', 'tsvector -> int', count),
    decoding(4111, '||,tsvector_concat', 'tsvector tsvector -> tsvector', concatenated),
    decoding(4112, 'strip', 'tsvector -> tsvector', stripped),
    decoding(4113, 'setweight', 'tsvector char -> tsvector, tsvector char text[] -> tsvector', withWeight),
    decoding(4114, 'ts_delete', 'tsvector text -> tsvector, tsvector text[] -> tsvector', withoutLexemes),
    decoding(4115, 'ts_filter', 'tsvector char[] -> tsvector', filteredByWeight),
    decoding(4116, 'tsvector_to_array', 'tsvector -> text[]', lexemeArray),
    decoding(4117, 'array_to_tsvector', 'text[] -> tsvector', vectorOfLexemes),
    define(4120, 'numnode', 'tsquery -> int', count),
    decoding(4121, '&&,tsquery_and', JOINING, joined('and')),
    decoding(4122, '||,tsquery_or', JOINING, joined('or')),
    decoding(4123, '<->', JOINING, joined('phrase')),
    decoding(4124, 'tsquery_phrase', 'tsquery tsquery [int] -> tsquery', joined('phrase')),
    decoding(4125, '!!,tsquery_not', 'tsquery -> tsquery', negated),
    decoding(4126, '@>', 'tsquery tsquery -> boolean', hasAllWords),
    decoding(4127, '<@', 'tsquery tsquery -> boolean', (a: TsQuery, b: TsQuery) => hasAllWords(b, a)),
    decoding(4128, 'querytree', 'tsquery -> text', indexableText),
    define(4129, 'ts_rewrite', `tsquery ${JOINING}`, rewrite, { ...DECODING, isFrozen: false }),
  ],
  setFunctions: [
    defineSet('unnest', [signature('tsvector -> record', () => LEXEME_ROW)], lexemeRows, {
      columns: LEXEME_ROW.fields.map(({ name }) => name),
    }),
  ],
}
