/** Tests of Q11: a query that spans many time slices sees one snapshot, whatever is written meanwhile. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { encodeKey } from '../../sql/rows/key-codec.ts'
import { encodeRow } from '../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { CountedSlice } from '../../testing/counted-slice.ts'
import { DirectSelect } from '../../testing/queries/direct-select.ts'
import { tableOf } from '../../testing/sql/tables.ts'
import { StoreFixture } from '../../testing/storage/store-fixture.ts'

const ACCOUNTS = 1_000
const EACH = 100

const table = tableOf([
  { name: 'id', type: { kind: 'int' } },
  { name: 'money', type: { kind: 'int' } },
])

/** Accounts with one transfer in each log entry. Sometimes an account closes and its balance moves to another. */
class Bank {
  readonly fixture = new StoreFixture({ memtableBytes: 64 * 1024, blockCacheBytes: 64 * 1024 })
  readonly #random: SeededRandom
  readonly #money = new Map<number, number>()
  #index = 0

  constructor(seed: number) {
    this.#random = new SeededRandom(seed)
    this.fixture.open()
    for (let id = 0; id < ACCOUNTS; id++) this.#put(id, EACH)
    this.#endEntry()
  }

  get accounts(): number {
    return this.#money.size
  }

  transfer(): void {
    const [from, to] = [this.#random.below(ACCOUNTS), this.#random.below(ACCOUNTS)]
    const money = this.#money.get(from)
    if (from === to || money === undefined) return
    const moved = this.#random.below(20) === 0 ? money : this.#random.below(money + 1)
    this.#put(to, (this.#money.get(to) ?? 0) + moved)
    this.#put(from, moved === money ? null : money - moved)
    this.#endEntry()
  }

  #put(id: number, money: number | null): void {
    const storageKey = TableKeyspace.of(table, '').row(encodeKey([{ kind: 'int' }], [id]))
    this.fixture.store.put(storageKey, money === null ? null : encodeRow(table, () => money, this.#index, 1))
    if (money === null) this.#money.delete(id)
    else this.#money.set(id, money)
  }

  #endEntry(): void {
    const { store } = this.fixture
    store.endEntry(++this.#index, 1)
    if (store.shouldSeal(0) && !store.stalled) store.seal(Buffer.alloc(0))
  }
}

test('Q11: the sum of all accounts is the same while money moves between them', () => {
  for (let seed = 1; seed <= 4; seed++) {
    const random = new SeededRandom(seed)
    const bank = new Bank(seed)
    const { world, store } = bank.fixture
    for (let i = 0; i < 8; i++) {
      const state = store.pin()
      const expected = [[ACCOUNTS * EACH, bank.accounts]]
      let isReady = true
      const query = new DirectSelect('SELECT SUM(money), COUNT(*) FROM t', table, ACCOUNTS, state, () => {
        isReady = true
      })
      for (;;) {
        const outcome = query.step(new CountedSlice(1 + random.below(400)))
        assert(!(outcome instanceof Error), `${outcome}`)
        if (outcome === 'done') break
        isReady = outcome === 'again'
        for (let left = random.below(80); left > 0; left--) bank.transfer()
        world.runFor(random.below(5))
        world.runUntil(() => isReady, 'blocks are read')
      }
      assert.deepEqual(query.rows, expected, `seed ${seed}`)
      state.release()
    }
  }
})
