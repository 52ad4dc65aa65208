/** Unsupported statements that the parser recognizes, each with a hint about what to use instead. */

import { SqlFailure } from '../errors/failure.ts'
import { END } from './lexer.ts'
import type { StatementSyntax } from './syntax.ts'
import { takeCreateTemporary } from './temporary.ts'
import type { TokenReader } from './token-reader.ts'

type Hints = Readonly<Record<string, string>>

const ACCOUNTS = 'use the postgres dialect for roles and grants, and ACL SETUSER for access to keys'
const CODE = 'implement the logic in your application'
const CHANNELS = 'use Redis pub/sub channels'
const PLANS = 'plans are cached automatically; send the statement with parameters ($1, $2 …)'
const TWO_PHASES = 'use COMMIT or ROLLBACK'
const HOUSEKEEPING = 'the storage engine needs no manual maintenance'
export const PG_KALAM = "connect to Kvorum's PostgreSQL port instead of going through another server"
const FOREIGN = `there are no foreign tables; to replace pg_kalam, ${PG_KALAM}`
const TEMPORARY = 'the postgres dialect has temporary tables, views and sequences'
const CURSORS = 'run the SELECT directly, and use LIMIT to read it in pages'
const LISTS = 'use a CHECK constraint to restrict a column to a list of values'

/** Unsupported object types for CREATE, ALTER and DROP. */
const OBJECTS: Hints = {
  role: ACCOUNTS,
  group: 'use CREATE ROLE and GRANT in the postgres dialect',
  owned: ACCOUNTS,
  'default privileges': ACCOUNTS,
  'recursive view': 'use CREATE VIEW … AS WITH RECURSIVE …',
  'materialized view': '',
  function: '',
  procedure: '',
  routine: '',
  aggregate: '',
  trigger: 'use the postgres dialect',
  'event trigger': CODE,
  'constraint trigger': 'use the postgres dialect',
  rule: CODE,
  type: LISTS,
  domain: LISTS,
  sequence: 'use DEFAULT SNOWFLAKE_ID() to generate increasing ids',
  statistics: HOUSEKEEPING,
  database: 'use CREATE NAMESPACE to group tables',
  tablespace: 'use CREATE STORAGE to choose where the Parquet files of tables are written',
  temp: TEMPORARY,
  temporary: TEMPORARY,
  local: '',
  global: '',
  unlogged: 'all tables are logged and replicated',
  'foreign table': FOREIGN,
  'foreign data wrapper': FOREIGN,
  'large object': '',
  'user mapping for': FOREIGN,
  'user mapping if': FOREIGN,
  'access method': '',
  cast: '',
  collation: 'use the dialect postgres',
  conversion: '',
  'default conversion': '',
  'trusted language': '',
  'procedural language': '',
  'trusted procedural language': '',
  extension: '',
  foreign: '',
  language: '',
  large: '',
  operator: '',
  publication: 'use the postgres dialect',
  server: FOREIGN,
  subscription: '',
  system: '',
  'text search': '',
  transform: '',
}
/** Other statements, by their first words. */
const STATEMENTS: Hints = {
  reassign: ACCOUNTS,
  grant: ACCOUNTS,
  revoke: ACCOUNTS,
  'set role': ACCOUNTS,
  'set session authorization': 'use SET ROLE in the postgres dialect',
  'reset session authorization': 'use RESET ROLE in the postgres dialect',
  refresh: '',
  call: 'use the dialect postgres',
  do: '',
  'show consumer': 'query system.topic_offsets',
  listen: CHANNELS,
  notify: CHANNELS,
  unlisten: CHANNELS,
  'restore database': 'use the command kvorum restore, which restores a backup into a new data directory',
  prepare: PLANS,
  execute: PLANS,
  deallocate: PLANS,
  discard: '',
  'prepare transaction': TWO_PHASES,
  'commit prepared': TWO_PHASES,
  'rollback prepared': TWO_PHASES,
  analyze: HOUSEKEEPING,
  analyse: HOUSEKEEPING,
  vacuum: HOUSEKEEPING,
  reindex: 'the dialect postgres has REINDEX INDEX and REINDEX TABLE',
  checkpoint: HOUSEKEEPING,
  cluster:
    'CLUSTER LIST, SNAPSHOT and the like exist only in the classic dialect; change members with kvorum node',
  declare: CURSORS,
  fetch: CURSORS,
  move: CURSORS,
  close: CURSORS,
  copy: 'use a multi-row INSERT, or the commands kvorum import and kvorum export',
  comment: '',
  'security label': '',
  load: '',
  'import foreign schema': FOREIGN,
  import: '',
}

