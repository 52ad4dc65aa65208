/** Tests of the lookup of stored scripts, which the writes of one entry share. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { sha1Hex } from '../../lib/digests.ts'
import { EngineClient } from '../../testing/engine/engine-client.ts'

test('EVALSHA sees the loads and flushes that precede it in its entry', () => {
  const client = new EngineClient()
  client.engine.beginEntry(client.nowMs)
  let sequence = 0
  const write = (...words: string[]): string => {
    const { spec, database, args } = must(client.command(...words), 'command')
    return client.engine.executeWrite({ code: spec.code, database, args }, 1, sequence++).toString()
  }
  const run = (text: string): string => write('EVALSHA', sha1Hex(Buffer.from(text)), '0')
  write('SCRIPT', 'LOAD', 'return 2')
  assert.match(run('return 1'), /^-NOSCRIPT/)
  write('SCRIPT', 'LOAD', 'return 1')
  for (const number of [1, 1, 2, 1]) assert.equal(run(`return ${number}`), `:${number}\r\n`)
  write('SCRIPT', 'FLUSH')
  assert.match(run('return 1'), /^-NOSCRIPT/)
})
