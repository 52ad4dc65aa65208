/**
 * Fixtures of cluster version 13: foreign keys, commits with schema changes, and lock holders in the stored data
 * directories, backups and logs. Version 14 adds large transactions.
 */

import assert from 'node:assert/strict'
import {
  BULK_LOAD_LEVEL,
  JOB_CAUSE_LEVEL,
  ROUTINES_LEVEL,
  TABLE_HISTORY_LEVEL,
  TEMPORARY_LEVEL,
  TOPICS_LEVEL,
} from '../../engine/history/versions.ts'
import type { DecodedCommand } from '../../protocol/commands.ts'
import { rowsOf, runSql } from '../clients/sql-request.ts'
import type { FakeExecutor } from '../frontends/fake-executor.ts'
import type { LocalSession } from '../postgres/local-session.ts'
import type { ScriptSession } from '../postgres/scripts.ts'
import { WireClient } from '../postgres/wire-client.ts'
import type { NodeEndpoint } from '../processes/node-process.ts'
import { setTableVersions } from '../queries/table-versions.ts'
import { digestOf } from './replies.ts'
import { featureStatements } from './schema-features.ts'
import { topicStatements } from './topics-and-files.ts'
import type { RecordedSqlSession } from './write-plans.ts'

/** The schemas. `early` is in SSTables and the saved state, and `late` only in the log. */
const PARTS = ['early', 'late'] as const
type Part = (typeof PARTS)[number]

const POSTGRES = { dialect: 'postgres' } as const

/** Each text is one transaction. Together they use every new field of a definition, an index build and a rewrite. */
function transactions(part: Part, level: number): readonly string[] {
  const large = [
    `CREATE TABLE ${part}.loaded (n int UNIQUE, note text); ${load(part)};
    UPDATE ${part}.loaded SET n = 10, note = 'changed' WHERE n = 0; DELETE FROM ${part}.loaded WHERE n = 1`,
  ]
  return [
    `CREATE SCHEMA ${part};
    CREATE TYPE ${part}.state AS ENUM ('open', 'paid');
    CREATE TABLE ${part}.customers (id serial PRIMARY KEY, email text UNIQUE, visits text DEFAULT '0');
    CREATE TABLE ${part}.orders (
      id int PRIMARY KEY, state ${part}.state DEFAULT 'open' CHECK (state <> 'paid' OR id > 0),
      customer int REFERENCES ${part}.customers ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED,
      email text REFERENCES ${part}.customers (email) MATCH FULL ON UPDATE CASCADE ON DELETE SET NULL (email));
    INSERT INTO ${part}.orders (id, customer) VALUES (1, 1), (2, 2), (3, 3);
    INSERT INTO ${part}.customers (email) VALUES ('ann'), ('bob'), ('cy');
    UPDATE ${part}.orders o SET email = c.email FROM ${part}.customers c WHERE c.id = o.customer`,
    `CREATE INDEX ON ${part}.orders (email text_pattern_ops, id);
    ALTER TABLE ${part}.orders ADD previous int, ADD FOREIGN KEY (previous) REFERENCES ${part}.orders NOT VALID;
    ALTER TABLE ${part}.customers ALTER visits DROP DEFAULT, ALTER visits TYPE int USING visits::int;
    UPDATE ${part}.customers SET email = 'anne' WHERE id = 1`,
    `DELETE FROM ${part}.customers WHERE id = 3`,
    ...(level >= BULK_LOAD_LEVEL ? large : []),
  ].map((text) => `BEGIN; ${text}; COMMIT`)
}

/** Its input is large enough to make the table private, but it stores only a few rows. */
function load(part: Part): string {
  return `INSERT INTO ${part}.loaded SELECT n % 4 FROM generate_series(0, 20000) n ON CONFLICT DO NOTHING`
}

/** Creates a temporary table, takes a lock of each kind, and never commits. */
function unfinished(level: number): string {
  const temporary = 'CREATE TEMP TABLE held (id serial); INSERT INTO held DEFAULT VALUES; '
  return `${level >= TEMPORARY_LEVEL ? temporary : ''}SELECT pg_advisory_lock(13); COMMIT; BEGIN;
  UPDATE early.customers SET email = 'uncommitted' WHERE id = 2; SELECT FROM early.customers WHERE id = 1 FOR SHARE;
  ${level >= BULK_LOAD_LEVEL ? load('early') : ''}`
}

export async function fillTransactions(node: NodeEndpoint, part: Part, level: number): Promise<void> {
  for (const sql of transactions(part, level)) await runSql(node, sql, POSTGRES)
}

/** Leaves a transaction open, after the part `early`. The caller must close the connection. */
export async function holdLocks(port: number, level: number): Promise<WireClient> {
  const client = await WireClient.open({ host: '127.0.0.1', port }, { user: 'root', database: 'kvorum' })
  await succeed(client, unfinished(level))
  return client
}

