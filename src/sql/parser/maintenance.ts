/** Grammar of CHECK and REINDEX, and of KalamDB's BACKUP DATABASE and CLUSTER statements. */

import type { ClusterAction } from './cluster-syntax.ts'
import { INTEGER, TEXT } from './lexer.ts'
import type { StatementSyntax } from './syntax.ts'
import type { TokenReader } from './token-reader.ts'
import { PG_KALAM } from './unsupported.ts'

/** Unsupported CLUSTER statements, each with a hint. */
const REFUSED: ReadonlyMap<string, string> = new Map([
  ['join', 'start the new node, then run kvorum node add'],
  ['leave', 'run kvorum node remove'],
  ['flush', 'use CLUSTER SNAPSHOT'],
])

/** To the lexer, --UPTO begins a comment. */
const UPTO_COMMENT = /^\s*--upto[ \t=]+(\d{1,15})[ \t;]*(?:[\r\n]|$)/i

/** Returns null for any other statement. */
export function parseMaintenance(reader: TokenReader): StatementSyntax | null {
  const { at } = reader
  if (reader.takeAll('backup database')) return parseBackup(reader, at)
  for (const target of reader.dialect === 'postgres' ? (['index', 'table'] as const) : []) {
    if (!reader.takeAll(`reindex ${target}`)) continue
    const concurrency = reader.take('concurrently') && { isConcurrent: true }
    return { kind: 'reindex', target, name: reader.qualified(), ...concurrency, at }
  }
  if (reader.takeAll('check database')) return { kind: 'check', table: null, at }
  if (reader.takeAll('check table')) return { kind: 'check', table: reader.qualified(), at }
  if (
    reader.takeAll('create extension pg_kalam') ||
    reader.takeAll('create extension if not exists pg_kalam')
  )
    reader.unsupported('the extension pg_kalam', PG_KALAM, at)
  // In `postgres`, CLUSTER snapshot is PostgreSQL's statement about a table of that name.
  if (reader.dialect !== 'classic' || !reader.take('cluster')) return null
  if (['list', 'ls', 'status'].some((word) => reader.take(word))) {
    const what = reader.take('groups') ? 'cluster groups' : 'cluster nodes'
    return { kind: 'show', what, table: null, namespace: '', at }
  }
  const hint = REFUSED.get(reader.word)
  if (hint !== undefined) reader.unsupported(`CLUSTER ${reader.word.toUpperCase()}`, hint, at)
  const action = parseClusterAction(reader)
  if (action !== null) return { kind: 'cluster', action, at }
  reader.moveTo(at)
  return null
}

function parseBackup(reader: TokenReader, at: number): StatementSyntax {
  if (!reader.is('to') && reader.peek() === 'to')
    reader.unsupported('BACKUP DATABASE of one namespace', 'omit the name to back up all data', at)
  reader.expect('to')
  return { kind: 'backup database', path: reader.quoted('a directory in single quotes'), at }
}

function parseClusterAction(reader: TokenReader): ClusterAction | null {
  for (const name of ['snapshot', 'stepdown', 'rebalance', 'clear'] as const)
    if (reader.take(name)) return { name }
  if (takePair(reader, 'step', 'down')) return { name: 'stepdown' }
  if (takePair(reader, 'trigger', 'election')) return { name: 'trigger-election' }
  if (takePair(reader, 'transfer', 'leader')) return { name: 'transfer-leader', node: parseNode(reader) }
  return reader.take('purge') ? { name: 'purge', upto: parseUpto(reader) } : null
}

/** The two words may be joined by a hyphen. */
function takePair(reader: TokenReader, first: string, second: string): boolean {
  return reader.takeAll(`${first} ${second}`) || reader.takeAll(`${first} - ${second}`)
}

function parseNode(reader: TokenReader): number | string {
  if (reader.kind === INTEGER) return reader.integer()
  return reader.kind === TEXT ? reader.quoted() : reader.name('a node id or name').text
}

/** Called after PURGE. */
function parseUpto(reader: TokenReader): number {
  const { text, ends } = reader.tokens
  const comment = UPTO_COMMENT.exec(text.slice(ends[reader.at - 1]))
  if (comment !== null) return Number(comment[1])
  reader.take('upto')
  return reader.integer('a log index')
}
