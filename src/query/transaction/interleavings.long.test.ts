/** Scripted interleavings give the answers that PostgreSQL gave, and wait where it waited. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  caseTranscript,
  interleavingNames,
  onKvorum,
  readInterleavings,
} from '../../testing/postgres/interleavings.ts'

for (const name of interleavingNames()) {
  describe(`P15, P16, P17: ${name}`, () => {
    const { setup, cases } = readInterleavings(name)
    for (const { title, steps, transcript } of cases) {
      test(title, async () => {
        assert.deepEqual(await onKvorum((run) => caseTranscript(run, setup, steps)), transcript)
      })
    }
  })
}
