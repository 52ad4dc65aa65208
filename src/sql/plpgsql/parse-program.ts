/** PL/pgSQL parser (F5): the entry point, and the grammar of blocks, branches and loops. */

import { SqlFailure } from '../errors/failure.ts'
import { END } from '../parser/lexer.ts'
import { parseAction, parseCondition, parseQuery } from './parse-actions.ts'
import { parseAssignment, parseDeclarations } from './parse-variables.ts'
import { invalidProgram, ProgramReader, statementAt } from './program-reader.ts'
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

/** A syntax error, and the line of the body near which it was found. The failure's own position means nothing. */
export class ProgramFailure extends SqlFailure {
  readonly line: number

  constructor({ code, values }: SqlFailure, line: number) {
    super(code, values)
    this.line = line
  }
}

/** Yields the memory that it has added, wherever its caller may pause. Throws SqlFailure. */
export function* parseProgram(body: string, header: PlHeader): Generator<number, PlProgram> {
  let bytes = SYNTAX_BYTES * body.length
  yield bytes
  const reader = new ProgramReader(body, header)
  try {
    const outline = reader.inScope({ name: header.name, isLoop: false }, () => parseOutline(reader))
    for (const added of reader.parseEmbedded()) {
      bytes += added
      yield added
    }
    const { slots, declaredTypes, hasQueries, calledNames, usedVariables } = reader
    const triggerVariables = outline.triggerVariables.filter((variable) => usedVariables.has(variable))
    return { ...outline, header, triggerVariables, slots, declaredTypes, hasQueries, calledNames, bytes }
  } catch (error) {
    throw error instanceof SqlFailure ? new ProgramFailure(error, reader.line) : error
  }
}

function parseOutline(reader: ProgramReader) {
  const { header } = reader
  const parameters = header.parameters.map(({ name, mayHaveFields }, index) => {
    const variable = reader.declare(name || `$${index + 1}`, { mayHaveFields })
    reader.addName(`$${index + 1}`, variable)
    return variable
  })
  const repeated = parameters.find((variable) => reader.findReference([variable.name])?.variable !== variable)
  if (repeated !== undefined)
    throw new SqlFailure('INVALID_PROGRAM', [`parameter name "${repeated.name}" used more than once`])
  if (header.returns === 'trigger' && parameters.length > 0)
    throw new SqlFailure('INVALID_PROGRAM', ['trigger functions cannot have declared arguments'])
  const result = header.hasPolymorphicResult ? reader.declare('$0', { mayHaveFields: true }) : null
  const triggerVariables = (header.returns === 'trigger' ? TRIGGER_VARIABLES : []).map((name) =>
    reader.declare(name, { mayHaveFields: name === 'new' || name === 'old' }),
  )
  const found = reader.declare('found')
  let printsParameters: boolean | null = null
  while (reader.take('#')) {
    if (reader.expectOne(['variable_conflict', 'print_strict_params']) === 'variable_conflict')
      reader.conflict = CONFLICTS[reader.expectOne(Object.keys(CONFLICTS)) as keyof typeof CONFLICTS]
    else printsParameters = reader.expectOne(['on', 'off']) === 'on'
  }
  const body = parseBlock(reader, { name: parseLabel(reader), isLoop: false })
  reader.take(';')
  if (reader.kind !== END) reader.fail()
  return { parameters, found, result, triggerVariables, body, printsParameters }
}

function parseLabel(reader: ProgramReader): string {
  if (!reader.take('<<')) return ''
  const { text } = reader.anyName('a label')
  reader.expect('>>')
  return text
}

function parseEndLabel(reader: ProgramReader, { name }: PlLabel): void {
  if (reader.isEnd()) return
  const { text } = reader.anyName('a semicolon')
  if (name === '') throw invalidProgram(`end label "${text}" specified for unlabeled block`)
  if (text !== name) throw invalidProgram(`end label "${text}" differs from block's label "${name}"`)
}

/** A block without a label is no statement of its own, because its variables have been resolved. */
function parseBlock(reader: ProgramReader, label: PlLabel): PlStatement[] {
  return reader.inScope(label, () => {
    const declarations = parseDeclarations(reader)
    const position = `line ${reader.line} at statement block`
    reader.expect('begin')
    const statements = parseStatements(reader)
    const body = declarations.concat(
      reader.take('exception') ? statementAt(position, parseHandlers(reader, statements)) : statements,
    )
    reader.expect('end')
    parseEndLabel(reader, label)
    return label.name === '' ? body : [statementAt(position, { kind: 'block', label, body })]
  })
}

function parseHandlers(reader: ProgramReader, body: readonly PlStatement[]): PlTry {
  return reader.inScope({ name: '', isLoop: false }, () => {
    const sqlstate = reader.declare('sqlstate', { isConstant: true })
    const sqlerrm = reader.declare('sqlerrm', { isConstant: true })
    const handlers: PlHandler[] = []
    do {
      const states: (string | null)[] = []
      reader.expect('when')
      do states.push(...(reader.take('others') ? [null] : parseCondition(reader).states))
      while (reader.take('or'))
      if (states.includes('57014')) reader.unsupported('catching a cancellation')
      reader.expect('then')
      handlers.push({ states, body: parseStatements(reader) })
    } while (reader.is('when'))
    return { kind: 'try', body, handlers, sqlstate, sqlerrm }
  })
}

