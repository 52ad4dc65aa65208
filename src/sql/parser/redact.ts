/** Redaction of SQL: the text of statements without their literals and comments, for logs and statistics (R19, P27). */

import type { Dialect } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { INTEGER, PARAMETER, SqlTokens, SYMBOL, WORD } from './lexer.ts'

/** Longer texts are truncated. */
const [REDACTED_LENGTH, NORMALIZED_LENGTH] = [4_000, 32_768]
/** PostgreSQL 18 marks a shortened list in the same way. */
const MORE = ' /*, ... */'
/** The clauses that can have a list of values after GROUP BY or ORDER BY. */
const ENDS_KEYS = new Set(['select', 'values', 'returning', 'limit'])

const tokens = new SqlTokens()

function read(text: string, dialect?: Dialect): void {
  try {
    tokens.read(text, dialect)
  } catch (error) {
    // Text that cannot be tokenized is omitted, since it may be the start of a literal.
    if (!(error instanceof SqlFailure)) throw error
  }
}

function spaceBefore(at: number): string {
  return at > 0 && (tokens.starts[at] as number) > (tokens.ends[at - 1] as number) ? ' ' : ''
}

/** Returns any text, even an invalid one, with '?' for every literal. */
export function redactSql(text: string): string {
  read(text.slice(0, REDACTED_LENGTH))
  let shown = ''
  for (let at = 0; at < tokens.count; at++)
    shown += spaceBefore(at) + (kindAt(at) >= INTEGER ? '?' : tokens.slice(at))
  // A password without single quotes is a syntax error, but still a secret.
  shown = shown.replace(/(\b(?:create|alter) (?:user|role) .*?\bpassword )[^?].*/is, '$1?')
  // Collapse the identical rows of an INSERT.
  shown = shown.replace(/(\((?:\?, ?)*\?\))(?:, ?\1)+/g, '$1, …')
  return text.length > REDACTED_LENGTH ? `${shown} …` : shown
}

/**
 * Returns a valid statement with parameters in place of its literals, as in pg_stat_statements. Only the first row of
 * VALUES and the first value of a list remain, so that the text does not depend on their lengths.
 */
export function normalizeSql(text: string, dialect: Dialect): string {
  read(text.slice(0, NORMALIZED_LENGTH), dialect)
  /** A number stands for that parameter, and null for a literal. */
  const parts: (string | number | null)[] = []
  let level: Level = { outer: null, hasKeys: false, hasRows: false, hasValues: false }
  let previous = ''
  for (let at = 0; at < tokens.count; at++) {
    const word = wordAt(at)
    const end = word === ',' && previous !== 'values' ? endOfRepeats(at, level) : at
    if (end > at) {
      parts.push(MORE)
      at = end - 1
      continue
    }
    parts.push(spaceBefore(at))
    if (word === '-' && kindAt(at - 1) === SYMBOL && !isClosing(previous) && kindAt(at + 1) >= INTEGER) at++
    const isPosition =
      level.hasKeys && (previous === 'by' || previous === ',') && word === '' && isWholeKey(at)
    if (kindAt(at) === PARAMETER) parts.push(Number(tokens.slice(at).slice(1)))
    else parts.push(kindAt(at) >= INTEGER && !isPosition ? null : tokens.slice(at))
    level = levelAfter(level, previous, word)
    previous = word
  }
  const kept = [...new Set(parts.filter((part) => typeof part === 'number'))].sort((a, b) => a - b)
  const numbers = new Map(kept.map((number, at) => [number, at + 1]))
  let last = kept.length
  return parts
    .map((part) => (typeof part === 'string' ? part : `$${part === null ? ++last : numbers.get(part)}`))
    .join('')
}

/** What the commas within one pair of brackets separate: sort or grouping keys, rows, or the values of IN or ARRAY. */
interface Level {
  readonly outer: Level | null
  hasKeys: boolean
  hasRows: boolean
  hasValues: boolean
}

function levelAfter(level: Level, previous: string, word: string): Level {
  if (isOpening(word))
    return {
      outer: level,
      hasKeys: false,
      hasRows: false,
      hasValues: previous === 'in' || previous === 'array',
    }
  if (isClosing(word)) return level.outer ?? level
  level.hasRows = word === 'values'
  if (word === 'by') level.hasKeys = previous === 'order' || previous === 'group'
  else if (ENDS_KEYS.has(word)) level.hasKeys = level.hasValues = false
  return level
}

/** The token after the rows or values that follow the comma at `from`. */
function endOfRepeats(from: number, { hasRows, hasValues }: Level): number {
  if (!hasRows && !hasValues) return from
  let [end, depth] = [from, 0]
  for (let at = from + 1; at < tokens.count; at++) {
    const symbol = kindAt(at) === SYMBOL ? tokens.slice(at) : ''
    if (depth === 0 && (isClosing(symbol) || (hasRows && symbol === ''))) return at
    if (isOpening(symbol)) depth++
    else if (isClosing(symbol)) depth--
    else if (symbol === ',' && depth === 0) end = at
    else if (!hasRows && symbol === '' && kindAt(at) < PARAMETER && wordAt(at - 1) !== '::') return end
  }
  return tokens.count
}

/** Whether an integer is the position of a result column, rather than the start of an expression. */
function isWholeKey(at: number): boolean {
  const ends = /^(|,|\)|asc|desc|nulls|having|order|limit|offset|fetch|for|union|except|intersect)$/
  return kindAt(at) === INTEGER && ends.test(wordAt(at + 1))
}

function kindAt(at: number): number {
  return at < tokens.count ? (tokens.kinds[at] ?? 0) : 0
}

/** A keyword in lower case, or a symbol. It is empty for other tokens. */
function wordAt(at: number): string {
  return kindAt(at) === WORD || kindAt(at) === SYMBOL ? tokens.slice(at).toLowerCase() : ''
}

function isOpening(word: string): boolean {
  return word === '(' || word === '['
}

function isClosing(word: string): boolean {
  return word === ')' || word === ']'
}
