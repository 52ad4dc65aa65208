/** Tests of the busy period as replicated state (P18). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EngineClient } from '../../testing/engine/engine-client.ts'
import { BUSY_PERIOD_LEVEL } from '../history/versions.ts'

test('only an expensive command extends leases, from its cluster version on, and a restart keeps that', () => {
  for (const level of [BUSY_PERIOD_LEVEL - 1, BUSY_PERIOD_LEVEL]) {
    const client = new EngineClient(undefined, undefined, level)
    const extensionMs = (): number => {
      const { engine } = new EngineClient()
      engine.load(client.engine.save())
      return engine.locks.busy.extensionMs(engine.stampMs)
    }
    client.run('SETRANGE', 'b', 1_000_000, 'x')
    assert.equal(extensionMs(), 0)
    assert.match(client.run('BITOP', 'OR', 'd', ...Array(5_000).fill('b')), /CPU time/)
    assert.equal(extensionMs(), level < BUSY_PERIOD_LEVEL ? 0 : 25_000)
  }
})
