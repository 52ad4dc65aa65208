/** Tests of Dictionary against a plain map (C6 to C8), with scans and sampling while buckets split and merge. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { type Random, SeededRandom } from '../../../lib/random.ts'
import { CostMeter } from '../../../protocol/cost-meter.ts'
import { MapStore, MISS } from '../../../testing/storage/map-store.ts'
import { Rows } from '../../state/rows.ts'
import { Work } from '../../state/work.ts'
import { RecordType } from '../records.ts'
import { CollectionIds } from './collection-ids.ts'
import { type CollectionHost, CollectionRows } from './collection-rows.ts'
import { Dictionary } from './dictionary.ts'
import {
  type EntryForm,
  encodeEntry,
  encodeFieldRest,
  HASH_ENTRY,
  readFieldRest,
  type VisitEntry,
} from './entries.ts'
import { decodeHead, encodeHead, newHead } from './head.ts'
import { bucketOf, endOfInterval, partnerOf, reverseBits } from './linear-hashing.ts'

/** So small that a hundred names go through every form. */
const SHAPE = { smallBytes: 60, splitBytes: 48, joinBytes: 16, entryBytes: 32, sliceRows: 8 }

/** One collection. Each command starts from what the previous one wrote. */
class Fixture {
  readonly store = new MapStore({ random: new SeededRandom(3) })
  readonly work = new Work(new CostMeter())
  readonly host: CollectionHost = {
    rows: new Rows(this.store, this.work),
    work: this.work,
    collections: new CollectionIds(SHAPE),
  }
  saved = encodeHead(RecordType.hash, newHead(RecordType.hash))

  command<T>(run: (names: Dictionary) => T): T {
    const head = decodeHead(RecordType.hash, this.saved)
    const rows = new CollectionRows(this.host, 1, head)
    const names = new Dictionary(head, rows, HASH_ENTRY, this.host.collections, this.host.work)
    this.host.rows.begin(true)
    const result = run(names)
    names.flush()
    this.host.rows.commit()
    this.saved = encodeHead(RecordType.hash, head)
    assert.equal(head.rows, this.store.size)
    return result
  }

  get head() {
    return decodeHead(RecordType.hash, this.saved)
  }
}

function rest(value: string): Buffer {
  return encodeFieldRest(0, { length: value.length, bytes: Buffer.from(value), row: 0 })
}

function textOf(found: Buffer | null): string | null {
  return found === null ? null : String(readFieldRest(found).value.bytes)
}

function collect(found: [string, string][]): VisitEntry {
  return (entries, nameAt, nameEnd, end) => {
    const value = String(readFieldRest(entries.subarray(nameEnd, end)).value.bytes)
    found.push([entries.toString('latin1', nameAt, nameEnd), value])
  }
}

/** Changes some names. `many` says whether the collection should grow or shrink. */
function change(fixture: Fixture, plain: Map<string, string>, random: Random, many: boolean): void {
  fixture.command((names) => {
    for (let left = 1 + random.below(4); left > 0; left--) {
      const name = `n${random.below(200)}${'x'.repeat(random.below(9))}`
      if (random.below(10) < (many ? 7 : 2)) {
        const value = 'v'.repeat(random.below(40))
        assert.equal(textOf(names.set(Buffer.from(name), rest(value))), plain.get(name) ?? null)
        plain.set(name, value)
      } else {
        const victim = [...plain.keys()][random.below(plain.size + 1)] ?? name
        assert.equal(textOf(names.delete(Buffer.from(victim))), plain.get(victim) ?? null)
        plain.delete(victim)
      }
    }
  })
}

