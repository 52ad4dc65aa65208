/** L1: a write set that spills, in tiny blocks and segments, against a Map and against one that never spills. */

import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { entryRecord, WriteSet, type WrittenRecord } from '../../engine/write-plans/write-set.ts'
import { SeededRandom } from '../../lib/random.ts'
import { withoutPauses } from '../../sql/expression/pauses.ts'
import { indexAt, kindAt, kinds, TableKeyspace, tableAt, tableRange } from '../../sql/rows/storage-keys.ts'
import { RunBlockCache, type SegmentFile, segmentSizes } from './state/run-segment.ts'
import { spillVersions } from './state/spilled-table.ts'

const sizes = { ...segmentSizes }
Object.assign(segmentSizes, { blockBytes: 100, segmentBytes: 400 })
after(() => Object.assign(segmentSizes, sizes))

const METER = { progress: () => {} }

class MemoryFile implements SegmentFile {
  /** It keeps nothing, so that every read is counted. */
  readonly cache = Object.assign(new RunBlockCache(), { add: () => {} })
  allowsFilters = true
  writtenBytes = 0
  reads = 0
  isCorrupt = false;

  *write(bytes: Buffer): ReturnType<SegmentFile['write']> {
    this.writtenBytes += bytes.length
    yield 'waiting'
    return Buffer.from(bytes)
  }

  readonly readBlocking: SegmentFile['readBlocking'] = (block, start, end) => {
    this.reads++
    return (block as Buffer).subarray(start + Number(this.isCorrupt), end)
  }

  spill(...versions: WriteSet[]): WriteSet[] {
    const spilled = withoutPauses(spillVersions(versions, this, () => {}))
    return versions.map((version) => spilled.get(version) as WriteSet)
  }
}

interface Version {
  readonly spilling: WriteSet
  readonly held: WriteSet
  readonly model: ReadonlyMap<string, Buffer | null>
}

function plain(record: WrittenRecord | undefined): unknown {
  if (record === undefined) return undefined
  const { bytes, replacedSeq, replacedBytes = 0, commitShare = 0, tokens } = record
  return [bytes?.toString('hex'), replacedSeq, replacedBytes, commitShare, tokens?.added, tokens?.removed]
}

