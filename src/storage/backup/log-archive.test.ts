/** Tests of the log archive: round trips, and reports of missing or damaged segments. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { type Entry, EntryKind, encodeEntry, entryChecksum } from '../../protocol/entry.ts'
import { encodeStamp } from '../../protocol/runs.ts'
import { encodeTick } from '../../protocol/tick.ts'
import { call } from '../../testing/storage/backup-fixture.ts'
import { MemoryTarget } from '../../testing/storage/memory-target.ts'
import type { Callback } from '../disk.ts'
import { type ArchiveSummary, archiveSegmentName, parseArchiveSegmentName } from './archive-format.ts'
import { readArchive } from './archive-reader.ts'
import { type ArchiveSegment, listArchiveSegments, readSummary } from './archive-segments.ts'
import { verifyArchiveSegment } from './archive-verify.ts'
import { writeArchiveSegment } from './archive-writer.ts'

const CLUSTER = '0123456789abcdef0123456789abcdef'
const OTHER = '0123456789abcdefffffffffffffffff'
/** Wall time is this much behind log time. */
const BEHIND_MS = 5_000

function entry(index: number): Entry {
  const term = index < 10 ? 1 : 2
  const stampMs = 10_000 + index
  if (index % 7 === 0) return encodeEntry(0, term, index, EntryKind.empty, [])
  if (index % 5 === 0)
    return encodeEntry(0, term, index, EntryKind.tick, [encodeTick({ stampMs, wallMs: null })])
  const payload = Buffer.alloc(index === 12 ? 3_000_000 : index * 11, index)
  return encodeEntry(0, term, index, EntryKind.commands, [encodeStamp(stampMs), payload])
}

function read(low: number, high: number, maxBytes: number, done: Callback<readonly Entry[]>): void {
  const entries: Entry[] = []
  for (let [index, size] = [low, 0]; index < high && size < maxBytes; index++) {
    entries.push(entry(index))
    size += entry(index).frame.length
  }
  setImmediate(() => done(null, entries))
}

async function archive(
  target: MemoryTarget,
  first: number,
  last: number,
  clusterId = CLUSTER,
): Promise<ArchiveSummary> {
  const options = { target, clusterId, engineLevel: 5, first, last, read, sinceMs: 1 }
  return call((done) => writeArchiveSegment({ ...options, toWall: (stampMs) => stampMs - BEHIND_MS }, done))
}

/** Returns the indexes of all restored entries, after comparing each with what was written. */
async function restored(target: MemoryTarget, from: number): Promise<{ indices: number[]; error: string }> {
  const last = entry(from - 1)
  const { index, term } = last
  const head = { clusterId: CLUSTER, index, term, lastChecksum: entryChecksum(last) }
  const entries = readArchive({ target, head })
  const indices: number[] = []
  try {
    for (;;) {
      const some = await call<readonly Entry[]>((done) => entries.next(done))
      if (some.length === 0) return { indices, error: '' }
      for (const { index, term, kind, frame } of some) {
        assert.deepEqual({ index, term, kind, frame: Buffer.from(frame) }, entry(index))
        indices.push(index)
      }
    }
  } catch (error) {
    return { indices, error: (error as Error).message }
  }
}

function range(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, i) => from + i)
}

async function damages(target: MemoryTarget): Promise<string[]> {
  const found: string[] = []
  for (const piece of await call<Parameters<typeof verifyArchiveSegment>[1][]>((done) =>
    listArchiveSegments(target, null, done as never),
  )) {
    const onDamage = (file: string, offset: number, what: string): number =>
      found.push(`${file} ${offset}: ${what}`)
    await call<void>((done) => verifyArchiveSegment(target, piece, onDamage, done))
  }
  return found
}

