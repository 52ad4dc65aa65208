/** Tests of the log archiver: where it resumes, gaps, divergent histories, and how much log it retains. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../lib/assert.ts'
import { errorCode } from '../lib/coded-error.ts'
import { type Entry, entryChecksum } from '../protocol/entry.ts'
import { limits } from '../protocol/limits.ts'
import { encodeStamp } from '../protocol/runs.ts'
import type { ArchiveSummary } from '../storage/backup/archive-format.ts'
import { readArchive } from '../storage/backup/archive-reader.ts'
import { type ArchiveSegment, listArchiveSegments, readSummary } from '../storage/backup/archive-segments.ts'
import type { Callback } from '../storage/disk.ts'
import { hardState, LogFixture, textEntry } from '../testing/storage/log-fixture.ts'
import { MemoryTarget } from '../testing/storage/memory-target.ts'
import { type ArchiveOutcome, LogArchiver } from './log-archiver.ts'
import type { OwnBackup } from './own-backups.ts'

const CLUSTER = 'c0ffee00c0ffee00c0ffee00c0ffee00'

/** Entries as a leader stamps them; `text` tells histories apart. */
function entries(term: number, first: number, last: number, text = 'a'): Entry[] {
  return Array.from({ length: last - first + 1 }, (_, at) =>
    textEntry(term, first + at, Buffer.concat([encodeStamp(1_000 + first + at), Buffer.from(text)])),
  )
}

type ReplayedHead = Parameters<typeof readArchive>[0]['head']

class Fixture {
  readonly log = new LogFixture()
  readonly target = new MemoryTarget((fn) => this.log.world.schedule(1, 'place', fn))
  archiver: LogArchiver
  applied = 0
  /** More is applied whenever something is archived. */
  isBusy = false
  /** Overrides what the log reports. */
  waitingBytes: number | null = null

  constructor() {
    this.log.open()
    this.archiver = this.newLeader()
  }

  newLeader(): LogArchiver {
    this.archiver = new LogArchiver({
      clusterId: CLUSTER,
      group: 1,
      log: {
        group: (id) => this.log.log.group(id),
        bytesSince: (group, index) => this.waitingBytes ?? this.log.log.bytesSince(group, index),
        engineLevel: 1,
      },
      appliedIndex: () => this.applied,
      toWall: (logMs) => {
        if (this.isBusy) this.applied = this.log.group.lastIndex()
        return logMs
      },
      wallMs: () => 5_000,
    })
    return this.archiver
  }

  /** What is applied is committed. */
  append(list: readonly Entry[]): void {
    this.applied = must(list.at(-1), 'entry').index
    this.log.append(list, hardState(must(list.at(-1), 'entry').term, this.applied))
  }

  wait<T>(run: (done: Callback<T>) => void): T {
    return this.log.world.wait(run)
  }

  /** With backups at these indices, the newest last. */
  archive(...indices: readonly number[]): ArchiveOutcome {
    const backups: OwnBackup[] = indices.map((index) => ({ id: String(index), index, logMs: 0, wallMs: 0 }))
    return this.wait((done) => this.archiver.archive(this.target, backups, done))
  }

  pieces(): string[] {
    const found = this.wait<readonly ArchiveSegment[]>((done) =>
      listArchiveSegments(this.target, CLUSTER, done),
    )
    return found.map(({ first, last }) => `${first}-${last}`)
  }

  /** The header of a backup of this log at `index`. */
  headAt(index: number): ReplayedHead {
    const [entry] = this.wait<readonly Entry[]>((done) => this.log.group.read(index, index + 1, 1, done))
    const { term } = must(entry, 'entry')
    return { clusterId: CLUSTER, index, term, lastChecksum: entryChecksum(must(entry, 'entry')) }
  }

  /** The texts of what a restore from such a backup replays. */
  replayed(head: ReplayedHead): string {
    const source = readArchive({ target: this.target, head })
    let text = ''
    for (;;) {
      const some = this.wait<readonly Entry[]>((done) => source.next(done))
      if (some.length === 0) return text
      text += some.map(({ frame }) => String.fromCharCode(frame[40] as number)).join('')
    }
  }
}

