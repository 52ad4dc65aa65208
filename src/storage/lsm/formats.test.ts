/** Tests of the SSTable and manifest formats: golden bytes, round trips and detection of corruption. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { errorCode } from '../../lib/coded-error.ts'
import { atOnce, type LongWork } from '../../lib/long-work.ts'
import { SeededRandom } from '../../lib/random.ts'
import { SimDisk } from '../../testing/sim/disk.ts'
import { SimWorld } from '../../testing/sim/world.ts'
import { recordOf } from '../../testing/storage/record-of.ts'
import type { JobDisk } from '../disk.ts'
import { BLOCK_BYTES, BlockBuilder, blockChecksum, SSTableBlock } from './block.ts'
import { buildBloomFilter, mayContain } from './bloom-filter.ts'
import { storeJobs } from './compaction.ts'
import { CompactionInputReader } from './compaction-input.ts'
import { hashKey } from './hash.ts'
import { decodeManifest, encodeManifest, type Manifest } from './manifest.ts'
import { RunSource } from './run-source.ts'
import { encodeFooter, encodeIndex, SSTableIndex, separatorBetween } from './sstable-format.ts'
import { SSTableOutputs } from './sstable-writer.ts'
import { VarintReader, VarintWriter } from './varint.ts'

const FOLDER = '/data'
/** The block size of SSTables written by a released version. */
const LARGER_BLOCK_BYTES = 8 * 1024

function jobDisk(): { disk: SimDisk; jobs: JobDisk } {
  const disk = new SimDisk(new SimWorld(1), 'disk')
  disk.folders.makeFolder(FOLDER)
  return { disk, jobs: disk.jobDisk() }
}

function outputs(jobs: JobDisk, tableBytes = 1 << 20, blockBytes = BLOCK_BYTES): SSTableOutputs {
  return new SSTableOutputs(jobs, {
    folder: FOLDER,
    prefix: 'n1',
    firstNumber: 7,
    numbers: 100,
    tableBytes,
    blockBytes,
    cleanVersion: 5,
  })
}

test('integers of every size survive as varints', () => {
  const values = [0, 1, 127, 128, 16_383, 16_384, 2 ** 31 - 1, 2 ** 31, 2 ** 32, 2 ** 40 + 5, 2 ** 53 - 1]
  const writer = new VarintWriter(1)
  for (const value of values) writer.varint(value)
  const reader = new VarintReader(writer.view())
  assert.deepEqual(
    values.map(() => reader.varint()),
    values,
  )
  assert.equal(reader.left, 0)
})

test('hash and filter never change: golden values', () => {
  assert.deepEqual(
    ['', 'a', 'key-000001', '\xff\x00'].map(hashKey),
    [-1421968373, 444641715, -638843176, -700523313],
  )
  const filter = buildBloomFilter(Int32Array.from(['a', 'b', 'c'].map(hashKey)))
  assert.equal(
    filter.toString('hex'),
    '00000100080000000100000000000000200000000000001000000c0028800000000040004000000000000800' +
      '2000001000000000000000000010010001000000',
  )
})

test('a filter knows every key and few others', () => {
  const random = new SeededRandom(7)
  const hashes = Int32Array.from({ length: 20_000 }, (_, i) => hashKey(`key:${i}`))
  const filter = buildBloomFilter(hashes)
  assert.equal(
    hashes.every((hash) => mayContain(filter, hash)),
    true,
  )
  let wrong = 0
  for (let i = 0; i < 20_000; i++) if (mayContain(filter, hashKey(`other:${random.u32()}`))) wrong++
  assert.ok(wrong / 20_000 < 0.02, `${wrong} of 20 000 false positives`)
  assert.equal(filter.length / 20_000 < 1.3, true)
  assert.equal(mayContain(buildBloomFilter(new Int32Array(0)), 1), false)
})

test('block bytes never change: golden block', () => {
  const builder = new BlockBuilder()
  builder.add(recordOf('a', 1, Buffer.from('one')))
  builder.add(recordOf('ab', 300, null))
  const { bytes } = builder.finish()
  assert.equal(bytes.toString('hex'), '016101046f6e65026162ac020000000000070000000200000092f01c13')
})

