/** The Sentinel port over a fake executor. The expected replies are those of redis-server 7.4 with --sentinel. */
import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import type { AdminRequest, NodeStatus, PeerStatus } from '../../api/execute.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import { encodeWords, eventually, fixtureFor, RawClient } from '../../testing/frontends/frontend-fixture.ts'
import { ManualClock } from '../../testing/frontends/manual-clock.ts'
import type { FrontendConfig } from '../settings/config.ts'
import { memberId } from './topology.ts'

const ADDRESS = 'SENTINEL get-master-addr-by-name mymaster'
const SUBSCRIBED = '*3\r\n$9\r\nsubscribe\r\n$14\r\n+switch-master\r\n:1\r\n'
const NOAUTH = '-NOAUTH Authentication required.\r\n'

function words(...all: string[]): string {
  return encodeWords(all).toString()
}

/** Node 1 of three. Nodes in `down` are disconnected, and node 3 has no Sentinel port. */
function statusOf(leader: number, down: readonly number[] = []): Partial<NodeStatus> {
  const peers = [1, 2, 3].map((id): PeerStatus => {
    const isUp = !down.includes(id)
    return {
      member: { peerId: id, name: `node${id}`, incarnation: 'i', peerAddress: `10.0.0.${id}:9090` },
      ...{ voter: true, learner: false, reachable: isUp, matchIndex: 0, lastHeardMs: 0, httpAddress: '' },
      redisAddress: isUp ? `10.0.0.${id}:6379` : '',
      ...(isUp && id === 2 && { sentinelAddress: '10.0.0.2:26379' }),
    }
  })
  return { peers, leader: leader === 0 ? '' : `node${leader}`, quorum: down.length < 2 }
}

async function open(t: TestContext, config: Partial<FrontendConfig> = {}, status = statusOf(2)) {
  const executor = new FakeExecutor()
  const clock = new ManualClock()
  executor.overrides = status
  const clients: RawClient[] = []
  t.after(() => {
    for (const client of clients) client.destroy()
  })
  const fixture = await fixtureFor(t, { sentinelPort: 0, ...config }, executor, null, clock)
  const connect = async (): Promise<RawClient> => {
    clients.push(await RawClient.open(must(fixture.frontends.sentinelPort, 'Sentinel port')))
    return clients.at(-1) as RawClient
  }
  return { fixture, executor, clock, connect, sentinel: await connect() }
}

/** The reply to `line`, with spaces for line ends and without the lengths of strings. */
async function ask(client: RawClient, line: string): Promise<string> {
  client.send(`${line}\r\nPING end\r\n`)
  const reply = await client.takeUntil('$3\r\nend\r\n')
  return reply
    .replace(/\$\d+\r\n/g, '')
    .replaceAll('\r\n', ' ')
    .replace(/ end $/, '')
}

