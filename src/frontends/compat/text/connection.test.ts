/** Tests of text connections over a fake executor: framing, passwords, ordering and shutdown. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { PeerStatus } from '../../../api/execute.ts'
import type { Clock } from '../../../lib/clock.ts'
import { FakeExecutor } from '../../../testing/frontends/fake-executor.ts'
import {
  eventually,
  fixtureFor,
  openFixture,
  type RawClient,
} from '../../../testing/frontends/frontend-fixture.ts'
import { ManualClock } from '../../../testing/frontends/manual-clock.ts'
import { ask } from '../../../testing/frontends/text-request.ts'
import type { FrontendConfig } from '../../settings/config.ts'

async function withClient(
  config: Partial<FrontendConfig>,
  run: (client: RawClient, executor: FakeExecutor) => Promise<void>,
  executor = new FakeExecutor(),
  clock?: Clock,
): Promise<void> {
  const fixture = await openFixture({ inline: 'plain', ...config }, executor, null, clock)
  try {
    await run(await fixture.client(), executor)
  } finally {
    await fixture.close()
  }
}

describe('framing', () => {
  test('a line may come byte by byte, or cut anywhere', () =>
    withClient({}, async (client) => {
      const script = Buffer.from('SET cut \xc3\xbc\r\nGET cut\nDEL cut\n', 'latin1')
      for (const byte of script) {
        client.send(Buffer.from([byte]))
        await new Promise((resolve) => setImmediate(resolve))
      }
      assert.equal(await client.takeUntil('DELETED\n'), 'OK\n\xc3\xbc\nDELETED\n')
      for (let at = 1; at < script.length; at++) {
        client.send(script.subarray(0, at))
        await new Promise((resolve) => setImmediate(resolve))
        client.send(script.subarray(at))
        assert.equal(await client.takeUntil('DELETED\n'), 'OK\n\xc3\xbc\nDELETED\n')
      }
    }))

  for (const [inline, expected] of [
    ['plain', /^Error: .* contains a newline.*\nKey not found\n$/],
    ['json', /^\{"status": "OK", "value": "a\\nb"\}\n\{"status": "ERROR", .*\}\n$/],
  ] as const) {
    test(`a value with a line feed does not break the replies in ${inline} form`, async (t) => {
      const fixture = await fixtureFor(t, { inline })
      const redis = await fixture.client()
      redis.command('SET', 'lines', 'a\nb')
      assert.equal(await redis.takeUntil('\r\n'), '+OK\r\n')
      const client = await fixture.client()
      client.send('GET lines\nGET none\n')
      await client.until(() => client.received.split('\n').length > 2)
      assert.match(client.received, expected)
    })
  }
})

describe('R19: passwords', () => {
  for (const [inline, refused, wrong, accepted] of [
    ['plain', /^Error: Authentication required/, /^Error: /, /^OK\n$/],
    ['json', /"code": "UNAUTHENTICATED"/, /"code": "WRONG_PASSWORD"/, /"message": "Authenticated"/],
  ] as const) {
    test(`in ${inline} form nothing is answered before AUTH`, () =>
      withClient({ inline, password: 'secret' }, async (client, executor) => {
        executor.isRecording = true
        for (const line of ['GET a', 'SET a 1', 'STATS', 'STATUS', 'SYNC', 'SHUTDOWN', 'NODES']) {
          assert.match(await ask(client, line), refused, line)
        }
        assert.match(await ask(client, 'AUTH wrong'), wrong)
        assert.match(await ask(client, 'GET a'), refused)
        assert.match(await ask(client, 'AUTH'), wrong)
        assert.deepEqual([executor.seen, executor.shutdowns], [[], []])
        assert.match(await ask(client, 'AUTH secret'), accepted)
        assert.match(await ask(client, 'GET a'), /not found/)
        assert.match(await ask(client, 'AUTH default secret'), accepted)
      }))
  }

  test('one who guesses is slowed down like on the other frontends', () => {
    const clock = new ManualClock()
    const guess = async (client: RawClient): Promise<void> => {
      for (let looked = 0; looked < 200; looked++) {
        if (/too many/i.test(await ask(client, `AUTH guess${looked}`))) return assert.ok(looked >= 10)
      }
      assert.fail('200 guesses were looked at')
    }
    return withClient({ password: 'secret' }, guess, new FakeExecutor(), clock)
  })
})

describe('R17: closing', () => {
  test('what was read is answered, then it half-closes; later lines are not executed', async () => {
    const executor = new FakeExecutor({ isHolding: true })
    const fixture = await openFixture({ inline: 'plain' }, executor)
    const client = await fixture.client()
    client.send('SET a 1\nGET a\n')
    await eventually(() => executor.held === 2)
    assert.equal(fixture.frontends.frontend.stats.textConnections, 1)
    const closed = new Promise<void>((resolve) => fixture.frontends.close(resolve))
    client.send('SET a 2\n')
    executor.release()
    assert.equal(await client.rest(), 'OK\n1\n')
    client.socket.end()
    await closed
    assert.deepEqual(
      [executor.held, executor.openSessions, fixture.frontends.frontend.stats.textConnections],
      [0, 0, 0],
    )
  })
})

describe('threads that share a connection', () => {
  const PONG = '{"status": "OK", "message": "PONG"}\n'

  test('get one reply of the JSON form in a packet, and the next when there was time to take it', async () => {
    const clock = new ManualClock()
    const ask = async (client: RawClient): Promise<void> => {
      client.send('PING\n'.repeat(3))
      for (let i = 0; i < 3; i++) {
        await client.until(() => client.received !== '')
        // Anything else written in that event-loop iteration would have arrived by now.
        await new Promise((resolve) => setTimeout(resolve, 10))
        assert.equal(await client.takeUntil('\n'), PONG)
        clock.pass(20)
      }
    }
    await withClient({ inline: 'json' }, ask, new FakeExecutor(), clock)
  })

  test('get the next reply at once when all of them wait again', async () => {
    const clock = new ManualClock()
    const threads = async (client: RawClient): Promise<void> => {
      client.send('PING\n'.repeat(3))
      for (let i = 0; i < 100; i++) {
        await client.expect(PONG)
        if (i < 98) client.send('PING\n')
        else clock.pass(20)
      }
    }
    await withClient({ inline: 'json' }, threads, new FakeExecutor(), clock)
  })

  test('programs that send many lines get all replies at once, those of the plain form always', async () => {
    const many = async (client: RawClient): Promise<void> => {
      client.send('PING\n'.repeat(100))
      assert.equal(await client.take(100 * PONG.length), PONG.repeat(100))
    }
    await withClient({ inline: 'json' }, many, new FakeExecutor(), new ManualClock())
    const few = async (client: RawClient): Promise<void> => {
      client.send('GET a\nGET b\n')
      assert.equal(await client.take(28), 'Key not found\nKey not found\n')
    }
    await withClient({ inline: 'plain' }, few, new FakeExecutor(), new ManualClock())
  })
})

test('NODES tells an address that the client can connect to, whatever the node listens on', async () => {
  const executor = new FakeExecutor()
  const { name, peerId } = executor.status()
  const self: PeerStatus = {
    member: { name, peerId, incarnation: '1', peerAddress: '0.0.0.0:9090' },
    voter: true,
    learner: false,
    reachable: true,
    matchIndex: 0,
    lastHeardMs: 0,
    redisAddress: '0.0.0.0:6379',
    httpAddress: '0.0.0.0:8080',
  }
  executor.overrides = { peers: [self] }
  const askNodes = async (client: RawClient): Promise<void> => {
    assert.match(await ask(client, 'NODES'), /"address": "127\.0\.0\.1:6379"/)
  }
  await withClient({ inline: 'json' }, askNodes, executor)
})
