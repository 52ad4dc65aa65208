/**
 * What `doctor` reports for faults that take too long to cause in a test; ../subcommands.process.test.ts has real ones.
 */

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import type { GroupStatus } from '../../api/execute.ts'
import { ReplyError } from '../../client/reply.ts'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { type BackupStatus, UNKNOWN_BACKUPS } from '../../protocol/backup-status.ts'
import type { StatusReport } from '../../remote/probe.ts'
import { projectRoot } from '../../testing/project-root.ts'
import { runChecks } from './doctor.ts'
import type { ClusterDiagnostics, NodeDiagnostics } from './findings.ts'
import { MetricsScrape, quantileMs } from './metrics.ts'

const NOW = 1_800_000_000
const SYNCS = 'kvorum_log_sync_duration_seconds'
const WELL = {
  kvorum_disk_free_bytes: 1e9,
  process_resident_memory_bytes: 1,
  redis_total_system_memory_bytes: 100,
  process_open_fds: 1,
  process_max_fds: 100,
  redis_connected_clients: 1,
  redis_config_maxclients: 100,
}

interface Trouble {
  readonly metrics?: Readonly<Record<string, number>>
  readonly status?: Partial<StatusReport>
  readonly engineLevel?: number
  /** Applies to all nodes. */
  readonly backups?: Partial<BackupStatus>
  /** Applies to the only shard on all nodes. */
  readonly shard?: Partial<GroupStatus>
  readonly node?: Partial<NodeDiagnostics>
  readonly cluster?: Partial<ClusterDiagnostics>
}

const scrape = (series: object): MetricsScrape =>
  new MetricsScrape(
    Object.entries(series)
      .map((pair) => pair.join(' '))
      .join('\n'),
  )
const histogram = (name: string, counts: object): Record<string, number> =>
  Object.fromEntries(Object.entries(counts).map(([bound, count]) => [`${name}_bucket{le="${bound}"}`, count]))
const peerOf = (name: string) => {
  const facts = { voter: true, learner: false, reachable: true, matchIndex: 0, lastHeardMs: 0 }
  return { ...facts, member: { name, peerAddress: `${name}:1` }, redisAddress: '', httpAddress: '' }
}

const groupsWith = (shard: Partial<GroupStatus> = {}): GroupStatus[] => {
  const well = { leader: 'n1', quorum: true, voters: ['n1', 'n2', 'n3'], lagEntries: 0, storeBytes: 0 }
  return [
    { ...well, id: 0 },
    { ...well, id: 1, ...shard },
  ] as GroupStatus[]
}

/** The metrics apply to all three nodes. The rest of the fault applies to n3. */
function findingsOf(trouble: Trouble) {
  const peers = ['n1', 'n2', 'n3'].map(peerOf)
  const nodes = peers.map((peer): NodeDiagnostics => {
    const { name } = peer.member
    const own = name === 'n3' ? trouble : {}
    const role = name === 'n1' ? 'leader' : 'follower'
    const status = {
      name,
      role,
      leader: 'n1',
      quorum: true,
      version: '1',
      engineLevel: trouble.engineLevel ?? ENGINE_LEVEL,
      space: 'ok',
      checks: [],
      peers,
      groups: groupsWith(trouble.shard),
      backups: { ...UNKNOWN_BACKUPS, state: 'healthy', ...trouble.backups },
      ...own.status,
    }
    return {
      ...{ name, peer, failure: '', atMs: 0, earlier: null, deadAddresses: [], clockOffsetMs: 0 },
      status: status as StatusReport,
      metrics: scrape({ ...WELL, ...trouble.metrics }),
      access: { hasPassword: true, bind: '0.0.0.0', refusesStrangers: false },
      ...own.node,
    }
  })
  return runChecks({ nodes, commitMs: 1, largest: [], nowMs: NOW * 1000, ...trouble.cluster }).filter(
    ({ result }) => result !== 'pass',
  )
}