describe('queries', () => {
  test('the leader is the master, and the other members are replicas and Sentinels', async (t) => {
    const { sentinel } = await open(t)
    await sentinel.exchange(
      [ADDRESS, 'ROLE'],
      `${words('10.0.0.2', '6379')}*2\r\n$8\r\nsentinel\r\n${words('mymaster')}`,
    )
    const master = await ask(sentinel, 'SENTINEL MASTER mymaster')
    assert.match(master, /^\*40 name mymaster ip 10.0.0.2 port 6379 runid \w{40} flags master link-pending/)
    assert.match(master, /config-epoch 3 num-slaves 2 num-other-sentinels 1 quorum 2 /)
    assert.equal(await ask(sentinel, 'SENTINEL MASTERS'), `*1 ${master}`)
    const replicas = await ask(sentinel, 'SENTINEL REPLICAS mymaster')
    assert.match(
      replicas,
      /^\*2 \*42 name 10.0.0.1:6379 .* flags slave .*master-host 10.0.0.2 .*name 10.0.0.3:6379/,
    )
    assert.equal(await ask(sentinel, 'SENTINEL SLAVES mymaster'), replicas)
    assert.match(
      await ask(sentinel, 'SENTINEL SENTINELS mymaster'),
      /^\*1 \*28 name \w{40} ip 10.0.0.2 port 26379 /,
    )
    assert.match(await ask(sentinel, 'SENTINEL CKQUORUM mymaster'), /^\+OK 3 usable Sentinels\. Quorum/)
    assert.equal(await ask(sentinel, 'SENTINEL MYID'), memberId(1))
    assert.match(
      await ask(sentinel, 'INFO'),
      /redis_mode:sentinel .*status=ok,address=10.0.0.2:6379,slaves=2,sentinels=2/,
    )
    assert.match(await ask(sentinel, 'HELLO 3'), /^%6 .* mode sentinel modules \*0$/)
    assert.match(await ask(sentinel, 'SENTINEL MASTERS'), /^\*1 %20 name mymaster /)
    await sentinel.exchange(['SENTINEL get-master-addr-by-name other'], '_\r\n')
  })

  test('only the configured name is known', async (t) => {
    const { sentinel } = await open(t, { sentinelMasterName: 'jobs' })
    await sentinel.exchange(
      [ADDRESS, 'SENTINEL get-master-addr-by-name jobs'],
      `*-1\r\n${words('10.0.0.2', '6379')}`,
    )
    for (const name of ['master', 'replicas', 'sentinels', 'ckquorum', 'failover'])
      await sentinel.exchange([`SENTINEL ${name} mymaster`], '-ERR No such master with that name\r\n')
  })

  test('a node that listens on all addresses names the one that the client connected to', async (t) => {
    const [own] = statusOf(1).peers as PeerStatus[]
    const { sentinel } = await open(
      t,
      {},
      { peers: [{ ...(own as PeerStatus), redisAddress: '0.0.0.0:6379' }] },
    )
    await sentinel.exchange([ADDRESS], words('127.0.0.1', '6379'))
  })

  test('a node without a quorum names no master, even if it was the leader', async (t) => {
    const { sentinel, executor } = await open(t, {}, statusOf(1))
    executor.changeLeader(statusOf(1, [2, 3]))
    await sentinel.exchange([ADDRESS], '*-1\r\n')
    assert.match(await ask(sentinel, 'SENTINEL MASTER mymaster'), /^-MASTERDOWN /)
    assert.match(await ask(sentinel, 'SENTINEL MASTERS'), /ip 10.0.0.1 .* flags s_down,master,disconnected /)
    assert.match(await ask(sentinel, 'SENTINEL CKQUORUM mymaster'), /^-NOQUORUM 1 usable/)
    assert.match(await ask(sentinel, 'SENTINEL FAILOVER mymaster'), /^-NOGOODSLAVE /)
  })

  test('a query waits for an election, but no longer than the election timeout', async (t) => {
    const { sentinel, executor, clock } = await open(t)
    const askDuringElection = async (): Promise<void> => {
      executor.changeLeader(statusOf(0, [2]))
      const { timers } = clock
      sentinel.send(`${ADDRESS}\r\n`)
      await eventually(() => clock.timers > timers)
    }
    await askDuringElection()
    executor.changeLeader(statusOf(3, [2]))
    await sentinel.expect(words('10.0.0.3', '6379'))
    await askDuringElection()
    clock.advance(400)
    await sentinel.expect('*-1\r\n')
  })
})