test('L1: every version of a write set keeps its records and totals, whatever has spilled', () => {
  for (let seed = 1; seed <= 6; seed++) {
    const random = new SeededRandom(seed)
    const file = new MemoryFile()
    let ascending = 1_000
    const anyKey = (table = 1 + random.below(2)): string => {
      const keyspace = TableKeyspace.ofRecord(table, '')
      const suffix =
        seed % 3 === 0 ? `${ascending++ - random.below(2) * random.below(3)}` : `${random.below(150)}`
      return random.below(2) === 0 ? keyspace.row(suffix) : keyspace.index(255 * random.below(2)) + suffix
    }
    const anyRecord = (key: string): WrittenRecord => {
      const bytes =
        random.below(4) === 0 ? null : random.bytes(random.below(20) === 0 ? 500 : random.below(9))
      if (kindAt(key) !== kinds.row) return entryRecord(bytes)
      const record = { bytes, replacedSeq: random.below(2) * 2 ** 50, replacedBytes: 9, commitShare: 1 / 64 }
      return random.below(5) === 0 ? { ...record, tokens: { removed: 2, added: random.below(9) } } : record
    }
    const verify = ({ spilling, held, model }: Version): void => {
      const table = 1 + random.below(2)
      const known = [...model.keys()].filter((key) => tableAt(key) === table).sort()
      const bound = (): string =>
        (random.below(2) === 0 && known[random.below(known.length + 1)]) || anyKey(table)
      const [from, to] = random.below(4) === 0 ? [tableRange(table).from, null] : [bound(), bound()]
      const keys = known.filter((key) => from <= key && (to === null || key < to))
      for (const isReverse of [false, true])
        assert.deepEqual(
          [...spilling.range(from, to, isReverse)].map(({ key, value }) => [key, value.bytes]),
          (isReverse ? keys.toReversed() : keys).map((key) => [key, model.get(key)]),
        )
      for (const key of [bound(), bound(), bound()])
        assert.deepEqual(plain(spilling.get(key)), plain(held.get(key)))
      const [own, expected] = [spilling.writesOf(table), held.writesOf(table)]
      for (const total of [
        'addedRows',
        'changedRows',
        'changedTokens',
        'commitShare',
        'hasReplaced',
      ] as const)
        assert.equal(own[total], expected[total], total)
      assert.ok(own.changedBytes >= expected.changedBytes)
    }
    let now: Version = { spilling: WriteSet.EMPTY, held: WriteSet.EMPTY, model: new Map() }
    let savepoints: Version[] = []
    let cursor = now
    for (let step = 0; step < 400; step++) {
      const choice = random.below(100)
      if (choice < 55) {
        const records = [...new Set(Array.from({ length: 1 + random.below(12) }, () => anyKey()))].map(
          (key) => [key, anyRecord(key)] as const,
        )
        const model = new Map([...now.model, ...records.map(([key, { bytes }]) => [key, bytes] as const)])
        now = { spilling: now.spilling.with(records, METER), held: now.held.with(records, METER), model }
      } else if (choice < 85) {
        const all = [...savepoints, now]
        const spilled = file.spill(...all.map(({ spilling }) => spilling))
        savepoints = all.map((version, at) => ({ ...version, spilling: spilled[at] as WriteSet }))
        now = savepoints.pop() as Version
        assert.ok(spilled.every(({ heldBytes }) => heldBytes === 0))
      } else if (choice < 94) savepoints.push(now)
      else if (choice < 96) now = savepoints.pop() ?? now
      else if (choice < 98) cursor = now
      else {
        const model = new Map([...now.model].filter(([key]) => tableAt(key) !== 1 || indexAt(key) !== 255))
        now = { spilling: now.spilling.withoutIndex(1, 255), held: now.held.withoutIndex(1, 255), model }
      }
      verify([now, now, cursor, savepoints[random.below(savepoints.length + 1)] ?? now][step % 4] as Version)
    }
  }
})

const KEYSPACE = TableKeyspace.ofRecord(1, '')
const withRows = (writeSet: WriteSet, numbers: readonly number[]): WriteSet =>
  writeSet.with(
    numbers.map((number) => [KEYSPACE.row(`${1e6 + number}`), { bytes: Buffer.alloc(4), replacedSeq: 0 }]),
    METER,
  )
const ten = (first: number, step: number): number[] =>
  Array.from({ length: 10 }, (_, at) => first + at * step)

test('L1: savepoints share their runs, and ascending keys are written once and never read', () => {
  const versions = [WriteSet.EMPTY]
  for (let at = 0; at < 100; at++) versions.push(withRows(versions[at] as WriteSet, ten(10 * at, 1)))
  const file = new MemoryFile()
  withRows(file.spill(...versions).at(-1) as WriteSet, ten(1_000, 1))
  assert.ok(file.writtenBytes < 1_000 * 30, `${file.writtenBytes}`)
  assert.equal(file.reads, 0)
})

test('L1: merges and filters keep the lookup of a missing key cheap, and a damaged block is an error', () => {
  const file = new MemoryFile()
  let writeSet = WriteSet.EMPTY
  for (let at = 0; at < 130; at++) writeSet = file.spill(withRows(writeSet, ten(at, 200)))[0] as WriteSet
  const readsOf = (work: () => unknown): number => {
    file.reads = 0
    work()
    return file.reads
  }
  assert.ok(readsOf(() => writeSet.range(KEYSPACE.row(''), null).next()) <= 4)
  const lookUpMissing = (): void => {
    for (let at = 0; at < 2_000; at++) assert.equal(writeSet.get(KEYSPACE.row(`${1e6 + at}x`)), undefined)
  }
  file.allowsFilters = false
  lookUpMissing()
  assert.ok(readsOf(lookUpMissing) > 2_000)
  file.allowsFilters = true
  lookUpMissing()
  assert.ok(readsOf(lookUpMissing) < 200)
  file.isCorrupt = true
  assert.throws(() => writeSet.get(KEYSPACE.row('1000000')), /checksum/)
})