test('each trouble is found by its check and no other, with a remedy', () => {
  assert.deepEqual(findingsOf({}), [])
  const troubles: readonly (readonly [string, Trouble])[] = [
    ['warn members', { node: { deadAddresses: ['10.0.0.3:6379'] } }],
    ['fail members', { node: { status: null, refuses: true, failure: 'ERR max number of clients reached' } }],
    ['fail leader', { status: { checks: [{ name: 'quorum', failure: 'no majority is reachable' }] } }],
    ['warn voters', { node: { peer: { ...peerOf('n3'), voter: false, learner: true } } }],
    ['warn lag', { metrics: { 'kvorum_peer_lag_entries{peer="n3"}': 20_000 } }],
    [
      'fail shards',
      { shard: { leader: '' }, status: { checks: [{ name: 'shards', failure: 'no leader' }] } },
    ],
    ['fail shards', { status: { groups: groupsWith({ quorum: false }) } }],
    ['warn shards', { status: { groups: groupsWith({ lagEntries: 20_000 }) } }],
    ['warn shards', { shard: { voters: ['n1', 'n2'] } }],
    ['warn versions', { status: { version: '2' } }],
    ['warn engine level', { engineLevel: ENGINE_LEVEL - 1 }],
    ['warn backups', { backups: { state: 'failing', problems: [{ kind: 'overdue', text: 'Overdue' }] } }],
    ['warn backups', { backups: { state: 'off' } }],
    ['warn backups', { backups: { state: 'failing', problems: [{ kind: 'archive behind', text: 'Old' }] } }],
    [
      'warn cache',
      {
        metrics: {
          'kvorum_maxmemory_bytes{group="meta"}': 100,
          'kvorum_maxmemory_refusing_writes{group="meta"}': 1,
        },
      },
    ],
    ['warn slots', { metrics: { 'kvorum_replication_slot_lost{slot="a"}': 1 } }],
    [
      'warn slots',
      {
        metrics: {
          'kvorum_replication_slot_lost{slot="a"}': 0,
          'kvorum_replication_slot_lag_bytes{slot="a"}': 2e9,
        },
      },
    ],
    ['fail nodes', { metrics: { kvorum_damaged_places: 1 } }],
    ['fail disk space', { status: { space: 'full' } }],
    ['warn fsync', { metrics: histogram(SYNCS, { '0.5': 90, '1.0': 100, '+Inf': 100 }) }],
    ['fail fsync', { metrics: { kvorum_log_sync_age_seconds: 3 } }],
    [
      'warn event loop',
      { metrics: histogram('kvorum_event_loop_delay_seconds', { '0.1': 90, '+Inf': 100 }) },
    ],
    ['warn clocks', { metrics: { kvorum_clock_skew_seconds: -2 } }],
    ['warn clocks', { metrics: { kvorum_uncounted_outage_seconds: 400 * 86_400 } }],
    ['warn clocks', { node: { clockOffsetMs: 5_000 } }],
    ['warn open files', { metrics: { process_open_fds: 95 } }],
    ['warn certificates', { metrics: { kvorum_tls_certificate_expiry_timestamp_seconds: NOW + 86_400 } }],
    ['fail password', { node: { access: { hasPassword: false, bind: '0.0.0.0', refusesStrangers: false } } }],
  ]
  for (const [wanted, trouble] of troubles) {
    const found = findingsOf(trouble).filter(({ result }) => result !== 'unchecked')
    assert.deepEqual([...new Set(found.map(({ result, check }) => `${result} ${check}`))], [wanted])
    for (const { remedy, runbook = 'README' } of found)
      assert.ok(remedy && existsSync(join(projectRoot(), `docs/runbooks/${runbook}.md`)), wanted)
  }
})

test('what could not be asked is not passed', () => {
  const found = findingsOf({
    node: { access: new Error('NOPERM') },
    cluster: { commitMs: new ReplyError('NOPERM no') },
  })
  assert.deepEqual(
    found.map(({ result, check }) => `${result} ${check}`),
    ['unchecked commit', 'unchecked password'],
  )
  assert.ok(findingsOf({ node: { status: null } }).some(({ check }) => check === 'lag'))
})

test('a quantile is of what was observed between two scrapes', () => {
  const before = scrape(histogram(SYNCS, { '0.001': 1_000, '0.003': 1_000, '+Inf': 1_000 }))
  const now = scrape(histogram(SYNCS, { '0.001': 1_000, '0.003': 1_010, '+Inf': 1_010 }))
  assert.equal(quantileMs(now.buckets(SYNCS, {}, before), 0.5), 2)
  assert.equal(quantileMs(now.buckets(SYNCS, {}, now), 0.5), null)
})
