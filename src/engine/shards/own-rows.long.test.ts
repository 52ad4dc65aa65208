/** Tests of the group check of Redis keys. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { ShardedEngines } from '../../testing/engine/sharded-engines.ts'
import { commandTable } from '../commands/command-table.ts'

test("M18: hashing a script's keys counts toward its cost limit", () => {
  const { meta, shards } = new ShardedEngines()
  // The hash tag makes the slot cheap to compute, but the whole key is charged.
  const script = "local key = '{b}' .. ('x'):rep(1e7) for i = 1, 110 do redis.pcall('TYPE', key) end return 1"
  const args = [script, '0'].map((word) => Buffer.from(word))
  const { code } = must(commandTable.get('eval'), 'EVAL')
  assert.equal(meta.write(code, args), ':1\r\n')
  assert.match(must(shards[0], 'shard').write(code, args), /seconds of CPU time/)
})
