/** The text search functions that read documents or name configurations. None of them is frozen (F22). */

import type { Meter } from '../../../../protocol/cost-meter.ts'
import { gatewayOf } from '../../../expression/gateway-state.ts'
import type { LongWork } from '../../../expression/long-calls.ts'
import { FIRST_OID } from '../../../schema/oids.ts'
import type { TsQuery } from '../../../types/text-search/tsquery.ts'
import type { Value } from '../../../types/value.ts'
import { type CompileCall, define, type SqlFunction } from '../../function.ts'
import { FUNCTION } from '../../function-numbers.ts'
import { quoteName } from '../../quotes.ts'
import type { FunctionSet } from '../function-set.ts'
import type { JsonValue } from '../json-values.ts'
import { UNACCENT_DICTIONARY, unaccentLexemes } from '../unaccent.ts'
import type { TextSearchConfig } from './configurations.ts'
import { defaultConfig, defineOnDocument } from './configured.ts'
import { lexize } from './dictionaries.ts'
import { vectorOf, vectorOfParts } from './documents.ts'
import { storedConfigNamed } from './find-config.ts'
import { Headline } from './headline.ts'
import { readHeadlineOptions } from './headline-options.ts'
import { inspectionFunctions } from './inspection.ts'
import { jsonTexts, readScalarKinds, withStrings } from './json-documents.ts'
import { MatchedText } from './matched-text.ts'
import { findSearchObject, type SearchObjectKind, searchObject } from './search-objects.ts'

/** Units of the cost meter for each character of a filter or a list of options, and for starting a headline. */
const OPTION_COST = 200
const HEADLINE_COST = 3000
const STABLE = { isFrozen: false, stability: 'statement', steps: { call: 1000 } } as const

function jsonVector(
  config: TextSearchConfig,
  [document, filter = '"string"']: [JsonValue, JsonValue?],
  meter: Meter | undefined,
): LongWork<Value> {
  meter?.charge(OPTION_COST * `${filter}`.length)
  return vectorOfParts(config, jsonTexts(document, readScalarKinds(filter), meter), meter, 1)
}

function highlighter(
  config: TextSearchConfig,
  [, query, list = '']: [unknown, TsQuery, string?],
  meter: Meter | undefined,
): (text: string) => LongWork<string> {
  meter?.charge(OPTION_COST * list.length)
  const options = readHeadlineOptions(list)
  return function* (text) {
    meter?.charge(HEADLINE_COST)
    const matched = new MatchedText(query, meter)
    yield* matched.read(config, text)
    return yield* new Headline(matched, options).build()
  }
}

const tokenLexemes: CompileCall = (_call, args) => (row, frame) => {
  const [oid, token] = args.map((arg) => arg(row, frame))
  if (oid === null || token === null) return null
  if (oid === UNACCENT_DICTIONARY.oid) return unaccentLexemes(token as string, frame.context)
  const lexeme = lexize(searchObject('dictionary', oid as number), token as string, frame.context.meter)
  return lexeme ? [lexeme] : []
}

function isVisible(number: number, catalog: string, kind: SearchObjectKind): SqlFunction {
  const compile: CompileCall =
    (_call, [arg]) =>
    (row, frame) => {
      const oid = arg?.(row, frame) as number | null
      if (oid === null || oid < FIRST_OID || kind !== 'configuration')
        return (oid !== null && findSearchObject(kind, oid) !== undefined) || null
      const scope = gatewayOf(frame.context, `${catalog}_is_visible`)
      const found = scope.definitions.objectByOid(oid)
      return found?.kind === 'search config'
        ? storedConfigNamed(scope, quoteName(found.name)) === found
        : null
    }
  return define(number, `${catalog}_is_visible`, 'oid -> boolean', compile, STABLE)
}

export const documentSet: FunctionSet = {
  title: 'Text search documents',
  hides: [],
  functions: [
    define(
      4301,
      'get_current_ts_config',
      '-> regconfig',
      () => (_row, frame) => defaultConfig(frame.context).oid,
      STABLE,
    ),
    ...defineOnDocument<[string]>(
      FUNCTION.toTsvector,
      'to_tsvector',
      'text -> tsvector',
      (config, [text], meter) => vectorOf(config, text, meter),
    ),
    ...defineOnDocument(4304, 'to_tsvector', 'json -> tsvector, jsonb -> tsvector', jsonVector),
    ...defineOnDocument(4306, 'json_to_tsvector', 'json jsonb -> tsvector', jsonVector),
    ...defineOnDocument(4308, 'jsonb_to_tsvector', 'jsonb jsonb -> tsvector', jsonVector),
    ...defineOnDocument<[string, TsQuery, string?]>(
      4310,
      'ts_headline',
      'text tsquery [text] -> text',
      (config, args, meter) => highlighter(config, args, meter)(args[0]),
    ),
    ...defineOnDocument<[JsonValue, TsQuery, string?]>(
      4312,
      'ts_headline',
      'json tsquery [text] -> json, jsonb tsquery [text] -> jsonb',
      (config, args, meter) => withStrings(args[0], highlighter(config, args, meter), meter),
    ),
    define(4314, 'ts_lexize', 'regdictionary text -> text[]', tokenLexemes, { isFrozen: false }),
    isVisible(4315, 'pg_ts_config', 'configuration'),
    isVisible(4316, 'pg_ts_dict', 'dictionary'),
    isVisible(4317, 'pg_ts_parser', 'parser'),
    isVisible(4318, 'pg_ts_template', 'template'),
  ],
  setFunctions: inspectionFunctions,
}