test('begins behind the oldest backup that the log still reaches, and goes on where it ended', () => {
  const fixture = new Fixture()
  fixture.append(entries(1, 1, 10))
  assert.equal(fixture.archive(3, 8), 'archived')
  assert.deepEqual(fixture.pieces(), ['3-10'])
  fixture.append(entries(1, 11, 14))
  assert.equal(fixture.archive(3, 8), 'archived')
  fixture.append(entries(2, 15, 20))
  fixture.newLeader()
  assert.equal(fixture.archive(3, 8), 'archived')
  assert.deepEqual(fixture.pieces(), ['3-20'], 'small pieces become one')
  assert.equal(fixture.archiver.untilMs, 5_000)
  assert.equal(fixture.replayed(fixture.headAt(3)), 'a'.repeat(17))
  const [piece] = fixture.wait<readonly ArchiveSegment[]>((done) =>
    listArchiveSegments(fixture.target, CLUSTER, done),
  )
  const { fromMs, toMs } = fixture.wait<ArchiveSummary>((done) =>
    readSummary(fixture.target, must(piece, 'piece'), done),
  )
  assert.deepEqual([fromMs, toMs], [1_003, 1_020])
})

test('a piece that is large enough stays as it is, and so does one whose log is gone', () => {
  const fixture = new Fixture()
  fixture.append(entries(1, 1, 10))
  fixture.archive(3)
  fixture.append(entries(1, 11, 16, 'a'.repeat(200_000)))
  fixture.archive(3)
  fixture.append(entries(1, 17, 20))
  fixture.archive(3)
  assert.deepEqual(fixture.pieces(), ['3-16', '16-20'])
  fixture.log.settle()
  fixture.log.group.compact(18)
  fixture.append(entries(1, 21, 22))
  fixture.archive(3)
  assert.deepEqual(fixture.pieces(), ['3-16', '16-20', '20-22'])
})

test('log that goes while it is being archived is no failure: the next call goes on with what is left', () => {
  const fixture = new Fixture()
  fixture.append(entries(1, 1, 10))
  fixture.log.settle()
  const write = fixture.target.write.bind(fixture.target)
  fixture.target.write = (name, done) => {
    fixture.log.group.compact(8)
    write(name, done)
  }
  assert.equal(fixture.archive(2, 9), 'unknown')
  assert.equal(fixture.archive(2, 9), 'archived')
  assert.deepEqual(fixture.pieces(), ['9-10'])
})

test('takes what was applied when it began, and no piece for each little more', () => {
  const fixture = new Fixture()
  fixture.append(entries(1, 1, 20))
  fixture.applied = 10
  fixture.isBusy = true
  assert.equal(fixture.archive(3), 'archived')
  assert.deepEqual([fixture.pieces(), fixture.applied], [['3-10'], 20])
})

test('fills what another leader left out, while the log has it', () => {
  const fixture = new Fixture()
  fixture.append(entries(1, 1, 10))
  fixture.archive(2)
  fixture.append(entries(1, 11, 30))
  fixture.newLeader()
  fixture.archive(20)
  assert.deepEqual(fixture.pieces(), ['2-10', '20-30'])
  fixture.newLeader()
  assert.equal(fixture.archive(2), 'archived')
  assert.equal(fixture.replayed(fixture.headAt(2)), 'a'.repeat(28))
})

test('when it is told to look, it writes again what somebody has removed, while the log has it', () => {
  const fixture = new Fixture()
  fixture.append(entries(1, 1, 10, 'a'.repeat(200_000)))
  fixture.archive(2)
  fixture.append(entries(1, 11, 20))
  fixture.archive(2)
  assert.deepEqual(fixture.pieces(), ['2-10', '10-20'])
  const [first = ''] = [...fixture.target.objects.keys()].sort()
  fixture.target.objects.delete(first)
  fixture.append(entries(1, 21, 22))
  assert.equal(fixture.archive(2), 'archived')
  assert.deepEqual(fixture.pieces(), ['10-22'])
  fixture.archiver.requestRecheck()
  assert.equal(fixture.archive(2), 'archived')
  assert.equal(fixture.replayed(fixture.headAt(2)), 'a'.repeat(20))
  fixture.target.objects.clear()
  fixture.log.settle()
  fixture.log.group.compact(21)
  fixture.archiver.requestRecheck()
  assert.equal(fixture.archive(2), 'gap')
})

test('tells a gap when the log is gone, goes on behind the newest backup, or behind one that is being made', () => {
  const fixture = new Fixture()
  fixture.append(entries(1, 1, 20))
  fixture.log.group.compact(12)
  assert.equal(fixture.archive(3, 8), 'gap')
  assert.equal(fixture.archive(3, 12), 'archived')
  assert.deepEqual(fixture.pieces(), ['13-20'])
  const other = new Fixture()
  other.append(entries(1, 1, 20))
  other.log.group.compact(12)
  assert.equal(other.archive(3, 18), 'archived')
  assert.deepEqual(other.pieces(), ['18-20'])
})

