/** SQL parser: the entry point that turns text into statements. */

import { assert } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import type { Dialect } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { detachedText } from '../functions/characters.ts'
import { SqlTokens } from './lexer.ts'
import { CacheAdmission, DATA_KINDS, ParseCache, type ParsedShape, statementOf } from './parse-cache.ts'
import type { QuerySyntax } from './query-syntax.ts'
import { grammar, parseStatement } from './statements.ts'
import type { ParsedStatement, StatementSyntax } from './syntax.ts'
import { TokenReader } from './token-reader.ts'

/** Begins the cache key of stored text, whose tree must not let a request pass the limits. No valid text begins so. */
const STORED = '\x07'

const tokens = new SqlTokens()
const caches: Readonly<Record<Dialect, ParseCache>> = {
  classic: new ParseCache(),
  postgres: new ParseCache(),
}

/** Parses the statements of `text`, skipping empty ones. Stored text has no limits on its lists. Throws SqlFailure. */
export function parse(
  text: string,
  dialect: Dialect = 'classic',
  { isStored = false } = {},
): readonly ParsedStatement[] {
  if (!text.isWellFormed())
    throw new SqlFailure('MALFORMED', ['unpaired UTF-16 surrogate in the SQL text', '', ''])
  tokens.read(text, dialect)
  const shapes = caches[dialect]
  const known = CacheAdmission.isCacheable(text)
    ? shapes.find(tokens, (isStored ? STORED : '') + ParseCache.keyOf(tokens))
    : undefined
  if (typeof known === 'object') return known.map((shape) => statementOf(shape, tokens, false))
  const isAdmitted = known !== undefined && shapes.admission.admits(known, text)
  // The text may be a substring of a long message, which a cached tree and its key must not keep in memory.
  if (isAdmitted) tokens.read(detachedText(text), dialect)
  const found = read(dialect, isStored)
  if (isAdmitted && !found.some(holdsText)) shapes.add(known, found, tokens)
  return found.map((shape) => statementOf(shape, tokens, true))
}

/** Like parse(), for a request with several texts, whose tokens count toward one limit. */
export function parseCounted(
  text: string,
  dialect?: Dialect,
): {
  readonly statements: readonly ParsedStatement[]
  readonly tokens: number
} {
  const statements = parse(text, dialect)
  return { statements, tokens: tokens.count }
}

/** Like parse(), with the offsets of each statement in the text. It bypasses the cache. */
export function parseLocated(
  text: string,
  dialect: Dialect,
): { readonly statement: StatementSyntax; readonly start: number; readonly end: number }[] {
  tokens.read(text, dialect)
  return read(dialect, false).map(({ statement, first, last }) => ({
    statement,
    start: tokens.starts[first] as number,
    end: tokens.ends[last] as number,
  }))
}

/** Parses the stored text of a view. */
export function parseViewQuery(
  text: string,
  dialect: Dialect,
): Pick<ParsedStatement, 'literals'> & { readonly query: QuerySyntax } {
  const [parsed] = parse(text, dialect, { isStored: true })
  assert(parsed?.statement.kind === 'select', 'The text of a view must be a query')
  return { query: parsed.statement.query, literals: parsed.literals }
}

/** These trees contain the text of expressions, and with it their literals. */
const KINDS_WITH_TEXT: readonly ParsedShape['statement']['kind'][] = [
  'create table',
  'alter table',
  'create index',
  'create domain',
  'alter domain',
  'create trigger',
  'create policy',
  'alter policy',
  'alter topic',
]

function holdsText({ statement: { kind } }: ParsedShape): boolean {
  return KINDS_WITH_TEXT.includes(kind)
}

/** The other statements store their text or parse parts of it again, in steps that cannot pause. */
function checkLength({ kind }: ParsedShape['statement'], first: number, last: number): void {
  const length = (tokens.ends[last] as number) - (tokens.starts[first] as number)
  if (length > limits.sqlDefinitionBytes && !DATA_KINDS.includes(kind) && kind !== 'explain')
    throw new SqlFailure('STATEMENT_TOO_LONG', [`${limits.sqlDefinitionBytes}`, 'sqlDefinitionBytes'], first)
}

function read(dialect: Dialect, isStored: boolean): readonly ParsedShape[] {
  const reader = new TokenReader(tokens, grammar, dialect)
  reader.isStored = isStored
  const found: ParsedShape[] = []
  while (reader.at < tokens.count) {
    if (reader.take(';')) continue
    const first = reader.at
    const statement = parseStatement(reader)
    if (tokens.text.length > limits.sqlDefinitionBytes) checkLength(statement, first, reader.at - 1)
    const { literals, literalTokens, parameters } = reader.startStatement()
    found.push({ statement, first, last: reader.at - 1, literals, literalTokens, parameters })
  }
  return found
}
