/** Grammar of function calls, including those with keywords between their arguments. */

import { SqlFailure } from '../errors/failure.ts'
import { STANDARD_FUNCTIONS, typeWords } from '../names/keywords.ts'
import { QUOTED_NAME, TEXT, WORD } from './lexer.ts'
import type {
  ExpressionSyntax,
  FrameBound,
  Literal,
  OrderSyntax,
  WindowFrame,
  WindowSyntax,
} from './query-syntax.ts'
import { JsonCallReader } from './sql-json.ts'
import type { TokenReader } from './token-reader.ts'
import { parseType } from './types.ts'

type Call = Extract<ExpressionSyntax, { readonly kind: 'call' }>
type Arguments = Pick<Call, 'args' | 'argumentNames' | 'isVariadic'>

/** Builds a call without aggregate or window clauses. */
export function plainCall(name: string, args: readonly ExpressionSyntax[], at: number): Call {
  return {
    kind: 'call',
    name,
    args,
    isDistinct: false,
    order: [],
    isWithinGroup: false,
    filter: null,
    window: null,
    at,
  }
}

/** Calls without parentheses; some take a precision. */
const BARE_CALLS = new Set([
  'current_date',
  'current_time',
  'current_timestamp',
  'localtime',
  'localtimestamp',
  'current_user',
  'session_user',
  'user',
  'current_role',
  'current_schema',
  'current_catalog',
])
const SPECIAL: Readonly<Record<string, (reader: TokenReader, at: number) => ExpressionSyntax>> = {
  extract: parseExtract,
  position: parsePosition,
  substring: parseSubstring,
  trim: parseTrim,
  overlay: parseOverlay,
  normalize: parseNormalize,
  xmlparse: parseXmlParse,
  xmlserialize: parseXmlSerialize,
}
/** Keywords that cannot normally name a function, but do here. */
const CALLED_TYPE_WORDS = new Set(['coalesce', 'greatest', 'least', 'nullif', 'grouping', 'treat'])

export function isSpecialCall(reader: TokenReader): boolean {
  return BARE_CALLS.has(reader.word) || (Object.hasOwn(SPECIAL, reader.word) && reader.peek() === '(')
}

export function parseSpecialCall(reader: TokenReader): ExpressionSyntax {
  const { at, word } = reader
  reader.advance()
  const read = Object.hasOwn(SPECIAL, word) ? SPECIAL[word] : undefined
  if (read === undefined) {
    if (!reader.take('(')) return plainCall(word, [], at)
    const precision = reader.word === ')' ? null : reader.integer('a precision')
    reader.expect(')')
    if (precision === null || reader.dialect === 'classic') return plainCall(word, [], at)
    return plainCall(word, [reader.constant({ kind: 'integer', text: `${precision}` }, at)], at)
  }
  reader.expect('(')
  const found = read(reader, at)
  reader.expect(')')
  return found
}

/** Whether the current word, followed by a parenthesis, names a function rather than a type. */
export function isFunctionCall(reader: TokenReader): boolean {
  return reader.isFunctionName() || CALLED_TYPE_WORDS.has(reader.word) || /^(?:json|xml)/.test(reader.word)
}

/** Reads the schema in schema.name(…). Returns '' if none is next. */
export function parseCallSchema(reader: TokenReader): string {
  if (reader.peek() !== '.' || reader.peek(3) !== '(') return ''
  const isStandard = reader.text(reader.at).toLowerCase() === STANDARD_FUNCTIONS
  if (!isStandard && reader.dialect === 'classic') return ''
  const { text, at } = reader.anyName()
  reader.advance()
  if (text === 'information_schema')
    reader.unsupported(`the function ${text}.${reader.anyName().text}`, '', at)
  return isStandard ? STANDARD_FUNCTIONS : text
}

