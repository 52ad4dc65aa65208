/** Wire-level tests of pub/sub on one node: what is sent, and when. */
import assert from 'node:assert/strict'
import { after, beforeEach, describe, test } from 'node:test'
import { sha1Hex } from '../../../lib/digests.ts'
import { limits } from '../../../protocol/limits.ts'
import { FakeExecutor } from '../../../testing/frontends/fake-executor.ts'
import {
  eventually,
  type FrontendFixture,
  fixtureFor,
  openFixture,
  type RawClient,
} from '../../../testing/frontends/frontend-fixture.ts'

let fixture: FrontendFixture = await openFixture()
after(() => fixture.close())
beforeEach(async () => {
  await fixture.close()
  fixture = await openFixture()
})

/** Bulk strings and integers in an array of the given type. */
function frame(type: '*' | '>', ...parts: (string | number)[]): string {
  const shown = parts.map((part) =>
    typeof part === 'number' ? `:${part}\r\n` : `$${part.length}\r\n${part}\r\n`,
  )
  return `${type}${parts.length}\r\n${shown.join('')}`
}

async function subscriber(...words: string[]): Promise<RawClient> {
  const client = await fixture.client()
  client.command(...words)
  const kind = (words[0] as string).toLowerCase()
  await client.expect(...words.slice(1).map((name, i) => frame('*', kind, name, i + 1)))
  return client
}

describe('scripts that publish', () => {
  const publish = (name: string) => `return redis.call('${name}', ARGV[1], 'm')`

  test('are told the receivers, take effect once, and nothing behind them overtakes them', async () => {
    const [one, two] = [await subscriber('SUBSCRIBE', 'news'), await subscriber('PSUBSCRIBE', 'n*', 'x*')]
    const client = await fixture.client()
    const twice = `redis.call('incr', 'n') return redis.call('publish', 'news', 1) + redis.call('publish', 'x', 2)`
    client.command('EVAL', publish('PUBLISH'), '0', 'news')
    client.command('EVAL', twice, '0')
    client.send('GET n\r\n')
    client.command('EVAL', 'return redis.call(ARGV[1], ARGV[2], ARGV[3])', '0', 'publish', 'other', '')
    client.command('EVALSHA', sha1Hex(Buffer.from(twice)), '0')
    client.send('MULTI\r\nINCR n\r\n')
    client.command('EVALSHA', sha1Hex(Buffer.from(twice)), '0')
    client.command('PUBLISH', 'x', '3')
    client.send('EXEC\r\nGET n\r\n')
    await client.expect(':2\r\n:3\r\n$1\r\n1\r\n:0\r\n:3\r\n')
    await client.expect('+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*3\r\n:3\r\n:3\r\n:1\r\n$1\r\n4\r\n')
    await one.expect(...['m', '1', '1', '1'].map((text) => frame('*', 'message', 'news', text)))
    const [news, x] = [frame('*', 'pmessage', 'n*', 'news', '1'), frame('*', 'pmessage', 'x*', 'x', '2')]
    await two.expect(frame('*', 'pmessage', 'n*', 'news', 'm'), news, x, news, x, news, x)
    await two.expect(frame('*', 'pmessage', 'x*', 'x', '3'))
  })

  test('of shard channels, too, and errors of scripts are as ever', async () => {
    await subscriber('SSUBSCRIBE', 'sh')
    const client = await fixture.client()
    client.command('EVAL', publish('spublish'), '0', 'sh')
    client.command('EVAL', publish('publish'), '0', 'sh')
    await client.expect(':1\r\n:0\r\n')
    client.command('EVAL', "redis.call('publish', 'sh', '') return redis.call('get')", '0')
    assert.match(
      await client.takeUntil('\r\n'),
      /^-ERR Wrong number of args calling Redis command from script script: /,
    )
    client.command('EVALSHA', 'f'.repeat(40), '0')
    await client.expect('-NOSCRIPT No matching script. Please use EVAL.\r\n')
  })

  test('run once and hold nobody up where few channels have subscribers', async (t) => {
    const executor = new FakeExecutor()
    const own = await fixtureFor(t, {}, executor)
    const [listener, client] = [await own.client(), await own.client()]
    listener.command('SUBSCRIBE', 'news')
    await listener.expect(frame('*', 'subscribe', 'news', 1))
    const runTwo = async (held: number, left: number): Promise<void> => {
      executor.isHolding = true
      client.command('EVAL', publish('publish'), '0', 'news')
      client.command('EVAL', publish('publish'), '0', 'other')
      await eventually(() => executor.held === held)
      executor.release()
      assert.equal(executor.held, left)
      executor.isHolding = false
      executor.release()
      await client.expect(':1\r\n:0\r\n')
    }
    await runTwo(2, 0)
    listener.command('PSUBSCRIBE', 'x*')
    await listener.expect(frame('*', 'message', 'news', 'm'), frame('*', 'psubscribe', 'x*', 2))
    // Now each script runs a second time, and later commands wait.
    await runTwo(1, 1)
    // Scripts that ignore the count still run once.
    executor.isRecording = true
    client.command('EVAL', "redis.call('publish', 'news', 'm') return 7", '0')
    await client.expect(':7\r\n')
    assert.equal(executor.seen.length, 1)
  })

  test('end when their channels differ in each run', async (t) => {
    const executor = new FakeExecutor()
    const own = await fixtureFor(t, {}, executor)
    const [listener, client] = [await own.client(), await own.client()]
    listener.command('PSUBSCRIBE', '*')
    await listener.expect(frame('*', 'psubscribe', '*', 1))
    executor.isRecording = true
    client.command('EVAL', "return redis.call('publish', math.random(), '')", '0')
    await client.expect(':0\r\n')
    assert.equal(executor.seen.length, 4)
  })
})

