/** Grammar of the statements that need a connection: savepoints, cursors, prepared statements and LISTEN. */

import { INTEGER } from './lexer.ts'
import type { ConnectionAction, SessionAction } from './session-syntax.ts'
import type { TokenReader } from './token-reader.ts'

const QUERIES = ['select', 'values', 'table', 'with', '(']
const PREPARABLE = [...QUERIES, 'insert', 'update', 'delete', 'merge']
const DIRECTIONS = ['next', 'prior', 'first', 'last', 'absolute', 'relative', 'forward', 'backward']

type FetchDirection = Pick<Extract<ConnectionAction, { kind: 'fetch' }>, 'direction' | 'count'>

/** Returns null, and consumes nothing, if the next statement is not one of these. */
export function parseConnectionAction(reader: TokenReader): SessionAction | null {
  switch (reader.word) {
    case 'commit':
    case 'end':
    case 'rollback':
    case 'abort':
      return parseEnd(reader)
    case 'savepoint':
      reader.advance()
      return { kind: 'savepoint', name: reader.name().text }
    case 'release':
      reader.advance()
      return { kind: 'release', name: parseSavepointName(reader) }
    case 'declare':
      return parseDeclare(reader)
    case 'fetch':
    case 'move':
      return parseFetch(reader)
    case 'close':
      reader.advance()
      if (reader.take('all')) return { kind: 'close', name: null }
      return { kind: 'close', name: reader.name().text }
    case 'prepare':
      return reader.peek() === 'transaction' ? null : parsePrepare(reader)
    case 'execute':
      if (reader.peek() === 'as') return null
      reader.advance()
      return { kind: 'execute', name: reader.name().text, values: parseTexts(reader) }
    case 'notify': {
      reader.advance()
      const channel = reader.name().text
      return { kind: 'notify', channel, payload: reader.take(',') ? reader.quoted() : '' }
    }
    case 'listen':
      reader.advance()
      return { kind: 'listen', channel: reader.name().text }
    case 'unlisten':
      reader.advance()
      return { kind: 'unlisten', channel: reader.take('*') ? null : reader.name().text }
    default:
      return null
  }
}

/** ROLLBACK TO, and the ends with AND CHAIN. A plain COMMIT or ROLLBACK is the same in both dialects. */
function parseEnd(reader: TokenReader): SessionAction | null {
  const { at, word } = reader
  const isCommit = word === 'commit' || word === 'end'
  reader.advance()
  if (!reader.take('transaction')) reader.take('work')
  if (word === 'rollback' && reader.take('to'))
    return { kind: 'rollback to', name: parseSavepointName(reader) }
  if (reader.takeAll('and chain')) return { kind: isCommit ? 'commit and chain' : 'rollback and chain' }
  reader.moveTo(at)
  return null
}

/** A savepoint may itself be called `savepoint`. */
function parseSavepointName(reader: TokenReader): string {
  const { text } = reader.name()
  return text === 'savepoint' && !reader.isEnd() ? reader.name().text : text
}

function parseDeclare(reader: TokenReader): ConnectionAction {
  reader.advance()
  const name = reader.name().text
  let isScrollable: boolean | null = null
  while (!reader.take('cursor')) {
    if (reader.is('binary'))
      reader.unsupported('a BINARY cursor', 'ask for binary results in the Bind message')
    if (reader.takeAll('no scroll')) isScrollable = false
    else if (reader.expectOne(['cursor', 'scroll', 'insensitive', 'asensitive']) === 'scroll')
      isScrollable = true
  }
  const isHoldable = reader.takeAll('with hold')
  if (!isHoldable) reader.takeAll('without hold')
  reader.expect('for')
  return { kind: 'declare', name, isHoldable, isScrollable, query: parseRest(reader, QUERIES) }
}

function parseFetch(reader: TokenReader): SessionAction {
  const isMove = reader.is('move')
  reader.advance()
  const direction = parseDirection(reader)
  if (!reader.take('from')) reader.take('in')
  return { kind: 'fetch', name: reader.name().text, isMove, ...direction }
}

function parseDirection(reader: TokenReader): FetchDirection {
  const { at } = reader
  let word = DIRECTIONS.includes(reader.word) ? reader.expectOne(DIRECTIONS) : 'forward'
  if (reader.isEnd()) {
    // It was the name of the cursor.
    reader.moveTo(at)
    word = 'next'
  }
  if (word === 'next' || word === 'prior') return { direction: 'forward', count: word === 'next' ? 1 : -1 }
  if (word === 'first' || word === 'last') return { direction: 'absolute', count: word === 'first' ? 1 : -1 }
  if (word === 'absolute' || word === 'relative') return { direction: word, count: parseSigned(reader) }
  const hasNumber = reader.kind === INTEGER || reader.is('-') || reader.is('+')
  const count = reader.take('all') ? Number.POSITIVE_INFINITY : hasNumber ? parseSigned(reader) : 1
  return { direction: 'forward', count: word === 'backward' ? -count : count }
}

function parseSigned(reader: TokenReader): number {
  const isNegative = !reader.take('+') && reader.take('-')
  return isNegative ? -reader.integer() : reader.integer()
}

function parsePrepare(reader: TokenReader): ConnectionAction {
  reader.advance()
  const name = reader.name().text
  const types = parseTexts(reader)
  reader.expect('as')
  return { kind: 'prepare', name, types, text: parseRest(reader, PREPARABLE) }
}

/** The text of the rest of the statement, which is parsed as a statement of its own when this one runs. */
function parseRest(reader: TokenReader, firstWords: readonly string[]): string {
  const { at } = reader
  reader.expectOne(firstWords)
  while (!reader.isEnd()) reader.advance()
  return reader.between(at, reader.at - 1)
}

/** The texts of the items of an optional list in parentheses. */
function parseTexts(reader: TokenReader): string[] {
  const texts: string[] = []
  if (!reader.take('(')) return texts
  do {
    const { at } = reader
    for (let depth = 0; depth > 0 || !(reader.is(',') || reader.is(')')); reader.advance()) {
      if (reader.isEnd()) reader.fail()
      if (reader.is('(') || reader.is('[')) depth++
      if (reader.is(')') || reader.is(']')) depth--
    }
    if (reader.at === at) reader.fail()
    texts.push(reader.between(at, reader.at - 1))
  } while (reader.take(','))
  reader.expect(')')
  return texts
}
