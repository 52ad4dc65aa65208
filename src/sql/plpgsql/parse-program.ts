/** PL/pgSQL parser (F5): the entry point, and the grammar of blocks, branches and loops. */

import { SqlFailure } from '../errors/failure.ts'
import { END } from '../parser/lexer.ts'
import { parseAction, parseCondition, parseQuery } from './parse-actions.ts'
import { CURSOR_WORDS, parseCursorLoop, parseCursorStatement } from './parse-cursors.ts'
import { parseAssignment, parseDeclarations } from './parse-variables.ts'
import { invalidProgram, ProgramParser, statementAt } from './program-parser.ts'
import {
  type EmbeddedSql,
  type PlAction,
  type PlFor,
  type PlHandler,
  type PlHeader,
  type PlLabel,
  type PlProgram,
  type PlStatement,
  type PlTry,
  SYNTAX_BYTES,
  TRIGGER_VARIABLES,
} from './syntax.ts'

/** The parser, and the interpreter for exception handlers, use a few stack frames for each level. */
const NESTING_MAX = 100
const LIST_ENDS = ['end', 'else', 'elsif', 'elseif', 'exception', 'when']
const CONFLICTS = { error: 'error', use_variable: 'variable', use_column: 'column' } as const

/** Yields the memory that it has added, wherever its caller may pause. Throws SqlFailure. */
export function* parseProgram(
  body: string,
  header: PlHeader,
  onError?: (line: number) => void,
): Generator<number, PlProgram> {
  let bytes = SYNTAX_BYTES * body.length
  yield bytes
  const parser = new ProgramParser(body, header)
  try {
    const outline = parser.inScope({ name: header.name, isLoop: false }, () => parseOutline(parser))
    for (const added of parser.parseEmbedded()) {
      bytes += added
      yield added
    }
    const { slots, declaredTypes, hasQueries, calledNames, usedVariables } = parser
    const triggerVariables = outline.triggerVariables.filter((variable) => usedVariables.has(variable))
    return { ...outline, header, triggerVariables, slots, declaredTypes, hasQueries, calledNames, bytes }
  } catch (error) {
    onError?.(parser.line)
    // A position in the body would mean nothing to the client.
    throw error instanceof SqlFailure ? new SqlFailure(error.code, error.values) : error
  }
}

function parseOutline(parser: ProgramParser) {
  const { reader, header } = parser
  const parameters = header.parameters.map(({ name, mayHaveFields }, index) => {
    const variable = parser.declare(name || `$${index + 1}`, { mayHaveFields })
    parser.addName(`$${index + 1}`, variable)
    return variable
  })
  const repeated = parameters.find((variable) => parser.findReference([variable.name])?.variable !== variable)
  if (repeated !== undefined)
    throw new SqlFailure('INVALID_PROGRAM', [`parameter name "${repeated.name}" used more than once`])
  if (header.returns === 'trigger' && parameters.length > 0)
    throw new SqlFailure('INVALID_PROGRAM', ['trigger functions cannot have declared arguments'])
  const result = header.hasPolymorphicResult ? parser.declare('$0', { mayHaveFields: true }) : null
  const triggerVariables = (header.returns === 'trigger' ? TRIGGER_VARIABLES : []).map((name) =>
    parser.declare(name, { mayHaveFields: name === 'new' || name === 'old' }),
  )
  const found = parser.declare('found')
  let printsParameters: boolean | null = null
  while (reader.take('#')) {
    if (reader.expectOne(['variable_conflict', 'print_strict_params']) === 'variable_conflict')
      parser.conflict = CONFLICTS[reader.expectOne(Object.keys(CONFLICTS)) as keyof typeof CONFLICTS]
    else printsParameters = reader.expectOne(['on', 'off']) === 'on'
  }
  const body = parseBlock(parser, { name: parseLabel(parser), isLoop: false })
  reader.take(';')
  if (reader.kind !== END) reader.fail()
  return { parameters, found, result, triggerVariables, body, printsParameters }
}

