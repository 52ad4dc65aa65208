/** Tests of the migrations of a state that was restored before the upgrade. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MapStore } from '../../testing/storage/map-store.ts'
import { KvEngine } from '../engine.ts'
import { REPLICATION_LEVEL, TRANSACTION_IDS_LEVEL } from './versions.ts'

function engineAt(level: number): KvEngine {
  const engine = new KvEngine(new MapStore())
  engine.raiseLevel(level)
  return engine
}

test('D5: a restored cluster that gets its replication log with an upgrade skips the LSNs of its source', () => {
  const [restored, plain] = [engineAt(REPLICATION_LEVEL - 1), engineAt(REPLICATION_LEVEL - 1)]
  const nowMs = Date.now()
  const floor = restored.tables.seqAt(nowMs)
  restored.beginAfterRestore(nowMs, nowMs)
  for (const engine of [restored, plain]) engine.raiseLevel(REPLICATION_LEVEL)
  assert.ok(restored.replication.end >= floor)
  assert.ok(plain.replication.end < 2 ** 40)
})

test('D21: ids skip ahead at the upgrade of a cluster that was restored before it had any', () => {
  const engine = engineAt(TRANSACTION_IDS_LEVEL - 1)
  const nowMs = Date.now()
  const issuedBefore = engine.tables.seqAt(nowMs)
  engine.beginAfterRestore(nowMs, nowMs)
  const restarted = new KvEngine(new MapStore())
  restarted.load(engine.save())
  for (const each of [engine, restarted]) each.raiseLevel(TRANSACTION_IDS_LEVEL)
  assert.ok(engine.tables.nextTransactionId > issuedBefore)
  assert.equal(restarted.tables.nextTransactionId, engine.tables.nextTransactionId)
})
