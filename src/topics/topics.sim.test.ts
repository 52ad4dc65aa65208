/** Topics on the real store (Q20): replicas stay identical through restarts, Raft snapshots and restores. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeMessage } from '../engine/topics/messages.ts'
import { messageRange } from '../engine/topics/topic-keys.ts'
import { must } from '../lib/assert.ts'
import type { Row } from '../storage/lsm/types.ts'
import { InMemoryBackup } from '../testing/node-sim/in-memory-backup.ts'
import type { Machine } from '../testing/node-sim/machine.ts'
import { restoreOn } from '../testing/node-sim/restore-helpers.ts'
import { SmallCluster } from '../testing/node-sim/small-cluster.ts'
import { orThrow } from '../testing/or-throw.ts'
import { SimSqlConnection } from '../testing/postgres/sim-connection.ts'

const PARTITIONS = [0, 1, 2]

function run(cluster: SmallCluster, machine: Machine, text: string, input = ''): void {
  assert.doesNotMatch(new SimSqlConnection(cluster, machine).run(text, input), /^(ERROR|FATAL)/, text)
}

function copyRows(cluster: SmallCluster, first: number, count: number): void {
  const lines = Array.from({ length: count }, (_, at) => `${first + at}\t${'x'.repeat(200)}\n`)
  run(cluster, cluster.leader, 'COPY t FROM STDIN', lines.join(''))
}

/** The stored messages of each partition, after the node has caught up. */
function messagesOn(cluster: SmallCluster, machine: Machine): (readonly Row[])[] {
  run(cluster, machine, 'SELECT count(*) FROM t')
  const { oid } = must(machine.node?.engine.tables.definitions.topic('default', 'feed') ?? null, 'topic')
  return PARTITIONS.map((partition) => {
    const { from, to } = messageRange(oid, partition, 0, Number.MAX_SAFE_INTEGER)
    return cluster.ask<readonly Row[]>(machine, ({ storage }, answer) =>
      storage.store.fetchRange(from, to, 10_000, orThrow(answer)),
    )
  })
}

function keysOf(partitions: readonly (readonly Row[])[]): number[] {
  return partitions.flatMap((rows) => rows.map((row) => Number(decodeMessage(row).key))).sort((a, b) => a - b)
}

function numbers(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, at) => first + at)
}

test('Q20: messages survive a power loss, a Raft snapshot, FLUSHALL and a restore, and then expire', () => {
  const params = { memtableBytes: 16 * 1024, cacheBytes: 64 * 1024, trailingLogBytes: 1024 }
  const cluster = new SmallCluster({ params })
  const setUp = `CREATE TABLE t (id int PRIMARY KEY, v text); CREATE TOPIC feed PARTITIONS ${PARTITIONS.length};
    ALTER TOPIC feed ADD SOURCE t ON INSERT`
  run(cluster, cluster.leader, setUp)
  copyRows(cluster, 0, 100)
  cluster.follower.crash()
  run(cluster, cluster.leader, 'CLEAR TOPIC feed')
  for (let first = 100; first < 400; first += 50) copyRows(cluster, first, 50)
  cluster.run(cluster.leader, ['flushall'])
  const expected = messagesOn(cluster, cluster.leader)
  assert.deepEqual(keysOf(expected), numbers(100, 300))
  for (const machine of cluster.machines) if (machine.node !== null) machine.crash()
  cluster.startAll()
  for (const machine of cluster.machines) assert.deepEqual(messagesOn(cluster, machine), expected)

  const backup = new InMemoryBackup(cluster, cluster.leader)
  const before = ([machine]: readonly Machine[]) => restoreOn(must(machine, 'machine'), backup)
  const restored = new SmallCluster({ names: ['new'], before, seed: 1 })
  copyRows(restored, 400, 10)
  assert.deepEqual(keysOf(messagesOn(restored, restored.leader)), numbers(100, 310))

  run(cluster, cluster.leader, 'ALTER TOPIC feed SET RETENTION WITH (retention_seconds = 1)')
  cluster.pass(7_000)
  for (const machine of cluster.machines) assert.deepEqual(keysOf(messagesOn(cluster, machine)), [])
})