function parseLabel({ reader }: ProgramParser): string {
  if (!reader.take('<<')) return ''
  const { text } = reader.anyName('a label')
  reader.expect('>>')
  return text
}

function parseEndLabel({ reader }: ProgramParser, { name }: PlLabel): void {
  if (reader.isEnd()) return
  const { text } = reader.anyName('a semicolon')
  if (name === '') throw invalidProgram(`end label "${text}" specified for unlabeled block`)
  if (text !== name) throw invalidProgram(`end label "${text}" differs from block's label "${name}"`)
}

/** A block without a label is no statement of its own, because its variables have been resolved. */
function parseBlock(parser: ProgramParser, label: PlLabel): PlStatement[] {
  const { reader } = parser
  return parser.inScope(label, () => {
    const declarations = parseDeclarations(parser)
    const position = `line ${parser.line} at statement block`
    reader.expect('begin')
    const statements = parseStatements(parser)
    const body = declarations.concat(
      reader.take('exception') ? statementAt(position, parseHandlers(parser, statements)) : statements,
    )
    reader.expect('end')
    parseEndLabel(parser, label)
    return label.name === '' ? body : [statementAt(position, { kind: 'block', label, body })]
  })
}

function parseHandlers(parser: ProgramParser, body: readonly PlStatement[]): PlTry {
  const { reader } = parser
  return parser.inScope({ name: '', isLoop: false }, () => {
    const sqlstate = parser.declare('sqlstate', { isConstant: true })
    const sqlerrm = parser.declare('sqlerrm', { isConstant: true })
    const handlers: PlHandler[] = []
    do {
      const states: (string | null)[] = []
      reader.expect('when')
      do states.push(...(reader.take('others') ? [null] : parseCondition(parser).states))
      while (reader.take('or'))
      if (states.includes('57014')) reader.unsupported('catching a cancellation')
      reader.expect('then')
      handlers.push({ states, body: parseStatements(parser) })
    } while (reader.is('when'))
    return { kind: 'try', body, handlers, sqlstate, sqlerrm }
  })
}

function parseStatements(parser: ProgramParser): PlStatement[] {
  const { reader } = parser
  if (++parser.nesting > NESTING_MAX)
    reader.unsupported(`PL/pgSQL that is nested more than ${NESTING_MAX} levels deep`)
  const lists: PlStatement[][] = []
  while (!LIST_ENDS.includes(reader.word) || isAssignmentNext(parser)) {
    lists.push(parseStatement(parser))
    reader.expect(';')
  }
  parser.nesting--
  return lists.flat()
}

function isAssignmentNext(parser: ProgramParser): boolean {
  const { reader } = parser
  return parser.isPathNext() && [':=', '=', '.', '['].includes(reader.peek())
}

function parseStatement(parser: ProgramParser): PlStatement[] {
  const { reader } = parser
  const name = parseLabel(parser)
  const { word } = reader
  const at = `line ${parser.line} at`
  if (['loop', 'while', 'for', 'foreach'].includes(word))
    return [parseLoop(parser, { name, isLoop: true }, at)].flat()
  if (name !== '' || word === 'declare' || word === 'begin')
    return parseBlock(parser, { name, isLoop: false })
  if (isAssignmentNext(parser))
    return parseAssignment(parser).map((action) => statementAt(`${at} assignment`, action))
  if (CURSOR_WORDS.includes(word))
    return parseCursorStatement(parser).map((action) => statementAt(`${at} ${word.toUpperCase()}`, action))
  if (reader.take('if')) return parseBranches(parser, 'if', `${at} IF`, () => parser.valueUntil('then'))
  if (reader.take('case')) return parseCase(parser, `${at} CASE`)
  const [action, shown] = parseAction(parser)
  return [statementAt(`${at} ${shown}`, action)]
}

function parseCase(parser: ProgramParser, position: string): PlStatement[] {
  const { reader } = parser
  if (reader.take('when')) return parseBranches(parser, 'case', position, () => parser.valueUntil('then'))
  const variable = parser.declareHidden()
  const operand = parser.valueUntil('when')
  reader.expect('when')
  const condition = (): EmbeddedSql =>
    parser.embed(`SELECT ${variable.name} IN (${parser.textUntil('then')})`)
  return [
    statementAt(position, { kind: 'declare', variable, type: null, operand }),
    ...parseBranches(parser, 'case', position, condition),
  ]
}

