/** Tests of unsafe recovery and restore with a command that throws whenever it is executed. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { KvEngine } from '../../engine/engine.ts'
import { must } from '../../lib/assert.ts'
import { encodeCommand } from '../../protocol/commands.ts'
import { EntryKind, encodeEntry } from '../../protocol/entry.ts'
import { encodeRun, encodeStamp } from '../../protocol/runs.ts'
import type { LogPosition } from '../../replica/apply-trace.ts'
import { readArchive } from '../../storage/backup/archive-reader.ts'
import { directoryTarget } from '../../storage/backup/directory-target.ts'
import { readBackup } from '../../storage/backup/read-backup.ts'
import { BackupScheduleFixture, EVERY_MS, FOLDER } from '../../testing/node-sim/backup-schedule-fixture.ts'
import { command } from '../../testing/node-sim/commands.ts'
import { DATA_DIRECTORY, type Machine, SMALL_COLLECTIONS } from '../../testing/node-sim/machine.ts'
import { runOn } from '../../testing/node-sim/restore-helpers.ts'
import { optionsOf, SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { runSql } from '../../testing/node-sim/sql-client.ts'
import { intercept } from '../../testing/patch.ts'
import { ReplayCrash } from './replay.ts'
import { type RestoreResult, restoreInto } from './restore.ts'
import type { SkippedCommand } from './skipped-commands.ts'
import { type UnsafeRecoveryOptions, type UnsafeRecoveryResult, unsafeRecover } from './unsafe-recovery.ts'

const LARGE_MEMTABLE = { memtableBytes: 1 << 26, memtableLogBytes: 1 << 26 }

function injectBug(t: TestContext): void {
  const undo = intercept(
    KvEngine.prototype,
    'executeWrite',
    ({ self, original }, one, session, sequence, isOwn) => {
      const isDuplicate = self.storedReply(session, sequence) !== null
      if (!isDuplicate && one.args[0]?.toString() === 'poison') throw new Error('injected bug')
      return original(one, session, sequence, isOwn)
    },
  )
  t.after(undo)
}

/** One entry with the poison between two increments, then an entry with a third. */
function writePoison(cluster: SmallCluster, between = () => {}): void {
  const { leader } = cluster
  cluster.ask(leader, (node, answer) => {
    for (const key of ['n', 'poison']) node.execute(command('incr', key), optionsOf(leader, node), () => {})
    node.execute(command('incr', 'n'), optionsOf(leader, node), answer)
  })
  between()
  cluster.run(leader, ['incr', 'n'])
}

function recover(machine: Machine, changes: Partial<UnsafeRecoveryOptions>): UnsafeRecoveryResult {
  const options = { folder: DATA_DIRECTORY, collectionShape: SMALL_COLLECTIONS, ...changes }
  const recovered = runOn<UnsafeRecoveryResult>(machine, (seams, done) =>
    unsafeRecover({ ...options, seams, confirm: (_survey, answer) => answer(true) }, done),
  )
  return must(recovered, 'result')
}

function crashOf(replay: () => unknown): LogPosition {
  try {
    replay()
  } catch (error) {
    if (error instanceof ReplayCrash) return error.position
    throw error
  }
  assert.fail('the replay did not crash')
}

function valuesAt(cluster: SmallCluster, machine: Machine): string {
  machine.start()
  cluster.until('the node is ready', () => machine.node?.status().ready === true)
  assert.deepEqual(machine.node?.storage.trace.failures, [])
  return cluster.run(machine, ['mget', 'n', 'poison']).split('\r\n').join(' ')
}

test('R21: recover names the command that throws, then leaves out only it and its resent copy', (t) => {
  const cluster = new SmallCluster({ params: LARGE_MEMTABLE })
  const { leader } = cluster
  const resend = (): unknown =>
    cluster.ask(leader, (node, answer) => {
      const { core, clients } = must(node.group.replica, 'replica')
      const { spec, args } = command('incr', 'poison')
      const header = {
        session: clients.forwarder.session,
        firstSequence: clients.forwarder.nextSequence - 2,
        floor: 0,
      }
      const chunks = [
        encodeStamp(node.engine.stampMs),
        encodeRun(header, [encodeCommand(spec.code, 0, args)]),
      ]
      answer(core.propose(encodeEntry(0, core.term, core.lastIndex + 1, EntryKind.commands, chunks)))
    })
  writePoison(cluster, resend)
  for (const machine of cluster.machines) machine.kill()
  injectBug(t)
  const position = crashOf(() => recover(leader, {}))
  assert.equal(position.command, 2)
  const { skipped } = recover(leader, { skips: [position] })
  assert.deepEqual(
    skipped.map(({ description }) => description),
    ['INCR on "poison"'],
  )
  assert.equal(valuesAt(cluster, leader), '*2 $1 3 $-1 ')
})