describe('messages', () => {
  test('go to the subscribers of the channel and of patterns that it matches, and PUBLISH counts them', async () => {
    const one = await subscriber('SUBSCRIBE', 'news', 'other')
    const two = await subscriber('PSUBSCRIBE', 'n*', '?ews')
    const publisher = await fixture.client()
    publisher.command('PUBLISH', 'news', 'hello')
    await publisher.expect(':3\r\n')
    await one.expect(frame('*', 'message', 'news', 'hello'))
    await two.expect(
      frame('*', 'pmessage', 'n*', 'news', 'hello'),
      frame('*', 'pmessage', '?ews', 'news', 'hello'),
    )
    publisher.command('PUBLISH', 'else', 'hello')
    await publisher.expect(':0\r\n')
  })

  test('are pushes in RESP3, beside which other commands work', async () => {
    const client = await fixture.client()
    client.command('HELLO', '3')
    await client.takeUntil('*0\r\n')
    client.command('SUBSCRIBE', 'a')
    await client.expect(frame('>', 'subscribe', 'a', 1))
    client.command('PUBLISH', 'a', 'x')
    client.command('PING')
    await client.expect(':1\r\n', frame('>', 'message', 'a', 'x'), '+PONG\r\n')
  })

  test('of shard channels go to their own subscribers', async () => {
    const shard = await subscriber('SSUBSCRIBE', 'a')
    const plain = await subscriber('SUBSCRIBE', 'a')
    const publisher = await fixture.client()
    publisher.command('SPUBLISH', 'a', '1')
    publisher.command('PUBLISH', 'a', '2')
    await publisher.expect(':1\r\n:1\r\n')
    await shard.expect(frame('*', 'smessage', 'a', '1'))
    await plain.expect(frame('*', 'message', 'a', '2'))
  })

  test('of a transaction come with their places and counts', async () => {
    const client = await subscriber('SUBSCRIBE', 'a', 'b')
    const publisher = await fixture.client()
    publisher.command('MULTI')
    publisher.command('PUBLISH', 'a', '1')
    publisher.command('SET', 'k', 'v')
    publisher.command('PUBLISH', 'none', '2')
    publisher.command('ECHO', 'local')
    publisher.command('PUBLISH', 'b', '3')
    publisher.command('EXEC')
    await publisher.expect('+OK\r\n', '+QUEUED\r\n'.repeat(5))
    await publisher.expect('*5\r\n:1\r\n+OK\r\n:0\r\n$5\r\nlocal\r\n:1\r\n')
    await client.expect(frame('*', 'message', 'a', '1'), frame('*', 'message', 'b', '3'))
  })

  test('a push takes its place behind the replies of commands that were read before', async () => {
    const executor = new FakeExecutor()
    await fixture.close()
    fixture = await openFixture({}, executor)
    const client = await fixture.client()
    client.command('HELLO', '3')
    await client.takeUntil('*0\r\n')
    client.command('SUBSCRIBE', 'a')
    await client.expect(frame('>', 'subscribe', 'a', 1))
    executor.isHolding = true
    client.command('GET', 'k')
    await eventually(() => executor.held === 1)
    executor.isHolding = false
    const publisher = await fixture.client()
    publisher.command('PUBLISH', 'a', 'x')
    await publisher.expect(':1\r\n')
    assert.equal(client.received, '')
    executor.release()
    await client.expect('_\r\n', frame('>', 'message', 'a', 'x'))
  })
})