/** Parses name(…) after its schema, without aggregate or window clauses. */
export function parsePlainCall(reader: TokenReader, schema: string, mayBeBuiltIn = true): Call {
  const json = mayBeBuiltIn ? JsonCallReader.at(reader, schema) : null
  const callee = parseCallee(reader, schema)
  const parameters = mayBeBuiltIn ? namedParameters(reader, schema, callee.name) : null
  const given =
    parameters !== null
      ? parseNamedArguments(reader, parameters)
      : reader.word === ')'
        ? { args: [] }
        : parseArgumentList(reader, json)
  const call = withJsonClauses(reader, { ...callee, ...given }, json)
  reader.expect(')')
  return call
}

/** A call with a keyword of SQL/JSON cannot mean a routine. */
function withJsonClauses(reader: TokenReader, call: Call, json: JsonCallReader | null): Call {
  const found = json?.finish(call.args)
  if (!found) return call
  if (call.isDistinct || call.isVariadic || call.argumentNames)
    reader.fail(`${call.name.toUpperCase()} takes no DISTINCT, VARIADIC or named arguments`)
  const { schema: _schema, ...builtIn } = call
  return { ...builtIn, ...found }
}

function parseCallee(reader: TokenReader, schema: string): Call {
  const { at, word } = reader
  const isBuiltIn =
    reader.dialect === 'classic' ||
    schema === STANDARD_FUNCTIONS ||
    (schema === '' && CALLED_TYPE_WORDS.has(word))
  if (isBuiltIn || schema === '') refuseKeywordArguments(reader)
  const call = plainCall(reader.anyName('a function name').text, [], at)
  reader.expect('(')
  return isBuiltIn ? call : { ...call, schema }
}

/** Parses name(…) after its schema, and any aggregate and window clauses after it. */
export function parseCall(reader: TokenReader, schema = ''): ExpressionSyntax {
  const { word } = reader
  const mayBeBuiltIn = schema === '' || schema === STANDARD_FUNCTIONS
  if (mayBeBuiltIn && !isFunctionCall(reader)) {
    if (typeWords.has(word))
      reader.fail(`use CAST(… AS ${word.toUpperCase()}) to convert a value to ${word.toUpperCase()}`)
    reader.name('a function name')
  }
  const json = JsonCallReader.at(reader, schema)
  const callee = parseCallee(reader, schema)
  const name = mayBeBuiltIn ? callee.name : ''
  const parameters = namedParameters(reader, schema, name)
  const given = parameters === null ? parseArguments(reader, json) : parseNamedArguments(reader, parameters)
  const { isDistinct } = given
  // PostgreSQL's function "position" takes the operands of POSITION(part IN text) in the other order.
  const args = name === 'position' && reader.dialect === 'postgres' ? given.args.toReversed() : given.args
  const call = withJsonClauses(reader, { ...callee, ...given, args }, json)
  reader.expect(')')
  const uuid = name === 'uuid_in' && reader.dialect === 'postgres' ? uuidInput(args) : null
  if (uuid !== null) return uuid
  const isWithin = !isDistinct && given.order.length === 0 && reader.takeAll('within group')
  const order = isWithin ? parseWithin(reader) : given.order
  let filter: ExpressionSyntax | null = null
  if (reader.word === 'filter' && reader.peek() === '(') {
    reader.advance()
    reader.advance()
    reader.expect('where')
    filter = reader.expression()
    reader.expect(')')
  }
  return {
    ...call,
    order,
    isWithinGroup: isWithin,
    filter,
    window: parseOver(reader),
  }
}

/** uuid_in(x::cstring) is an old way to write x::text::uuid, and the only use of `cstring` that applications have. */
function uuidInput([cast, other]: readonly ExpressionSyntax[]): ExpressionSyntax | null {
  if (cast?.kind !== 'cast' || cast.type.name !== 'cstring' || cast.type.isArray || other !== undefined)
    return null
  const text = { ...cast, type: { ...cast.type, name: 'text' } }
  return { ...cast, operand: text, type: { ...cast.type, name: 'uuid' } }
}

