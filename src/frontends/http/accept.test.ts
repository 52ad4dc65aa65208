/** Tests of Accept header negotiation between two media types. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isPreferred } from './accept.ts'

const NDJSON = 'application/x-ndjson'
const SSE = 'text/event-stream'

test('the type that is asked for by quality, in any case; the usual one for who does not say', () => {
  const cases: [string | undefined, boolean][] = [
    [undefined, false],
    ['', false],
    ['*/*', false],
    [NDJSON, true],
    ['Application/X-NDJSON', true],
    [`${SSE}, ${NDJSON}`, true],
    [`${SSE}, ${NDJSON};q=0.5`, false],
    [`${SSE};q=0.5, ${NDJSON} ; Q=0.8`, true],
    [`${NDJSON};q=0`, false],
    [`${NDJSON};q=0, */*`, false],
    ['application/*', true],
    [`${SSE};q=0, */*;q=0.1`, true],
    [`*/*, ${NDJSON};q=0.9`, false],
    [`${NDJSON};version=1;q=0.1, ${NDJSON};version=2;q=0.9, ${SSE};q=0.5`, true],
    ['image/png', false],
    [';;,,=;q=;q', false],
  ]
  for (const [accept, expected] of cases) assert.equal(isPreferred(accept, NDJSON, SSE), expected, accept)
})
