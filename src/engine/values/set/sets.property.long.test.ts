/** Property test of sets against plain sets, with constant bucket splits, merges and misses (C8, C19). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../../lib/random.ts'
import { EngineClient } from '../../../testing/engine/engine-client.ts'
import { MapStore } from '../../../testing/storage/map-store.ts'
import { CollectionIds } from '../../keyspace/collections/collection-ids.ts'
import { ENGINE_LEVEL } from '../../level.ts'

const SHAPE = { smallBytes: 40, splitBytes: 48, joinBytes: 16, entryBytes: 32, sliceRows: 8 }
const KEYS = ['a', 'b', 'c']
const STEPS = 1_500

type Plain = Set<string>

test('C8, C19: every command finds what plain sets hold, and nothing is left behind', () => {
  for (const seed of [1, 2]) {
    const random = new SeededRandom(seed)
    const store = new MapStore({ random: random.fork('misses'), missShare: 0.1 })
    const client = new EngineClient(store, 1_000, ENGINE_LEVEL, new CollectionIds(SHAPE))
    const plain = new Map<string, Plain>(KEYS.map((key) => [key, new Set()]))
    const pick = () => KEYS[random.below(KEYS.length)] as string
    const some = (most: number) =>
      Array.from({ length: 1 + random.below(most) }, () => String(random.below(150)))
    const of = (key: string) => plain.get(key) as Plain
    for (let step = 0; step < STEPS; step++) {
      const [key, other, to] = [pick(), pick(), pick()]
      const kind = random.below(10)
      if (kind < 4) {
        const members = some(step % 300 < 150 ? 30 : 3)
        const added = new Set(members.filter((member) => !of(key).has(member)))
        assert.equal(client.run('SADD', key, ...members), `:${added.size}\r\n`)
        for (const member of members) of(key).add(member)
      } else if (kind < 7) {
        const members = some(step % 300 < 150 ? 3 : 30)
        const removed = new Set(members.filter((member) => of(key).delete(member)))
        assert.equal(client.run('SREM', key, ...members), `:${removed.size}\r\n`)
      } else if (kind === 7) {
        for (const member of listed(client.run('SPOP', key, random.below(of(key).size + 1)))) {
          assert.ok(of(key).delete(member))
        }
      } else if (kind === 8) {
        const [name, found] = combined(random.below(3), of(key), of(other))
        assert.equal(client.run(`${name}STORE`, to, key, other), `:${found.size}\r\n`)
        plain.set(to, found)
      } else {
        const [name, found] = combined(random.below(3), of(key), of(other))
        assert.deepEqual(new Set(listed(client.run(name, key, other))), found)
      }
      assert.deepEqual(new Set(listed(client.run('SMEMBERS', key))), of(key))
      assert.equal(client.run('SCARD', key), `:${of(key).size}\r\n`)
    }
    client.run('DEL', ...KEYS)
    store.missShare = 0
    client.runCollectionGc()
    assert.equal(store.size, 0)
  }
})

function combined(which: number, a: Plain, b: Plain): [string, Plain] {
  if (which === 0) return ['SUNION', new Set([...a, ...b])]
  if (which === 1) return ['SINTER', new Set([...a].filter((member) => b.has(member)))]
  return ['SDIFF', new Set([...a].filter((member) => !b.has(member)))]
}

/** The strings of a reply. */
function listed(reply: string): string[] {
  return reply.match(/(?<=\$\d+\r\n)\d+/g) ?? []
}
