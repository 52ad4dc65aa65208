/**
 * Disaster recovery scenario, using the commands of docs/operations/disaster-recovery.md. One cluster recovers from
 * three disasters in a row: the permanent loss of a majority, the accidental deletion of keys and tables, and total
 * loss followed by point-in-time recovery to a time between two backups.
 */
import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { backupName, compareIds, idOfBackup, parseBackupId } from '../../storage/backup/names.ts'
import { httpRequest } from '../clients/http-client.ts'
import { rowsOf, runSql } from '../clients/sql-request.ts'
import { NO_REFUSALS, SMALL_STORAGE, type TestCluster, withCluster } from '../processes/cluster.ts'
import { runKvorumOrThrow, urlOf } from '../processes/kvorum.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { withTemporaryFolder } from '../processes/temporary-folder.ts'
import { throttled } from '../processes/throttle.ts'
import { pause, until } from '../processes/wait.ts'
import { assertPlainKeys, plainKeys } from './backup-contents.ts'
import { RestoreDrill } from './backup-drill.ts'
import { Ledger } from './backup-ledger.ts'
import { BACKUP, JOIN, pointInTimeRecovery } from './backup-steps.ts'

export interface DisasterOptions {
  readonly writers: number
  /** The interval between the leader's scheduled backups, in seconds. */
  readonly everySeconds: number
}

/** Rounds that each writer completes before an incident. */
const ROUNDS = 3
/** The precision of a recovery point: the clocks and the log agree within this margin. */
const PRECISION_MS = 250
/** This database is empty until the last disaster. */
const NEXT_DATABASE = 4

export function disasters(options: DisasterOptions): Promise<DisasterOptions> {
  return withTemporaryFolder('place', async (destination) => {
    const backups = {
      'backup-to': destination,
      'backup-every': `${options.everySeconds}s`,
      'backup-log': 'true',
    }
    return withCluster({ flags: { ...SMALL_STORAGE, ...NO_REFUSALS, ...backups } }, async (cluster) => {
      const drill = await RestoreDrill.open(cluster, options.writers, destination)
      await majorityLost(drill)
      await accidentalDeletion(drill)
      await recoverToPointInTime(drill, options.writers)
      return options
    })
  })
}

/** Two of three nodes are lost, one with its disk. The survivor's applied data is kept, and the other stays out. */
async function majorityLost(drill: RestoreDrill): Promise<void> {
  const { cluster, ledger } = drill
  const survivor = cluster.others(await cluster.leader())[0] as NodeProcess
  const [former, gone] = cluster.others(survivor) as [NodeProcess, NodeProcess]
  await ledger.waitForRounds(ROUNDS)
  await Promise.all([former.kill(), gone.kill()])
  const applied = await ledger.appliedBy(survivor)
  await survivor.kill()
  await ledger.stop()
  await rm(gone.options.data, { recursive: true })
  await runKvorumOrThrow('recover', '--data', survivor.options.data, '--yes')

  cluster.nodes.splice(0, cluster.nodes.length, survivor)
  drill.restored = survivor
  await survivor.restart()
  const holds = (rounds: readonly number[], name: string): void => {
    const isWhole = rounds.every((round, id) => round >= (applied[id] as number))
    assert.ok(isWhole, `${name} holds ${rounds}, and the survivor had applied ${applied}`)
  }
  await drill.compare(holds)
  await drill.run(JOIN)
  await staysOut(cluster, former)
  await drill.compare(holds)
}

/** A former member that restarts with its old directory and flags cannot talk to the new cluster. */
async function staysOut(cluster: TestCluster, former: NodeProcess): Promise<void> {
  former.start()
  try {
    await until(`${former.name} to be refused`, () =>
      /refused by the peer: different cluster/.test(former.output),
    )
    assert.equal(await former.isReady(), false)
    for (const { name, peers } of await Promise.all(cluster.running.map((node) => node.status())))
      assert.equal(peers.length, cluster.nodes.length, `${name} knows ${JSON.stringify(peers)}`)
  } finally {
    await former.kill()
  }
}

