/** Grammar of CREATE, ALTER and DROP for functions and procedures. A body is parsed when the statement runs. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import { PARALLEL_MODES, ROUTINE_LANGUAGES, type RoutineDefinition } from '../schema/objects.ts'
import { parseCreateAggregate } from './aggregates.ts'
import { TEXT } from './lexer.ts'
import { parseDotted, parseValue } from './options.ts'
import { parseSessionStatement } from './postgres-sessions.ts'
import {
  parseExpressionSource,
  parseFunctionName,
  parseParameters,
  parseResultColumns,
  parseRoutineName,
  parseSignatureType,
} from './routine-signatures.ts'
import type {
  CreateRoutineSyntax,
  RoutineAttributes,
  RoutineChange,
  RoutineOptions,
  RoutineStatementSyntax,
  RoutineWord,
  SettingClause,
} from './routine-syntax.ts'
import { parseCascade } from './tables.ts'
import type { TokenReader } from './token-reader.ts'

type Body = Pick<RoutineDefinition, 'body' | 'bodyForm'>

const PHRASES = Object.entries<RoutineAttributes>({
  immutable: { volatility: 'immutable' },
  stable: { volatility: 'stable' },
  volatile: { volatility: 'volatile' },
  strict: { isStrict: true },
  'returns null on null input': { isStrict: true },
  'called on null input': { isStrict: false },
  'security definer': { isSecurityDefiner: true },
  'security invoker': { isSecurityDefiner: false },
  'external security definer': { isSecurityDefiner: true },
  'external security invoker': { isSecurityDefiner: false },
  leakproof: { isLeakproof: true },
  'not leakproof': { isLeakproof: false },
})

/** Returns null, and consumes nothing, if another statement follows. */
export function parseRoutineStatement(reader: TokenReader): RoutineStatementSyntax | null {
  const { at, word: verb } = reader
  if (verb !== 'create' && verb !== 'alter' && verb !== 'drop') return null
  const isReplace = verb === 'create' && reader.peek() === 'or' && reader.peek(2) === 'replace'
  const word = reader.peek(isReplace ? 3 : 1)
  if (
    word !== 'function' &&
    word !== 'procedure' &&
    word !== 'aggregate' &&
    (word !== 'routine' || verb === 'create')
  )
    return null
  reader.moveTo(at + (isReplace ? 4 : 2))
  if (verb === 'create' && word === 'aggregate') return parseCreateAggregate(reader, isReplace, at)
  if (verb === 'create') return parseCreate(reader, word, isReplace, at)
  if (verb === 'alter')
    return {
      kind: 'alter routine',
      word,
      target: parseRoutineName(reader, word),
      change: parseChange(reader),
      at,
    }
  const ifExists = reader.takeAll('if exists')
  const targets = [parseRoutineName(reader, word)]
  while (reader.take(',')) checkCount(targets.push(parseRoutineName(reader, word)), 'functions in one DROP')
  return { kind: 'drop routine', word, targets, ifExists, isCascade: parseCascade(reader), at }
}

function parseCreate(
  reader: TokenReader,
  word: RoutineWord,
  isReplace: boolean,
  at: number,
): CreateRoutineSyntax {
  const name = parseFunctionName(reader)
  const declared = parseParameters(reader, true)
  const hasResult = word === 'function' && reader.peek() !== 'null' && reader.take('returns')
  const isTable = hasResult && reader.take('table')
  const parameters = isTable ? [...declared, ...parseResultColumns(reader)] : declared
  const returnsSet = isTable || (hasResult && reader.take('setof'))
  const result = hasResult && !isTable ? parseSignatureType(reader) : null
  const options = parseImplementation(reader)
  // The literals are part of stored texts, so statements that differ in them must not share this tree.
  reader.literalTokens.fill(-1)
  // $1 in the body is a parameter of the routine, and not one of this statement.
  reader.parameters = 0
  return { kind: 'create routine', word, name, isReplace, parameters, result, returnsSet, ...options, at }
}

function parseImplementation(
  reader: TokenReader,
): RoutineOptions & Body & Pick<RoutineDefinition, 'language'> {
  const given: { language?: RoutineDefinition['language']; texts?: string[] } = {}
  const options = parseOptions(reader, () => {
    const { at } = reader
    if (reader.take('language')) addOnce(given, { language: parseLanguage(reader) }, at)
    else if (reader.take('as'))
      addOnce(given, { texts: [reader.quoted(), ...(reader.take(',') ? [reader.quoted()] : [])] }, at)
    return reader.at > at
  })
  const standard = parseStandardBody(reader)
  if (!reader.isEnd()) reader.fail()
  const { language = standard && 'sql', texts: [text, second] = [] } = given
  if (language === null) throw invalidRoutine('no language specified')
  if (second !== undefined) throw invalidRoutine(`only one AS item needed for language "${language}"`)
  if (text !== undefined && standard !== null) throw invalidRoutine('duplicate function body specified')
  if (text !== undefined) return { ...options, language, body: text, bodyForm: 'string' }
  if (standard === null) throw invalidRoutine('no function body specified')
  if (language !== 'sql') throw invalidRoutine('inline SQL function body only valid for language SQL')
  return { ...options, language, ...standard }
}