test('a block gives back what was put in, by position and by key', async () => {
  const entry = fc.tuple(
    fc.uint8Array({ maxLength: 12 }).map((bytes) => Buffer.from(bytes).toString('latin1')),
    fc.record({ version: fc.maxSafeNat(), value: fc.option(fc.uint8Array({ maxLength: 300 })) }),
  )
  const property = fc.property(
    fc.array(entry, { minLength: 1, maxLength: 60 }),
    fc.string(),
    (list, probe) => {
      const map = new Map(list)
      const keys = [...map.keys()].sort()
      const builder = new BlockBuilder()
      for (const key of keys) {
        const { version, value } = map.get(key) as { version: number; value: Uint8Array | null }
        builder.add(recordOf(key, version, value === null ? null : Buffer.from(value)))
      }
      const { bytes, crc } = builder.finish()
      assert.equal(blockChecksum(bytes), crc)
      const block = new SSTableBlock(Buffer.from(bytes))
      assert.deepEqual(
        keys.map((_, i) => block.key(i)),
        keys,
      )
      keys.forEach((key, i) => {
        const { version, value } = map.get(key) as { version: number; value: Uint8Array | null }
        assert.equal(block.find(key), i)
        assert.equal(block.version(i), version)
        assert.deepEqual(block.value(i), value === null ? null : Buffer.from(value))
      })
      const bytesProbe = Buffer.from(probe, 'latin1').toString('latin1')
      assert.equal(block.seek(bytesProbe), keys.filter((key) => key < bytesProbe).length)
    },
  )
  await fc.assert(property, { seed: 1, numRuns: 100 })
})

test('a separator is short, above the key before and not above the key after', () => {
  assert.equal(separatorBetween('abc', 'abd'), 'abd')
  assert.equal(separatorBetween('abc', 'b12345'), 'b')
  assert.equal(separatorBetween('abc', 'abcde'), 'abcd')
  assert.equal(separatorBetween('', 'x'), 'x')
})

test('index and footer bytes never change: golden values', () => {
  const index = encodeIndex({ offsets: [0, 8_200, 16_500], crcs: [1, 2], separators: ['', 'm'] })
  assert.equal(
    index.toString('hex'),
    '0200000000000000082000007440000001000000020000000000000000000000010000006d',
  )
  const table = new SSTableIndex(index)
  assert.deepEqual(
    ['', 'a', 'm', 'z'].map((key) => table.find(key)),
    [0, 0, 1, 1],
  )
  assert.deepEqual([table.offset(1), table.blockSize(1), table.crc(1)], [8_200, 8_300, 2])
  const footer = encodeFooter({
    filterOffset: 1,
    indexOffset: 2,
    summaryOffset: 3,
    footerOffset: 4,
    filterCrc: 5,
    indexCrc: 6,
    summaryCrc: 7,
  })
  assert.equal(
    footer.toString('hex'),
    '4b564f52554d5442010000000000000001000000000000000200000000000000030000000000000004000000' +
      '000000000500000006000000070000004688d0d1',
  )
})

test('a table file never changes: golden checksum', () => {
  const { disk, jobs } = jobDisk()
  const tables = outputs(jobs, 1 << 20, LARGER_BLOCK_BYTES)
  for (let i = 0; i < 1_000; i++)
    tables.add(recordOf(`key-${String(i).padStart(4, '0')}`, i + 1, Buffer.from(`value ${i}`)))
  const [info] = tables.finish()
  assert.deepEqual(info, {
    name: 'n1-7.tbl',
    size: 26_247,
    crc: 1_187_864_922,
    cleanVersion: 5,
    entries: 1_000,
    deletions: 0,
    minVersion: 1,
    maxVersion: 1_000,
    smallest: 'key-0000',
    largest: 'key-0999',
  })
  assert.equal(disk.peek(`${FOLDER}/n1-7.tbl`)?.length, info?.size)
})

test('a table is synced as it grows, so that no sync has much to write', () => {
  const { disk, jobs } = jobDisk()
  const tables = outputs(jobs, 2 ** 30)
  const { counts } = disk
  let synced = 0
  let largest = 0
  const look = (syncs: number): void => {
    if (counts.syncs === syncs) return
    largest = Math.max(largest, counts.bytesWritten - synced)
    synced = counts.bytesWritten
  }
  for (let i = 0; i < 10_000; i++) {
    const { syncs } = counts
    tables.add(recordOf(`key-${String(i).padStart(6, '0')}`, 1, Buffer.alloc(1_000)))
    look(syncs)
  }
  const { syncs } = counts
  tables.finish()
  look(syncs)
  assert.equal(synced, disk.peek(`${FOLDER}/n1-7.tbl`)?.length)
  assert.ok(largest < 2 ** 19, `${largest} bytes in one sync`)
})