describe('archived log', () => {
  test('comes back entry by entry, over all pieces, from anywhere', async () => {
    const target = new MemoryTarget()
    await archive(target, 3, 11)
    await archive(target, 12, 12)
    await archive(target, 13, 40)
    assert.deepEqual(await restored(target, 3), { indices: range(3, 40), error: '' })
    assert.deepEqual(await restored(target, 20), { indices: range(20, 40), error: '' })
    assert.deepEqual(await restored(target, 41), { indices: [], error: '' })
    assert.deepEqual(await damages(target), [])
  })

  test('says when its entries were written, as people see it', async () => {
    const target = new MemoryTarget()
    const written = await archive(target, 8, 14)
    const [piece] = await call<Parameters<typeof readSummary>[1][]>((done) =>
      listArchiveSegments(target, CLUSTER, done as never),
    )
    const summary = await call<ArchiveSummary>((done) => readSummary(target, must(piece, 'piece'), done))
    assert.deepEqual(summary, written)
    const times = { fromMs: 10_008 - BEHIND_MS, toMs: 10_013 - BEHIND_MS }
    assert.deepEqual(summary, {
      clusterId: CLUSTER,
      first: 8,
      last: 14,
      lastTerm: 2,
      lastChecksum: entryChecksum(entry(14)),
      engineLevel: 5,
      ...times,
    })
  })

  test('may have been written twice, by two leaders', async () => {
    const target = new MemoryTarget()
    await archive(target, 1, 20)
    await archive(target, 15, 18)
    await archive(target, 11, 30)
    assert.deepEqual(await restored(target, 1), { indices: range(1, 30), error: '' })
  })

  test('names a gap once it is reached', async () => {
    const target = new MemoryTarget()
    await archive(target, 1, 5)
    await archive(target, 9, 12)
    const { indices, error } = await restored(target, 1)
    assert.deepEqual(indices, range(1, 5))
    assert.equal(
      error,
      `GAP: Entries 6 to 8 are missing before /backups/${archiveSegmentName(CLUSTER, 9, 12)}`,
    )
  })

  test('a piece that is written anew while it is read comes from the new one', async () => {
    const target = new MemoryTarget()
    await archive(target, 1, 9)
    await archive(target, 10, 11)
    const entries = readArchive({
      target,
      head: { clusterId: CLUSTER, index: 0, term: 0, lastChecksum: null },
    })
    const next = (): Promise<readonly Entry[]> => call((done) => entries.next(done))
    assert.equal((await next()).length, 9)
    await archive(target, 10, 11 + 4)
    target.objects.delete(archiveSegmentName(CLUSTER, 10, 11))
    assert.equal((await next())[0]?.index, 10)
  })

  test('of another history than the backup does not run on top of it', async () => {
    const later = { term: 3, lastChecksum: null }
    const changed = { term: 1, lastChecksum: 7 }
    for (const [first, last] of [
      [1, later],
      [6, later],
      [1, changed],
      [5, changed],
    ] as const) {
      const target = new MemoryTarget()
      await archive(target, first, 20)
      const entries = readArchive({ target, head: { clusterId: CLUSTER, index: 5, ...last } })
      await assert.rejects(
        call((done) => entries.next(done)),
        /OTHER_LOG: The archived log in \/backups diverges from the backup's history after entry 5/,
      )
    }
  })

  test('of another history may lie beside the right one, and go further', async () => {
    const target = new MemoryTarget()
    await archive(target, 5, 20)
    const changed: typeof read = (low, _high, _maxBytes, done) =>
      done(null, [encodeEntry(0, 3, low, EntryKind.empty, [])])
    const other = {
      target,
      clusterId: CLUSTER,
      engineLevel: 5,
      first: 5,
      last: 30,
      read: changed,
      sinceMs: 1,
    }
    await call((done) => writeArchiveSegment({ ...other, toWall: (stampMs) => stampMs }, done))
    assert.deepEqual(await restored(target, 6), { indices: range(6, 20), error: '' })
  })

  test('of another cluster is not taken, though its id begins alike', async () => {
    const target = new MemoryTarget()
    await archive(target, 1, 5, OTHER)
    assert.match((await restored(target, 1)).error, /belongs to cluster 0123456789abcdeff+, not /)
  })

  test('every damaged byte is noticed, with its file and offset, and so is every cut', async () => {
    const target = new MemoryTarget()
    await archive(target, 1, 9)
    const name = archiveSegmentName(CLUSTER, 1, 9)
    const whole = must(target.objects.get(name), 'piece')
    for (let at = 0; at < whole.length; at++) {
      const bytes = Buffer.from(whole)
      bytes[at] = (bytes[at] as number) ^ (1 << (at % 8))
      target.objects.set(name, bytes)
      // A damaged length may cause further errors after it.
      const [first = ''] = await damages(target)
      const offset = Number(first.slice(`/backups/${name} `.length).split(':')[0])
      const isNamed = offset <= at || first.endsWith('segment checksum mismatch')
      assert.ok(first.startsWith(`/backups/${name} `) && isNamed, `byte ${at}: ${first}`)
    }
    for (let size = 0; size < whole.length; size += 13) {
      target.objects.set(name, whole.subarray(0, size))
      assert.equal((await damages(target)).length, 1, `${size} bytes`)
      assert.match((await restored(target, 1)).error, /Cannot read \/backups\/log/)
    }
  })

  test('verifying goes on behind a damaged entry', async () => {
    const target = new MemoryTarget()
    await archive(target, 1, 9)
    const bytes = must(target.objects.get(archiveSegmentName(CLUSTER, 1, 9)), 'piece')
    const offsets = [3, 8].map((index) => bytes.indexOf(entry(index).frame))
    for (const offset of offsets) bytes[offset + 45] = 0xff
    const file = `/backups/${archiveSegmentName(CLUSTER, 1, 9)}`
    assert.deepEqual(await damages(target), [
      `${file} ${offsets[0]}: entry 3 is missing or invalid`,
      `${file} ${offsets[1]}: entry 8 is missing or invalid`,
    ])
    assert.deepEqual(await restored(target, 1), {
      indices: [],
      error: `Cannot read ${file} at offset ${offsets[0]}: entry 3 is missing or invalid`,
    })
  })

  test('a piece that the disk cannot read is damaged, and one that is gone is not', async () => {
    const target = new MemoryTarget()
    await archive(target, 1, 9)
    const name = archiveSegmentName(CLUSTER, 1, 9)
    target.unreadable.add(name)
    assert.deepEqual(await damages(target), [`/backups/${name} 0: EIO: ${name}`])
    target.unreadable.clear()
    const [piece] = await call<readonly ArchiveSegment[]>((done) => listArchiveSegments(target, null, done))
    target.objects.clear()
    const verified = call<void>((done) =>
      verifyArchiveSegment(target, must(piece, 'piece'), () => assert.fail(), done),
    )
    await assert.rejects(verified, { code: 'ENOENT' })
  })

  test('a place that fails in the middle keeps nothing of a piece', async () => {
    const target = new MemoryTarget()
    const written = archive(target, 1, 9)
    setImmediate(() => {
      target.failure = new Error('ENOSPC')
    })
    await assert.rejects(written, /ENOSPC/)
    assert.equal(target.objects.size, 0)
  })

  test('names are those of pieces and no others', () => {
    const name = archiveSegmentName(CLUSTER, 7, Number.MAX_SAFE_INTEGER)
    assert.deepEqual(parseArchiveSegmentName(name), {
      cluster: '0123456789abcdef',
      first: 7,
      last: Number.MAX_SAFE_INTEGER,
    })
    for (const other of [
      `${name}.tmp`,
      `x${name}`,
      name.replace('log/', 'log/../'),
      archiveSegmentName(CLUSTER, 0, 5),
      archiveSegmentName(CLUSTER, 6, 5),
      name.replace('9007199254740991', '9999999999999999'),
    ]) {
      assert.equal(parseArchiveSegmentName(other), null, other)
    }
  })
})
