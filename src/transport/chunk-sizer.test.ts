/** Tests of the adaptive chunk size. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ChunkSizer } from './chunk-sizer.ts'

test("M4: a chunk has a whole number of bytes, also if a shard's share of the buffer is odd", () => {
  const sizer = new ChunkSizer(400_007)
  sizer.onChunk(sizer.bytes, 0, 0)
  sizer.onChunk(sizer.bytes, 1_000, 0)
  assert.equal(sizer.bytes, 200_003)
  sizer.stalled()
  assert.equal(sizer.bytes, 50_000)
})
