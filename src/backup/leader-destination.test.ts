/** Tests of the leader's access to the destination: one call at a time, and no unwanted writes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { errorCode } from '../lib/coded-error.ts'
import { backupName, cleanupMarkerName } from '../storage/backup/names.ts'
import type { ObjectWriter } from '../storage/backup/types.ts'
import { asCallback, type Callback, type Completion } from '../storage/disk.ts'
import { MemoryTarget } from '../testing/storage/memory-target.ts'
import { LeaderDestination, NOT_WANTED } from './leader-destination.ts'

const BACKUP = backupName('20260101T000000Z-7-c0ffee00-00000000')
const MARK = cleanupMarkerName('0123456789abcdef')

function fixture() {
  const calls: (() => void)[] = []
  const target = new MemoryTarget((fn) => calls.push(fn))
  const state = { leads: true, nowMs: 0, room: null as Error | null, refusal: null as Error | null }
  const destination = new LeaderDestination({
    target,
    clock: { monotonicMs: () => state.nowMs },
    leads: () => state.leads,
    mayFinish: (done) => done(state.refusal),
    hasRoom: (done) => done(state.room),
  })
  /** Completes all calls to the destination. */
  const settle = (): void => {
    for (let call = calls.shift(); call !== undefined; call = calls.shift()) call()
  }
  const answer = <T>(run: (done: Callback<T>) => void): T => {
    const found: Completion<T>[] = []
    run(asCallback<T>((...completion) => found.push(completion)))
    settle()
    const [error, value] = found[0] as Completion<T>
    if (error !== null) throw error
    return value
  }
  return { target, state, destination, calls, settle, answer }
}

test('asks nothing while a call is under way, and says for how long', () => {
  const { destination, calls, state, settle } = fixture()
  const order: string[] = []
  destination.list('', () => order.push('first'))
  destination.list('log/', () => order.push('second'))
  destination.remove('x', () => order.push('third'))
  state.nowMs = 70
  assert.deepEqual([calls.length, destination.silentMs(100), order.length], [1, 100, 0])
  calls.shift()?.()
  assert.deepEqual([calls.length, destination.silentMs(100)], [1, 30])
  settle()
  assert.deepEqual([destination.silentMs(100), order], [0, ['first', 'second', 'third']])
})

test('a table that waited for long to be removed stays: somebody may count on it by now', () => {
  const { destination, state, target, settle } = fixture()
  const [late, soon] = ['tables/a-00000000.tbl', 'tables/b-00000000.tbl']
  for (const name of [late, soon]) target.objects.set(name, Buffer.from('x'))
  const errors: string[] = []
  destination.list('', () => {})
  destination.remove(late, (error) => errors.push(errorCode(error)))
  state.nowMs = 6_000
  destination.remove(soon, (error) => errors.push(errorCode(error)))
  settle()
  assert.deepEqual([errors, [...target.objects.keys()]], [['BUSY', ''], [late]])
})

test('writes for a leader only, at every step; what was begun leaves nothing', () => {
  const { destination, state, target, answer } = fixture()
  const writer = answer<ObjectWriter>((done) => destination.write('tables/a', done))
  answer<void>((done) => writer.append(Buffer.from('x'), done))
  state.leads = false
  for (const step of [
    (done: Callback) => writer.append(Buffer.from('x'), done),
    (done: Callback) => writer.commit(done),
    (done: Callback) => destination.write('tables/b', (error, _) => done(error)),
  ]) {
    assert.throws(
      () => answer<void>(step),
      (error) => errorCode(error) === NOT_WANTED,
    )
  }
  assert.equal(target.objects.size, 0)
  answer<void>((done) => destination.remove('tables/a', done))
})

test('asks before a backup is complete whether it is wanted, and before all else whether there is room', () => {
  const { destination, state, target, answer } = fixture()
  const write = (name: string): void => {
    const writer = answer<ObjectWriter>((done) => destination.write(name, done))
    answer<void>((done) => writer.commit(done))
  }
  state.refusal = new Error('another was made')
  write('tables/a')
  assert.throws(() => write(BACKUP), /another was made/)
  state.refusal = null
  write(BACKUP)
  state.room = new Error('no room')
  assert.throws(() => write('tables/c'), /no room/)
  write(MARK)
  assert.deepEqual([...target.objects.keys()], ['tables/a', BACKUP, MARK])
  state.room = null
  const writer = answer<ObjectWriter>((done) => destination.write('tables/d', done))
  state.room = new Error('no room')
  const half = Buffer.alloc(9 * 1024 * 1024)
  answer<void>((done) => writer.append(half, done))
  assert.throws(() => answer<void>((done) => writer.append(half, done)), /no room/)
})
