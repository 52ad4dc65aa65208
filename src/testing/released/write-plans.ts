/**
 * SQL write plan fixtures: the exact bytes that a released engine logged, with the results and the state. A later
 * engine must behave identically at that cluster version, and must read these bytes for as long as such logs are
 * replayed.
 */
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import type { SqlEngine } from '../engine/sql-engine.ts'
import { MODEL_TABLE, StatementGenerator } from '../engine/table-model.ts'
import { playOwners } from './owners.ts'
import { digestOf } from './replies.ts'

interface SentCommand {
  readonly code: number
  readonly args: readonly string[]
  /** The timestamp of its log entry. Present from cluster version 7 on. */
  readonly stampMs?: number
}

export interface RecordedSqlSession {
  /** All bytes are encoded as latin1. */
  readonly commands: readonly SentCommand[]
  readonly replies: readonly string[]
  /** Digests of the engine's saved state and all rows, after every DIGEST_EACH commands and at the end. */
  readonly digests: readonly string[]
}

const RANDOM_STATEMENTS = 400
const DIGEST_EACH = 50

/** Covers every default that apply computes, a CHECK, and the types that have their own encodings. */
const DEFAULTS = `CREATE TABLE kinds (
  id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), at TIMESTAMP DEFAULT NOW(), u UUID DEFAULT UUID_V7(),
  l TEXT DEFAULT ULID(), who TEXT DEFAULT CURRENT_USER(), d DOUBLE, n DECIMAL(20, 4) CHECK (n IS NULL OR n > -100),
  j JSON, x BYTES, da DATE, ti TIME, e EMBEDDING(3), s SMALLINT)`

const STATEMENTS = [
  `INSERT INTO kinds (d, n, j, x, da, ti, e, s) VALUES
    (1.5e300, 12345678901234.5678, '{"a": 1.10}', X'00ff', '2024-02-29', '23:59:59.999999', '[0.1, -2, 3e10]', -32768)`,
  'INSERT INTO kinds (d) VALUES (1), (2), (NULL)',
  'INSERT INTO kinds (n) VALUES (-100)',
  "UPDATE kinds SET d = d * 2 + 1, n = n / 3, l = UPPER(l) || 'ß', at = at + INTERVAL '1 month' WHERE d > 1",
  'UPDATE kinds SET s = s - 1',
  "UPDATE kinds SET j = '{\"b\": []}', e = NULL WHERE da < DATE '2025-01-01' OR d IS NULL",
  'DELETE FROM kinds WHERE d = 1; INSERT INTO kinds (d) VALUES (7)',
]

/** Records a new session. The engines may come from another build. */
export function playSql(begin: () => SqlEngine): RecordedSqlSession {
  const sql = begin()
  const table = sql.create(MODEL_TABLE)
  const unique = must(table.columns.at(-1), 'column').id
  sql.replace(table.id, {
    ...table,
    version: table.version + 1,
    indexes: [{ id: 1, name: 't_u', columns: [unique], isUnique: true, state: 'ready', problem: '' }],
  })
  sql.create(DEFAULTS)
  for (const text of STATEMENTS) sql.run(text)
  const maker = new StatementGenerator(new SeededRandom(1))
  for (let i = 0; i < RANDOM_STATEMENTS; i++) sql.run(maker.next().text)
  playOwners(sql)
  const commands = sql.log.map(({ code, args, stampMs }) => ({
    code,
    stampMs,
    args: args.map((arg) => arg.toString('latin1')),
  }))
  return { commands, ...runWritePlans(begin(), commands) }
}

export function runWritePlans(
  sql: SqlEngine,
  commands: RecordedSqlSession['commands'],
): Pick<RecordedSqlSession, 'replies' | 'digests'> {
  const digests: string[] = []
  const replies = commands.map(({ code, args, stampMs }, i) => {
    if (stampMs !== undefined) sql.nowMs = stampMs - 1
    const reply = sql.write(
      code,
      args.map((arg) => Buffer.from(arg, 'latin1')),
    )
    if (i % DIGEST_EACH === DIGEST_EACH - 1 || i === commands.length - 1) digests.push(digestOf(sql))
    return reply
  })
  return { replies, digests }
}
