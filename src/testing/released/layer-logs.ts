/**
 * Log fixture of large transactions. A running node does not stay in the states that it passes through: a layer that is
 * staged, committed and half merged, with index entries, topic messages and chunks of the replication log.
 */
import assert from 'node:assert/strict'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { FakeExecutor } from '../frontends/fake-executor.ts'
import { lowerLimits } from '../node-sim/transactions/row-limit.ts'
import { LocalSession, runAll } from '../postgres/local-session.ts'
import { recordCommands, replayTransactions } from './transactions.ts'
import type { RecordedSqlSession } from './write-plans.ts'

const SCHEMA = [
  `CREATE TABLE items (id int PRIMARY KEY, name text UNIQUE, tags text[] DEFAULT '{a}');
    CREATE INDEX ON items USING gin (tags); CREATE TABLE keyless (n int);
    INSERT INTO items VALUES (0, 'kept'); CREATE PUBLICATION everything FOR TABLE items`,
  'CREATE USER TABLE notes (id int PRIMARY KEY)',
  'CREATE TOPIC changes; ALTER TOPIC changes ADD SOURCE items ON UPDATE',
  "SELECT FROM pg_create_logical_replication_slot('reader', 'pgoutput')",
]

const TRANSACTIONS = [
  "INSERT INTO items SELECT n, 'n' || n FROM generate_series(1, 30) n; INSERT INTO keyless VALUES (1), (1)",
  "UPDATE items SET tags = '{b,c}' WHERE id > 9; DELETE FROM items WHERE id BETWEEN 1 AND 5; DELETE FROM keyless",
  'INSERT INTO notes VALUES (1), (2); UPDATE notes SET id = 3 WHERE id = 2',
]

/** Records at this build's cluster version. Only the gateway reads the limits that it lowers. */
export async function playLayers(): Promise<RecordedSqlSession> {
  const session = new LocalSession()
  const commands = recordCommands(session.node.executor)
  for (const sql of SCHEMA) assert.equal(await runAll(session, sql), '', sql)
  const restoreLimits = lowerLimits({ sqlLayerCost: 0, sqlLayerBlockBytes: 60 })
  try {
    for (const sql of TRANSACTIONS) assert.equal(await runAll(session, `BEGIN; ${sql}; COMMIT`), '', sql)
  } finally {
    restoreLimits()
  }
  const merges = commands.filter(({ code }) => code === internalCommands.mergeLayer.code)
  assert.ok(merges.length > TRANSACTIONS.length, 'some merge takes several steps')
  return { commands, ...replayTransactions(new FakeExecutor({ engineLevel: ENGINE_LEVEL }), commands) }
}