/** What only `postgres` has. There, the forms that remain unsupported need no substitute from `classic`. */
const IN_POSTGRES: ReadonlySet<string> = new Set([
  'type',
  'domain',
  'do',
  'sequence',
  'database',
  'comment',
  'function',
  'procedure',
  'routine',
  'aggregate',
  'materialized view',
  'refresh',
])

/** Recognizes an unsupported statement by its first words, and skips the rest. Returns null for others. */
export function parseUnsupported(reader: TokenReader): StatementSyntax | null {
  const { at, word } = reader
  const keyword = word === 'create' || word === 'alter' || word === 'drop' ? word : ''
  if (reader.dialect === 'postgres' && reader.peek() === 'unlogged' && reader.peek(2) === 'table') return null
  if (reader.dialect === 'postgres' && isTemporaryTableNext(reader)) return null
  const first = keyword === '' ? 0 : reader.peek() === 'or' ? 3 : 1
  const hints = keyword === '' ? STATEMENTS : OBJECTS
  const found = findWords(reader, first, hints)
  if (found === null) return null
  skipStatement(reader)
  let hint = hints[found] ?? ''
  if (IN_POSTGRES.has(found))
    hint = reader.dialect === 'postgres' ? '' : `${hint && `${hint}, or `}use the postgres dialect`
  return {
    kind: 'unsupported',
    what: `${keyword} ${found.replace(/ (for|if)$/, '')}`.trim().toUpperCase(),
    hint,
    at,
  }
}

/** A routine in another language is an unsupported statement, whose error depends on the role that reaches it. */
export function unlessForeign(
  reader: TokenReader,
  parse: () => StatementSyntax | null,
): StatementSyntax | null {
  const { at } = reader
  try {
    return parse()
  } catch (error) {
    if (!(error instanceof SqlFailure) || !error.feature?.startsWith('the language ')) throw error
    reader.moveTo(at)
    skipStatement(reader)
    return { kind: 'unsupported', what: error.feature, hint: error.values[1] ?? '', at: error.at }
  }
}

function isTemporaryTableNext(reader: TokenReader): boolean {
  const { at } = reader
  const isNext = takeCreateTemporary(reader, 'create', 'table')
  reader.moveTo(at)
  return isNext
}

/** The actions of a rule and the body of BEGIN ATOMIC contain semicolons. */
function skipStatement(reader: TokenReader): void {
  let isRule = false
  for (let depth = 0; reader.kind !== END && (depth > 0 || !reader.isEnd()); reader.advance()) {
    isRule ||= reader.is('rule')
    if (
      reader.is('begin')
        ? reader.peek() === 'atomic'
        : isRule
          ? reader.is('(')
          : depth > 0 && reader.is('case')
    )
      depth++
    else if (depth > 0 && reader.is(isRule ? ')' : 'end')) depth--
  }
}

/** The longest sequence of up to three next words that is a key of `hints`. */
function findWords(reader: TokenReader, first: number, hints: Hints): string | null {
  for (let length = 3; length > 0; length--) {
    let words = reader.peek(first)
    for (let index = 1; index < length; index++) words += ` ${reader.peek(first + index)}`
    if (Object.hasOwn(hints, words)) return words
  }
  return null
}
