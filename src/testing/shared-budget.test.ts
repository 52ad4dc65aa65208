/** Tests of Q11 with the scheduler's real users: different kinds of long work on one node share one time budget. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Listing } from '../api/listing.ts'
import { must } from '../lib/assert.ts'
import { realClock } from './frontends/real-clock.ts'
import { LiveNode, until } from './live/live-node.ts'

const CLIENTS = 400
const DELIVERY_MS = 0.05
const ROWS = 5_000
const KEY = Buffer.from('k')
const EMPTY = Buffer.alloc(0)

/** A node on which time passes only when the test charges it, and a little with each clock read. */
function meteredNode() {
  const time = { nowMs: 0 }
  const node = new LiveNode({ clock: { ...realClock, monotonicMs: () => (time.nowMs += 0.02) } })
  return { node, time }
}

test('Q11: queries, live queries, watches and large responses together stay within one budget', async () => {
  const { node, time } = meteredNode()
  const { executor } = node
  const done = { queries: 0, changes: 0, events: 0, chunks: 0 }
  const spend = (kind: keyof typeof done): void => {
    done[kind]++
    time.nowMs += DELIVERY_MS
  }
  await node.rows('CREATE TABLE big (k INT PRIMARY KEY)')
  await node.rows(`INSERT INTO big VALUES ${Array.from({ length: ROWS }, (_none, k) => `(${k})`).join()}`)
  await node.rows('CREATE TABLE t (k INT PRIMARY KEY)')
  for (let i = 0; i < CLIENTS; i++) {
    const mirror = await node.subscribed('SELECT * FROM default.t')
    mirror.change = () => spend('changes')
  }
  const range = { database: 0, from: EMPTY, to: null, after: executor.engine.revision }
  for (let i = 0; i < CLIENTS; i++) executor.watch(range, () => spend('events'))

  for (let i = 0; i < 20; i++) void node.rows('SELECT SUM(k) FROM big').then(() => done.queries++)
  for (let i = 0; i < 20; i++) executor.scheduler.enqueue(() => spend('chunks'))
  await node.rows('INSERT INTO t VALUES (1)')
  const set = { spec: must(executor.commands.get('set'), 'SET'), database: 0, args: [KEY, KEY] }
  executor.execute(set, node.options(), () => {})

  const iterations: { ms: number; kinds: number }[] = []
  let before = { ...done, ...time }
  await until(() => {
    const kinds = (['changes', 'events', 'chunks'] as const).filter((kind) => done[kind] > before[kind])
    iterations.push({ ms: time.nowMs - before.nowMs, kinds: kinds.length })
    before = { ...done, ...time }
    return done.queries + done.chunks === 40 && done.changes + done.events === 2 * CLIENTS
  })
  assert(iterations.some(({ kinds }) => kinds === 3))
  // A live query checks the clock after every 16 subscribers.
  const longestMs = Math.max(...iterations.map(({ ms }) => ms))
  assert(longestMs > 2.5 && longestMs < 3.3 + 16 * DELIVERY_MS, `${longestMs} ms`)
})

test('Q11: listings begin one page per event-loop iteration, however many are open', async () => {
  const node = new LiveNode()
  const options = { from: EMPTY, to: null, reverse: false, limit: 1, maxBytes: 1, keysOnly: true }
  const snapshot = await new Promise<Listing | null>((resolve) =>
    node.executor.openListing({ ...node.options(), database: 0 }, resolve),
  )
  let pages = 0
  for (let i = 0; i < 3; i++) snapshot?.page(options, () => pages++)
  const counts: number[] = []
  await until(() => counts.push(pages) > 3)
  assert.deepEqual(counts, [0, 1, 2, 3])
})