describe('events', () => {
  test('a failover is announced without waiting for a timer', async (t) => {
    const { sentinel, executor, clock } = await open(t)
    const event = (channel: string, message: string): string => words('pmessage', '*', channel, message)
    const replica = (id: number): string =>
      `slave 10.0.0.${id}:6379 10.0.0.${id} 6379 @ mymaster 10.0.0.3 6379`
    const other = `sentinel ${memberId(2)} 10.0.0.2 26379 @ mymaster 10.0.0.`
    await sentinel.exchange(['PSUBSCRIBE *'], '*3\r\n$10\r\npsubscribe\r\n$1\r\n*\r\n:1\r\n')
    executor.changeLeader(statusOf(0, [2]))
    await sentinel.expect(event('+sdown', 'master mymaster 10.0.0.2 6379'), event('+sdown', `${other}2 6379`))
    executor.changeLeader(statusOf(3, [2]))
    await sentinel.expect(
      event('+switch-master', 'mymaster 10.0.0.2 6379 10.0.0.3 6379'),
      event('+slave', replica(1)),
      event('+slave', replica(2)),
      event('+sdown', replica(2)),
    )
    executor.overrides = statusOf(3)
    clock.advance(1_000)
    await sentinel.expect(event('-sdown', replica(2)), event('-sdown', `${other}3 6379`))
    await sentinel.exchange(['PING'], words('pong', ''))
  })

  test("after a crash, but not after a transfer, ioredis' failover detector hears of the switch late", async (t) => {
    const { sentinel, connect, executor, clock } = await open(t)
    const detector = await connect()
    const switched = (from: number, to: number): string =>
      words('message', '+switch-master', `mymaster 10.0.0.${from} 6379 10.0.0.${to} 6379`)
    for (const client of [sentinel, detector])
      await client.exchange(['CLIENT SETINFO LIB-NAME ioredis'], '+OK\r\n')
    await ask(sentinel, 'INFO')
    for (const client of [sentinel, detector]) await client.exchange(['SUBSCRIBE +switch-master'], SUBSCRIBED)
    executor.changeLeader(statusOf(3))
    for (const client of [sentinel, detector]) await client.expect(switched(2, 3))
    executor.changeLeader(statusOf(1, [3]))
    await sentinel.expect(switched(3, 1))
    executor.changeLeader(statusOf(2, [3]))
    await sentinel.expect(switched(1, 2))
    await detector.exchange(['PING'], words('pong', ''))
    clock.advance(3_000)
    await detector.expect(switched(3, 1), switched(1, 2))
    await sentinel.exchange(['PING'], words('pong', ''))
  })

  test('after a crash, a detector of ioredis before 5.8 hears of the switch after its query is answered', async (t) => {
    const { sentinel, executor, clock, connect } = await open(t)
    const jedis = await connect()
    const switched = words('message', '+switch-master', 'mymaster 10.0.0.2 6379 10.0.0.3 6379')
    await jedis.exchange(['CLIENT SETINFO LIB-NAME jedis'], '+OK\r\n')
    for (const client of [sentinel, jedis]) await client.exchange(['SUBSCRIBE +switch-master'], SUBSCRIBED)
    executor.changeLeader(statusOf(3, [2]))
    await jedis.expect(switched)
    await sentinel.exchange(['PING'], words('pong', ''))
    clock.advance(250)
    await sentinel.expect(switched)
  })

  test('a leader that was removed is still the old master of the switch', async (t) => {
    const { sentinel, executor, clock } = await open(t)
    await sentinel.exchange(['SUBSCRIBE +switch-master'], SUBSCRIBED)
    const peers = must(statusOf(0).peers, 'peers').filter(({ member }) => member.peerId !== 2)
    executor.overrides = { peers, leader: '' }
    clock.advance(100)
    executor.changeLeader({ peers, leader: 'node1' })
    await sentinel.expect(words('message', '+switch-master', 'mymaster 10.0.0.2 6379 10.0.0.1 6379'))
  })

  test('the channels of the two ports are separate', async (t) => {
    const { sentinel, fixture, executor } = await open(t)
    const [publisher, subscriber] = [await fixture.client(), await fixture.client()]
    for (const client of [sentinel, subscriber])
      await client.exchange(['SUBSCRIBE +switch-master'], SUBSCRIBED)
    await publisher.exchange(['PUBLISH +switch-master forged'], ':1\r\n')
    executor.changeLeader(statusOf(1))
    await sentinel.expect(words('message', '+switch-master', 'mymaster 10.0.0.2 6379 10.0.0.1 6379'))
    await subscriber.exchange(['PING'], words('message', '+switch-master', 'forged') + words('pong', ''))
  })

  test('R20: subscriptions are limited, and end with their connection', async (t) => {
    const { sentinel, fixture } = await open(t)
    const names = Array.from({ length: limits.sentinelSubscriptions }, (_, at) => `c${at}`).join(' ')
    assert.match(await ask(sentinel, `PSUBSCRIBE ${'*'.repeat(65)}`), /^-ERR too many subscriptions/)
    await ask(sentinel, 'HELLO 3')
    assert.match(await ask(sentinel, `SUBSCRIBE ${names}`), /:32$/)
    assert.match(await ask(sentinel, 'PSUBSCRIBE *'), /^-ERR too many subscriptions/)
    sentinel.destroy()
    await eventually(() => fixture.frontends.frontend.pushes.sentinel.subscriptions.isEmpty)
  })

  test('R20: the patterns of all connections are limited, which does not affect channels', async (t) => {
    const { sentinel, connect } = await open(t)
    const patterns = Array.from({ length: limits.sentinelSubscriptions }, (_, at) => `p${at}*`).join(' ')
    const others: RawClient[] = []
    while (others.length < limits.sentinelPatterns / limits.sentinelSubscriptions) {
      const other = await connect()
      others.push(other)
      await ask(other, `HELLO 3\r\nPSUBSCRIBE ${patterns}`)
    }
    await ask(sentinel, 'HELLO 3')
    assert.match(await ask(sentinel, 'PSUBSCRIBE *'), /^-ERR too many subscriptions/)
    assert.match(await ask(sentinel, 'SUBSCRIBE +switch-master'), /:1$/)
    await ask(must(others[0], 'a subscriber'), 'PUNSUBSCRIBE p0*')
    assert.match(await ask(sentinel, 'PSUBSCRIBE *'), /:2$/)
  })
})

