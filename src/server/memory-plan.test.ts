/** Tests of the --memory plan: parts fit the total, explicit sizes are kept, and the docs match. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { limits } from '../protocol/limits.ts'
import { queryMemoryPool } from '../query/runtime/query-memory.ts'
import { transactionMemoryPool } from '../query/runtime/transaction-memory.ts'
import {
  BASELINE_BYTES,
  leastMemory,
  type MemorySizes,
  planMemory,
  plannedBytes,
  RESTING_BYTES,
  type SizeName,
} from './memory-plan.ts'
import { packageFile } from './package-file.ts'

const MiB = 1024 * 1024
const GiB = 1024 * MiB

const memory = fc.integer({ min: 0, max: 8 * GiB })
const size = fc.integer({ min: 64 * 1024, max: GiB })
const given = fc.record(
  { memtableBytes: size, blockCacheBytes: size, watchHistoryBytes: size, entryCacheBytes: size },
  { requiredKeys: [] },
)

function entriesOf(sizes: Partial<MemorySizes>): [SizeName, number][] {
  return Object.entries(sizes) as [SizeName, number][]
}

function planOf(bytes: number): MemorySizes {
  return planMemory(bytes, {}) ?? assert.fail(`${bytes} bytes are too little`)
}

test('the parts never exceed the whole, and what is set stays', async () => {
  let plans = 0
  await fc.assert(
    fc.property(memory, given, (bytes, own) => {
      const sizes = planMemory(bytes, own)
      assert.equal(sizes === null, bytes < leastMemory(own))
      if (sizes === null) return
      plans++
      assert.ok(plannedBytes(sizes) <= bytes)
      for (const [name, value] of entriesOf(own)) assert.equal(sizes[name], value, name)
    }),
    { numRuns: 1_000, seed: 20_263 },
  )
  assert.ok(plans > 100)
})

test('more memory makes no part smaller, and little of it stays unused', async () => {
  await fc.assert(
    fc.property(memory, fc.integer({ min: MiB, max: GiB }), (bytes, more) => {
      const [small, large] = [planMemory(bytes, {}), planMemory(bytes + more, {})]
      if (small === null || large === null) return
      for (const [name, value] of entriesOf(small)) assert.ok(large[name] >= value, name)
      // A second query must have room, whatever is waiting to be flushed.
      assert.ok(small.snapshotMemoryBytes >= 3 * small.memtableBytes)
      // Each part is rounded to whole MiB, and the memtable's rounding counts several times.
      assert.ok(bytes - plannedBytes(small) < 11 * MiB)
    }),
    { numRuns: 1_000, seed: 20_264 },
  )
})

test('with enough for all, every part has its default and the block cache the rest', () => {
  const { blockCacheBytes, ...others } = planOf(8 * GiB)
  for (const [name, value] of entriesOf(others)) assert.equal(value, limits[name], name)
  assert.ok(blockCacheBytes > 2 * GiB)
})

test('the least lets every request in that the limits allow', () => {
  const { clientBytes } = planOf(leastMemory({}))
  assert.ok((clientBytes * 3) / 4 >= limits.jsonBodyBytes)
  assert.ok((clientBytes * 5) / 8 >= limits.textLineBytes)
})

test('docs/operations/sizing.md says what comes out', () => {
  const page = readFileSync(packageFile('docs/operations/sizing.md'), 'utf8')
  const columns: readonly MemorySizes[] = [limits, planOf(GiB / 2), planOf(GiB), planOf(2 * GiB)]
  const rows: Readonly<Record<string, (sizes: MemorySizes) => number>> = {
    '`program`': () => BASELINE_BYTES,
    '`memtables`': ({ memtableBytes }) => 3 * memtableBytes,
    'Flush or compaction': ({ memtableBytes }) => 1.4 * memtableBytes,
    '`blocks`': ({ blockCacheBytes }) => blockCacheBytes,
    '`history`': ({ watchHistoryBytes }) => watchHistoryBytes,
    '`entries`': ({ entryCacheBytes }) => entryCacheBytes,
    '`snapshots`': ({ snapshotMemoryBytes }) => snapshotMemoryBytes,
    '`clients`': ({ clientBytes }) => clientBytes,
    'Copies of client data': ({ clientBytes }) => 0.7 * clientBytes,
    Total: plannedBytes,
  }
  for (const [part, bytesOf] of Object.entries(rows)) {
    const cells = columns.map((sizes) => Math.round(bytesOf(sizes) / MiB).toLocaleString('en-US'))
    assert.match(page, new RegExp(`^\\| ${part} \\|.*\\| ${cells.join(' \\| ')} \\|$`, 'm'))
  }
})

test('docs/operations/sizing.md adds up the pools outside the budget', () => {
  const page = readFileSync(packageFile('docs/operations/sizing.md'), 'utf8')
  const lines = page.slice(page.indexOf('### Memory outside the budget')).match(/^\|.*\d \|$/gm) ?? []
  const rows = lines.slice(0, lines.findIndex((line) => line.startsWith('| Total')) + 1)
  for (const [at, bytes] of [GiB / 2, GiB, 2 * GiB].entries()) {
    const column = rows.map((row) => Number(row.split('|')[at + 2]?.replace(',', '')))
    const { clientBytes } = planOf(bytes)
    const pools = [
      queryMemoryPool(clientBytes).maxBytes,
      transactionMemoryPool(clientBytes).maxBytes,
      bytes - RESTING_BYTES,
    ]
    assert.deepEqual(
      column.slice(0, pools.length),
      pools.map((pool) => Math.round(pool / MiB)),
    )
    assert.equal(
      column.at(-1),
      column.slice(0, -1).reduce((sum, pool) => sum + pool),
    )
  }
})
