/** Tests of random sampling from small and large collections (C7). Absent members are never returned. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../../lib/random.ts'
import { CostMeter } from '../../../protocol/cost-meter.ts'
import { limits } from '../../../protocol/limits.ts'
import { MapStore } from '../../../testing/storage/map-store.ts'
import type { CommandContext } from '../../context.ts'
import { CommandAborted } from '../../state/abort.ts'
import { Rows } from '../../state/rows.ts'
import { Work } from '../../state/work.ts'
import { Databases } from '../databases.ts'
import { RecordType } from '../records.ts'
import { Collection } from './collection.ts'
import { CollectionIds } from './collection-ids.ts'
import type { EntrySpan } from './entries.ts'
import { drawAny, drawDistinct } from './sampling.ts'

const SHAPE = { smallBytes: 60, splitBytes: 48, joinBytes: 16, entryBytes: 32, sliceRows: 8 }

/** A set of the numbers below `count`, and a minimal context for sampling. */
function setOf(count: number): { context: CommandContext; set: Collection } {
  const random = new SeededRandom(count)
  const work = new Work(new CostMeter())
  const host = {
    rows: new Rows(new MapStore(), work),
    work,
    collections: new CollectionIds(SHAPE),
    databases: new Databases(),
    database: 0,
    draw: () => random.u32(),
  }
  host.rows.begin(true)
  const context = host as unknown as CommandContext
  const set = new Collection(context, Buffer.from('key'), RecordType.set, null)
  for (let i = 0; i < count; i++) set.names.set(Buffer.from(String(i)), Buffer.alloc(0))
  return { context, set }
}

function numberOf({ entries, nameAt, nameEnd }: EntrySpan): number {
  return Number(entries.toString('latin1', nameAt, nameEnd))
}

const isEven = (one: EntrySpan): boolean => numberOf(one) % 2 === 0

test('different members are as many as wanted, each about as often', () => {
  for (const count of [5, 200]) {
    const { context, set } = setOf(count)
    assert.equal(set.head.entries === null, count > 5)
    const times = new Array<number>(count).fill(0)
    for (const wanted of [1, 3, 4, count - 1]) {
      for (let round = 0; round < 200; round++) {
        const drawn = drawDistinct(context, set, wanted).map(numberOf)
        assert.equal(new Set(drawn).size, wanted)
        for (const number of drawn) times[number] = (times[number] as number) + 1
      }
    }
    const average = times.reduce((sum, one) => sum + one) / count
    for (const one of times) assert.ok(Math.abs(one - average) < average / 3, `${one} is far from ${average}`)
  }
})

test('when more are wanted than there are, all come in their order', () => {
  const { context, set } = setOf(5)
  assert.deepEqual(drawDistinct(context, set, 9).map(numberOf), [0, 1, 2, 3, 4])
  assert.deepEqual(drawDistinct(context, set, 9, isEven).map(numberOf), [0, 2, 4])
})

test('what is passed over does not come, and where nothing is left there is an end', () => {
  for (const count of [5, 200]) {
    const { context, set } = setOf(count)
    for (const wanted of [1, 30]) {
      const some = drawAny(context, set, wanted, isEven)
      assert.equal(some.length, wanted)
      assert.ok(some.every(isEven))
      assert.ok(drawDistinct(context, set, wanted, isEven).every(isEven))
      const isLast = (one: EntrySpan): boolean => numberOf(one) === count - 1
      assert.deepEqual(new Set(drawAny(context, set, wanted, isLast).map(numberOf)), new Set([count - 1]))
      assert.deepEqual(drawDistinct(context, set, wanted, isLast).map(numberOf), [count - 1])
      assert.deepEqual(
        drawAny(context, set, wanted, () => false),
        [],
      )
      assert.deepEqual(
        drawDistinct(context, set, wanted, () => false),
        [],
      )
    }
  }
})

test('C13: the same few members do not come without end', () => {
  const { context, set } = setOf(1)
  assert.equal(drawAny(context, set, limits.commandEntries).length, limits.commandEntries)
  assert.throws(() => drawAny(context, set, limits.commandEntries + 1), CommandAborted)
})
