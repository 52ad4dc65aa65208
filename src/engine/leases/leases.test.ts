/** Tests of leases against a model that tracks the lease of each key, on a store whose reads miss. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { bigEndian32 } from '../../lib/big-endian.ts'
import { SeededRandom } from '../../lib/random.ts'
import type { CommandSpec } from '../../protocol/commands.ts'
import type { KvOperation } from '../../protocol/kv.ts'
import { isKvFailure } from '../../protocol/kv-reply.ts'
import { limits } from '../../protocol/limits.ts'
import { EngineClient } from '../../testing/engine/engine-client.ts'
import { kvDelete, kvGet, kvPut, runKv, tryKv } from '../../testing/engine/kv-requests.ts'
import { MapStore } from '../../testing/storage/map-store.ts'
import { levelOf } from '../commands/command-level.ts'
import { LEASES_LEVEL } from '../history/versions.ts'
import { kvCommand } from '../kv/kv-command.ts'
import { endedFullBatch, leaseCommands } from './commands.ts'
import { leaseEndsUntil, leaseOfEnd } from './lease.ts'
import { joinLock } from './lock.ts'

const { grantLease, renewLease, revokeLease, readLease, endLeases } = leaseCommands
const GONE = /^-ERR the lease has ended/

function ask(client: EngineClient, spec: CommandSpec, ...words: (string | number)[]): string {
  return client.execute({ spec, database: 0, args: words.map((word) => Buffer.from(`${word}`)) }).toString()
}

function grant(client: EngineClient, ttlMs: number, asker = ''): number {
  return Number(ask(client, grantLease, ttlMs, asker).slice(1))
}

function under(id: number, key: string, asker = ''): KvOperation {
  return kvPut(key, 'v', { expiry: { kind: 'lease', id, asker } })
}

function dueIds({ store, nowMs }: EngineClient): number[] {
  const { from, to } = leaseEndsUntil(nowMs)
  return store.range(from, to, 400).map(({ key }) => leaseOfEnd(key))
}

function exists(client: EngineClient, key: string): boolean {
  return runKv(client, { then: [kvGet(key)] }).results[0]?.found === true
}

function leaseRows({ store }: EngineClient): number {
  return store.range(`${bigEndian32(0)}\x0b`, `${bigEndian32(0)}\x0e`, 10_000).length
}

function refusal(client: EngineClient, ...then: KvOperation[]): string {
  const reply = tryKv(client, { then })
  return isKvFailure(reply) ? reply.error : 'none'
}

describe('a lease', () => {
  test('R11: is renewed without a revision, and its keys go with one', () => {
    const client = new EngineClient()
    const id = grant(client, 1_000)
    const { revision } = runKv(client, { then: [under(id, 'a'), under(id, 'b')] })
    client.nowMs += 999
    assert.equal(ask(client, renewLease, id, ''), ':1000\r\n')
    client.nowMs += 400
    assert.equal(
      ask(client, readLease, id, ''),
      '*3\r\n:1000\r\n:600\r\n*2\r\n*2\r\n:0\r\n$1\r\na\r\n*2\r\n:0\r\n$1\r\nb\r\n',
    )
    assert.equal(ask(client, revokeLease, id, ''), `:${revision + 1}\r\n`)
    assert.deepEqual([exists(client, 'a'), exists(client, 'b'), leaseRows(client)], [false, false, 0])
  })

  test('R12: that is due cannot be used, and one that was renewed meanwhile is not ended', () => {
    const client = new EngineClient()
    const [due, renewed] = [grant(client, 1_000), grant(client, 1_001)]
    runKv(client, { then: [under(due, 'a'), under(renewed, 'b')] })
    client.nowMs += 1_000
    for (const spec of [readLease, renewLease, revokeLease]) assert.match(ask(client, spec, due, ''), GONE)
    assert.equal(refusal(client, kvPut('x', '1'), under(due, 'c')), 'LEASE_GONE')
    ask(client, renewLease, renewed, '')
    client.nowMs += 1
    ask(client, endLeases, due, renewed)
    assert.deepEqual(
      ['a', 'b', 'c', 'x'].map((key) => exists(client, key)),
      [false, true, false, false],
    )
  })

  test("is its owner's and root's", () => {
    const client = new EngineClient()
    const [hers, roots] = [grant(client, 1_000, 'ann'), grant(client, 1_000)]
    for (const spec of [readLease, renewLease, revokeLease]) {
      assert.match(ask(client, spec, hers, 'bob'), GONE)
      assert.match(ask(client, spec, roots, 'ann'), GONE)
    }
    assert.equal(refusal(client, under(hers, 'a', 'bob')), 'LEASE_GONE')
    assert.equal(refusal(client, under(hers, 'a', 'ann'), under(hers, 'b', 'ann')), 'none')
    assert.match(ask(client, revokeLease, hers, ''), /^:/)
  })

  test('R20: has a bounded number of keys, of which those that have left do not count', () => {
    const client = new EngineClient()
    const id = grant(client, 1_000)
    runKv(client, { then: Array.from({ length: limits.leaseKeys }, (_, i) => under(id, `k${i}`)) })
    assert.equal(refusal(client, under(id, 'k0')), 'none')
    assert.equal(refusal(client, under(id, 'more')), 'TOO_LARGE')
    assert.equal(exists(client, 'more'), false)
    client.run('DEL', 'k1')
    assert.equal(refusal(client, under(id, 'more')), 'none')
    const long = Array.from({ length: 17 }, (_, i) => `${i}`.padEnd(limits.keyBytes, '-'))
    const other = grant(client, 1_000)
    assert.equal(refusal(client, ...long.map((key) => under(other, key))), 'TOO_LARGE')
    client.nowMs += 1_000
    assert(endedFullBatch(Buffer.from(ask(client, endLeases, id, other))))
    assert.deepEqual(dueIds(client), [other])
  })

  test('R7: waits for its engine level', () => {
    const request = { compares: [], then: [], otherwise: [under(1, 'a')], idempotency: null }
    assert.equal(levelOf(kvCommand(0, request)), LEASES_LEVEL)
    for (const spec of Object.values(leaseCommands)) assert.equal(spec.level, LEASES_LEVEL)
  })
})

describe('the lock command', () => {
  const waiter = (name: string, digit = 'a'): string => `${name}#${digit.repeat(32)}`
  const join = (client: EngineClient, key: string): string => ask(client, joinLock, key, 'v', 1_000, 'ann')

  test('stores the rows of a grant and a put, and leaves none when the lease expires', () => {
    const [one, two] = [new EngineClient(), new EngineClient()]
    assert.equal(join(one, waiter('job')), '*2\r\n:1\r\n:1\r\n')
    runKv(two, { then: [under(grant(two, 1_000, 'ann'), waiter('job'), 'ann')] })
    const rows = ({ store }: EngineClient) => store.range('', null, 10)
    assert.deepEqual(
      rows(one).map(({ key }) => key),
      rows(two).map(({ key }) => key),
    )
    assert.equal(ask(one, readLease, 1, 'ann'), ask(two, readLease, 1, 'ann'))
    one.nowMs += 1_000
    ask(one, endLeases, ...dueIds(one))
    assert.deepEqual(rows(one), [])
  })

  test('its lease deletes exactly the keys that are still attached, however long their names are', () => {
    for (const key of [waiter('job'), waiter('x'.repeat(1_000))]) {
      for (const [hasOther, isDetached] of [
        [false, false],
        [false, true],
        [true, false],
        [true, true],
      ]) {
        const client = new EngineClient()
        join(client, key)
        ask(client, renewLease, 1, 'ann')
        if (hasOther) runKv(client, { then: [under(1, 'other')] })
        if (isDetached) client.run('SET', key, 'mine')
        ask(client, revokeLease, 1, 'ann')
        assert.deepEqual(
          [exists(client, key), exists(client, 'other'), leaseRows(client)],
          [isDetached, false, 0],
        )
      }
    }
  })

  test('sees the waiters of its own queue only, however they joined', () => {
    const client = new EngineClient()
    for (const key of ['job', 'job"', 'job$', waiter('jo'), waiter('jobs')]) client.run('SET', key, '')
    const isAlone = (key: string): boolean => {
      const [, id, alone] = join(client, key).split('\r\n:')
      assert.match(ask(client, revokeLease, Number(id), 'ann'), /^:/)
      return alone === '1\r\n'
    }
    assert.deepEqual([isAlone(waiter('job')), isAlone(waiter('job'))], [true, true])
    for (const digit of ['0', 'f']) {
      const id = grant(client, 1_000)
      runKv(client, { then: [under(id, waiter('job', digit))] })
      assert.equal(isAlone(waiter('job')), false)
      const { revision } = client.engine
      assert.match(join(client, waiter('job', digit)), /^-ERR the precondition failed/)
      assert.equal(client.engine.revision, revision)
      ask(client, revokeLease, id, '')
    }
  })
})

/** Per database: the lease of each key, 0 for none. */
class Model {
  keys = [new Map<string, number>(), new Map<string, number>()] as const
  readonly ends = new Map<number, number>()

