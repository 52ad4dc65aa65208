/** Tests of the figures that `kvorum top` derives from the members' answers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MetricsScrape } from './metrics.ts'
import type { MemberSnapshot } from './observer.ts'
import { sampleOf } from './sample.ts'

test('the lag of a member is unknown if the leader cannot reach it', () => {
  const metrics = new MetricsScrape(
    'kvorum_peer_lag_entries{peer="n2"} 7\nkvorum_peer_lag_entries{peer="n3"} 0',
  )
  const silent = { status: null, metrics: null }
  const members = [
    { name: 'n1', peer: { reachable: true }, status: { role: 'leader', keyspace: [], reasons: [] }, metrics },
    { name: 'n2', peer: { reachable: true }, ...silent },
    { name: 'n3', peer: { reachable: false }, ...silent },
  ] as unknown as MemberSnapshot[]
  assert.deepEqual(
    sampleOf([], members).nodes.map((node) => node.lag_entries),
    [0, 7, null],
  )
})