/** TREAT and the constructors of SQL/XML have keywords between their arguments, so they would not reach the binder. */
function refuseKeywordArguments(reader: TokenReader): void {
  if (reader.dialect === 'postgres' && /^(xml(?!agg$)[a-z]+|treat)$/.test(reader.word))
    reader.unsupported(`${reader.word.toUpperCase()}(…)`)
}

/** (ORDER BY …) */
function parseWithin(reader: TokenReader): readonly OrderSyntax[] {
  reader.expect('(')
  const order = reader.grammar.order(reader, false)
  reader.expect(')')
  return order
}

function parseArguments(
  reader: TokenReader,
  json: JsonCallReader | null,
): Arguments & Pick<Call, 'isDistinct' | 'order'> {
  const { at } = reader
  if (reader.word === ')') return { args: [], isDistinct: false, order: [] }
  if (reader.take('*')) return { args: [{ kind: 'star', table: '', at }], isDistinct: false, order: [] }
  const isDistinct = reader.take('distinct')
  if (!isDistinct) reader.take('all')
  return {
    ...parseArgumentList(reader, json),
    isDistinct,
    order: reader.word === 'order' ? reader.grammar.order(reader, false) : [],
  }
}

function parseArgumentList(reader: TokenReader, json: JsonCallReader | null): Arguments {
  const unlisted = json?.withoutList()
  if (unlisted) return { args: unlisted }
  const args: ExpressionSyntax[] = []
  const names = new Set<string>()
  let isVariadic = false
  do {
    if (reader.word === 'variadic' && reader.dialect === 'classic') reader.unsupported('VARIADIC')
    isVariadic = reader.take('variadic')
    if (reader.peek() === '=>' || reader.peek() === ':=') {
      const { text, at } = reader.anyName('a parameter name')
      if (reader.dialect === 'classic') reader.unsupported('a named argument')
      if (names.has(text))
        throw new SqlFailure('CALL_SYNTAX', [`argument name "${text}" used more than once`], at)
      names.add(text)
      reader.advance()
    } else if (names.size > 0)
      throw new SqlFailure('CALL_SYNTAX', ['positional argument cannot follow named argument'], reader.at)
    args.push(reader.expression())
    json?.afterItem(args)
  } while (!isVariadic && reader.take(','))
  return { args, ...(names.size > 0 && { argumentNames: [...names] }), ...(isVariadic && { isVariadic }) }
}

/** The parameters of a function in their order, with their defaults. */
type NamedParameters = Readonly<Record<string, Literal | null>>

const INTERVAL_PARAMETERS: NamedParameters = Object.fromEntries(
  ['years', 'months', 'weeks', 'days', 'hours', 'mins', 'secs'].map((name) => [
    name,
    { kind: 'integer', text: '0' },
  ]),
)
const PATH_PARAMETERS: NamedParameters = {
  target: null,
  path: null,
  vars: { kind: 'text', text: '{}' },
  silent: { kind: 'boolean', value: false },
}

const PATH_FUNCTION = /^jsonb_path_(?:exists|match|query(?:_array|_first)?)(?:_tz)?$/

function namedParameters({ dialect }: TokenReader, schema: string, name: string): NamedParameters | null {
  if (schema !== '' && schema !== STANDARD_FUNCTIONS) return null
  if (name === 'make_interval') return INTERVAL_PARAMETERS
  return dialect === 'postgres' && PATH_FUNCTION.test(name) ? PATH_PARAMETERS : null
}

