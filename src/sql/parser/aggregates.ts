/** Grammar of CREATE AGGREGATE (F42). */

import { SqlFailure } from '../errors/failure.ts'
import type { QualifiedName } from '../names/object-name.ts'
import { PARALLEL_MODES, type RoutineDefinition } from '../schema/objects.ts'
import { TEXT } from './lexer.ts'
import { parseValue } from './options.ts'
import { parseFunctionName, parseParameters, parseSignatureType } from './routine-signatures.ts'
import type { CreateRoutineSyntax, ParameterSyntax, SignatureTypeSyntax } from './routine-syntax.ts'
import type { TokenReader } from './token-reader.ts'

/** These only let PostgreSQL compute the same result faster. */
const IGNORED =
  `combinefunc sspace sortop finalfunc_modify msfunc minvfunc mstype msspace mfinalfunc mfinalfunc_extra
  mfinalfunc_modify minitcond`.split(/\s+/)

interface AggregateOptions {
  sfunc?: QualifiedName
  finalfunc?: QualifiedName
  stype?: SignatureTypeSyntax
  basetype?: SignatureTypeSyntax
  initcond?: string
  finalfunc_extra?: boolean
  parallel?: RoutineDefinition['parallel']
}

export function parseCreateAggregate(
  reader: TokenReader,
  isReplace: boolean,
  at: number,
): CreateRoutineSyntax {
  const name = parseFunctionName(reader)
  if (name.namespace === 'pg_temp') reader.unsupported('a temporary aggregate')
  // The old syntax has only the options, with the type of the argument among them.
  const listed = reader.peek(2) === '=' ? null : parseInputs(reader)
  const {
    sfunc,
    finalfunc,
    stype,
    basetype,
    initcond,
    finalfunc_extra = false,
    parallel,
  } = parseOptions(reader)
  const invalid = (message: string): SqlFailure => new SqlFailure('INVALID_ROUTINE', [message, ''])
  if (stype === undefined) throw invalid('aggregate stype must be specified')
  if (sfunc === undefined) throw invalid('aggregate sfunc must be specified')
  if (listed !== null && basetype !== undefined)
    throw invalid('basetype is redundant with aggregate input type specification')
  const parameters = listed ?? (basetype && [{ name: '', mode: null, type: basetype, at }])
  if (parameters === undefined) throw invalid('aggregate input type must be specified')
  reader.literalTokens.fill(-1)
  return {
    kind: 'create routine',
    word: 'aggregate',
    name,
    isReplace,
    parameters,
    result: stype,
    returnsSet: false,
    language: 'sql',
    body: '',
    bodyForm: 'string',
    attributes: parallel === undefined ? {} : { parallel },
    settings: [],
    aggregate: { transition: sfunc, final: finalfunc, initial: initcond, hasFinalExtra: finalfunc_extra },
    at,
  }
}

function parseInputs(reader: TokenReader): readonly ParameterSyntax[] {
  if (reader.peek() === '*' || reader.peek() === ')') reader.unsupported('an aggregate without arguments')
  for (let ahead = 0; !['', ';'].includes(reader.peek(ahead)) && reader.peek(ahead) !== '='; ahead++)
    if (reader.peek(ahead) === 'order') reader.unsupported('an ordered-set aggregate')
  const parameters = parseParameters(reader, false)
  const other = parameters.find(({ mode }) => mode !== null && mode !== 'in')
  if (other !== undefined) reader.unsupported(`${other.mode?.toUpperCase()} in an aggregate`, '', other.at)
  return parameters
}

function parseOptions(reader: TokenReader): AggregateOptions {
  const options: AggregateOptions = {}
  reader.expect('(')
  do {
    const { text, at } = reader.anyName('an option')
    const hasValue = reader.take('=')
    if (text === 'finalfunc_extra') options[text] = !hasValue || /^(true|on|1)$/i.test(parseValue(reader))
    else if (IGNORED.includes(text)) skipValue(reader)
    else if (!hasValue) reader.unsupported(`the aggregate option ${text.toUpperCase()}`, '', at)
    else if (text === 'sfunc' || text === 'finalfunc') options[text] = parseSupportName(reader)
    else if (text === 'stype' || text === 'basetype') options[text] = parseSignatureType(reader)
    else if (text === 'initcond') options[text] = parseValue(reader)
    else if (text === 'parallel')
      options[text] = reader.expectOne(PARALLEL_MODES) as RoutineDefinition['parallel']
    else reader.unsupported(`the aggregate option ${text.toUpperCase()}`, '', at)
  } while (reader.take(','))
  reader.expect(')')
  return options
}

function parseSupportName(reader: TokenReader): QualifiedName {
  const { at } = reader
  const name = reader.kind === TEXT ? { namespace: '', name: reader.quoted(), at } : parseFunctionName(reader)
  // PostgreSQL reads the name as that of a type, and ignores its modifiers.
  if (reader.is('(')) skipValue(reader)
  return name
}

function skipValue(reader: TokenReader): void {
  for (let depth = 0; depth > 0 || !(reader.is(',') || reader.is(')')); reader.advance()) {
    if (reader.isEnd()) reader.fail()
    depth += Number(reader.is('(')) - Number(reader.is(')'))
  }
}
