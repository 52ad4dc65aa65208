/** Tests of the Raft snapshot sender: what it holds, for whom, and how much it sends at once. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SnapshotFile, Store } from '../../storage/lsm/types.ts'
import type { SnapshotReply } from '../durable/snapshot-frames.ts'
import { SnapshotSender } from './snapshot-sender.ts'

const MiB = 1024 * 1024

function fixture() {
  const replies: SnapshotReply[] = []
  const sizes: number[] = []
  const ended: boolean[] = []
  const state = { index: 100, held: 0, files: [] as SnapshotFile[] }
  const store = {
    snapshot: () => {
      state.held++
      const { index, files } = state
      return { index, term: 1, files, manifest: Buffer.alloc(0), release: () => state.held-- }
    },
    readFile: (_name: string, _offset: number, length: number, done: (error: null, bytes: Buffer) => void) =>
      done(null, Buffer.alloc(length)),
  } as unknown as Store
  const sender = new SnapshotSender({
    store,
    reply: (_to, reply, bytes) => {
      replies.push(reply)
      if (reply.kind === 'chunk') sizes.push(bytes?.length ?? 0)
    },
    finished: (_to, ok) => ended.push(ok),
  })
  return { sender, replies, sizes, ended, state }
}

test('a receiver that begins again goes on with the snapshot that is held for it, unless that is too old', () => {
  const { sender, replies, state } = fixture()
  sender.receive(2, { kind: 'begin', index: 90 }, 0)
  state.index = 200
  sender.receive(2, { kind: 'begin', index: 100 }, 5_000)
  sender.receive(2, { kind: 'begin', index: 150 }, 6_000)
  const offers = replies.flatMap((reply) =>
    reply.kind === 'manifest' ? [[reply.transfer, reply.index]] : [],
  )
  assert.deepEqual(offers, [
    [1, 100],
    [1, 100],
    [2, 200],
  ])
  assert.equal(state.held, 1)
})

test('a receiver gets as much as it wants, up to the limit', () => {
  const { sender, sizes } = fixture()
  const chunk = { kind: 'chunk', transfer: 1, name: 'file', offset: 0 } as const
  sender.receive(2, { kind: 'begin', index: 0 }, 0)
  sender.receive(2, { ...chunk, bytes: 20_000 }, 0)
  sender.receive(2, { ...chunk, bytes: 1024 * MiB }, 0)
  assert.deepEqual(sizes, [20_000, 4 * MiB])
})

test('how much a receiver has is told by what it asks for, but not when it only holds the files', () => {
  const { sender, state } = fixture()
  state.files = [
    { name: 'a', size: 1_000 },
    { name: 'b', size: 4_000 },
    { name: 'c', size: 5_000 },
  ]
  assert.equal(sender.copied(2), null)
  sender.receive(2, { kind: 'begin', index: 0 }, 0)
  assert.deepEqual(sender.copied(2), { done: 0, total: 10_000 })
  const chunk = { kind: 'chunk', transfer: 1 } as const
  sender.receive(2, { ...chunk, name: 'b', offset: 500, bytes: 2_000 }, 0)
  sender.receive(2, { ...chunk, name: 'c', offset: 4_999, bytes: 1 }, 0)
  assert.deepEqual(sender.copied(2), { done: 3_500, total: 10_000 })
})

test('R9: files and log are held while a receiver asks, and let go when it does not', () => {
  const { sender, ended, state } = fixture()
  sender.receive(2, { kind: 'begin', index: 0 }, 0)
  sender.receive(2, { kind: 'chunk', transfer: 1, name: 'file', offset: 0, bytes: 1 }, 25_000)
  sender.tick(50_000)
  assert.deepEqual([state.held, sender.lowestIndex()], [1, 100])
  sender.tick(55_001)
  assert.deepEqual([state.held, sender.lowestIndex(), ended], [0, Number.POSITIVE_INFINITY, [false]])
})