/** The arguments of the functions that are often called with names, as in make_interval(days => 10). */
function parseNamedArguments(
  reader: TokenReader,
  parameters: NamedParameters,
): ReturnType<typeof parseArguments> {
  const names = Object.keys(parameters)
  const given = new Map<string, ExpressionSyntax>()
  let hasNames = false
  while (reader.word !== ')' && (given.size === 0 || reader.take(','))) {
    const isNamed = reader.peek() === '=>' || reader.peek() === ':='
    const name = isNamed ? reader.expectOne(names) : names[given.size]
    if (name === undefined || given.has(name) || (hasNames && !isNamed)) reader.fail()
    if (isNamed) reader.advance()
    hasNames = isNamed
    given.set(name, reader.expression())
  }
  // Stored indexes have the path functions without their defaults.
  const passed = hasNames || parameters === INTERVAL_PARAMETERS ? names : [...given.keys()]
  const args = passed.map(
    (name) => given.get(name) ?? reader.constant(parameters[name] ?? reader.fail(), reader.at),
  )
  return { args, isDistinct: false, order: [] }
}

function parseOver(reader: TokenReader): WindowSyntax | null {
  if (reader.word !== 'over') return null
  if (reader.peek() === '(') {
    reader.advance()
    return parseWindow(reader)
  }
  if (reader.kindAt() !== WORD && reader.kindAt() !== QUOTED_NAME && reader.peek() === '') return null
  reader.advance()
  const { text: name, at } = reader.name('a window name')
  return { name, partition: [], order: [], frame: null, isReference: true, at }
}

const FRAME_UNITS = ['rows', 'range', 'groups'] as const
const EXCLUSIONS = ['no others', 'current row', 'group', 'ties'] as const
const CURRENT_ROW = { side: 'current row', offset: null } as const

/** ([name] [PARTITION BY …] [ORDER BY …] [ROWS …]) */
export function parseWindow(reader: TokenReader): WindowSyntax {
  const { at } = reader
  reader.expect('(')
  const isNamed = reader.isName() && !['partition', ...FRAME_UNITS].includes(reader.word)
  const name = isNamed ? reader.name().text : ''
  const partition = reader.takeAll('partition by') ? reader.targets(reader.expressions()) : []
  const order = reader.word === 'order' ? reader.grammar.order(reader) : []
  const frame = reader.word === ')' ? null : parseFrame(reader)
  reader.expect(')')
  return { name, partition, order, frame, isReference: false, at }
}

/** {ROWS | RANGE | GROUPS} {start | BETWEEN start AND end} [EXCLUDE …] */
function parseFrame(reader: TokenReader): WindowFrame<ExpressionSyntax> {
  const unit = reader.expectOne(FRAME_UNITS) as (typeof FRAME_UNITS)[number]
  const isBetween = reader.take('between')
  const start = parseFrameBound(reader)
  if (isBetween) reader.expect('and')
  const end = isBetween ? parseFrameBound(reader) : CURRENT_ROW
  const exclude = reader.take('exclude') ? EXCLUSIONS.find((words) => reader.takeAll(words)) : 'no others'
  return {
    unit,
    start,
    end,
    exclude: exclude ?? reader.fail('CURRENT ROW, GROUP, TIES or NO OTHERS is expected'),
  }
}

function parseFrameBound(reader: TokenReader): FrameBound<ExpressionSyntax> {
  if (reader.takeAll('current row')) return CURRENT_ROW
  const offset = reader.peek() !== '.' && reader.take('unbounded') ? null : reader.expression()
  return { side: reader.expectOne(['preceding', 'following']) as 'preceding' | 'following', offset }
}

function parseExtract(reader: TokenReader, at: number): ExpressionSyntax {
  const field = reader.at
  const text =
    reader.kind === TEXT ? reader.quoted().toLowerCase() : reader.anyName('a field such as YEAR').text
  reader.expect('from')
  return plainCall('extract', [{ kind: 'symbol', text, at: field }, reader.expression()], at)
}

function parsePosition(reader: TokenReader, at: number): ExpressionSyntax {
  const part = reader.grammar.expression(reader, 0, true)
  reader.expect('in')
  return plainCall('position', [part, reader.grammar.expression(reader, 0, true)], at)
}