function parseStatements(reader: ProgramReader): PlStatement[] {
  if (++reader.nesting > NESTING_MAX)
    reader.unsupported(`PL/pgSQL that is nested more than ${NESTING_MAX} levels deep`)
  const lists: PlStatement[][] = []
  while (!LIST_ENDS.includes(reader.word) || isAssignmentNext(reader)) {
    lists.push(parseStatement(reader))
    reader.expect(';')
  }
  reader.nesting--
  return lists.flat()
}

function isAssignmentNext(reader: ProgramReader): boolean {
  return reader.isPathNext() && [':=', '=', '.', '['].includes(reader.peek())
}

function parseStatement(reader: ProgramReader): PlStatement[] {
  const name = parseLabel(reader)
  const { word } = reader
  const at = `line ${reader.line} at`
  if (['loop', 'while', 'for', 'foreach'].includes(word))
    return [parseLoop(reader, { name, isLoop: true }, at)]
  if (name !== '' || word === 'declare' || word === 'begin')
    return parseBlock(reader, { name, isLoop: false })
  if (isAssignmentNext(reader))
    return parseAssignment(reader).map((action) => statementAt(`${at} assignment`, action))
  if (reader.take('if')) return parseBranches(reader, 'if', `${at} IF`, () => reader.valueUntil('then'))
  if (reader.take('case')) return parseCase(reader, `${at} CASE`)
  const [action, shown] = parseAction(reader)
  return [statementAt(`${at} ${shown}`, action)]
}

function parseCase(reader: ProgramReader, position: string): PlStatement[] {
  if (reader.take('when')) return parseBranches(reader, 'case', position, () => reader.valueUntil('then'))
  const variable = reader.declareHidden()
  const operand = reader.valueUntil('when')
  reader.expect('when')
  const condition = (): EmbeddedSql =>
    reader.embed(`SELECT ${variable.name} IN (${reader.textUntil('then')})`)
  return [
    statementAt(position, { kind: 'declare', variable, type: null, operand }),
    ...parseBranches(reader, 'case', position, condition),
  ]
}

/** Each branch becomes an IF within the ELSE of the previous one. */
function parseBranches(
  reader: ProgramReader,
  word: 'if' | 'case',
  position: string,
  condition: () => EmbeddedSql,
): PlStatement[] {
  const branches: { operand: EmbeddedSql; body: PlStatement[] }[] = []
  do {
    const operand = condition()
    reader.expect('then')
    branches.push({ operand, body: parseStatements(reader) })
  } while (word === 'case' ? reader.take('when') : reader.take('elsif') || reader.take('elseif'))
  const unmatched = word === 'case' ? [statementAt(position, { kind: 'case not found' })] : []
  const last = reader.take('else') ? parseStatements(reader) : unmatched
  reader.expect('end')
  reader.expect(word)
  return branches.reduceRight(
    (otherwise, branch) => [statementAt(position, { kind: 'if', ...branch, otherwise })],
    last,
  )
}

function parseLoop(reader: ProgramReader, label: PlLabel, at: string): PlStatement {
  const loop = (name: string, action: PlAction): PlStatement => statementAt(`${at} ${name}`, action)
  const body = (): PlStatement[] => {
    reader.expect('loop')
    const statements = parseStatements(reader)
    reader.expect('end')
    reader.expect('loop')
    parseEndLabel(reader, label)
    return statements
  }
  return reader.inScope(label, () => {
    if (reader.is('loop')) return loop('LOOP', { kind: 'loop', label, body: body() })
    if (reader.take('while')) {
      const test = loop('WHILE', { kind: 'while', label, operand: reader.valueUntil('loop') })
      return loop('WHILE', { kind: 'loop', label, body: [test].concat(body()) })
    }
    if (reader.take('foreach')) {
      const targets = reader.targets()
      const slice = reader.take('slice') ? reader.integer() : 0
      reader.expect('in')
      reader.expect('array')
      const array = reader.valueUntil('loop')
      return loop('FOREACH over array', { kind: 'foreach', targets, slice, array, label, body: body() })
    }
    reader.expect('for')
    const range = parseRange(reader)
    if (range !== null) return loop('FOR with integer loop variable', { ...range, label, body: body() })
    const targets = reader.targets()
    reader.expect('in')
    const query = parseQuery(reader, 'loop')
    const name = query.kind === 'static' ? 'FOR over SELECT rows' : 'FOR over EXECUTE statement'
    return loop(name, { kind: 'for rows', targets, query, label, body: body() })
  })
}

/** Returns null, and consumes nothing, unless the loop has two bounds. */
function parseRange(
  reader: ProgramReader,
): Omit<Extract<PlFor, { kind: 'for range' }>, 'label' | 'body'> | null {
  const { at, tokens } = reader
  reader.textUntil('loop', '..')
  const isRange = !reader.is('loop')
  reader.moveTo(at)
  if (!isRange) return null
  const name = reader.anyName('a variable name').text
  reader.expect('in')
  const isReverse = reader.take('reverse')
  const from = reader.valueUntil('..')
  const start = (tokens.starts[reader.at] as number) + '..'.length
  reader.textUntil('loop', 'by')
  const to = reader.embed(`SELECT ${tokens.text.slice(start, tokens.ends[reader.at - 1])}`)
  const step = reader.take('by') ? reader.valueUntil('loop') : null
  return { kind: 'for range', variable: reader.declare(name), from, to, step, isReverse }
}
