/** Statement reduction: removes an unsupported part from a statement, so that a table and its rows can be restored. */
import type { SqlRefusal } from '../tables/sql-requests.ts'
import { type DumpToken, endOf, listAt, spanText, tokensOf } from './dump-lexer.ts'

export interface ReducedStatement {
  readonly text: string
  /** What the user gets instead. */
  readonly consequence: string
}

const CONSTRAINTS = new Set(['constraint', 'check', 'primary', 'unique', 'foreign', 'exclude'])
const CLAUSES = new Set([...CONSTRAINTS, 'collate', 'default', 'generated', 'not', 'references'])

/** The type that a CREATE DOMAIN is based on. */
export function baseTypeOf(text: string): string {
  const tokens = tokensOf(text, 'PostgreSQL')
  const [type = []] = clausesOf(tokens.slice(tokens.findIndex(({ word }) => word === 'as') + 1))
  return spanText(text, type)
}

/** Returns null if the statement must be left out as a whole. Line numbers stay as they are. */
export function reduced(
  text: string,
  refusal: SqlRefusal,
  domains: ReadonlyMap<string, string>,
): ReducedStatement | null {
  const tokens = tokensOf(text, 'PostgreSQL')
  if (/^CREATE DATABASE /.test(text) && tokens.length > 3)
    return { text: spanText(text, tokens.slice(0, 3)), consequence: 'the database gets the default options' }
  const [, table] = /^CREATE (?:UNLOGGED )?TABLE (.+?) \(/.exec(text) ?? []
  if (table === undefined || refusal.line === 0) return null
  const lines = text.split('\n')
  const column = [...(lines[refusal.line - 1] ?? '')].slice(0, (refusal.column ?? 1) - 1).join('')
  const offset = [...lines.slice(0, refusal.line - 1), column].join('\n').length
  const contains = (part: readonly DumpToken[]): boolean =>
    (part[0]?.start ?? 0) <= offset && offset < endOf(part)
  const element = listAt(
    tokens,
    tokens.findIndex(({ word }) => word === '('),
  ).items.find(contains)
  if (element === undefined) return null
  const replace = (part: readonly DumpToken[], by: string, consequence: string): ReducedStatement => ({
    text:
      text.slice(0, part[0]?.start) +
      by +
      spanText(text, part).replace(/[^\n]/g, '') +
      text.slice(endOf(part)),
    consequence,
  })
  const remove = (what: string): ReducedStatement => {
    const first = tokens.indexOf(element[0] as DumpToken)
    const [before, after] = [tokens[first - 1] as DumpToken, tokens[first + element.length]]
    const part =
      before.word === ',' ? [before, ...element] : after?.word === ',' ? [...element, after] : element
    return replace(part, '', `${what} of ${table} is left out`)
  }
  const [name, second] = element as [DumpToken, DumpToken?]
  if (CONSTRAINTS.has(name.word))
    return remove(name.word === 'constraint' ? `the constraint ${second?.text}` : 'a constraint')
  const clauses = clausesOf(element.slice(1))
  const clause = clauses.find(contains)
  const subject = `${table}.${name.text}`
  if (clause === undefined) return null
  if (clause === clauses[0]) {
    const [, type = '', brackets = ''] = /^(.*?)((?:\[\])*)$/s.exec(spanText(text, clause)) ?? []
    const other = domains.has(type) ? `${domains.get(type)}${brackets}` : 'text'
    return type === 'text' ? null : replace(clause, other, `the column ${subject} gets the type ${other}`)
  }
  const { word } = clause[0] as DumpToken
  if (word === 'generated') return remove(`the generated column ${name.text}`)
  return replace(clause, '', `the ${word.toUpperCase()} clause of ${subject} is left out`)
}

/** Cuts a column definition after its name into the type and the clauses that follow it. */
function clausesOf(tokens: readonly DumpToken[]): DumpToken[][] {
  const clauses: DumpToken[][] = [[]]
  let depth = 0
  for (const [at, token] of tokens.entries()) {
    const { word } = token
    const isContinued = at === 0 || ['by', '.', 'is'].includes(tokens[at - 1]?.word ?? '')
    if (depth === 0 && CLAUSES.has(word) && !isContinued) clauses.push([])
    depth += Number(word === '(' || word === 'case') - Number(word === ')' || word === 'end')
    clauses.at(-1)?.push(token)
  }
  return clauses
}