export function invalidRoutine(message: string, hint = ''): SqlFailure {
  return new SqlFailure('INVALID_ROUTINE', [message, hint])
}

function parseLanguage(reader: TokenReader): RoutineDefinition['language'] {
  const { at } = reader
  const name = reader.kind === TEXT ? reader.quoted() : reader.anyName('a language').text
  const language = ROUTINE_LANGUAGES.find((each) => each === name)
  return language ?? reader.unsupported(`the language ${name}`, 'use sql or plpgsql', at)
}

/** RETURN expression, or BEGIN ATOMIC statements END. */
function parseStandardBody(reader: TokenReader): Body | null {
  const parseReturn = (): string => `SELECT ${parseExpressionSource(reader).text}`
  if (reader.take('return')) return { body: parseReturn(), bodyForm: 'return' }
  if (!reader.takeAll('begin atomic')) return null
  const statements: string[] = []
  while (!reader.take('end')) {
    const { at } = reader
    if (reader.take('return')) statements.push(parseReturn())
    else if (!reader.isEnd()) {
      while (!reader.isEnd()) reader.advance()
      statements.push(reader.between(at, reader.at - 1))
    }
    reader.expect(';')
  }
  return { body: statements.join(';\n '), bodyForm: 'atomic' }
}

function parseChange(reader: TokenReader): RoutineChange {
  if (reader.takeAll('rename to')) return { kind: 'rename', to: reader.name() }
  if (reader.kindAt(2) !== TEXT && reader.takeAll('set schema'))
    return { kind: 'set schema', to: reader.namespace() }
  if (reader.is('depends') || reader.is('no')) reader.unsupported('DEPENDS ON EXTENSION')
  if (reader.isEnd()) reader.fail('an option is expected')
  const options = parseOptions(reader, () => false)
  reader.take('restrict')
  return { kind: 'options', ...options }
}

/** `takeOther` consumes an option that only its statement has. */
function parseOptions(reader: TokenReader, takeOther: () => boolean): RoutineOptions {
  const attributes: RoutineAttributes = {}
  const settings: SettingClause[] = []
  for (;;) {
    const { at } = reader
    const attribute = parseAttribute(reader)
    if (attribute !== null) addOnce(attributes, attribute, at)
    else if (reader.is('set') || reader.is('reset'))
      checkCount(settings.push(parseSetting(reader)), 'SET clauses')
    else if (!takeOther()) return { attributes, settings }
  }
}

/** Each item is looked up without a pause. */
function checkCount(count: number, what: string): void {
  if (count > limits.sqlRoutineItems)
    throw new SqlFailure('SCHEMA_LIMIT', [what, `${limits.sqlRoutineItems}`, 'sqlRoutineItems'])
}

function addOnce<T extends object>(options: T, option: T, at: number): void {
  if (Object.keys(option).some((key) => key in options))
    throw new SqlFailure('ROUTINE_SYNTAX', ['conflicting or redundant options'], at)
  Object.assign(options, option)
}

function parseAttribute(reader: TokenReader): RoutineAttributes | null {
  const { word } = reader
  if (['window', 'support', 'transform'].includes(word))
    reader.unsupported(`the function option ${word.toUpperCase()}`)
  if (reader.take('parallel'))
    return { parallel: reader.expectOne(PARALLEL_MODES) as RoutineDefinition['parallel'] }
  if (!reader.take('cost') && !reader.take('rows'))
    return PHRASES.find(([words]) => reader.takeAll(words))?.[1] ?? null
  const value = Number(parseValue(reader))
  if (Math.fround(value) > 0 && Number.isFinite(Math.fround(value))) return { [word]: value }
  throw new SqlFailure('INVALID_ROUTINE_OPTION', [`${word.toUpperCase()} must be positive`])
}

export function parseSetting(reader: TokenReader): SettingClause {
  const { at } = reader
  if (reader.take('set')) {
    const name = parseDotted(reader)
    if (reader.takeAll('from current')) return { name, values: 'current' }
    reader.moveTo(at)
  }
  const action = parseSessionStatement(reader)
  if (action?.kind === 'reset all') return { name: null, values: null }
  const [change] =
    action?.kind === 'set parameter' || action?.kind === 'reset parameter' ? action.changes : []
  return change?.isLocal === false
    ? change
    : reader.unsupported('this form of SET', 'write SET name = value', at)
}
