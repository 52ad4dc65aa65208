/** Tests of /metrics over real sockets: format, values and access control. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { NodeStatus, PeerStatus } from '../../../api/execute.ts'
import type { ReplicationLog } from '../../../engine/replication/replication-log.ts'
import { parseMetrics } from '../../../testing/clients/metrics-text.ts'
import { FakeExecutor } from '../../../testing/frontends/fake-executor.ts'
import { type FrontendFixture, openFixture } from '../../../testing/frontends/frontend-fixture.ts'
import { lacksExecutables, runWithInput } from '../../../testing/processes/executables.ts'
import { families } from './families.ts'

/** The series that dashboards and alerts for redis_exporter use. */
const REDIS_EXPORTER = [
  'redis_up',
  'redis_instance_info',
  'redis_uptime_in_seconds',
  'redis_connected_clients',
  'redis_blocked_clients',
  'redis_config_maxclients',
  'redis_rejected_connections_total',
  'redis_memory_used_bytes',
  'redis_memory_used_rss_bytes',
  'redis_memory_max_bytes',
  'redis_memory_fragmentation_ratio',
  'redis_total_system_memory_bytes',
  'redis_commands_processed_total',
  'redis_commands_total',
  'redis_commands_duration_seconds_total',
  'redis_command_calls_total',
  'redis_keyspace_hits_total',
  'redis_keyspace_misses_total',
  'redis_db_keys',
  'redis_db_keys_expiring',
  'redis_expired_keys_total',
  'redis_evicted_keys_total',
  'redis_net_input_bytes_total',
  'redis_net_output_bytes_total',
  'redis_connected_slaves',
  'redis_master_last_io_seconds_ago',
  'redis_rdb_last_save_timestamp_seconds',
  'redis_slowlog_length',
  'redis_cluster_state',
  'redis_cluster_slots_fail',
  'redis_cluster_slots_pfail',
]

interface Answer {
  readonly status: number
  readonly type: string
  readonly text: string
}

async function scrape(port: number, headers: Record<string, string> = {}): Promise<Answer> {
  const response = await fetch(`http://127.0.0.1:${port}/metrics`, { headers })
  return {
    status: response.status,
    type: response.headers.get('content-type') ?? '',
    text: await response.text(),
  }
}

function peer(name: string, peerId: number, lastHeardMs: number): PeerStatus {
  return {
    member: { name, peerId, incarnation: `i${peerId}`, peerAddress: `${name}:9090` },
    voter: true,
    learner: false,
    reachable: lastHeardMs < 1_000,
    matchIndex: 40,
    lastHeardMs,
    redisAddress: `${name}:6379`,
    httpAddress: `${name}:8080`,
  }
}

const PEERS = [peer('node1', 1, 0), peer('node2', 2, 12), peer('node3', 3, Number.POSITIVE_INFINITY)]

async function withFrontends(
  overrides: Partial<NodeStatus>,
  use: (fixture: FrontendFixture, metrics: (name: string) => Promise<string[]>) => Promise<void>,
): Promise<void> {
  const executor = new FakeExecutor()
  executor.overrides = overrides
  const fixture = await openFixture({}, executor)
  const metrics = async (name: string): Promise<string[]> => {
    const { text } = await scrape(fixture.frontends.httpPort)
    return text.split('\n').filter((line) => line.startsWith(`${name} `) || line.startsWith(`${name}{`))
  }
  try {
    await use(fixture, metrics)
  } finally {
    await fixture.close()
  }
}

