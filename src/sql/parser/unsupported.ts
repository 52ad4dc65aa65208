/** Unsupported statements that the parser recognizes, each with a hint about what to use instead. */

import type { StatementSyntax } from './syntax.ts'
import type { TokenReader } from './token-reader.ts'

type Hints = Readonly<Record<string, string>>

const ACCOUNTS = 'users have roles: CREATE USER, ALTER USER … SET ROLE; ACL SETUSER gives rights to keys'
const VIEWS = 'run its SELECT itself'
const CODE = 'the program that sends the statements can do it'
const TOPICS = 'publish and subscribe on channels, as Redis clients do'
const PLANS = 'plans are kept by themselves; parameters are $1, $2 …'
const SAVEPOINTS = 'a transaction is done whole or not at all'
const HOUSEKEEPING = 'the store does it by itself'
const BACKUPS = 'kvorum backup takes them, and kvorum restore makes a cluster of one'
const CURSORS = 'answers are sent as their rows are found'
const LISTS = 'a CHECK can hold a column to a list of values'

/** Unsupported object types for CREATE, ALTER and DROP. */
const OBJECTS: Hints = {
  role: ACCOUNTS,
  group: ACCOUNTS,
  owned: ACCOUNTS,
  policy: ACCOUNTS,
  'default privileges': ACCOUNTS,
  view: VIEWS,
  'recursive view': VIEWS,
  'materialized view': VIEWS,
  function: CODE,
  procedure: CODE,
  routine: CODE,
  aggregate: CODE,
  trigger: CODE,
  'event trigger': CODE,
  'constraint trigger': CODE,
  rule: CODE,
  topic: TOPICS,
  type: LISTS,
  domain: LISTS,
  sequence: 'DEFAULT SNOWFLAKE_ID() gives rising numbers',
  statistics: HOUSEKEEPING,
  database: 'namespaces hold tables: CREATE NAMESPACE',
  tablespace: 'storages hold the files of tables: CREATE STORAGE',
  temp: 'CREATE TABLE, and DROP TABLE when it is not needed any more',
  temporary: 'CREATE TABLE, and DROP TABLE when it is not needed any more',
  local: '',
  global: '',
  unlogged: 'every table is in the log',
  'access method': '',
  cast: '',
  collation: 'texts are in the order of their bytes',
  conversion: '',
  extension: '',
  foreign: '',
  language: '',
  large: '',
  operator: '',
  publication: '',
  server: '',
  subscription: '',
  system: '',
  'text search': '',
  transform: '',
}
/** Other statements, by their first words. */
const STATEMENTS: Hints = {
  'export user data': ACCOUNTS,
  'show export': ACCOUNTS,
  reassign: ACCOUNTS,
  grant: ACCOUNTS,
  revoke: ACCOUNTS,
  'set role': ACCOUNTS,
  'set session authorization': ACCOUNTS,
  'reset session authorization': ACCOUNTS,
  refresh: VIEWS,
  call: CODE,
  do: CODE,
  'clear topic': TOPICS,
  'show consumer': TOPICS,
  'reset consumer group': TOPICS,
  consume: TOPICS,
  ack: TOPICS,
  listen: TOPICS,
  notify: TOPICS,
  unlisten: TOPICS,
  'backup database': BACKUPS,
  'restore database': BACKUPS,
  prepare: PLANS,
  execute: PLANS,
  deallocate: PLANS,
  discard: '',
  savepoint: SAVEPOINTS,
  release: SAVEPOINTS,
  'rollback to': SAVEPOINTS,
  'rollback transaction to': SAVEPOINTS,
  'rollback work to': SAVEPOINTS,
  'prepare transaction': SAVEPOINTS,
  'commit prepared': SAVEPOINTS,
  'rollback prepared': SAVEPOINTS,
  'set constraints': 'constraints hold at the end of each statement',
  lock: 'a transaction is checked when it commits',
  analyze: HOUSEKEEPING,
  analyse: HOUSEKEEPING,
  vacuum: HOUSEKEEPING,
  reindex: HOUSEKEEPING,
  checkpoint: HOUSEKEEPING,
  cluster: 'kvorum node changes the cluster, and system.cluster shows it',
  declare: CURSORS,
  fetch: CURSORS,
  move: CURSORS,
  close: CURSORS,
  merge: 'INSERT … ON CONFLICT DO UPDATE',
  copy: 'INSERT with many rows; STORAGE FLUSH TABLE writes Parquet',
  comment: '',
  'security label': '',
  load: '',
  import: '',
}

/** Recognizes an unsupported statement by its first words, and skips the rest. Returns null for others. */
export function parseUnsupported(reader: TokenReader): StatementSyntax | null {
  const { at, word } = reader
  const keyword = word === 'create' || word === 'alter' || word === 'drop' ? word : ''
  const first = keyword === '' ? 0 : reader.peek() === 'or' ? 3 : 1
  const hints = keyword === '' ? STATEMENTS : OBJECTS
  const found = findWords(reader, first, hints)
  if (found === null) return null
  while (!reader.isEnd()) reader.advance()
  return {
    kind: 'unsupported',
    what: `${keyword} ${found}`.trim().toUpperCase(),
    hint: hints[found] ?? '',
    at,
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
