/**
 * Property test of lists, streams and sorted sets against plain arrays (C8, C19). Nodes are so small that a hundred
 * entries split and merge them constantly. Some reads miss, and all rows are validated after each command.
 */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { SeededRandom } from '../../../lib/random.ts'
import { checkCollections } from '../../../testing/engine/collection-invariants.ts'
import { ContextFixture } from '../../../testing/engine/context-fixture.ts'
import { MapStore } from '../../../testing/storage/map-store.ts'
import type { CommandContext } from '../../context.ts'
import { RecordType } from '../records.ts'
import { Collection, openCollection } from './collection.ts'
import { longText, textOf, textsOf } from './entries.ts'
import type { OrderedCollection } from './ordered-collection.ts'
import { newSortedSet, openSortedSet, type SortedSet } from './sorted-set.ts'

const SHAPE = {
  smallBytes: 100,
  splitBytes: 48,
  joinBytes: 16,
  entryBytes: 32,
  endBytes: 24,
  nodeBytes: 40,
  fullBytes: 30,
  smallNodeBytes: 14,
  rebuildFrom: 40,
  rebuildBytes: 200,
  elementBytes: 12,
  streamEntryBytes: 12,
}
const KEY = Buffer.from('key')

function fixtureOf(random: SeededRandom): ContextFixture {
  return new ContextFixture(SHAPE, new MapStore({ random, missShare: 0.05 }))
}

function checkInvariants({ store }: ContextFixture): void {
  const { missShare } = store
  store.missShare = 0
  assert.deepEqual(checkCollections(store.range('', null, Number.POSITIVE_INFINITY)).faults, [])
  store.missShare = missShare
}

function open(context: CommandContext, type: typeof RecordType.list | typeof RecordType.stream): Collection {
  const found = openCollection(context, KEY, type) ?? new Collection(context, KEY, type, null)
  assert.ok(!Buffer.isBuffer(found))
  return found
}

function collect(order: OrderedCollection, prefix: number, { rows }: Collection): string[] {
  const entries: Buffer[] = []
  order.each(0, order.length, (all, at, end) => entries.push(all.subarray(at, end)))
  return textsOf(rows, entries, prefix).map(String)
}

describe('an order', () => {
  test('C8, C19: a list is what an array is', () => {
    const random = new SeededRandom(21)
    for (let history = 0; history < 2; history++) {
      const fixture = fixtureOf(random)
      let plain: string[] = []
      let next = 0
      for (let step = 0; step < 300; step++) {
        const grows = step % 150 < 90
        const many = Array.from({ length: 1 + random.below(random.below(8) === 0 ? 40 : 3) }, () => {
          return `${next++}${'x'.repeat(random.below(20))}`
        })
        const rank = [0, plain.length, random.below(plain.length + 1)][random.below(3)] as number
        const count = random.below(random.below(10) === 0 ? plain.length + 1 : 6)
        const kind = random.below(10)
        const before = plain
        fixture.run((context) => {
          const list = open(context, RecordType.list)
          const textFor = (text: string) => longText(list.rows, Buffer.from(text))
          plain = [...before]
          if (kind === 0 && plain.length > 0) {
            const at = rank % plain.length
            list.order.replace(at, textFor(many[0] as string))
            plain[at] = many[0] as string
          } else if (kind < (grows ? 8 : 3)) {
            list.order.insert(rank, many.map(textFor))
            plain.splice(rank, 0, ...many)
          } else if (kind === 9) {
            const ranks = plain.flatMap((_, i) => (i % (count + 1) === rank % (count + 1) ? [i] : []))
            list.order.deleteEach(ranks)
            plain = plain.filter((_, i) => !ranks.includes(i))
          } else {
            const from = rank === plain.length ? Math.max(0, rank - count) : rank
            list.order.delete(from, count)
            plain.splice(from, count)
          }
          list.save()
        })
        checkInvariants(fixture)
        const at = random.below(plain.length + 1)
        fixture.run((context) => {
          const list = open(context, RecordType.list)
          assert.deepEqual(collect(list.order, 0, list), plain)
          const found: string[] = []
          if (at < plain.length) {
            list.order.eachBack(at, count, (all, start) => found.push(String(textOf(list.rows, all, start))))
            assert.equal(String(textOf(list.rows, list.order.entryAt(at), 0)), plain[at])
          }
          const wanted = at < plain.length ? plain.slice(Math.max(0, at + 1 - count), at + 1) : []
          assert.deepEqual(found, wanted.reverse())
        })
      }
    }
  })

  test('C2: what a walk reads of one level is one miss', () => {
    const store = new MapStore({ random: new SeededRandom(1) })
    const fixture = new ContextFixture(SHAPE, store)
    fixture.run((context) => {
      const list = open(context, RecordType.list)
      const texts = Array.from({ length: 200 }, (_, i) => longText(list.rows, Buffer.from(`element ${i}`)))
      list.order.insert(0, texts)
      list.save()
    })
    store.missShare = 1
    let runs = 0
    fixture.run((context) => {
      runs++
      open(context, RecordType.list).order.each(0, 200, () => true)
    })
    assert.ok(store.misses > 50, `${store.misses} rows were read`)
    assert.ok(runs < 10, `${runs} runs`)
  })

  test('a stream finds its entries by their ids', () => {
    const random = new SeededRandom(23)
    const fixture = fixtureOf(random)
    let plain: { id: number; text: string }[] = []
    for (let step = 0; step < 400; step++) {
      const text = `${step}${'x'.repeat(random.below(20))}`
      const id =
        random.below(4) === 0 ? (plain[random.below(plain.length + 1)]?.id ?? 7) : random.below(1_000)
      const isAdded = step % 200 < 120
      const known = plain.some((one) => one.id === id)
      fixture.run((context) => {
        const stream = open(context, RecordType.stream)
        if (!isAdded) assert.equal(stream.order.remove(idBytes(id)), known)
        else if (!known)
          stream.order.add(Buffer.concat([idBytes(id), longText(stream.rows, Buffer.from(text))]))
        stream.save()
      })
      if (!isAdded) plain = plain.filter((one) => one.id !== id)
      else if (!known) plain = [...plain, { id, text }].sort((a, b) => a.id - b.id)
      checkInvariants(fixture)
      const from = random.below(1_000)
      fixture.run((context) => {
        const stream = open(context, RecordType.stream)
        const texts = collect(stream.order, 16, stream)
        assert.deepEqual(
          texts,
          plain.map((one) => one.text),
        )
        assert.equal(stream.order.countBelow(idBytes(from)), plain.filter((one) => one.id < from).length)
      })
    }
  })

  test('C8: a sorted set is what a map is, in the order of scores and members', () => {
    const random = new SeededRandom(22)
    for (let history = 0; history < 2; history++) {
      const fixture = fixtureOf(random)
      const plain = new Map<string, number>()
      for (let step = 0; step < 300; step++) {
        const grows = step % 150 < 90
        const names = Array.from({ length: 1 + random.below(random.below(8) === 0 ? 30 : 3) }, () => {
          return `${random.below(90)}${'x'.repeat(random.below(12))}`
        })
        const score = random.below(2) === 0 ? step : random.below(300) - 150
        const sorted = inOrder(plain)
        const from = random.below(plain.size + 1)
        const count = random.below(random.below(10) === 0 ? plain.size + 1 : 6)
        const kind = random.below(10)
        fixture.run((context) => {
          const set = openSet(context)
          set.need(names.map((name) => Buffer.from(name)))
          if (kind < (grows ? 8 : 4)) {
            for (const [i, name] of names.entries()) {
              const its = i % 4 === 3 ? score / 3 : score
              const known = names.slice(0, i).lastIndexOf(name)
              const old = known < 0 ? (plain.get(name) ?? null) : known % 4 === 3 ? score / 3 : score
              assert.equal(set.set(Buffer.from(name), its), old)
            }
          } else if (kind < 8) {
            const gone = new Set<string>()
            for (const name of names) {
              assert.equal(set.delete(Buffer.from(name)), gone.has(name) ? null : (plain.get(name) ?? null))
              gone.add(name)
            }
          } else {
            set.deleteRanks(from, count)
          }
          set.save()
        })
        if (kind < (grows ? 8 : 4))
          for (const [i, name] of names.entries()) plain.set(name, i % 4 === 3 ? score / 3 : score)
        else if (kind < 8) for (const name of names) plain.delete(name)
        else for (const [name] of sorted.slice(from, from + count)) plain.delete(name)
        checkInvariants(fixture)
        compare(fixture, plain, random)
      }
    }
  })
})

