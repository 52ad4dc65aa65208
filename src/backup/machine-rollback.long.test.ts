/** Tests of a machine that is rolled back to an earlier state while its backup destination has later log. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../lib/assert.ts'
import { type RestoreResult, restoreInto } from '../node/restore/restore.ts'
import { parseArchiveSegmentName } from '../storage/backup/archive-format.ts'
import { readArchive } from '../storage/backup/archive-reader.ts'
import { directoryTarget } from '../storage/backup/directory-target.ts'
import { compareIds, idOfBackup, parseBackupId } from '../storage/backup/names.ts'
import { readBackup } from '../storage/backup/read-backup.ts'
import { DATA_DIRECTORY, type Machine, SMALL_COLLECTIONS } from '../testing/node-sim/machine.ts'
import { runOn } from '../testing/node-sim/restore-helpers.ts'
import { SmallCluster } from '../testing/node-sim/small-cluster.ts'
import { SimDisk } from '../testing/sim/disk.ts'
import type { SimSeams } from '../testing/sim/node.ts'

const FOLDER = '/backups'
const EVERY_MS = 10_000

test('a restore runs nothing of the history that ended, though terms and entries have the same numbers', () => {
  let shared: SimDisk | null = null
  const destinationOf = ({ process, clock, random }: SimSeams): ReturnType<typeof directoryTarget> => {
    shared ??= new SimDisk(process.world, 'shared')
    return directoryTarget({ disk: shared.mount(process), folder: FOLDER, clock, random })
  }
  const cluster = new SmallCluster({
    names: ['n1'],
    backups: (seams) => {
      const target = destinationOf(seams)
      const open = (done: (error: null, destination: typeof target) => void): void =>
        seams.process.defer(() => done(null, target))
      return { destination: FOLDER, folder: null, open, everyMs: EVERY_MS, keep: 9, log: true }
    },
  })
  const names = (): string[] =>
    must(shared, 'place')
      .folders.paths()
      .map((path) => path.slice(FOLDER.length + 1))
  const newest = (): string =>
    must(
      names()
        .flatMap((name) => idOfBackup(name) ?? [])
        .toSorted(compareIds)
        .at(-1),
      'id',
    )
  const archived = (): number => Math.max(...names().map((name) => parseArchiveSegmentName(name)?.last ?? 0))
  const write = (machine: Machine, text: string, count: number): void => {
    for (let i = 0; i < count; i++) cluster.run(machine, ['set', `${text} ${i}`, text])
  }

  const before = must(cluster.machines[0], 'machine')
  write(before, 'common', 10)
  cluster.pass(EVERY_MS / 2)
  before.kill()
  const { disk } = before.sim
  const files = disk.folders.paths().map((path) => [path, must(disk.peek(path), path)] as const)
  cluster.startAll()
  write(before, 'old', 200)
  cluster.pass(2 * EVERY_MS)
  const { term } = must(before.node, 'node').status()
  before.kill()

  const machine = cluster.machine('n1', ['n1'])
  for (const [path, bytes] of files) machine.sim.disk.store(path, bytes)
  cluster.machines.splice(0, 1, machine)
  const first = newest()
  cluster.startAll()
  write(machine, 'new', 10)
  cluster.until('another backup', () => newest() !== first)
  cluster.pass(EVERY_MS)
  const { index = 0 } = parseBackupId(newest()) ?? {}
  assert.equal(must(machine.node, 'node').status().term, term)
  assert.ok(index + 100 < archived(), 'the old log goes on behind the new backup')

  const copy = cluster.machine('copy', [])
  const restored = runOn<RestoreResult>(copy, (seams, done) => {
    const target = destinationOf(seams)
    readBackup(target, newest(), (error, backup) => {
      if (error !== null) return done(error, undefined)
      const entries = readArchive({ target, head: backup.head })
      const nodes = [{ name: copy.name, folder: DATA_DIRECTORY, peerAddress: '' }]
      const untilMs = Number.POSITIVE_INFINITY
      restoreInto({ backup, entries, untilMs, nodes, seams, collectionShape: SMALL_COLLECTIONS }, done)
    })
  })
  assert.equal(must(restored, 'answer').index, index)
  assert.equal(must(restored, 'answer').keys, 20)
})