test('log of a history that ended stays as it is, and runs on no backup of the new one', () => {
  const fixture = new Fixture()
  fixture.append(entries(1, 1, 5))
  fixture.log.settle()
  const before = new Map(fixture.log.disk.folders.paths().map((path) => [path, fixture.log.disk.peek(path)]))
  fixture.append(entries(2, 6, 20))
  fixture.archive(2)
  const old = fixture.headAt(12)
  // The machine is rolled back, and then holds as many elections as before.
  fixture.log.kill()
  const disk = fixture.log.disk.jobDisk()
  for (const [path, bytes] of before) disk.open(path, 'write').write(0, must(bytes, path))
  fixture.log.open()
  for (const last of [12, 25]) {
    fixture.append(entries(2, fixture.log.group.lastIndex() + 1, last, 'b'))
    fixture.newLeader()
    assert.throws(
      () => fixture.archive(2, last),
      (error) => errorCode(error) === 'OTHER_LOG',
    )
  }
  assert.deepEqual(fixture.pieces(), ['2-20'])
  assert.equal(fixture.replayed(fixture.headAt(2)), 'a'.repeat(18))
  assert.equal(fixture.replayed(old), 'a'.repeat(8))
  assert.throws(() => fixture.replayed(fixture.headAt(12)), /diverges from the backup's history/)
  // Once this log has compacted its own entry 20, it must not continue from the old one.
  fixture.log.settle()
  fixture.log.group.compact(20)
  fixture.newLeader()
  assert.equal(fixture.archive(12, 22), 'archived')
  assert.deepEqual(fixture.pieces(), ['2-20', '22-25'])
  assert.throws(() => fixture.replayed(old), /GAP: Entries 21 to 21/)
})

test('does not go on from log of another history that lies before its own', () => {
  const old = new Fixture()
  old.append(entries(1, 1, 10))
  old.archive(2)
  const fixture = new Fixture()
  fixture.append(entries(1, 1, 5))
  fixture.append(entries(1, 6, 30, 'b'))
  fixture.archive(20)
  for (const [name, bytes] of old.target.objects) fixture.target.objects.set(name, bytes)
  fixture.newLeader()
  assert.equal(fixture.archive(2, 25), 'archived')
  assert.deepEqual(fixture.pieces(), ['2-10', '20-30'])
  assert.equal(fixture.replayed(fixture.headAt(25)), 'b'.repeat(5))
})

test('while an older backup lies behind a gap, it leaves out nothing before a new one', () => {
  const fixture = new Fixture()
  fixture.append(entries(1, 1, 20))
  fixture.log.group.compact(12)
  const head = fixture.headAt(13)
  assert.equal(fixture.archive(3, 12), 'archived')
  fixture.append(entries(1, 21, 30))
  fixture.archiver.requestRecheck()
  assert.equal(fixture.archive(3, 12, 25), 'archived')
  assert.equal(fixture.replayed(head), 'a'.repeat(17))
  // Neither must another leader.
  fixture.append(entries(1, 31, 40))
  fixture.newLeader()
  assert.equal(fixture.archive(3, 12, 25, 35), 'archived')
  assert.equal(fixture.replayed(head), 'a'.repeat(27))
})

test('keeps the log that it lacks', () => {
  const fixture = new Fixture()
  fixture.append(entries(1, 1, 10))
  assert.equal(fixture.archiver.freeIndex, 0)
  fixture.archive(3)
  assert.equal(fixture.archiver.freeIndex, 9)
  fixture.append(entries(1, 11, 20))
  assert.equal(fixture.archiver.freeIndex, 9)
  assert.equal(fixture.archiver.waitingBytes, fixture.log.log.bytesSince(1, 11))
  fixture.waitingBytes = limits.backupLogBytes
  assert.equal(fixture.archiver.freeIndex, 9)
  fixture.waitingBytes++
  assert.equal(fixture.archiver.freeIndex, Number.POSITIVE_INFINITY, 'not for ever')
  fixture.waitingBytes = null
  fixture.log.settle()
  fixture.log.group.compact(fixture.archiver.freeIndex)
  fixture.newLeader()
  assert.equal(fixture.archive(3), 'archived', 'what was kept makes no gap')
  assert.deepEqual(fixture.pieces(), ['3-10', '10-20'])
})