function idBytes(id: number): Buffer {
  const bytes = Buffer.alloc(16)
  bytes.writeUInt32BE(Math.floor(id / 100), 4)
  bytes.writeUInt32BE(id % 100, 12)
  return bytes
}

function openSet(context: CommandContext): SortedSet {
  const found = openSortedSet(context, KEY) ?? newSortedSet(context, KEY)
  assert.ok(!Buffer.isBuffer(found))
  return found
}

function inOrder(plain: ReadonlyMap<string, number>): [string, number][] {
  return [...plain].sort((a, b) => a[1] - b[1] || (a[0] < b[0] ? -1 : 1))
}

function compare(fixture: ContextFixture, plain: ReadonlyMap<string, number>, random: SeededRandom): void {
  const sorted = inOrder(plain)
  const score = random.below(300) - 150
  const [name, its] = sorted[random.below(sorted.length + 1)] ?? ['none', null]
  fixture.run((context) => {
    const set = openSet(context)
    const found: [string, number][] = []
    set.each(0, set.length, (member, value) => found.push([String(member), value]))
    assert.deepEqual(found, sorted)
    assert.equal(set.countBelow(score, false), sorted.filter((one) => one[1] < score).length)
    assert.equal(set.countBelow(score, true), sorted.filter((one) => one[1] <= score).length)
    assert.equal(set.scoreOf(Buffer.from(name)), its)
    assert.equal(
      set.rankOf(Buffer.from(name)),
      sorted.findIndex((one) => one[0] === name),
    )
  })
}

test('C10: what one command builds anew twice leaves no row behind', () => {
  const fixture = new ContextFixture(SHAPE)
  const elements = Array.from({ length: 200 }, (_, i) => Buffer.from(i < 190 ? 'short' : `a long one ${i}`))
  fixture.run((context) => {
    const list = new Collection(context, KEY, RecordType.list, null)
    list.order.insert(
      0,
      elements.map((element) => longText(list.rows, element)),
    )
    list.save()
  })
  fixture.run((context) => {
    const list = openCollection(context, KEY, RecordType.list) as Collection
    list.order.delete(0, 110)
    list.order.delete(0, 60)
    assert.equal(list.order.length, 30)
    list.save()
  })
  const { faults, waiting } = checkCollections(fixture.store.range('', null, Infinity))
  assert.deepEqual(faults, [])
  assert.equal(waiting, 2)
})