  end(id: number): void {
    this.ends.delete(id)
    for (const keys of this.keys) for (const [key, lease] of keys) if (lease === id) keys.delete(key)
  }
}

const KEYS = ['a', 'b', 'c', 'd']
const TTL_MS = 1_000

function write(client: EngineClient, model: Model, random: SeededRandom, ids: readonly number[]): void {
  const steps = Array.from({ length: 1 + random.below(4) }, () => ({
    key: KEYS[random.below(KEYS.length)] as string,
    lease: [0, -1, ...ids.slice(-3)][random.below(5)] ?? 0,
  }))
  const last = new Map(steps.map(({ key, lease }) => [key, lease]))
  const isGood = [...last.values()].every(
    (lease) => lease <= 0 || (model.ends.get(lease) ?? 0) > client.nowMs,
  )
  const operations = steps.map(({ key, lease }) =>
    lease > 0 ? under(lease, key) : lease < 0 ? kvDelete(key) : kvPut(key, 'v'),
  )
  assert.equal(refusal(client, ...operations), isGood ? 'none' : 'LEASE_GONE')
  const keys = model.keys[client.database] as Map<string, number>
  for (const [key, lease] of isGood ? last : []) lease < 0 ? keys.delete(key) : keys.set(key, lease)
}

test('R2: random writes, swaps, flushes and ends leave the keys that the model has, and no row of a lease', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = new SeededRandom(seed)
    const client = new EngineClient(new MapStore({ random }))
    const model = new Model()
    const ids: number[] = []
    const endDue = (): void => {
      client.store.missShare = 0
      const due = dueIds(client)
      client.store.missShare = 0.5
      if (due.length > 0) ask(client, endLeases, ...due)
      for (const [id, endsAt] of model.ends) if (endsAt <= client.nowMs) model.end(id)
    }
    for (let step = 0; step < 150; step++) {
      client.nowMs += random.below(60)
      client.database = random.below(2)
      const keys = model.keys[client.database] as Map<string, number>
      const id = ids.at(-1 - random.below(3)) ?? 1e9
      const lives = (model.ends.get(id) ?? 0) > client.nowMs
      const choice = random.below(20)
      if (choice < 3) {
        ids.push(grant(client, TTL_MS))
        model.ends.set(ids.at(-1) as number, client.nowMs + TTL_MS)
      } else if (choice < 6) {
        assert.equal(GONE.test(ask(client, choice === 3 ? revokeLease : renewLease, id, '')), !lives)
        if (lives) choice === 3 ? model.end(id) : model.ends.set(id, client.nowMs + TTL_MS)
      } else if (choice === 6) {
        client.run('SWAPDB', 0, 1)
        model.keys = [model.keys[1], model.keys[0]]
      } else if (choice === 7) {
        client.run('FLUSHDB')
        keys.clear()
      } else if (choice === 8) {
        client.run('APPEND', 'a', 'x')
        keys.set('a', 0)
      } else if (choice < 12) endDue()
      else write(client, model, random, ids)
      const there = model.keys[client.database] as Map<string, number>
      assert.deepEqual(
        KEYS.filter((key) => exists(client, key)),
        [...there.keys()].sort(),
        `seed ${seed}, step ${step}`,
      )
    }
    client.nowMs += TTL_MS
    endDue()
    client.store.missShare = 0
    assert.equal(leaseRows(client), 0)
  }
})
