/** Tests of collection GC (C11): it removes deleted collections in batches, despite refusals and failovers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ExecuteDone } from '../../api/execute.ts'
import type { OwnCommand } from '../../api/group.ts'
import { EngineClient } from '../../testing/engine/engine-client.ts'
import { runLeaderJobs } from '../../testing/leader-jobs.ts'
import { collectionGc } from './collection-gc.ts'

test('C11: what is left of deleted collections goes in slices, also after refusals and changes of leader', () => {
  const client = new EngineClient()
  for (const key of ['a', 'b']) {
    for (let first = 0; first < 40_000; first += 4_000) {
      const pairs = Array.from({ length: 4_000 }, (_, i) => [`field ${first + i}`, 'value'])
      client.run('HSET', key, ...pairs.flat())
    }
    client.run('DEL', key)
  }
  const proposed: { command: OwnCommand; done: ExecuteDone }[] = []
  const state = { leads: false }
  const runner = () =>
    runLeaderJobs([collectionGc], client.store, {
      leaderTimeMs: () => (state.leads ? 0 : null),
      submit: (command, done) => proposed.push({ command, done }),
    })
  let current = runner()
  current.tick(0)
  assert.equal(proposed.length, 0)
  state.leads = true
  let largest = 0
  for (let nowMs = 0; client.store.size > 0; nowMs += 10) {
    assert.ok(nowMs < 10_000, `${client.store.size} rows are left`)
    current.tick(nowMs)
    current.tick(nowMs)
    const rows = proposed.reduce((sum, { command }) => sum + command.args.length, 0)
    assert.ok(rows < 1_010, `${rows} rows are proposed together`)
    const next = proposed.shift()
    if (next === undefined) continue
    largest = Math.max(largest, next.command.args.length)
    if (nowMs % 70 === 0) {
      next.done({ reply: Buffer.alloc(0), error: 'NO_LEADER' })
    } else {
      const reply = client.write({ ...next.command, database: 0 })
      // The reply is lost with the leader.
      if (nowMs % 110 === 0) current = runner()
      else next.done({ reply, error: null })
    }
  }
  assert.ok(largest > 500 && largest < 1_010)
})

test('C11: many small collections go as fast as they are deleted', () => {
  const client = new EngineClient()
  const pairs = Array.from({ length: 100 }, (_, i) => [`field ${i}`, 'v'.repeat(50)]).flat()
  for (let i = 0; i < 300; i++) client.run('HSET', `k${i}`, ...pairs)
  for (let i = 0; i < 300; i++) client.run('DEL', `k${i}`)
  const runner = runLeaderJobs([collectionGc], client.store, {
    leaderTimeMs: () => 0,
    submit: (command, done) => done({ reply: client.write({ ...command, database: 0 }), error: null }),
  })
  let ticks = 0
  for (; client.store.size > 0 && ticks < 300; ticks++) runner.tick(10 * ticks)
  assert.ok(ticks < 30, `${ticks} ticks`)
})