/** Each branch becomes an IF within the ELSE of the previous one. */
function parseBranches(
  parser: ProgramParser,
  word: 'if' | 'case',
  position: string,
  condition: () => EmbeddedSql,
): PlStatement[] {
  const { reader } = parser
  const branches: { operand: EmbeddedSql; body: PlStatement[] }[] = []
  do {
    const operand = condition()
    reader.expect('then')
    branches.push({ operand, body: parseStatements(parser) })
  } while (word === 'case' ? reader.take('when') : reader.take('elsif') || reader.take('elseif'))
  const unmatched = word === 'case' ? [statementAt(position, { kind: 'case not found' })] : []
  const last = reader.take('else') ? parseStatements(parser) : unmatched
  reader.expect('end')
  reader.expect(word)
  return branches.reduceRight(
    (otherwise, branch) => [statementAt(position, { kind: 'if', ...branch, otherwise })],
    last,
  )
}

function parseLoop(parser: ProgramParser, label: PlLabel, at: string): PlStatement | PlStatement[] {
  const { reader } = parser
  const loop = (name: string, action: PlAction): PlStatement => statementAt(`${at} ${name}`, action)
  const body = (): PlStatement[] => {
    reader.expect('loop')
    const statements = parseStatements(parser)
    reader.expect('end')
    reader.expect('loop')
    parseEndLabel(parser, label)
    return statements
  }
  return parser.inScope(label, () => {
    if (reader.is('loop')) return loop('LOOP', { kind: 'loop', label, body: body() })
    if (reader.take('while')) {
      const test = loop('WHILE', { kind: 'while', label, operand: parser.valueUntil('loop') })
      return loop('WHILE', { kind: 'loop', label, body: [test].concat(body()) })
    }
    if (reader.take('foreach')) {
      const targets = parser.targets()
      const slice = reader.take('slice') ? reader.integer() : 0
      reader.expect('in')
      reader.expect('array')
      const array = parser.valueUntil('loop')
      return loop('FOREACH over array', { kind: 'foreach', targets, slice, array, label, body: body() })
    }
    reader.expect('for')
    const range = parseRange(parser)
    if (range !== null) return loop('FOR with integer loop variable', { ...range, label, body: body() })
    const over = parseCursorLoop(parser)
    if (over !== null) {
      const { declarations, opening, variable } = over
      const action = { kind: 'for cursor', ...opening, variable, label, body: body() } as const
      return [...declarations, action].map((each) => loop('FOR over cursor', each))
    }
    const targets = parser.targets()
    reader.expect('in')
    const query = parseQuery(parser, 'loop')
    const name = query.kind === 'static' ? 'FOR over SELECT rows' : 'FOR over EXECUTE statement'
    return loop(name, { kind: 'for rows', targets, query, label, body: body() })
  })
}

/** Returns null, and consumes nothing, unless the loop has two bounds. */
function parseRange(
  parser: ProgramParser,
): Omit<Extract<PlFor, { kind: 'for range' }>, 'label' | 'body'> | null {
  const { reader } = parser
  const { at, tokens } = reader
  parser.textUntil('loop', '..')
  const isRange = !reader.is('loop')
  reader.moveTo(at)
  if (!isRange) return null
  const name = reader.anyName('a variable name').text
  reader.expect('in')
  const isReverse = reader.take('reverse')
  const from = parser.valueUntil('..')
  const start = (tokens.starts[reader.at] as number) + '..'.length
  parser.textUntil('loop', 'by')
  const to = parser.embed(`SELECT ${tokens.text.slice(start, tokens.ends[reader.at - 1])}`)
  const step = reader.take('by') ? parser.valueUntil('loop') : null
  return { kind: 'for range', variable: parser.declare(name), from, to, step, isReverse }
}