/** SUBSTRING(x FROM a FOR b), in any order, or with commas. */
function parseSubstring(reader: TokenReader, at: number): ExpressionSyntax {
  const args = [reader.expression()]
  if (reader.word === ',') {
    while (reader.take(',')) args.push(reader.expression())
    return plainCall('substring', args, at)
  }
  if (reader.word === 'similar') {
    if (reader.dialect === 'classic') reader.unsupported('SUBSTRING … SIMILAR')
    reader.advance()
    args.push(reader.expression())
    reader.expect('escape')
    return plainCall('substring', [...args, reader.expression()], at)
  }
  let from: ExpressionSyntax | null = null
  let length: ExpressionSyntax | null = null
  while (reader.word === 'from' || reader.word === 'for') {
    if (reader.word === 'from' ? from !== null : length !== null) reader.fail()
    if (reader.take('from')) from = reader.expression()
    else if (reader.take('for')) length = reader.expression()
  }
  if (from === null && length === null) reader.fail()
  args.push(from ?? reader.constant({ kind: 'integer', text: '1' }, at))
  if (length !== null) args.push(length)
  return plainCall('substring', args, at)
}

/** TRIM becomes one of PostgreSQL's three functions: btrim, ltrim or rtrim. */
function parseTrim(reader: TokenReader, at: number): ExpressionSyntax {
  const { word } = reader
  const isNamed = reader.take('both') || reader.take('leading') || reader.take('trailing')
  const name = !isNamed || word === 'both' ? 'btrim' : word === 'leading' ? 'ltrim' : 'rtrim'
  if (reader.take('from')) return plainCall(name, reader.expressions(), at)
  const first = reader.expression()
  if (reader.take('from')) return plainCall(name, [...reader.expressions(), first], at)
  const args = [first]
  while (reader.take(',')) args.push(reader.expression())
  return plainCall(name, args, at)
}

/** Returns the keyword as a string constant. */
export function parseNormalForm(reader: TokenReader): ExpressionSyntax {
  const { at } = reader
  return reader.constant(
    { kind: 'text', text: reader.expectOne(['nfc', 'nfd', 'nfkc', 'nfkd']).toUpperCase() },
    at,
  )
}

function parseNormalize(reader: TokenReader, at: number): ExpressionSyntax {
  // With its schema, it is an ordinary function.
  if (at > 0 && reader.text(at - 1) === '.') return plainCall('normalize', reader.expressions(), at)
  const text = reader.expression()
  return plainCall('normalize', reader.take(',') ? [text, parseNormalForm(reader)] : [text], at)
}

function parseXmlOperand(reader: TokenReader): ExpressionSyntax[] {
  const { at } = reader
  return [{ kind: 'symbol', text: reader.expectOne(['document', 'content']), at }, reader.expression()]
}

/** As in PostgreSQL, whitespace is always kept. */
function parseXmlParse(reader: TokenReader, at: number): ExpressionSyntax {
  const args = parseXmlOperand(reader)
  if (!reader.takeAll('preserve whitespace')) reader.takeAll('strip whitespace')
  return plainCall('xmlparse', args, at)
}

/** The last argument is a NULL of the result's type. */
function parseXmlSerialize(reader: TokenReader, at: number): ExpressionSyntax {
  const args = parseXmlOperand(reader)
  reader.expect('as')
  const operand = reader.constant({ kind: 'null' }, reader.at)
  const result = { kind: 'cast', operand, type: parseType(reader), isTry: false, at } as const
  if (reader.word === 'indent') reader.unsupported('XMLSERIALIZE with INDENT')
  reader.takeAll('no indent')
  return plainCall('xmlserialize', [...args, result], at)
}

function parseOverlay(reader: TokenReader, at: number): ExpressionSyntax {
  const args = [reader.expression()]
  if (reader.word === ',') {
    while (reader.take(',')) args.push(reader.expression())
    return plainCall('overlay', args, at)
  }
  reader.expect('placing')
  args.push(reader.expression())
  reader.expect('from')
  args.push(reader.expression())
  if (reader.take('for')) args.push(reader.expression())
  return plainCall('overlay', args, at)
}
