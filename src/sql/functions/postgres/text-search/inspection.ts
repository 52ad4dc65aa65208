/** Set-returning functions that show how a text is parsed: ts_debug(), ts_parse() and ts_token_type(). */

import type { StatementContext } from '../../../expression/expression.ts'
import { detachedText } from '../../characters.ts'
import { declaredType, signature } from '../../function.ts'
import { defineSet, type SetFunction, type SetRows } from '../../set-function.ts'
import { dictionaryFor } from './configurations.ts'
import { defaultConfig } from './configured.ts'
import { lexize } from './dictionaries.ts'
import { searchObject } from './search-objects.ts'
import { TextParser } from './text-parser.ts'
import { TOKEN_DESCRIPTIONS, TOKEN_TYPES, tokenNumber } from './token-types.ts'

/** `columns` has the name of each column's type. */
function defineTable(
  name: string,
  parameters: readonly string[],
  columns: Readonly<Record<string, string>>,
  rows: (args: never, context: StatementContext) => SetRows,
): SetFunction {
  const fields = Object.entries(columns).map(([column, type]) => ({ name: column, type: declaredType(type) }))
  return defineSet(
    name,
    parameters.map((each) => signature(`${each} -> record`, () => ({ kind: 'record', fields }))),
    (args, _call, _spend, context) => rows(args, context),
    { columns: Object.keys(columns) },
  )
}

function tokenTypeRows([parser]: [number | string]): SetRows {
  searchObject('parser', parser)
  return TOKEN_TYPES.map((type) => [tokenNumber(type), type, TOKEN_DESCRIPTIONS[type]])
}

function* tokenRows([name, text]: [number | string, string], { meter }: StatementContext): SetRows {
  searchObject('parser', name)
  for (const parser = new TextParser(text, meter); parser.next(); )
    yield [tokenNumber(parser.type), detachedText(parser.token)]
}

function* debugRows(args: [string] | [number, string], context: StatementContext): SetRows {
  const config = args.length === 1 ? defaultConfig(context) : searchObject('configuration', args[0])
  for (const parser = new TextParser(args.at(-1) as string, context.meter); parser.next(); ) {
    const token = detachedText(parser.token)
    const described = [parser.type, TOKEN_DESCRIPTIONS[parser.type], token]
    const dictionary = dictionaryFor(config, parser.type)
    if (dictionary === null) yield [...described, [], null, null]
    else {
      const lexeme = lexize(dictionary, token, context.meter)
      yield [...described, [dictionary.oid], dictionary.oid, lexeme === null ? [] : [lexeme]]
    }
  }
}

const TYPE_COLUMNS = { alias: 'text', description: 'text' }
const LEXEME_COLUMNS = { dictionaries: 'regdictionary[]', dictionary: 'regdictionary', lexemes: 'text[]' }

export const inspectionFunctions: readonly SetFunction[] = [
  defineTable('ts_token_type', ['text', 'oid'], { tokid: 'int', ...TYPE_COLUMNS }, tokenTypeRows),
  defineTable('ts_parse', ['text text', 'oid text'], { tokid: 'int', token: 'text' }, tokenRows),
  defineTable(
    'ts_debug',
    ['text', 'regconfig text'],
    { ...TYPE_COLUMNS, token: 'text', ...LEXEME_COLUMNS },
    debugRows,
  ),
]
