/** Tests of the saved form of sequence counters. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import type { SequenceDefinition } from '../../sql/schema/objects.ts'
import { SequenceCounters } from './sequence-counters.ts'

test('F4: a generation outlasts draws and restarts of the node', () => {
  const sequence = { oid: 1, first: 1n, restarts: 0 } as SequenceDefinition
  const counters = new SequenceCounters()
  counters.put(sequence, { value: 6n, isCalled: true }, true)
  counters.put(sequence, { value: 7n, isCalled: true })
  counters.commit()
  const writer = new ByteWriter()
  counters.save(writer)
  counters.load(new ByteReader(writer.finish()))
  assert.deepEqual(counters.counterOf(sequence), { value: 7n, isCalled: true, generation: 1, restarts: 0 })
})
