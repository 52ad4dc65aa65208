/** Tests of the slots of the idempotency key table (R13). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { readU32, readU64 } from '../../lib/bytes.ts'
import { CostMeter } from '../../protocol/cost-meter.ts'
import { type KvIdempotency, slotFingerprint } from '../../protocol/kv.ts'
import { limits } from '../../protocol/limits.ts'
import { MapStore } from '../../testing/storage/map-store.ts'
import { SLOTS_LEVEL } from '../history/versions.ts'
import { Rows } from '../state/rows.ts'
import { Work } from '../state/work.ts'
import { IdempotencyTable } from './idempotency.ts'

const SHORT = Buffer.from('short')

function slot(name: string, sequence: number): KvIdempotency {
  return { key: Buffer.from(name), fingerprint: slotFingerprint(sequence) }
}

/** A table with its store and clock. */
class Host {
  readonly store = new MapStore()
  readonly rows = new Rows(this.store, new Work(new CostMeter()))
  readonly table = new IdempotencyTable()
  nowMs = 1_000_000
  engineLevel = SLOTS_LEVEL
  /** The rows that the last request changed. */
  changes = 0

  /** Returns 'fresh', 'conflict' or the stored reply. */
  send(request: KvIdempotency, reply = 'ok', isUndone = false): string {
    this.rows.begin(true)
    const found = this.table.recall(this, request)
    if (found.kind === 'fresh') this.table.remember(this, request, Buffer.from(reply), SHORT)
    this.changes = this.rows.changes
    for (const part of [this.rows, this.table]) isUndone ? part.rollBack() : part.commit()
    return found.kind === 'executed' ? found.reply.toString() : found.kind
  }

  stored(kind: 2 | 3) {
    const from = `\0\0\0\0${String.fromCharCode(kind)}`
    return this.store.range(from, `${from}\xff`, Number.MAX_SAFE_INTEGER)
  }

  get chargedBytes(): number {
    const writer = new ByteWriter()
    this.table.save(writer)
    return readU64(writer.finish(), 16)
  }
}

test('R13: a slot replays its sequence, accepts a higher one and refuses a lower one', () => {
  const host = new Host()
  assert.equal(host.send(slot('a', 0), 'first'), 'fresh')
  assert.equal(host.send(slot('a', 0)), 'first')
  assert.equal(host.send(slot('a', Number.MAX_SAFE_INTEGER), 'last'), 'fresh')
  assert.equal(host.send(slot('a', 0)), 'conflict')
  assert.equal(host.send(slot('a', 7)), 'conflict')
  assert.equal(host.send({ key: Buffer.from('a'), fingerprint: Buffer.alloc(32, 0xff) }), 'conflict')
  assert.equal(host.send(slot('a', Number.MAX_SAFE_INTEGER)), 'last')
  host.send({ key: Buffer.from('b'), fingerprint: Buffer.alloc(32) })
  assert.equal(host.send(slot('b', 1)), 'conflict')
})

test('below cluster version 11, a slot is an ordinary key', () => {
  const [host, plain] = [new Host(), new Host()]
  host.engineLevel = SLOTS_LEVEL - 1
  host.send(slot('a', 1))
  plain.send({ key: Buffer.from('a'), fingerprint: Buffer.alloc(slotFingerprint(1).length) })
  assert.equal(host.chargedBytes, plain.chargedBytes)
  assert.equal(host.send(slot('a', 2)), 'conflict')
  assert.equal(host.send(slot('a', 1)), 'ok')
})

test('a slot changes one row, until its position is old, far from the newest, or too small for a reply', () => {
  const host = new Host()
  let sequence = 0
  const isInPlace = (reply?: string): boolean => {
    assert.equal(host.send(slot('a', sequence++), reply), 'fresh')
    return host.changes === 1
  }
  assert.deepEqual([isInPlace(), isInPlace(), isInPlace('x'.repeat(256))], [false, true, true])
  assert.deepEqual([isInPlace('x'.repeat(257)), isInPlace(), isInPlace()], [false, false, true])
  host.nowMs += 59_999
  assert.equal(isInPlace(), true)
  host.nowMs += 1
  assert.deepEqual([isInPlace(), isInPlace()], [false, true])
  for (let other = 0; other < 4095; other++) host.send(slot(`other ${other}`, 0))
  assert.equal(isInPlace(), true)
  host.send(slot('one more', 0))
  assert.deepEqual([isInPlace(), isInPlace()], [false, true])
})

test('model: requests run at most once, the charged bytes are exact, and each slot has at most two rows', async () => {
  const day = limits.idempotencyMs
  const step = fc.record({
    name: fc.constantFrom('a', 'b', 'c', 'long name'),
    advance: fc.integer({ min: -2, max: 3 }),
    size: fc.constantFrom(1, 20, 256, 257, limits.keptReplyBytes + 1),
    waitMs: fc.constantFrom(0, 0, 0, 1, 30_000, 59_999, day / 3, day - 60_001, day),
    isUndone: fc.nat(9).map((number) => number === 0),
  })
  const property = fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
    const host = new Host()
    const model = new Map<string, { sequence: number; reply: string; atMs: number }>()
    for (const [index, { name, advance, size, waitMs, isUndone }] of steps.entries()) {
      host.nowMs += waitMs
      const last = model.get(name)
      const sequence = Math.max(0, (last?.sequence ?? 0) + advance)
      const reply = String(index).padEnd(size, '.')
      const outcome = host.send(slot(name, sequence), reply, isUndone)
      const ageMs = host.nowMs - (last?.atMs ?? 0)
      if (last === undefined || sequence > last.sequence || ageMs >= day) assert.equal(outcome, 'fresh')
      else if (ageMs <= day - 60_000 || outcome !== 'fresh')
        assert.equal(outcome, sequence === last.sequence ? last.reply : 'conflict')
      if (outcome === 'fresh' && !isUndone)
        model.set(name, { sequence, reply: size > limits.keptReplyBytes ? 'short' : reply, atMs: host.nowMs })

      const [keys, positions] = [host.stored(2), host.stored(3)]
      assert.ok(keys.length <= model.size)
      assert.equal(positions.length, keys.length)
      const due = keys.map(
        ({ key, value }) => 64 + 2 * (key.length - 5) + 9 + Math.max(256, value.length - 29),
      )
      const sum = (costs: number[]): number => costs.reduce((a, b) => a + b, 0)
      assert.equal(host.chargedBytes, sum(due))
      assert.equal(host.chargedBytes, sum(positions.map(({ value }) => readU32(value, 8))))
    }
  })
  await fc.assert(property, { seed: 11, numRuns: 300 })
})