/** The results of the queries on this node's local state, keyed by query. */
export async function transactionsOf(
  node: NodeEndpoint,
  level: number,
): Promise<Readonly<Record<string, unknown>>> {
  const found: Record<string, unknown> = {}
  const queries = PARTS.flatMap((part) => [
    `SELECT *, _seq FROM ${part}.customers ORDER BY id`,
    `SELECT *, _seq FROM ${part}.orders WHERE email > '' ORDER BY email`,
    `SELECT oid, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = '${part}.orders'::regclass ORDER BY 1`,
    ...(level >= BULK_LOAD_LEVEL
      ? [`SELECT *, _seq FROM ${part}.loaded`, `SELECT count(*) FROM ${part}.loaded`]
      : []),
  ])
  for (const sql of queries) found[sql] = await rowsOf(node, sql, { ...POSTGRES, isStale: true })
  return found
}

/** The locks of the former process must be gone, and the foreign keys must act. */
export async function useTransactions(node: NodeEndpoint, level: number): Promise<void> {
  assert.deepEqual(await rowsOf(node, 'SELECT pg_try_advisory_lock(13)', POSTGRES), [[true]])
  for (const part of PARTS) {
    await runSql(node, `DELETE FROM ${part}.customers WHERE id = 2`, POSTGRES)
    assert.deepEqual(await rowsOf(node, `SELECT id, email FROM ${part}.orders`, POSTGRES), [[1, 'anne']])
    if (level < BULK_LOAD_LEVEL) continue
    await runSql(node, `INSERT INTO ${part}.loaded VALUES (0), (10) ON CONFLICT DO NOTHING`, POSTGRES)
    assert.deepEqual((await rowsOf(node, `SELECT n FROM ${part}.loaded`, POSTGRES)).flat(), [10, 2, 3, 0])
  }
}

/** Records the log of a new node, which may come from another build. `open` connects to it, or to a new one. */
export async function playTransactions(
  open: (other?: LocalSession) => LocalSession,
  level: number,
): Promise<RecordedSqlSession> {
  const session = open()
  const commands = recordCommands(session.node.executor)
  for (const sql of transactions('early', level)) await succeed(session, sql)
  if (level >= TOPICS_LEVEL) for (const sql of topicStatements('early')) await succeed(session, sql)
  if (level >= ROUTINES_LEVEL)
    for (const sql of featureStatements('early', level)) await succeed(session, sql)
  if (level >= JOB_CAUSE_LEVEL) {
    await succeed(
      session,
      'CREATE USER TABLE owned (id int PRIMARY KEY, n int); INSERT INTO owned VALUES (1)',
    )
    assert.ok('error' in (await session.query('ALTER TABLE owned ALTER n SET NOT NULL')))
  }
  // The rows that follow use all three bytes of their version.
  if (level >= TABLE_HISTORY_LEVEL) await setTableVersions(session.node, 0x010203)
  await succeed(
    session,
    `BEGIN ISOLATION LEVEL SERIALIZABLE; TABLE early.orders; NOTIFY news, 'text';
    UPDATE early.orders SET state = 'paid' WHERE id = 1; COMMIT`,
  )
  await succeed(open(session), unfinished(level))
  assert.ok('error' in (await session.query('BEGIN; LOCK early.customers NOWAIT')))
  await succeed(session, 'ROLLBACK')
  assert.ok('error' in (await session.query('INSERT INTO early.orders (id, customer) VALUES (4, 4)')))
  return { commands, ...replayTransactions(open().node.executor, commands) }
}

/** Returns a list that grows by each write of the executor. */
export function recordCommands({ engine }: FakeExecutor): RecordedSqlSession['commands'] {
  const commands: RecordedSqlSession['commands'][number][] = []
  const execute = engine.executeWrite.bind(engine)
  engine.executeWrite = (command, ...rest) => {
    const args = command.args.map((arg) => arg.toString('latin1'))
    commands.push({ code: command.code, args, stampMs: engine.stampMs })
    return execute(command, ...rest)
  }
  return commands
}

/** The engine loads its saved state after each command, so the digests cover writing and reading the lock table. */
export function replayTransactions(
  executor: FakeExecutor,
  commands: RecordedSqlSession['commands'],
): Pick<RecordedSqlSession, 'replies' | 'digests'> {
  const { engine } = executor
  const digests: string[] = []
  const replies = commands.map(({ code, args, stampMs = 0 }, at) => {
    const command: DecodedCommand = { code, database: 0, args: args.map((arg) => Buffer.from(arg, 'latin1')) }
    engine.beginEntry(stampMs)
    const reply = engine.executeWrite(command, 1, at + 1)
    engine.load(engine.save())
    digests.push(digestOf(executor))
    return reply.toString('latin1')
  })
  return { replies, digests }
}

async function succeed(session: ScriptSession, sql: string): Promise<void> {
  const answer = await session.query(sql)
  assert.ok(!('error' in answer), `${sql}: ${JSON.stringify(answer)}`)
}
