/** Statement reduction: removes an unsupported part from a statement, so that a table and its rows can be restored. */
import type { SqlRefusal } from '../tables/sql-requests.ts'
import { type DumpToken, endOf, firstList, spanText, tokensOf } from './dump-lexer.ts'
import { columnClauses, isConstraint } from './table-elements.ts'

export interface ReducedStatement {
  readonly text: string
  /** What the user gets instead. */
  readonly consequence: string
}

type Tokens = readonly DumpToken[]

/** A key, index, column or role is kept in a weaker form: the missing feature, its words, and what replaces them. */
const WEAKER_FORMS: readonly (readonly [feature: RegExp, words: RegExp, by: string, consequence: string])[] =
  [
    [/^DEFERRABLE\b/, /\bdeferrable(?:\s+initially\s+\w+)?/, '', 'is checked after each statement'],
    [/^INCLUDE /, /\binclude\s*\([^)]*\)/, '', 'is created without INCLUDE'],
    [/ in a primary key$/, /\bprimary\s+key\b/, 'UNIQUE', 'becomes a unique constraint'],
    [/^COLLATE |^collation /, /\bcollate\s+[\w."]+/, '', 'compares text by its bytes'],
    [/\ba virtual generated column$/, /(?<=\))(?=[^)]*$)/, ' STORED', 'is stored'],
    [/ CREATEROLE$/, /(?<= with .*)\bcreaterole\b/, '', 'is made without CREATEROLE'],
    [/^a connection limit /, /\bconnection limit \S+/, '', 'is made without CONNECTION LIMIT'],
    // The rest of the statement must run, or a role with NOINHERIT would get the privileges of its roles.
    [/^a password that expires/, /(?:\bpassword "+\s+)?\bvalid until "+/, '', 'is made without a password'],
    [/\buser name\b| is reserved /, /(?<= with .*)\b(?:login\b|password "+)/, '', 'is made without a login'],
    [/\b(?:passwords?|verifier)\b/, /\bpassword "+/, '', 'is made without its password'],
  ]

/** The type that a CREATE DOMAIN is based on. */
export function baseTypeOf(text: string): string {
  const tokens = tokensOf(text, 'PostgreSQL')
  const [type = []] = columnClauses(tokens.slice(tokens.findIndex(({ word }) => word === 'as') + 1))
  return spanText(text, type)
}

/**
 * Returns null if the statement must be left out as a whole. Line numbers stay as they are. `subject` names what the
 * statement creates.
 */
export function reduced(
  text: string,
  subject: string,
  refusal: SqlRefusal,
  domains: ReadonlyMap<string, string>,
): ReducedStatement | null {
  const tokens = tokensOf(text, 'PostgreSQL')
  if (/^CREATE DATABASE /.test(text) && tokens.length > 3)
    return { text: spanText(text, tokens.slice(0, 3)), consequence: 'the database gets the default options' }
  if (/^(?:CREATE (?:UNIQUE )?INDEX|ALTER TABLE|ALTER ROLE) /.test(text))
    return weakened(text, tokens, subject, refusal)
  if (!/^CREATE (?:UNLOGGED )?TABLE /.test(text) || refusal.line === 0) return null
  const lines = text.split('\n')
  const column = [...(lines[refusal.line - 1] ?? '')].slice(0, (refusal.column ?? 1) - 1).join('')
  const offset = [...lines.slice(0, refusal.line - 1), column].join('\n').length
  const contains = (part: Tokens): boolean => (part[0]?.start ?? 0) <= offset && offset < endOf(part)
  const element = firstList(tokens).items.find(contains)
  if (element === undefined) return null
  const replace = (part: Tokens, by: string, consequence: string): ReducedStatement => ({
    text: replaced(text, part[0]?.start ?? 0, endOf(part), by),
    consequence,
  })
  const remove = (what: string): ReducedStatement => {
    const first = tokens.indexOf(element[0] as DumpToken)
    const [before, after] = [tokens[first - 1] as DumpToken, tokens[first + element.length]]
    const part =
      before.word === ',' ? [before, ...element] : after?.word === ',' ? [...element, after] : element
    return replace(part, '', `${what} of ${subject} is left out`)
  }
  const [name, second] = element as [DumpToken, DumpToken?]
  if (isConstraint(element)) {
    const what = name.word === 'constraint' ? `the constraint ${second?.text}` : 'a constraint'
    return weakened(text, element, `${what} of ${subject}`, refusal) ?? remove(what)
  }
  const clauses = columnClauses(element.slice(1))
  const clause = clauses.find(contains)
  const qualified = `${subject}.${name.text}`
  if (clause === undefined) return null
  if (clause === clauses[0]) {
    const [, type = '', brackets = ''] = /^(.*?)((?:\[\])*)$/s.exec(spanText(text, clause)) ?? []
    if (type === 'text') return null
    // The elements of an array of boxes are not separated by commas.
    const other = type === 'box' ? 'text' : `${domains.get(type) ?? 'text'}${brackets}`
    // A default is written as a cast to the type of its column.
    const rest = text
      .slice(endOf(clause), endOf(element))
      .replace(`'::${type.replace(/\(.*\)$/, '')}${brackets}`, "'")
    const start = replaced(text.slice(0, endOf(clause)), clause[0]?.start ?? 0, endOf(clause), other)
    return {
      text: start + rest + text.slice(endOf(element)),
      consequence: `the column ${qualified} gets the type ${other}`,
    }
  }
  const { word } = clause[0] as DumpToken
  if (word !== 'generated')
    return replace(clause, '', `the ${word.toUpperCase()} clause of ${qualified} is left out`)
  return (
    weakened(text, clause, `the column ${qualified}`, refusal) ?? remove(`the generated column ${name.text}`)
  )
}

function weakened(text: string, part: Tokens, subject: string, refusal: SqlRefusal): ReducedStatement | null {
  const isInMessage = refusal.cause?.name === 'INVALID_USER' || refusal.cause?.name === 'UNKNOWN_COLLATION'
  const lacking = isInMessage ? refusal.message : (refusal.cause?.feature ?? '')
  const [, words, by = '', consequence] = WEAKER_FORMS.find(([feature]) => feature.test(lacking)) ?? []
  // The words are at their offsets, and strings and quoted names cannot match.
  let masked = ''
  for (const token of part)
    masked = masked.padEnd(token.start) + (token.word || '"'.repeat(token.text.length))
  const found = words?.exec(masked)
  if (found == null) return null
  return {
    text: replaced(text, found.index, found.index + found[0].length, by),
    consequence: `${subject} ${consequence}`,
  }
}

function replaced(text: string, start: number, end: number, by: string): string {
  return text.slice(0, start) + by + text.slice(start, end).replace(/[^\n]/g, '') + text.slice(end)
}