for (const blockBytes of [BLOCK_BYTES, LARGER_BLOCK_BYTES]) {
  test(`tables with blocks of ${blockBytes} bytes give back their records in order, from any key on`, () => {
    const { jobs } = jobDisk()
    const tables = outputs(jobs, 20_000, blockBytes)
    const keys = Array.from({ length: 3_000 }, (_, i) => `k${String(i * 3).padStart(6, '0')}`)
    for (const key of keys) tables.add(recordOf(key, 1, Buffer.from(key.repeat(2))))
    const infos = tables.finish()
    assert.ok(infos.length > 3)
    const random = new SeededRandom(3)
    for (let i = 0; i < 20; i++) {
      const from = `k${String(random.below(9_100)).padStart(6, '0')}`
      const parts = infos.map(
        ({ name, size }) => new CompactionInputReader(jobs, { path: `${FOLDER}/${name}`, size, lower: '' }),
      )
      const source = new RunSource(0, parts)
      const found: string[] = []
      for (let more = source.seek(from); more; more = source.next()) found.push(source.key)
      assert.deepEqual(
        found,
        keys.filter((key) => key >= from),
      )
    }
  })
}

test('R20: a flipped bit anywhere in a table is refused, with file and offset, by whatever reads it', () => {
  const { disk, jobs } = jobDisk()
  const tables = outputs(jobs)
  for (let i = 0; i < 600; i++)
    tables.add(recordOf(`key-${String(i).padStart(4, '0')}`, 1, Buffer.alloc(40, i & 0xff)))
  const [info] = tables.finish()
  const { name, size } = info as NonNullable<typeof info>
  const path = `${FOLDER}/${name}`
  const filter = size - 64 - 1_500
  for (let at = 0; at < size; at += at > filter ? 7 : 211) {
    disk.flipBit(path, at, at % 8)
    assert.throws(
      () => {
        const source = new RunSource(0, [new CompactionInputReader(jobs, { path, size, lower: '' })])
        for (let more = source.seek(''); more; more = source.next()) source.value()
      },
      (error) => errorCode(error) === 'CORRUPT' && String(error).includes(path),
      `bit at ${at} of ${size}`,
    )
    disk.flipBit(path, at, at % 8)
  }
})

const MANIFEST: Manifest = {
  index: 12,
  term: 3,
  nextFile: 9,
  nextRun: 4,
  runs: [
    {
      id: 3,
      mergeInto: 1,
      tables: [
        {
          lower: 'b',
          info: {
            name: 'n1-8.tbl',
            size: 5_000,
            crc: 0xfedcba98,
            cleanVersion: 12,
            entries: 40,
            deletions: 2,
            minVersion: 5,
            maxVersion: 12,
            smallest: 'a\xff',
            largest: 'zz',
          },
        },
      ],
    },
    { id: 1, mergeInto: 0, tables: [] },
  ],
  drops: [{ from: 'c', to: 'd', version: 11 }],
  meta: Buffer.from('meta'),
}

test('manifest bytes never change: golden manifest', () => {
  const bytes = encodeManifest(MANIFEST)
  assert.equal(
    bytes.toString('hex'),
    '4b564f52554d4d46010000000c00000000000000030000000000000009000000000000000400000000000000' +
      '02030101086e312d382e74626c0162882798badcfe0c2802050c0261ff027a7a01000001016301640b046d65' +
      '7461e90f9ff1',
  )
  assert.deepEqual(decodeManifest(bytes), MANIFEST)
})

test('no damaged manifest is read', () => {
  const bytes = encodeManifest(MANIFEST)
  for (let at = 0; at < bytes.length; at++) {
    const damaged = Buffer.from(bytes)
    damaged[at] = (damaged[at] as number) ^ (1 << (at % 8))
    assert.throws(() => decodeManifest(damaged, 'm'), { code: 'CORRUPT' }, `byte ${at}`)
    assert.throws(() => decodeManifest(bytes.subarray(0, at), 'm'), { code: 'CORRUPT' }, `cut at ${at}`)
  }
})

test('an SSTable refuses keys that do not ascend, within a block and between blocks', () => {
  for (const blockBytes of [1, BLOCK_BYTES]) {
    const tables = outputs(jobDisk().jobs, 1 << 20, blockBytes)
    tables.add(recordOf('b', 1, null))
    for (const key of ['a', 'b']) assert.throws(() => tables.add(recordOf(key, 1, null)), /ascending/)
  }
})

test('a compaction refuses a key whose newer run holds the older version', () => {
  const { jobs } = jobDisk()
  const plan = { folder: FOLDER, prefix: 'n1', numbers: 1, tableBytes: 1 << 20, cleanVersion: 0 }
  const runs = [1, 2].map((version) => {
    const tables = new SSTableOutputs(jobs, { ...plan, firstNumber: version })
    tables.add(recordOf('a', version, null))
    return tables.finish().map(({ name, size }) => ({ path: `${FOLDER}/${name}`, size, lower: '' }))
  })
  const spec = { runs, outputBytes: 1 << 20, drops: [], bottom: false, output: { ...plan, firstNumber: 3 } }
  const compact = storeJobs['store.compact'] as (spec: object, disk: JobDisk) => LongWork<unknown>
  assert.throws(() => atOnce(compact(spec, jobs)), /older run/)
})
