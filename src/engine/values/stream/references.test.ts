/** Tests of reference policies: XDELEX, XACKDEL, and the options of XADD and XTRIM. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EngineClient } from '../../../testing/engine/engine-client.ts'
import { script } from '../../../testing/engine/engine-script.ts'
import { REFERENCE_POLICIES_LEVEL } from '../../history/versions.ts'

/** A stream of six entries. Group g has read four of them, and group h five, of which it has acknowledged 1 and 3. */
function twoGroups(client = new EngineClient()): EngineClient {
  for (let id = 1; id <= 6; id++) client.run('XADD', 's', id, 'f', 'v')
  for (const [group, count] of Object.entries({ g: 4, h: 5 })) {
    client.run('XGROUP', 'CREATE', 's', group, 0)
    client.run('XREADGROUP', 'GROUP', group, 'c', 'COUNT', count, 'STREAMS', 's', '>')
  }
  client.run('XACK', 's', 'h', 1, 3)
  return client
}

const outcomes = (...numbers: number[]): string => [`*${numbers.length}`, ...numbers].join('\r\n:')

/** The ids in the stream, and those that are pending in g and in h. */
function idsOf(client: EngineClient): string[] {
  return [
    client.run('XRANGE', 's', '-', '+'),
    ...['g', 'h'].map((group) => client.run('XPENDING', 's', group, '-', '+', 9)),
  ].map((reply) => reply.match(/\d+(?=-0)/g)?.join('') ?? '')
}

test('XDELEX keeps, removes or respects references', () => {
  const client = script(
    [
      ['XDELEX s IDS 3 1 1 9', outcomes(1, -1, -1)],
      ['XDELEX s IDS 1 2 DELREF', outcomes(1)],
      ['XACK s g 3', ':1'],
      ['XDELEX s ACKED IDS 4 3 4 5 6', outcomes(1, 2, 2, 2)],
      ['XDELEX none IDS 1 x', outcomes(-1)],
      ['XDELEX s IDS 2 4 x', '-ERR Invalid stream ID specified as stream command argument'],
      ['XDELEX s IDS 2 4', '-ERR The `numids` parameter must match the number of arguments'],
    ],
    twoGroups(),
  )
  assert.deepEqual(idsOf(client), ['456', '14', '45'])
})

test('XACKDEL acknowledges, and deletes as the policy allows', () => {
  const client = script(
    [
      ['XACKDEL s g ACKED IDS 4 1 2 2 5', outcomes(1, 2, -1, -1)],
      ['XACKDEL s g DELREF IDS 1 4', outcomes(1)],
      ['XACKDEL s h IDS 1 5', outcomes(1)],
      ['XACKDEL s none IDS 1 3', outcomes(-1)],
    ],
    twoGroups(),
  )
  assert.deepEqual(idsOf(client), ['236', '3', '2'])
})

test('trimming with ACKED passes over referenced entries, and with DELREF releases them', () => {
  const client = script(
    [
      ['XACK s g 1 2 3', ':3'],
      ['XTRIM s MAXLEN 1 ACKED', ':2'],
    ],
    twoGroups(),
  )
  assert.deepEqual(idsOf(client), ['2456', '4', '245'])
  client.run('XADD', 's', 'DELREF', 'MAXLEN', 3, 7, 'f', 'v')
  assert.deepEqual(idsOf(client), ['567', '', '5'])
})

test('R7: XADD and XTRIM have no policies below their cluster version', () => {
  script(
    [
      ['XTRIM s MAXLEN 1 KEEPREF', '-ERR syntax error'],
      ['XADD s ACKED * f v', '-ERR Invalid stream ID specified as stream command argument'],
    ],
    twoGroups(new EngineClient(undefined, undefined, REFERENCE_POLICIES_LEVEL - 1)),
  )
})