describe('subscriptions', () => {
  test('take effect when the read of the index is answered', async () => {
    const { executor } = fixture
    executor.isHolding = true
    const client = await fixture.client()
    client.command('SUBSCRIBE', 'a')
    await eventually(() => executor.held === 1)
    executor.isHolding = false
    const publisher = await fixture.client()
    publisher.command('PUBLISH', 'a', 'before')
    await publisher.expect(':0\r\n')
    executor.release()
    await client.expect(frame('*', 'subscribe', 'a', 1))
    publisher.command('PUBLISH', 'a', 'after')
    await client.expect(frame('*', 'message', 'a', 'after'))
  })

  test('are ended one by one, or all; the confirmation of none names none', async () => {
    const client = await subscriber('SUBSCRIBE', 'a', 'b', 'c')
    client.command('UNSUBSCRIBE', 'b', 'unknown')
    await client.expect(frame('*', 'unsubscribe', 'b', 2), frame('*', 'unsubscribe', 'unknown', 2))
    client.command('UNSUBSCRIBE')
    await client.expect(frame('*', 'unsubscribe', 'a', 1), frame('*', 'unsubscribe', 'c', 0))
    client.command('PUNSUBSCRIBE')
    await client.expect('*3\r\n$12\r\npunsubscribe\r\n$-1\r\n:0\r\n')
    client.command('GET', 'k')
    await client.expect('$-1\r\n')
  })

  test('confine a RESP2 connection to a few commands', async () => {
    const client = await subscriber('SUBSCRIBE', 'a')
    client.command('GET', 'k')
    const refusal =
      "-ERR Can't execute 'get': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context\r\n"
    await client.expect(refusal)
    client.command('PING')
    client.command('PING', 'x')
    await client.expect(frame('*', 'pong', ''), frame('*', 'pong', 'x'))
    client.command('RESET')
    client.command('GET', 'k')
    await client.expect('+RESET\r\n$-1\r\n')
    client.command('PUBLISH', 'a', 'x')
    await client.expect(':0\r\n')
  })

  test('inside MULTI are made by EXEC', async () => {
    const client = await fixture.client()
    client.command('MULTI')
    client.command('SUBSCRIBE', 'a')
    client.command('EXEC')
    await client.expect('+OK\r\n+QUEUED\r\n*1\r\n', frame('*', 'subscribe', 'a', 1))
    const publisher = await fixture.client()
    publisher.command('PUBLISH', 'a', 'x')
    await client.expect(frame('*', 'message', 'a', 'x'))
  })

  test('inside MULTI keep their places among its messages, notices and scripts', async () => {
    const client = await fixture.client()
    client.command('HELLO', '3')
    await client.takeUntil('*0\r\n')
    client.command('CONFIG', 'SET', 'notify-keyspace-events', 'KA')
    client.send('SUBSCRIBE foo\r\n')
    await client.expect('+OK\r\n', frame('>', 'subscribe', 'foo', 1))
    // The first PUBLISH precedes the transaction and is not part of it.
    client.send('PUBLISH foo ahead\r\nMULTI\r\n')
    const queued = [
      'PUBLISH foo 1',
      "EVAL \"return redis.call('publish', 'foo', 'script')\" 0",
      'UNSUBSCRIBE foo',
      'PUBLISH foo 2',
      'SET k 1',
      'SUBSCRIBE bar',
      'PSUBSCRIBE *:k',
      'PUBLISH bar 3',
      'SET k 2',
      'PUNSUBSCRIBE *:k',
      'SET k 3',
    ]
    client.send(`${queued.join('\r\n')}\r\nEXEC\r\n`)
    await client.expect(
      ':1\r\n',
      frame('>', 'message', 'foo', 'ahead'),
      '+OK\r\n',
      '+QUEUED\r\n'.repeat(queued.length),
      '*11\r\n:1\r\n:1\r\n',
      frame('>', 'unsubscribe', 'foo', 0),
      ':0\r\n+OK\r\n',
      frame('>', 'subscribe', 'bar', 1),
      frame('>', 'psubscribe', '*:k', 2),
      ':1\r\n+OK\r\n',
      frame('>', 'punsubscribe', '*:k', 1),
      '+OK\r\n',
      frame('>', 'message', 'foo', '1'),
      frame('>', 'message', 'foo', 'script'),
      frame('>', 'message', 'bar', '3'),
      frame('>', 'pmessage', '*:k', '__keyspace@0__:k', 'set'),
    )
    // Once the last subscriber is gone, its counts must not carry over to later messages.
    client.send('MULTI\r\nPUBLISH bar 4\r\nUNSUBSCRIBE bar\r\nPUBLISH bar 5\r\nEXEC\r\nPUBLISH bar 6\r\n')
    await client.expect(
      `+OK\r\n${'+QUEUED\r\n'.repeat(3)}*3\r\n:1\r\n`,
      frame('>', 'unsubscribe', 'bar', 0),
      ':0\r\n',
      frame('>', 'message', 'bar', '4'),
      ':0\r\n',
    )
  })

  test('inside MULTI come to nothing when a watched key changed', async () => {
    const [client, other] = [await fixture.client(), await fixture.client()]
    client.send('WATCH k\r\nMULTI\r\nSUBSCRIBE foo\r\nPUBLISH foo 1\r\n')
    await client.expect('+OK\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n')
    other.command('SET', 'k', '1')
    await other.expect('+OK\r\n')
    client.command('EXEC')
    other.command('PUBLISH', 'foo', '1')
    await client.expect('*-1\r\n')
    await other.expect(':0\r\n')
  })

  test('end behind the messages of the commands ahead', async () => {
    for (const [last, reply] of [
      ['UNSUBSCRIBE foo', frame('>', 'unsubscribe', 'foo', 0)],
      ['RESET', '+RESET\r\n'],
      ['QUIT', '+OK\r\n'],
    ] as const) {
      const client = await fixture.client()
      client.command('HELLO', '3')
      await client.takeUntil('*0\r\n')
      client.send('SUBSCRIBE foo\r\n')
      await client.expect(frame('>', 'subscribe', 'foo', 1))
      fixture.executor.isHolding = true
      client.send(`PUBLISH foo 1\r\n${last}\r\nPUBLISH foo 2\r\n`)
      await eventually(() => fixture.executor.held === 2)
      fixture.executor.isHolding = false
      fixture.executor.release()
      await client.expect(':1\r\n', frame('>', 'message', 'foo', '1'), reply)
      if (last !== 'QUIT') await client.expect(':0\r\n')
    }
  })

  test('end with QUIT, though the socket stays open', async () => {
    const [client, other] = [await subscriber('SUBSCRIBE', 'foo'), await fixture.client()]
    client.command('QUIT')
    await client.expect('+OK\r\n')
    other.command('PUBLISH', 'foo', '1')
    await other.expect(':0\r\n')
  })

  test('are confirmed also where CLIENT REPLY silences replies', async () => {
    const client = await fixture.client()
    client.send('CLIENT REPLY OFF\r\nSUBSCRIBE a\r\nUNSUBSCRIBE a\r\nPING\r\nCLIENT REPLY ON\r\n')
    await client.expect(frame('*', 'subscribe', 'a', 1), frame('*', 'unsubscribe', 'a', 0), '+OK\r\n')
  })

  test('are shown by PUBSUB', async () => {
    await subscriber('SUBSCRIBE', 'aa', 'ab')
    await subscriber('SUBSCRIBE', 'aa')
    await subscriber('PSUBSCRIBE', 'x*')
    await subscriber('SSUBSCRIBE', 'sh')
    const client = await fixture.client()
    client.command('PUBSUB', 'CHANNELS')
    client.command('PUBSUB', 'CHANNELS', '*b')
    client.command('PUBSUB', 'NUMSUB', 'aa', 'none')
    client.command('PUBSUB', 'NUMPAT')
    client.command('PUBSUB', 'SHARDCHANNELS')
    client.command('PUBSUB', 'SHARDNUMSUB', 'sh')
    client.command('PUBSUB', 'CHANNELS', 'a', 'b')
    await client.expect(
      frame('*', 'aa', 'ab'),
      frame('*', 'ab'),
      frame('*', 'aa', 2, 'none', 0),
      ':1\r\n',
      frame('*', 'sh'),
      frame('*', 'sh', 1),
      "-ERR unknown subcommand or wrong number of arguments for 'channels'. Try PUBSUB HELP.\r\n",
    )
  })

  test('end with the connection, and then nothing listens to the engine', async () => {
    const { effects } = fixture.executor
    const before = effects.listenerCount
    const client = await subscriber('SUBSCRIBE', 'a')
    assert.equal(effects.listenerCount, before + 1)
    client.destroy()
    await eventually(() => effects.listenerCount === before)
    assert.equal(fixture.frontends.frontend.pushes.pubsub.subscriptions.isEmpty, true)
  })

  test('R20: beyond the limit they are refused', async () => {
    const client = await fixture.client()
    const names = Array.from({ length: limits.subscriptions + 1 }, (_, i) => String(i))
    client.command('SUBSCRIBE', ...names)
    assert.match(await client.takeUntil('\r\n'), /^-ERR too many subscriptions/)
    assert.equal(fixture.frontends.frontend.pushes.pubsub.subscriptions.isEmpty, true)
  })

  test('R20: a subscriber that does not read is closed', async () => {
    const client = await subscriber('SUBSCRIBE', 'a')
    client.socket.pause()
    const publisher = await fixture.client()
    const payload = Buffer.alloc(1024 * 1024)
    const rounds = Math.ceil(limits.pushBytes / payload.length) + 16
    for (let i = 0; i < rounds; i++) {
      publisher.command('PUBLISH', 'a', payload)
      await publisher.take(4)
    }
    await eventually(() => fixture.frontends.frontend.pushes.pubsub.subscriptions.isEmpty)
  })

  test('C13: a pattern that takes too long to match disconnects its subscriber and no other', async () => {
    const expensive = await subscriber('PSUBSCRIBE', `*[${'b'.repeat(1_000_000)}]`)
    const ordinary = await subscriber('PSUBSCRIBE', '*a')
    const publisher = await fixture.client()
    publisher.command('PUBLISH', 'a'.repeat(1_000_000), 'hello')
    assert.equal(await publisher.takeUntil('\r\n'), ':1\r\n')
    await ordinary.takeUntil('hello\r\n')
    await expensive.until(() => expensive.isClosed || expensive.hasEnded)
  })

  test('C13: those that one command would send too many messages to are disconnected, and no other', async (t) => {
    const { commandDeliveries } = limits
    Object.assign(limits, { commandDeliveries: 5 })
    t.after(() => Object.assign(limits, { commandDeliveries }))
    const flooded = [await subscriber('SUBSCRIBE', 'a'), await subscriber('SUBSCRIBE', 'a')]
    const other = await subscriber('SUBSCRIBE', 'b')
    const publisher = await fixture.client()
    publisher.command('EVAL', "for i = 1, 3 do redis.call('PUBLISH', 'a', i) end", '0')
    for (const client of flooded) await client.until(() => client.isClosed || client.hasEnded)
    publisher.command('EVAL', "for i = 1, 5 do redis.call('PUBLISH', 'b', 'm' .. i) end", '0')
    await other.takeUntil('m5\r\n')
  })

  test('are cut off when a snapshot passed over messages', async () => {
    const client = await subscriber('SUBSCRIBE', 'a')
    fixture.executor.effects.reset()
    await client.until(() => client.isClosed || client.hasEnded)
  })
})

