/** Tests of the Raft snapshot receiver: what it pulls, what it rejects, and what an interruption leaves. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Store } from '../../storage/lsm/types.ts'
import type { SnapshotReply, SnapshotRequest } from './snapshot-frames.ts'
import { type ReceivedSnapshot, SnapshotReceiver } from './snapshot-receiver.ts'

const MANIFEST = Buffer.from('manifest')
const NOTHING = Buffer.alloc(0)

function fixture(isLaneShared = false) {
  const requests: string[] = []
  const asked: SnapshotRequest[] = []
  const completed: ReceivedSnapshot[] = []
  const writes: ((error: Error | null) => void)[] = []
  const state = {
    leader: 2,
    abandoned: 0,
    discarded: 0,
    written: 0,
    bytesIn: 0,
    connections: 4,
    nowMs: 0,
    rttMs: NaN,
  }
  const store = {
    filesPresent: (_: Buffer, done: (error: null, present: []) => void) => done(null, []),
    receivedBytes: () => state.written,
    receive: (_name: string, offset: number, bytes: Buffer, done: (error: Error | null) => void) =>
      writes.push((error) => {
        if (error === null) state.written = offset + bytes.length
        done(error)
      }),
    receiveComplete: (_: Buffer, done: (error: null) => void) => done(null),
    discardReceived: () => state.discarded++,
  } as unknown as Store
  const receiver = new SnapshotReceiver({
    store,
    isLaneShared,
    request: (to, request: SnapshotRequest) => {
      requests.push(`${to} ${request.kind}`)
      asked.push(request)
    },
    transport: {
      rttMs: () => state.rttMs,
      bulkBytesIn: () => state.bytesIn,
      connections: () => state.connections,
    },
    clock: { monotonicMs: () => state.nowMs },
    leader: () => state.leader,
    complete: (snapshot) => completed.push(snapshot),
    abandoned: () => state.abandoned++,
    log: () => {},
  })
  const manifest = (from: number, transfer: number, index: number, size: number): void => {
    const files = [{ name: 'file', size }]
    const reply: SnapshotReply = { kind: 'manifest', transfer, index, term: 1, files }
    receiver.receive(from, reply, MANIFEST, 0)
  }
  const chunk = (from: number, transfer: number, offset: number, size: number): void =>
    receiver.receive(from, { kind: 'chunk', transfer, name: 'file', offset }, Buffer.alloc(size), state.nowMs)
  return { receiver, requests, asked, completed, writes, state, manifest, chunk }
}

test('R10: a snapshot that is older than the one on offer is not installed', () => {
  const { receiver, requests, completed, state, manifest } = fixture()
  receiver.start(2, 100, 0)
  state.leader = 3
  receiver.tick(2_000, 0)
  manifest(3, 1, 80, 4)
  assert.deepEqual(requests, ['2 begin', '3 begin', '3 end'])
  assert.deepEqual([completed.length, state.abandoned, receiver.active], [0, 1, false])
  receiver.start(3, 80, 2_100)
  manifest(3, 2, 90, 4)
  assert.deepEqual(requests.slice(3), ['3 begin', '3 chunk'])
})

test('a write that fails after its transfer was given up does not end the next one', () => {
  const { receiver, completed, writes, state, manifest, chunk } = fixture()
  receiver.start(2, 100, 0)
  manifest(2, 1, 100, 4)
  chunk(2, 1, 0, 4)
  receiver.receive(2, { kind: 'gone', transfer: 1 }, NOTHING, 0)
  manifest(2, 2, 100, 4)
  writes[0]?.(new Error('the disk is full'))
  assert.deepEqual([state.abandoned, receiver.active], [0, true])
  chunk(2, 2, 0, 4)
  writes[1]?.(null)
  assert.equal(completed.length, 1)
})

test('an answer of a transfer that is not known any more begins it again', () => {
  const { receiver, requests, manifest } = fixture()
  receiver.start(2, 100, 0)
  manifest(2, 1, 100, 4)
  receiver.receive(2, { kind: 'gone', transfer: 1 }, NOTHING, 0)
  assert.deepEqual(requests, ['2 begin', '2 chunk', '2 begin'])
})

test('a sender that cannot read its file ends the transfer: what was received is kept for the next one', () => {
  const { receiver, requests, state, manifest } = fixture()
  receiver.start(2, 100, 0)
  manifest(2, 1, 100, 4)
  receiver.receive(2, { kind: 'failed', transfer: 1 }, NOTHING, 0)
  assert.deepEqual([state.abandoned, receiver.active], [1, false])
  receiver.start(2, 100, 100)
  assert.deepEqual(requests, ['2 begin', '2 chunk', '2 end'], 'it is not asked again at once')
  assert.deepEqual([state.abandoned, receiver.active], [2, false])
  receiver.start(3, 100, 200)
  assert.deepEqual(requests.slice(3), ['3 begin'], 'another is')
  assert.equal(state.discarded, 0)
})

test('a node that cannot write what comes does not ask for it again and again', () => {
  const { receiver, requests, writes, state, manifest, chunk } = fixture()
  receiver.start(2, 100, 0)
  manifest(2, 1, 100, 4)
  chunk(2, 1, 0, 4)
  writes[0]?.(new Error('the disk is full'))
  for (state.nowMs = 100; state.nowMs < 1_000; state.nowMs += 100) {
    receiver.start(3, 100, state.nowMs)
    assert.equal(receiver.active, false)
  }
  assert.deepEqual(requests, ['2 begin', '2 chunk', '2 end'])
  receiver.start(3, 100, 1_000)
  assert.equal(requests.at(-1), '3 begin')
})

test('a chunk that is on its way is not asked for again, however slowly it comes', () => {
  const { receiver, requests, state, manifest } = fixture()
  receiver.start(2, 100, 0)
  manifest(2, 1, 100, 1_000_000)
  for (let ms = 0; ms < 60_000; ms += 50) {
    state.bytesIn += 100
    receiver.tick(ms, 0)
  }
  // But it tells the sender that its files are still needed.
  const last = requests.splice(2)
  assert.deepEqual([...new Set(last)], ['2 chunk'])
  assert.ok(last.length <= 6, `${last.length}`)
})

test('the traffic of other groups does not hide a dropped reply for long', () => {
  const { receiver, requests, state } = fixture(true)
  receiver.start(2, 100, 0)
  for (let nowMs = 1_000; nowMs <= 15_000; nowMs += 1_000) {
    state.bytesIn += 100_000
    receiver.tick(nowMs, 0)
  }
  assert.deepEqual(requests, ['2 begin', '2 begin'])
})

test('a chunk that was lost with its connection is asked for again, whatever else comes', () => {
  const { receiver, requests, state, manifest } = fixture()
  receiver.start(2, 100, 0)
  manifest(2, 1, 100, 1_000_000)
  state.connections++
  for (; state.nowMs < 2_500; state.nowMs += 50) {
    state.bytesIn += 5_000
    receiver.tick(state.nowMs, 0)
  }
  assert.deepEqual(requests, ['2 begin', '2 chunk', '2 chunk'])
})

test('without progress the same chunk is asked for again, smaller, and then the transfer begins again', () => {
  const { receiver, requests, asked, state, manifest } = fixture()
  receiver.start(2, 100, 0)
  manifest(2, 1, 100, 1_000_000)
  for (; state.nowMs < 7_000; state.nowMs += 50) receiver.tick(state.nowMs, 0)
  assert.deepEqual(requests, ['2 begin', '2 chunk', '2 chunk', '2 chunk', '2 begin'])
  const sizes = asked.flatMap((request) => (request.kind === 'chunk' ? [request.bytes ?? 0] : []))
  assert.deepEqual(
    sizes,
    sizes.toSorted((a, b) => b - a),
  )
})

test('what came is kept: a late chunk counts in the next transfer, and a new leader is asked for the rest', () => {
  const { receiver, asked, completed, writes, state, manifest, chunk } = fixture()
  receiver.start(2, 100, 0)
  manifest(2, 1, 100, 10)
  chunk(2, 1, 0, 4)
  writes[0]?.(null)
  state.leader = 3
  receiver.tick(10, 0)
  manifest(3, 7, 110, 10)
  const rest = (offset: number) => ({ kind: 'chunk', transfer: 7, name: 'file', offset, bytes: 256 * 1024 })
  assert.deepEqual(asked.slice(-2), [{ kind: 'begin', index: 100 }, rest(4)])
  chunk(2, 1, 4, 3)
  writes[1]?.(null)
  assert.deepEqual(asked.at(-1), rest(7))
  chunk(3, 7, 7, 3)
  writes[2]?.(null)
  assert.deepEqual([completed.length, receiver.bytesReceived], [1, 10])
})

test('the size of a chunk follows the speed of the way, not its length', () => {
  const { receiver, asked, writes, state, manifest, chunk } = fixture()
  const size = 100_000_000
  state.rttMs = 300
  receiver.start(2, 100, 0)
  manifest(2, 1, 100, size)
  const wanted = (): number => {
    const request = asked.at(-1)
    return request?.kind === 'chunk' ? (request.bytes ?? 0) : 0
  }
  const pull = (bytesPerMs: number): void => {
    const bytes = wanted()
    state.nowMs += state.rttMs + bytes / bytesPerMs
    chunk(2, 1, state.written, bytes)
    writes.at(-1)?.(null)
  }
  for (let i = 0; i < 10; i++) pull(100_000)
  assert.equal(wanted(), 4 * 1024 * 1024)
  for (let i = 0; i < 10; i++) pull(1_000)
  assert.ok(wanted() <= 200_000 && wanted() >= 50_000, `${wanted()}`)
})

test('what was received and not installed is removed once this node has applied as much by itself', () => {
  const { receiver, completed, state, manifest, chunk } = fixture()
  receiver.start(2, 100, 0)
  manifest(2, 1, 100, 4)
  chunk(2, 1, 0, 2)
  receiver.tick(10, 100)
  assert.equal(state.discarded, 0, 'not while it is received')
  receiver.finished(false)
  receiver.tick(20, 99)
  assert.equal(state.discarded, 0, 'not while it may be gone on with')
  receiver.tick(30, 100)
  receiver.tick(40, 101)
  assert.equal(state.discarded, 1)
  assert.equal(completed.length, 0)
})
