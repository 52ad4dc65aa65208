/** Tests of TTL expiry (R12): it keeps up at any replication latency, and never misses a key. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ExecuteDone } from '../../api/execute.ts'
import type { OwnCommand } from '../../api/group.ts'
import { must } from '../../lib/assert.ts'
import { EngineClient } from '../../testing/engine/engine-client.ts'
import { extendedTest } from '../../testing/extended.ts'
import { runLeaderJobs } from '../../testing/leader-jobs.ts'
import { ttlExpiryJobs } from './ttl-expiry.ts'

const TICK_MS = 10

/** An engine and its expiry jobs. Commands are applied or refused `latencyMs` after they were proposed. */
class Fixture {
  readonly client = new EngineClient()
  readonly #flights: { readonly atMs: number; readonly command: OwnCommand; readonly done: ExecuteDone }[] =
    []
  readonly #latencyMs: number
  readonly #jobs: ReturnType<typeof runLeaderJobs>
  isLeading = true
  isRefused = false
  proposed = 0

  constructor(latencyMs = 0) {
    this.#latencyMs = latencyMs
    const { store, engine } = this.client
    this.#jobs = runLeaderJobs(ttlExpiryJobs(engine), store, {
      leaderTimeMs: () => (this.isLeading ? this.client.nowMs : null),
      submit: (command, done) => {
        this.proposed++
        this.#flights.push({ atMs: this.client.nowMs + latencyMs, command, done })
      },
    })
  }

  get keys(): number {
    return this.client.engine.keyspace().reduce((sum, { keys }) => sum + keys, 0)
  }

  /** Ticks for `ms`, answering proposals meanwhile. */
  run(ms: number): void {
    for (const endMs = this.client.nowMs + ms; this.client.nowMs < endMs; this.client.nowMs += TICK_MS) {
      while ((this.#flights[0]?.atMs ?? Number.POSITIVE_INFINITY) <= this.client.nowMs) this.#answer()
      this.#jobs.tick(this.client.nowMs)
    }
  }

  /** Runs until all proposals are answered. */
  settle(): void {
    this.run(1_000 + this.#latencyMs)
  }

  #answer(): void {
    const { command, done } = must(this.#flights.shift(), 'a command under way')
    if (this.isRefused) return done({ reply: Buffer.alloc(0), error: 'NO_LEADER' })
    done({ reply: this.client.write({ ...command, database: 0 }), error: null })
  }
}

for (const latencyMs of [0, 5, 300]) {
  extendedTest(`20 000 keys a second are removed as they end, ${latencyMs} ms from the majority`, () => {
    const fixture = new Fixture(latencyMs)
    for (let second = 0; second < 4; second++) {
      for (let i = 0; i < 20_000; i += 200) {
        for (let j = 0; j < 200; j++) fixture.client.run('SET', `${second}:${i + j}`, 'value', 'PX', 50)
        fixture.run(TICK_MS)
      }
      assert.ok(fixture.keys < 10_000 + 60 * latencyMs, `${fixture.keys} keys are behind`)
    }
    fixture.settle()
    assert.equal(fixture.keys, 0)
  })
}

test('what was refused, changed meanwhile, set in the past or flushed is found again', () => {
  const fixture = new Fixture(20)
  const { client } = fixture
  for (let i = 0; i < 1_000; i++) client.run('SET', `key:${i}`, i, 'PX', 100)
  client.run('SET', 'long', 1, 'PX', 60_000)
  fixture.isRefused = true
  fixture.run(300)
  assert.equal(fixture.keys, 1_001)
  fixture.isRefused = false
  fixture.settle()
  assert.equal(fixture.keys, 1)

  client.run('SET', 'counter', 1, 'PX', 50)
  client.nowMs += 40
  client.run('INCR', 'counter')
  client.run('SET', 'past', 1, 'PXAT', client.nowMs - 50_000)
  client.run('PEXPIRE', 'long', 10)
  fixture.settle()
  assert.equal(fixture.keys, 0)

  client.run('SET', 'flushed', 1, 'PX', 50)
  client.run('FLUSHDB')
  fixture.settle()
  assert.deepEqual(client.store.range('', null, 10), [], 'no row of the index is left')
})

test('a node that does not lead proposes nothing; when it leads again it begins at the front', () => {
  const fixture = new Fixture()
  for (let i = 0; i < 1_000; i++) fixture.client.run('SET', `key:${i}`, i, 'PX', 10)
  fixture.isLeading = false
  fixture.run(500)
  assert.equal(fixture.proposed, 0)
  fixture.isLeading = true
  fixture.settle()
  assert.equal(fixture.keys, 0)
  const { proposed } = fixture
  fixture.settle()
  assert.equal(fixture.proposed, proposed, 'nothing is due, nothing is proposed')
})