describe('access', () => {
  test('the port is off by default, and the Redis port is no Sentinel', async (t) => {
    assert.equal((await fixtureFor(t)).frontends.sentinelPort, null)
    const { fixture } = await open(t)
    assert.match(await (await fixture.client()).replies('SENTINEL MASTERS'), /^-ERR Sentinel is not /)
  })

  test('no command of the Redis port works, nor HTTP or a text protocol', async (t) => {
    const { sentinel, fixture, connect } = await open(t, { inline: 'plain' })
    const shared = /^(auth|client|hello|info|ping|p?(un)?subscribe|quit|role|sentinel)$/
    for (const name of fixture.frontends.frontend.commands.byName.keys())
      if (!shared.test(name)) assert.match(await ask(sentinel, `${name} a`), /^-ERR unknown command/, name)
    for (const name of ['list', 'kill', 'pause', 'tracking'])
      assert.match(await ask(sentinel, `CLIENT ${name}`), /^-ERR unknown subcommand/)
    assert.match(
      await ask(sentinel, 'SENTINEL MONITOR other 127.0.0.1 1 1'),
      /^-ERR SENTINEL MONITOR is not supported/,
    )
    const browser = await connect()
    browser.send('POST / HTTP/1.1\r\nHost: localhost\r\n\r\nSENTINEL MYID\r\n')
    assert.match(await browser.rest(), /^-ERR [^\n]*\n$/)
  })

  test('R19: without a login, a client finds the master but cannot start a failover', async (t) => {
    const { sentinel, fixture, executor } = await open(t, { password: 'secret' })
    const requests: AdminRequest[] = []
    executor.admin = (request, done) => {
      requests.push(request)
      done(null)
    }
    const failover = 'SENTINEL FAILOVER mymaster'
    assert.match(await ask(sentinel, 'HELLO 3'), /mode sentinel/)
    assert.match(await ask(sentinel, 'CLIENT MAINT_NOTIFICATIONS on'), /^-ERR unknown subcommand/)
    await sentinel.exchange([ADDRESS, failover], words('10.0.0.2', '6379') + NOAUTH)
    const users = [
      'ACL SETUSER app on >app-secret +@read',
      'ACL SETUSER ops on >ops-secret +sentinel|failover',
    ]
    await (await fixture.client()).exchange(['AUTH secret', ...users], '+OK\r\n'.repeat(3))
    await sentinel.exchange(['AUTH app app-secret', ADDRESS], `+OK\r\n${words('10.0.0.2', '6379')}`)
    assert.match(await ask(sentinel, failover), /^-NOPERM /)
    assert.deepEqual(requests, [])
    await sentinel.exchange(['AUTH ops ops-secret', failover], '+OK\r\n+OK\r\n')
    assert.deepEqual(requests, [{ kind: 'transferLeader', to: null }])
  })

  test('R19: with --sentinel-auth, everything needs a login', async (t) => {
    const { sentinel } = await open(t, { password: 'secret', sentinelAuth: true })
    const lines = [ADDRESS, 'SENTINEL MASTERS', 'INFO', 'ROLE', 'PING', 'SUBSCRIBE a', 'CLIENT ID']
    await sentinel.exchange(lines, NOAUTH.repeat(lines.length))
    sentinel.send('HELLO 3\r\n')
    assert.match(await sentinel.takeUntil('\r\n'), /^-NOAUTH HELLO/)
    await sentinel.exchange(['AUTH secret', ADDRESS], `+OK\r\n${words('10.0.0.2', '6379')}`)
  })

  test('R20: no open command computes a node status', async (t) => {
    const { sentinel, executor } = await open(t)
    const status = t.mock.method(executor, 'status')
    for (const line of ['HELLO', 'INFO', 'ROLE', 'CLIENT HELP', 'SENTINEL MASTERS', ADDRESS])
      assert.match(await ask(sentinel, line), /^[^-]/, line)
    assert.equal(status.mock.callCount(), 0)
  })

  test('R19: CLIENT TRACKING cannot send the names of keys to the Sentinel port', async (t) => {
    const { sentinel, fixture } = await open(t)
    const id = (await ask(sentinel, 'CLIENT ID')).slice(1)
    const reply = await (await fixture.client()).replies(`CLIENT TRACKING on BCAST REDIRECT ${id}`)
    assert.match(reply, /^-ERR The client ID you want redirect to does not exist/)
  })

  test('CLIENT PAUSE does not hold the Sentinel port', async (t) => {
    const { sentinel, fixture } = await open(t)
    await (await fixture.client()).exchange(['CLIENT PAUSE 100000'], '+OK\r\n')
    await sentinel.exchange([ADDRESS, 'PING'], `${words('10.0.0.2', '6379')}+PONG\r\n`)
  })
})