describe('a dictionary', () => {
  test('C8, C19: holds what a map holds, however buckets come and go', () => {
    const random = new SeededRandom(11)
    const sizes = new Set<number>()
    for (let history = 0; history < 6; history++) {
      const fixture = new Fixture()
      const plain = new Map<string, string>()
      for (let step = 0; step < 400; step++) {
        change(fixture, plain, random, step % 200 < 100)
        const { head } = fixture
        assert.equal(head.members, plain.size)
        sizes.add(head.buckets)
        if (step % 20 > 0) continue
        const all: [string, string][] = []
        fixture.command((names) => names.each(collect(all)))
        assert.deepEqual(new Map(all), plain)
        assert.equal(all.length, plain.size)
        for (const [name, value] of plain) {
          assert.equal(
            fixture.command((names) => textOf(names.get(Buffer.from(name)))),
            value,
          )
        }
        assert.equal(
          fixture.command((names) => names.get(Buffer.from('none'))),
          null,
        )
      }
    }
    assert.ok(sizes.size > 30, `${sizes.size} numbers of buckets were seen`)
  })

  test('C2: what several names lead to is one miss', () => {
    const random = new SeededRandom(15)
    const fixture = new Fixture()
    const all = Array.from({ length: 60 }, (_, i) => Buffer.from(`name ${i}`))
    fixture.command((names) => {
      for (const name of all) names.set(name, rest('value'))
    })
    const { store, host } = fixture
    for (const look of [
      (names: Dictionary) => names.need(all),
      (names: Dictionary) => names.each(() => {}),
      (names: Dictionary) =>
        names.draw(
          60,
          () => random.u32(),
          () => {},
        ),
    ]) {
      store.missShare = 1
      assert.throws(() => fixture.command(look), MISS)
      host.rows.rollBack()
      assert.ok(host.rows.toFetch().keys.length > 10)
      store.fetch(host.rows.toFetch().keys)
      fixture.command((names) => names.need(all.slice(0, 1)))
      store.missShare = 0
      store.release()
    }
  })

  test('C6: a scan tells exactly once what is there all the time', () => {
    const random = new SeededRandom(12)
    for (let history = 0; history < 60; history++) {
      const fixture = new Fixture()
      const plain = new Map<string, string>()
      const isGrowing = random.below(2) === 0
      for (let i = 0; i < 80; i++) change(fixture, plain, random, !isGrowing || i < 20)
      if (fixture.head.entries !== null) continue
      const stayed = new Set(plain.keys())
      const visited: [string, string][] = []
      let cursor = 0
      do {
        cursor = fixture.command((names) => names.page(cursor, 1 + random.below(20), collect(visited)))
        change(fixture, plain, random, isGrowing)
        for (const name of stayed) if (!plain.has(name)) stayed.delete(name)
      } while (cursor !== 0)
      const names = visited.map(([name]) => name)
      for (const name of stayed) {
        assert.equal(names.filter((one) => one === name).length, 1, name)
      }
    }
  })

  test('C7: draws give every member, about as often', () => {
    const random = new SeededRandom(13)
    for (const count of [3, 60]) {
      const fixture = new Fixture()
      fixture.command((names) => {
        for (let i = 0; i < count; i++) names.set(Buffer.from(`name ${i}`), rest(''))
      })
      assert.equal(fixture.head.entries === null, count > 3)
      const drawn: [string, string][] = []
      fixture.command((names) => names.draw(200 * count, () => random.u32(), collect(drawn)))
      const times = new Map<string, number>()
      for (const [name] of drawn) times.set(name, (times.get(name) ?? 0) + 1)
      assert.equal(times.size, count)
      assert.ok(Math.min(...times.values()) > 100, `one came up ${Math.min(...times.values())} times of 200`)
    }
  })
})

test('buckets are intervals of reversed hashes, and one takes its names from its partner', () => {
  const random = new SeededRandom(14)
  for (let buckets = 1; buckets < 70; buckets++) {
    const seen: number[] = []
    let cursor = 0
    do {
      const end = endOfInterval(cursor, buckets)
      const number = bucketOf(reverseBits(cursor), buckets)
      seen.push(number)
      const last = (end === 0 ? 2 ** 32 : end) - 1
      for (const at of [cursor, last, cursor + random.below(last - cursor + 1)]) {
        assert.equal(bucketOf(reverseBits(at), buckets), number)
      }
      cursor = end
    } while (cursor !== 0)
    assert.deepEqual(
      seen.sort((a, b) => a - b),
      Array.from({ length: buckets }, (_, i) => i),
    )
    const hash = random.u32()
    const after = bucketOf(hash, buckets + 1)
    if (after === buckets) assert.equal(bucketOf(hash, buckets), partnerOf(buckets))
    else assert.equal(bucketOf(hash, buckets), after)
  }
})

test('many names are found in small entries without a walk for each, also behind changes', () => {
  let steps = 0
  const form: EntryForm = {
    end: (_entries, at) => {
      steps++
      return at
    },
  }
  const work = new Work(new CostMeter())
  const host = { rows: new Rows(new MapStore(), work), work, collections: new CollectionIds() }
  const head = newHead(RecordType.hash)
  const names = new Dictionary(head, new CollectionRows(host, 1, head), form, host.collections, work)
  const some = Array.from({ length: 800 }, (_, i) => Buffer.from(`m${i}`))
  names.fill(Buffer.concat(some.map((name) => encodeEntry(name, Buffer.alloc(0)))), some.length)
  assert.notEqual(head.entries, null)
  steps = 0
  names.need(some)
  assert.ok(some.every((name) => names.has(name)))
  assert.ok(!names.has(Buffer.from('n')))
  assert.ok(steps < 5 * some.length, `${steps} steps`)
  names.delete(some[3] as Buffer)
  assert.deepEqual(
    some.filter((name) => !names.has(name)),
    [some[3]],
  )
})