/**
 * After FLUSHALL, a dropped table and deleted rows, a restore brings back everything without overwriting newer data.
 * Newer backups lack the deleted data.
 */
async function accidentalDeletion(drill: RestoreDrill): Promise<void> {
  const { cluster } = drill
  const node = cluster.node(0)
  await drill.run(BACKUP)
  const rounds = await drill.ledger.read(node)
  const before = new Map(await plainKeys(node))
  before.delete('0 table:string')
  await node.command('FLUSHALL')
  await runSql(
    node,
    "DROP TABLE shop.log; DELETE FROM shop.pairs; INSERT INTO shop.pairs VALUES (1, 'x', 100)",
  )
  await node.command('SET', 'table:string', 'newer')
  await node.command('SET', 'new', 'key')
  await runKvorumOrThrow('-u', urlOf(node), 'restore', drill.file, '--missing')

  for (const [name, value] of [
    ['table:string', 'newer'],
    ['new', 'key'],
  ] as const) {
    const reply = await node.command('GETDEL', name)
    assert.equal(reply.kind === 'bulk' && reply.bytes.toString(), value)
  }
  assertPlainKeys(await plainKeys(node), before)
  assert.deepEqual(await drill.ledger.read(node), rounds)
  const pairs = await rowsOf(node, 'SELECT a, "order", v FROM shop.pairs ORDER BY a, "order"')
  assert.deepEqual(pairs, [
    [1, 'x', 100],
    [1, 'y', 2],
    [2, 'x', 3],
  ])
  assert.equal((await rowsOf(node, 'SELECT * FROM shop.log')).length, 3)
  await drill.remember(node)
}

/** Everything is lost except the backup destination, to which the leader has written backups and the log. */
async function recoverToPointInTime(drill: RestoreDrill, writers: number): Promise<void> {
  const { cluster, destination } = drill
  const ledger = await Ledger.start([...cluster.running], NEXT_DATABASE, writers)
  drill.ledger = ledger
  // The destination also holds backups of the former cluster, so one must be named explicitly.
  const file = await throttled(() => waitForBackupSince(destination, Date.now()))
  await ledger.waitForRounds(ROUNDS)
  const least = ledger.acknowledged
  await pause(PRECISION_MS)
  const timestamp = new Date()
  await pause(PRECISION_MS)
  const most = ledger.begun
  await throttled(() => waitForBackupSince(destination, timestamp.getTime()))
  await until('the log to be archived', async () => {
    const times = await Promise.all(cluster.running.map(archivedSeconds))
    return Math.max(...times) * 1_000 > timestamp.getTime()
  })
  await drill.run(pointInTimeRecovery(timestamp, file))
  await drill.compare((rounds, name) => {
    const isThen = rounds.every(
      (round, id) => round >= (least[id] as number) && round <= (most[id] as number),
    )
    assert.ok(isThen, `${name} holds ${rounds}, wanted between ${least} and ${most}`)
  })
}

/** The time before which all writes are archived, or 0 if this node has archived nothing. */
async function archivedSeconds({ options }: NodeProcess): Promise<number> {
  const { text } = await httpRequest(options.httpPort, '/metrics')
  return Number(/^kvorum_backup_log_timestamp_seconds (\S+)$/m.exec(text)?.[1] ?? 0)
}

/** Waits for a backup taken after `ms` and returns its path. Backup ids have a resolution of one second. */
function waitForBackupSince(destination: string, ms: number): Promise<string> {
  return until(`a backup since ${new Date(ms).toISOString()}`, () => {
    const ids = readdirSync(destination).flatMap((name) => idOfBackup(name) ?? [])
    const newest = ids.sort(compareIds).at(-1) ?? ''
    return (parseBackupId(newest)?.timeMs ?? 0) > ms && join(destination, backupName(newest))
  })
}