test('R21: a skip that is declined or names no command changes nothing', () => {
  const cluster = new SmallCluster({ names: ['n1'], params: LARGE_MEMTABLE })
  const { leader } = cluster
  const first = must(leader.node, 'node').status().lastIndex + 1
  writePoison(cluster)
  runSql(
    cluster,
    leader,
    "CREATE NAMESPACE app; CREATE TABLE t (id INT PRIMARY KEY, s TEXT); INSERT INTO t VALUES (1, 'secret')",
  )
  const last = must(leader.node, 'node').status().lastIndex
  leader.kill()
  for (const [index, at] of [
    [1, 0],
    [first, 4],
    [last + 1, 1],
  ] as const)
    assert.throws(() => recover(leader, { skips: [{ index, command: at }] }), /NO_COMMAND/)
  const shown: SkippedCommand[] = []
  const confirmSkips: UnsafeRecoveryOptions['confirmSkips'] = (commands, answer) => {
    shown.push(...commands)
    answer(false)
  }
  const skips = [first, last].map((index) => ({ index, command: 0 }))
  assert.throws(() => recover(leader, { skips, confirmSkips }), /DECLINED/)
  const text = shown.map(({ description }) => description).join(', ')
  assert.match(text, /^INCR on "n", INCR on "poison", INCR on "n", SQL INSERT on table \d+$/)
  assert.equal(valuesAt(cluster, leader), '*2 $1 3 $1 1 ')
})

test('R21: a skipped commit is described, and leaves neither its changes nor its locks', () => {
  const cluster = new SmallCluster({ names: ['n1'], params: LARGE_MEMTABLE })
  const { leader } = cluster
  runSql(cluster, leader, 'CREATE NAMESPACE app; CREATE TABLE t (id INT PRIMARY KEY)')
  const transaction = 'BEGIN; ALTER TABLE t ADD COLUMN n INT; INSERT INTO t VALUES (1, 1), (2, 2); COMMIT'
  runSql(cluster, leader, transaction)
  const index = must(leader.node, 'node').status().lastIndex
  leader.kill()
  const { skipped } = recover(leader, { skips: [{ index, command: 0 }] })
  assert.equal(skipped[0]?.description, 'SQL COMMIT (schema changes; 2 row(s) of app.t)')
  valuesAt(cluster, leader)
  runSql(cluster, leader, transaction)
  assert.deepEqual(runSql(cluster, leader, 'SELECT n FROM t ORDER BY id'), [[1], [2]])
})

test('R21: restore names the archived command that throws, and leaves it out', (t) => {
  const fixture = new BackupScheduleFixture({ log: true })
  const { cluster } = fixture
  cluster.until('a backup', () => fixture.ids().length > 0)
  const oldest = must(fixture.ids()[0], 'backup')
  writePoison(cluster)
  fixture.pass(EVERY_MS)
  for (const machine of cluster.machines) machine.kill()
  injectBug(t)
  const copy = cluster.machine('copy', [])
  const restore = (skips: LogPosition[]): RestoreResult | null =>
    runOn<RestoreResult>(copy, (seams, done) => {
      const target = directoryTarget({ ...seams, disk: fixture.shared.mount(seams.process), folder: FOLDER })
      readBackup(target, oldest, (error, backup) => {
        assert.ifError(error)
        const entries = readArchive({ target, head: backup.head })
        const nodes = [{ name: copy.name, folder: DATA_DIRECTORY, peerAddress: '' }]
        const options = { untilMs: Number.POSITIVE_INFINITY, collectionShape: SMALL_COLLECTIONS }
        restoreInto({ ...options, backup, entries, nodes, seams, skips }, done)
      })
    })
  const position = crashOf(() => restore([]))
  assert.throws(() => restore([position, { ...position, command: 9 }]), /NO_COMMAND/)
  assert.equal(restore([position])?.skipped[0]?.description, 'INCR on "poison"')
  assert.equal(valuesAt(cluster, copy), '*2 $1 3 $-1 ')
})
