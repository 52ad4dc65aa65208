/** Property test of sorted sets against a plain model, with constant row splits, merges and misses (C8, C19). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../../lib/random.ts'
import { checkCollections } from '../../../testing/engine/collection-invariants.ts'
import { EngineClient } from '../../../testing/engine/engine-client.ts'
import { MapStore } from '../../../testing/storage/map-store.ts'
import { CollectionIds } from '../../keyspace/collections/collection-ids.ts'
import { ENGINE_LEVEL } from '../../level.ts'

const SHAPE = {
  smallBytes: 40,
  splitBytes: 48,
  joinBytes: 16,
  entryBytes: 32,
  sliceRows: 8,
  endBytes: 60,
  nodeBytes: 100,
  fullBytes: 75,
  smallNodeBytes: 30,
  rebuildFrom: 15,
}
const KEYS = ['a', 'b']
const STEPS = 600

type Plain = Map<string, number>

test('C8, C19: every command finds what plain sorted sets hold, and nothing is left behind', () => {
  for (const seed of [1, 2]) {
    const random = new SeededRandom(seed)
    const store = new MapStore({ random: random.fork('misses'), missShare: 0.1 })
    const client = new EngineClient(store, 1_000, ENGINE_LEVEL, new CollectionIds(SHAPE))
    const plain = new Map<string, Plain>(KEYS.map((key) => [key, new Map()]))
    const member = () => `m${random.below(200)}`
    for (let step = 0; step < STEPS; step++) {
      const key = KEYS[random.below(KEYS.length)] as string
      const set = plain.get(key) as Plain
      // The set alternately grows and shrinks.
      const isGrowing = step % 300 < 150
      const many = 1 + random.below(isGrowing ? 25 : 3)
      const few = 1 + random.below(isGrowing ? 3 : 25)
      const sorted = inOrder(set)
      switch (random.below(5)) {
        case 0:
        case 1: {
          const pairs = Array.from({ length: many }, () => [random.below(60) - 20, member()] as const)
          client.run('ZADD', key, ...pairs.flat())
          for (const [score, name] of pairs) set.set(name, score)
          break
        }
        case 2: {
          const names = Array.from({ length: few }, member)
          client.run('ZREM', key, ...names)
          for (const name of names) set.delete(name)
          break
        }
        case 3: {
          const start = random.below(set.size + 1)
          const count = Math.min(few, set.size - start)
          assert.equal(client.run('ZREMRANGEBYRANK', key, start, start + few - 1), `:${count}\r\n`)
          for (const [name] of sorted.slice(start, start + few)) set.delete(name)
          break
        }
        default: {
          client.run('ZINCRBY', key, 5, 'm7')
          set.set('m7', (set.get('m7') ?? 0) + 5)
        }
      }
      check(client, key, set, random)
      if (step % 50 === 0) assert.deepEqual(faultsOf(store), [])
    }
    client.run('DEL', ...KEYS)
    store.missShare = 0
    client.runCollectionGc()
    assert.equal(store.size, 0)
  }
})

function faultsOf(store: MapStore): readonly string[] {
  return checkCollections(store.range('', null, Number.POSITIVE_INFINITY)).faults
}

function check(client: EngineClient, key: string, set: Plain, random: SeededRandom): void {
  const sorted = inOrder(set)
  const flattened = (entries: readonly (readonly [string, number])[]) =>
    entries.flatMap(([name, score]) => [name, `${score}`])
  assert.deepEqual(listed(client.run('ZRANGE', key, 0, -1, 'WITHSCORES')), flattened(sorted))
  assert.deepEqual(
    listed(client.run('ZSCAN', key, 0, 'COUNT', 1_000))
      .slice(1)
      .sort(),
    flattened(sorted).sort(),
  )
  const [from, to] = [random.below(60) - 20, random.below(60) - 20]
  const inRange = sorted.filter(([, score]) => score >= from && score < to)
  assert.equal(client.run('ZCOUNT', key, from, `(${to}`), `:${inRange.length}\r\n`)
  const reversed = client.run('ZREVRANGEBYSCORE', key, `(${to}`, from, 'WITHSCORES', 'LIMIT', 2, 9)
  assert.deepEqual(listed(reversed), flattened(inRange.toReversed().slice(2, 11)))
  const rank = random.below(set.size + 1)
  const at = sorted[rank]
  if (at === undefined) return
  assert.equal(client.run('ZRANK', key, at[0]), `:${rank}\r\n`)
  assert.equal(client.run('ZSCORE', key, at[0]), `,${at[1]}\r\n`)
}

function inOrder(set: Plain): [string, number][] {
  return [...set].sort(([a, x], [b, y]) => x - y || (a < b ? -1 : 1))
}

/** The strings and doubles of a reply. */
function listed(reply: string): string[] {
  return reply.match(/(?<=\$\d+\r\n|,)[^\r]+/g) ?? []
}
