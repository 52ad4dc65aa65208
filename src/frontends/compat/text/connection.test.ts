/** Tests of text connections over a fake executor: framing, passwords, limits, ordering and shutdown. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { PeerStatus } from '../../../api/execute.ts'
import type { Clock } from '../../../lib/clock.ts'
import { limits } from '../../../protocol/limits.ts'
import { FakeExecutor } from '../../../testing/frontends/fake-executor.ts'
import {
  eventually,
  fixtureFor,
  openFixture,
  type RawClient,
} from '../../../testing/frontends/frontend-fixture.ts'
import { ManualClock } from '../../../testing/frontends/manual-clock.ts'
import type { FrontendConfig } from '../../settings/config.ts'

const MiB = 1024 * 1024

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

async function ask(client: RawClient, line: string): Promise<string> {
  client.send(`${line}\n`)
  return client.takeUntil('\n')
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

describe('R20: limits', () => {
  test('senders of large halves are refused together, and those who leave make room', async (t) => {
    const fixture = await fixtureFor(t, { inline: 'plain' })
    const half = Buffer.alloc(15 * MiB, 'x')
    const count = Math.floor(limits.textUnfinishedBytes / half.length) + 1
    const senders = await Promise.all(Array.from({ length: count }, () => fixture.client()))
    for (const sender of senders) sender.send(half)
    const refused = (): RawClient[] => senders.filter(({ received }) => received.startsWith('Error: '))
    await eventually(() => refused().length > 0)
    assert.ok(refused().length < count / 2, `${refused().length} of ${count} were refused`)
    const witness = await fixture.client()
    assert.equal(await ask(witness, 'SET w 1'), 'OK\n')
    for (const sender of senders) sender.destroy()
    await eventually(() => fixture.frontends.frontend.gate.lines.bytes === 0)
    assert.equal(await ask(witness, `SET w ${'y'.repeat(100_000)}`), 'OK\n')
  })

  test('a client that takes no replies is not read any further', async (t) => {
    const executor = new FakeExecutor()
    const fixture = await fixtureFor(t, { inline: 'plain' }, executor)
    const stalled = await fixture.client()
    assert.equal(await ask(stalled, `SET large ${'x'.repeat(MiB)}`), 'OK\n')
    stalled.socket.pause()
    executor.isRecording = true
    const expected = 400
    for (let i = 0; i < expected; i++) stalled.send('GET large\n')
    await eventually(() => executor.seen.length > 0)
    const witness = await fixture.client()
    for (let i = 0; i < 50; i++) await ask(witness, 'GET none')
    const taken = executor.seen.length - 50
    // Only the queued replies and the kernel's buffers were produced, not all that was requested.
    assert.ok(taken * MiB < limits.replyQueueBytesMax + 32 * MiB, `${taken} replies were made`)
    stalled.socket.resume()
    await stalled.until(() => stalled.received.length === expected * (MiB + 1) || stalled.isClosed)
    assert.ok(stalled.isClosed || stalled.received.length === expected * (MiB + 1))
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