describe('keyspace notices', () => {
  test('C13: too many in one command disconnect the subscribers that may miss some, and no other', async () => {
    await fixture.close()
    fixture = await openFixture({ notifyKeyspaceEvents: 'KEA' })
    const affected = [
      await subscriber('SUBSCRIBE', '__keyspace@0__:last'),
      await subscriber('PSUBSCRIBE', '_*t'),
    ]
    const other = await subscriber('PSUBSCRIBE', 'news.*')
    const writer = await fixture.client()
    const script = "for i = 1, 1100 do redis.call('INCR', KEYS[1]) end return redis.call('INCR', 'last')"
    writer.command('EVAL', script, '1', 'k'.repeat(limits.keyBytes))
    assert.equal(await writer.takeUntil('\r\n'), ':1\r\n')
    for (const client of affected) await client.until(() => client.isClosed || client.hasEnded)
    writer.command('PUBLISH', 'news.1', 'hello')
    await other.takeUntil('hello\r\n')
  })

  test('are told on both channels, in the order of the commands and of PUBLISH', async () => {
    await fixture.close()
    fixture = await openFixture({ notifyKeyspaceEvents: 'KEA' })
    const client = await subscriber('PSUBSCRIBE', '*')
    const writer = await fixture.client()
    writer.command('MULTI')
    writer.command('SET', 'k', '1')
    writer.command('PUBLISH', 'c', 'm')
    writer.command('DEL', 'k')
    writer.command('EXEC')
    const pmessage = (channel: string, payload: string): string =>
      frame('*', 'pmessage', '*', channel, payload)
    await client.expect(
      pmessage('__keyspace@0__:k', 'set'),
      pmessage('__keyevent@0__:set', 'k'),
      pmessage('c', 'm'),
      pmessage('__keyspace@0__:k', 'del'),
      pmessage('__keyevent@0__:del', 'k'),
    )
  })

  test('are chosen by CONFIG SET for the whole cluster, also for those who listen already', async () => {
    const client = await subscriber('SUBSCRIBE', '__keyevent@0__:set')
    const writer = await fixture.client()
    writer.command('SET', 'k', '1')
    writer.command('CONFIG', 'SET', 'notify-keyspace-events', 'E$')
    writer.command('SET', 'k', '2')
    writer.command('CONFIG', 'GET', 'notify-keyspace-events')
    await writer.expect('+OK\r\n+OK\r\n+OK\r\n*2\r\n$22\r\nnotify-keyspace-events\r\n$2\r\n$E\r\n')
    await client.expect(frame('*', 'message', '__keyevent@0__:set', 'k'))
    writer.command('CONFIG', 'SET', 'notify-keyspace-events', '')
    writer.command('SET', 'k', '3')
    writer.command('PUBLISH', '__keyevent@0__:set', 'end')
    await client.expect(frame('*', 'message', '__keyevent@0__:set', 'end'))
    assert.equal(fixture.executor.setting('notify-keyspace-events'), '')
  })

  test('are built only while somebody hears them', async () => {
    await fixture.close()
    fixture = await openFixture({ notifyKeyspaceEvents: 'KEA' })
    const counts: number[] = []
    fixture.executor.listen({
      effects: ({ notifications }) => counts.push(notifications.length),
      reset: () => {},
    })
    const writer = await fixture.client()
    writer.command('SET', 'k', '1')
    await writer.expect('+OK\r\n')
    const client = await subscriber('SUBSCRIBE', 'a')
    writer.command('SET', 'k', '1')
    await writer.expect('+OK\r\n')
    client.command('UNSUBSCRIBE')
    await client.expect(frame('*', 'unsubscribe', 'a', 0))
    writer.command('SET', 'k', '1')
    await writer.expect('+OK\r\n')
    assert.deepEqual(counts, [0, 1, 0])
  })
})