describe('the text of /metrics', () => {
  test('passes promtool check metrics', async (t) => {
    const reason = lacksExecutables('promtool')
    if (reason !== null) return t.skip(reason)
    await withFrontends({ peers: PEERS }, async ({ frontends }) => {
      await scrape(frontends.httpPort)
      const { text } = await scrape(frontends.httpPort)
      const { status, output } = await runWithInput('promtool', ['check', 'metrics'], text)
      assert.equal(output, '')
      assert.equal(status, 0)
    })
    return undefined
  })

  test('has every family of the table once, on a leader or on a follower', async () => {
    const seen = new Set<string>()
    for (const leader of ['node1', 'node2']) {
      const role = leader === 'node1' ? 'leader' : 'follower'
      await withFrontends({ peers: PEERS, role, leader }, async (fixture) => {
        const log = fixture.executor.engine.replication as ReplicationLog
        const slot = {
          name: 's',
          database: 0,
          state: 'ready',
          isTemporary: false,
          confirmed: log.end,
        } as const
        log.changeSlots((other) => other, slot)
        log.commit()
        const client = await fixture.client()
        client.command('NOTHING')
        await client.takeUntil('\r\n')
        client.command('PING')
        await client.takeUntil('\r\n')
        await scrape(fixture.frontends.httpPort)
        const parsed = parseMetrics((await scrape(fixture.frontends.httpPort)).text)
        for (const name of parsed.families) {
          assert.ok(
            families.some((family) => family.name === name),
            `${name} is not in the table`,
          )
          seen.add(name)
        }
      })
    }
    // A fake node has no certificate, disk or peer traffic, and rejects no live query or PostgreSQL statement.
    const elsewhere =
      /^kvorum_(tls_certificate_|disk_free_bytes|(live|postgres)_errors_|peer_(rtt|connections|dropped|received|sent))/
    const missing = families
      .map(({ name }) => name)
      .filter((name) => !seen.has(name) && !elsewhere.test(name))
    assert.deepEqual(missing, [])
  })

  test('names every series of redis_exporter that dashboards and alerts read', () => {
    const names = new Set(families.map(({ name }) => name))
    assert.deepEqual(
      REDIS_EXPORTER.filter((name) => !names.has(name)),
      [],
    )
    assert.equal(names.size, families.length)
  })

  test('is OpenMetrics when asked for', async () => {
    await withFrontends({}, async ({ frontends }) => {
      const accept = 'application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5'
      const { type, text } = await scrape(frontends.httpPort, { accept })
      assert.equal(type, 'application/openmetrics-text; version=1.0.0; charset=utf-8')
      assert.ok(text.endsWith('\n# EOF\n'))
      assert.match(text, /^# TYPE kvorum_raft_elections counter\nkvorum_raft_elections_total 0$/m)
      assert.equal((await scrape(frontends.httpPort)).type, 'text/plain; version=0.0.4; charset=utf-8')
    })
  })
})

describe('what /metrics counts', () => {
  test('are commands by name and outcome, and errors by code, none of them by what clients invent', async () => {
    await withFrontends({}, async (fixture, metrics) => {
      const client = await fixture.client()
      for (const words of [
        ['SET', 'a', 'x'],
        ['INCR', 'a'],
        ['get'],
        ['NOSUCH1'],
        ['NOSUCH2'],
        ['GET', 'a'],
      ]) {
        client.command(...words)
      }
      await client.takeUntil('$1\r\nx\r\n')
      assert.deepEqual(await metrics('kvorum_commands_total'), [
        'kvorum_commands_total{command="get",outcome="ok"} 1',
        'kvorum_commands_total{command="get",outcome="failed"} 0',
        'kvorum_commands_total{command="get",outcome="rejected"} 1',
        'kvorum_commands_total{command="set",outcome="ok"} 1',
        'kvorum_commands_total{command="set",outcome="failed"} 0',
        'kvorum_commands_total{command="set",outcome="rejected"} 0',
        'kvorum_commands_total{command="incr",outcome="ok"} 0',
        'kvorum_commands_total{command="incr",outcome="failed"} 1',
        'kvorum_commands_total{command="incr",outcome="rejected"} 0',
      ])
      assert.deepEqual(await metrics('kvorum_error_replies_total'), [
        'kvorum_error_replies_total{code="ERR"} 4',
      ])
      assert.deepEqual(await metrics('redis_commands_processed_total'), ['redis_commands_processed_total 6'])
      assert.deepEqual(await metrics('kvorum_command_duration_seconds_count'), [
        'kvorum_command_duration_seconds_count{kind="read"} 1',
        'kvorum_command_duration_seconds_count{kind="write"} 2',
        'kvorum_command_duration_seconds_count{kind="local"} 0',
      ])
    })
  })

  test('are HTTP requests by route, never by path', async () => {
    await withFrontends({}, async ({ frontends }, metrics) => {
      for (let i = 0; i < 20; i++) await fetch(`http://127.0.0.1:${frontends.httpPort}/nothing/${i}`)
      await fetch(`http://127.0.0.1:${frontends.httpPort}/livez`)
      const lines = await metrics('kvorum_http_requests_total')
      assert.ok(lines.includes('kvorum_http_requests_total{method="GET",route="none",status="404"} 20'))
      assert.ok(lines.includes('kvorum_http_requests_total{method="GET",route="/livez",status="200"} 1'))
      assert.ok(lines.every((line) => !line.includes('/nothing')))
    })
  })

  test('is the memory of the process by what it is used for', async () => {
    const counters = { memtable_bytes: 5_000, cache_bytes: 400 }
    await withFrontends({ counters }, async (_fixture, metrics) => {
      const lines = await metrics('kvorum_memory_bytes')
      assert.deepEqual(lines.slice(1, 3), [
        'kvorum_memory_bytes{part="memtables"} 5000',
        'kvorum_memory_bytes{part="blocks"} 400',
      ])
      assert.match(lines[0] ?? '', /^kvorum_memory_bytes\{part="program"\} \d{7,}$/)
    })
  })

  test('are the peers of a leader by name, the one that was never heard without a time', async () => {
    await withFrontends({ peers: PEERS, lastIndex: 42 }, async (_fixture, metrics) => {
      assert.deepEqual(await metrics('kvorum_peer_reachable'), [
        'kvorum_peer_reachable{peer="node2"} 1',
        'kvorum_peer_reachable{peer="node3"} 0',
      ])
      assert.deepEqual(await metrics('kvorum_peer_last_heard_seconds'), [
        'kvorum_peer_last_heard_seconds{peer="node2"} 0.012',
      ])
      assert.deepEqual(await metrics('kvorum_peer_lag_entries'), [
        'kvorum_peer_lag_entries{peer="node2"} 2',
        'kvorum_peer_lag_entries{peer="node3"} 2',
      ])
      assert.deepEqual(await metrics('redis_connected_slaves'), ['redis_connected_slaves 1'])
    })
  })
})

describe('who may read /metrics', () => {
  test('everyone on this machine, on the HTTP port and on the Redis port, while no password is set', async () => {
    const fixture = await openFixture()
    for (const port of [fixture.frontends.httpPort, fixture.frontends.redisPort]) {
      const { status, text } = await scrape(port)
      assert.equal(status, 200)
      assert.match(text, /^redis_up 1$/m)
    }
    await fixture.close()
  })

  test('R19: who knows the password, on both ports', async () => {
    const fixture = await openFixture({ password: 'secret' })
    const basic = `Basic ${Buffer.from('default:secret').toString('base64')}`
    for (const port of [fixture.frontends.httpPort, fixture.frontends.redisPort]) {
      assert.equal((await scrape(port)).status, 401)
      assert.equal((await scrape(port, { authorization: 'Bearer wrong' })).status, 401)
      assert.equal((await scrape(port, { authorization: 'Bearer secret' })).status, 200)
      assert.equal((await scrape(port, { authorization: basic })).status, 200)
    }
    await fixture.close()
  })

  test('R19: everyone, when the setting says so', async () => {
    const fixture = await openFixture({ password: 'secret', metricsOpen: true })
    assert.equal((await scrape(fixture.frontends.httpPort)).status, 200)
    await fixture.close()
  })
})
