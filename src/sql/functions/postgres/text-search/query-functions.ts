/** The functions that make a tsquery from text with a configuration (F22), and the forms of @@ that take text. */

import type { Meter } from '../../../../protocol/cost-meter.ts'
import { SqlFailure } from '../../../errors/failure.ts'
import { atOnce, longCall } from '../../../expression/long-calls.ts'
import {
  joinedParts,
  lexemeNode,
  negatedPart,
  partOf,
  type QueryPart,
  readTsQuery,
  SearchScanner,
  SPACE,
} from '../../../types/text-search/text-input.ts'
import { checkTreeSize, type TsNode, type TsQuery, tsQueryOf } from '../../../types/text-search/tsquery.ts'
import { type CompileCall, define, type SqlFunction } from '../../function.ts'
import { isLetterOrDigit } from '../../letters.ts'
import type { FunctionSet } from '../function-set.ts'
import type { TextSearchConfig } from './configurations.ts'
import { defaultConfig, defineConfigured, PARSING } from './configured.ts'
import { vectorOf } from './documents.ts'
import { visitLexemes } from './lexemes.ts'
import { vectorMatches } from './match.ts'

/** Units of the cost meter for each operand and each lexeme. */
const OPERAND_COST = 1_000

/** Turns the operands of one query into lexemes. */
class Normalizer {
  readonly #config: TextSearchConfig
  readonly #meter: Meter | undefined
  #count = 0

  constructor(config: TextSearchConfig, meter: Meter | undefined) {
    this.#config = config
    this.#meter = meter
  }

  /** Joins the lexemes of `text` with an operator. Null if it has none. */
  chain(kind: 'and' | 'phrase', text: string, weights = 0, isPrefix = false): TsNode | null {
    let left: TsNode | null = null
    let previous = 0
    this.#meter?.charge(OPERAND_COST)
    atOnce(
      visitLexemes(this.#config, text, this.#meter, (word, position) => {
        this.#meter?.charge(OPERAND_COST)
        checkTreeSize(++this.#count, 1)
        const right = lexemeNode(word, weights, isPrefix)
        left =
          left === null ? right : { kind, left, right, distance: kind === 'phrase' ? position - previous : 0 }
        previous = position
      }),
    )
    return left
  }
}

type QueryParser = (text: string, words: Normalizer) => TsQuery

const operatorQuery: QueryParser = (text, words) =>
  readTsQuery(text, (...operand) => words.chain('phrase', ...operand))
const plainQuery: QueryParser = (text, words) => tsQueryOf(words.chain('and', text))
const phraseQuery: QueryParser = (text, words) => tsQueryOf(words.chain('phrase', text))

const IGNORED = `${SPACE}!&|()<`
const SEPARATORS = new RegExp(`[${IGNORED}]+`, 'y')
const WEB_WORD = new RegExp(`:?[^${IGNORED}":]*`, 'y')
const WEB_PHRASE = /[^"]*/y
/** At the end of the text, it is an ordinary word. */
const WEB_OR = new RegExp(`[oO][rR](?=[^-_][${SPACE}]*[^${SPACE}])`, 'uy')

function acceptOr(scanner: SearchScanner): boolean {
  return !isLetterOrDigit(scanner.peek('or'.length)) && scanner.take(WEB_OR) !== ''
}

/** The syntax of search engines, which has no errors: words, "phrases", -exclusions and OR. */
const webQuery: QueryParser = (text, words) => {
  const scanner = new SearchScanner(text, 'tsquery')
  let nodes = 0
  const operand = (): QueryPart => {
    let negations = 0
    for (scanner.take(SEPARATORS); scanner.accept('-'); scanner.take(SEPARATORS))
      checkTreeSize(++nodes, ++negations)
    const isQuoted = scanner.accept('"')
    let part = partOf(words.chain('phrase', scanner.take(isQuoted ? WEB_PHRASE : WEB_WORD)))
    if (isQuoted) scanner.accept('"')
    scanner.take(SEPARATORS)
    for (; negations > 0; negations--) part = negatedPart(part)
    return part
  }
  let any = partOf(null)
  while (scanner.hasMore()) {
    let all = operand()
    while (scanner.hasMore() && !acceptOr(scanner)) all = joinedParts('and', all, operand())
    any = joinedParts('or', any, all)
  }
  return tsQueryOf(any.node)
}

/** Units of the cost meter for each character that the grammar scans. */
const SCAN_COST = 60

/** A query is parsed without a pause. One of this length has many more words than a tsquery can have levels. */
const QUERY_LENGTH_MAX = 100_000

function parseQuery(
  name: string,
  parse: QueryParser,
  config: TextSearchConfig,
  text: string,
  meter: Meter | undefined,
): TsQuery {
  if (text.length > QUERY_LENGTH_MAX) throw new SqlFailure('CALL_TOO_SLOW', [name])
  meter?.charge(SCAN_COST * text.length)
  return parse(text, new Normalizer(config, meter))
}

function defineParser(number: number, name: string, parse: QueryParser): SqlFunction[] {
  return defineConfigured(number, name, 'text -> tsquery', (config, [text]: [string], meter) =>
    parseQuery(name, parse, config, text, meter),
  )
}

const textMatches: CompileCall = (call, args) =>
  longCall(call, args, function* ([text, given], meter, context) {
    const config = defaultConfig(context)
    const query =
      typeof given === 'string'
        ? parseQuery('plainto_tsquery', plainQuery, config, given, meter)
        : (given as TsQuery)
    return vectorMatches(yield* vectorOf(config, text as string, meter), query, meter)
  })

export const searchQuerySet: FunctionSet = {
  title: 'Text search query parsers',
  hides: [],
  functions: [
    ...defineParser(4140, 'to_tsquery', operatorQuery),
    ...defineParser(4142, 'plainto_tsquery', plainQuery),
    ...defineParser(4144, 'phraseto_tsquery', phraseQuery),
    ...defineParser(4146, 'websearch_to_tsquery', webQuery),
    define(4148, '@@', 'text text -> boolean, text tsquery -> boolean', textMatches, {
      ...PARSING,
      isLong: true,
      stability: 'statement',
    }),
  ],
}
