/** Grammar of OPEN, FETCH, MOVE and CLOSE in PL/pgSQL, and of the cursor in a FOR loop (F41). */

import { SqlFailure } from '../errors/failure.ts'
import { parseQuery } from './parse-actions.ts'
import { parseScroll } from './parse-variables.ts'
import { invalidProgram, type ProgramParser } from './program-parser.ts'
import type { EmbeddedSql, PlAction, PlFetch, PlOpening, PlVariable } from './syntax.ts'

export const CURSOR_WORDS = ['open', 'fetch', 'move', 'close']

type FetchMove = Pick<PlFetch, 'direction' | 'count' | 'factor'>

const FIXED_MOVES: Readonly<Record<string, FetchMove>> = {
  next: { direction: 'forward', count: 1, factor: null },
  prior: { direction: 'forward', count: -1, factor: null },
  first: { direction: 'absolute', count: 1, factor: null },
  last: { direction: 'absolute', count: -1, factor: null },
}

/** The arguments of a bound cursor become declarations before OPEN. */
export function parseCursorStatement(parser: ProgramParser): PlAction[] {
  const { reader } = parser
  const word = reader.expectOne(CURSOR_WORDS)
  parser.hasQueries = true
  if (word === 'fetch' || word === 'move') return [parseFetch(parser, word === 'move')]
  const cursor = parseCursorVariable(parser)
  if (word === 'close') return [{ kind: 'close', cursor }]
  if (cursor.bound !== undefined) {
    const { declarations, opening } = parseArguments(parser, cursor)
    return [...declarations, { kind: 'open', ...opening }]
  }
  const isScrollable = parseScroll(parser)
  reader.expect('for')
  return [{ kind: 'open', cursor, isScrollable, query: parseQuery(parser, ';') }]
}

/** What follows FOR. Returns null, and consumes nothing, unless the loop is over a bound cursor. */
export function parseCursorLoop(
  parser: ProgramParser,
): (ReturnType<typeof parseArguments> & { readonly variable: PlVariable }) | null {
  const { reader } = parser
  const { at } = reader
  const name = parser.isPathNext() && reader.peek() === 'in' ? reader.anyName().text : null
  const cursor =
    name !== null && reader.take('in') && parser.isPathNext()
      ? parser.findReference(parser.path())?.variable
      : undefined
  if (name === null || cursor?.bound === undefined) {
    reader.moveTo(at)
    return null
  }
  parser.hasQueries = true
  return { ...parseArguments(parser, cursor), variable: parser.declare(name, { mayHaveFields: true }) }
}

function parseCursorVariable(parser: ProgramParser): PlVariable {
  const path = parser.path()
  const found = parser.findReference(path)
  if (found === null) throw invalidProgram(`"${path.join('.')}" is not a known variable`)
  if (found.field !== null)
    throw new SqlFailure('ROUTINE_TYPE', ['cursor variable must be a simple variable'])
  return found.variable
}

function parseArguments(
  parser: ProgramParser,
  cursor: PlVariable,
): { readonly declarations: readonly PlAction[]; readonly opening: PlOpening } {
  const { reader } = parser
  const { parameters, ...opening } = cursor.bound as NonNullable<PlVariable['bound']>
  const invalid = (problem: string): SqlFailure => invalidProgram(`cursor "${cursor.name}" ${problem}`)
  const operands: EmbeddedSql[] = []
  if (reader.is('(') !== parameters.length > 0)
    throw invalid(parameters.length > 0 ? 'has arguments' : 'has no arguments')
  for (const position of parameters.keys()) {
    if (!reader.take(position === 0 ? '(' : ',')) throw invalid('has more arguments')
    const name = [':=', '=>'].includes(reader.peek()) ? reader.anyName().text : null
    if (name !== null) reader.advance()
    const index = name === null ? position : parameters.findIndex(({ variable }) => variable.name === name)
    if (index === -1) throw invalid(`has no argument named "${name}"`)
    if (operands[index] !== undefined) throw invalid('is given a value for one argument more than once')
    operands[index] = parser.valueUntil(',', ')')
  }
  if (parameters.length > 0 && !reader.take(')')) throw invalid('has fewer arguments')
  const declarations = parameters.map(
    (parameter, at) => ({ kind: 'declare', ...parameter, operand: operands[at] ?? null }) as const,
  )
  return { declarations, opening: { ...opening, cursor } }
}

function parseFetch(parser: ProgramParser, isMove: boolean): PlFetch {
  const { reader } = parser
  const move = parseMove(parser)
  if (!reader.take('from')) reader.take('in')
  const cursor = parseCursorVariable(parser)
  if (isMove) return { kind: 'fetch', cursor, ...move, targets: [] }
  if (move.direction === 'forward' && (move.factor !== null || Math.abs(move.count) > 1))
    reader.unsupported('FETCH of several rows into variables', 'fetch them one by one')
  reader.expect('into')
  return { kind: 'fetch', cursor, ...move, targets: parser.targets() }
}

function parseMove(parser: ProgramParser): FetchMove {
  const { reader } = parser
  const { word } = reader
  const factor = (): EmbeddedSql => parser.valueUntil('from', 'in')
  if (Object.hasOwn(FIXED_MOVES, word)) return FIXED_MOVES[reader.expectOne([word])] as FetchMove
  if (word === 'absolute' || word === 'relative') {
    reader.advance()
    return { direction: word, count: 1, factor: factor() }
  }
  const count = reader.take('backward') ? -1 : 1
  const hasWord = count < 0 || reader.take('forward')
  if (reader.take('all'))
    return { direction: 'forward', count: count * Number.POSITIVE_INFINITY, factor: null }
  const isCursorNext =
    reader.is('from') || reader.is('in') || (!hasWord && ['into', ';', '.'].includes(reader.peek()))
  return { direction: 'forward', count, factor: isCursorNext ? null : factor() }
}
