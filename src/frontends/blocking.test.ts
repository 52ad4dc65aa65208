/** Tests of blocking commands such as BLPOP: Redis 7.4 replies, wake-up order and disconnected clients. */
import assert from 'node:assert/strict'
import { after, beforeEach, describe, test } from 'node:test'
import { eventually, openFixture, type RawClient } from '../testing/frontends/frontend-fixture.ts'

const fixture = await openFixture()
const client = await fixture.client()
const other = await fixture.client()
after(() => fixture.close())
beforeEach(() => ask(other, 'FLUSHALL', '+OK\r\n'))

/** Sends a line and expects exactly this reply. */
async function ask(asker: RawClient, line: string, reply: string): Promise<void> {
  asker.send(`${line}\r\n`)
  assert.equal(await asker.take(reply.length), reply, line)
}

const isWaiting = (count = 1): boolean => fixture.executor.waiting.count === count
const untilWaiting = (count = 1): Promise<void> => eventually(() => isWaiting(count))

const NULL = '*-1\r\n'
const pair = (key: string, element: string): string =>
  `*2\r\n$${key.length}\r\n${key}\r\n$${element.length}\r\n${element}\r\n`

test('what there is comes at once', async () => {
  await ask(client, 'RPUSH k a b c d e f', ':6\r\n')
  await ask(client, 'BLPOP none k 0', pair('k', 'a'))
  await ask(client, 'BRPOP k 0', pair('k', 'f'))
  await ask(client, 'BLMPOP 0 2 none k LEFT COUNT 2', '*2\r\n$1\r\nk\r\n*2\r\n$1\r\nb\r\n$1\r\nc\r\n')
  await ask(client, 'BLMOVE k d LEFT RIGHT 0', '$1\r\nd\r\n')
  await ask(client, 'BRPOPLPUSH k d 0', '$1\r\ne\r\n')
  await ask(client, 'LRANGE d 0 -1', '*2\r\n$1\r\ne\r\n$1\r\nd\r\n')
  await ask(client, 'ZADD z 1 a 2.5 b 3 c 4 d', ':4\r\n')
  await ask(client, 'BZPOPMIN z 0', '*3\r\n$1\r\nz\r\n$1\r\na\r\n$1\r\n1\r\n')
  await ask(client, 'BZPOPMAX z 0', '*3\r\n$1\r\nz\r\n$1\r\nd\r\n$1\r\n4\r\n')
  await ask(
    client,
    'BZMPOP 0 1 z MIN COUNT 5',
    '*2\r\n$1\r\nz\r\n*2\r\n*2\r\n$1\r\nb\r\n$3\r\n2.5\r\n*2\r\n$1\r\nc\r\n$1\r\n3\r\n',
  )
})

test('what does not come in time is null, whatever the command', async () => {
  for (const line of [
    'BLPOP k 0.01',
    'BRPOP k k2 0.001',
    'BLMOVE k d LEFT RIGHT 0.01',
    'BRPOPLPUSH k d 1e-5',
    'BLMPOP 0.01 1 k LEFT',
    'BZPOPMIN z 0.01',
    'BZPOPMAX z 0.01',
    'BZMPOP 0.01 1 z MIN',
  ])
    await ask(client, line, NULL)
  assert.ok(isWaiting(0))
})

test('wrong arguments are refused as Redis refuses them', async () => {
  const syntax = '-ERR syntax error\r\n'
  const notAFloat = '-ERR timeout is not a float or out of range\r\n'
  const noKeys = '-ERR numkeys should be greater than 0\r\n'
  const noCount = '-ERR count should be greater than 0\r\n'
  for (const [line, reply] of [
    ['BLPOP k -1', '-ERR timeout is negative\r\n'],
    ['BLPOP k x', notAFloat],
    ['BLPOP k inf', '-ERR timeout is out of range\r\n'],
    ['BLPOP k nan', notAFloat],
    ['BLPOP k 9223372036854775', '-ERR timeout is out of range\r\n'],
    ['BLMOVE k d x y 0', syntax],
    ['BLMOVE k d LEFT RIGHT x', notAFloat],
    ['BLMPOP x 1 k LEFT', notAFloat],
    ['BLMPOP 0 0 k LEFT', noKeys],
    ['BLMPOP 0 2 k LEFT', syntax],
    ['BLMPOP 0 1 k LEFT COUNT 0', noCount],
    ['BLMPOP 0 1 k MIDDLE', syntax],
    ['BZMPOP 0 1 z LEFT', syntax],
    ['BZMPOP -1 0 z MIN', noKeys],
    ['BLPOP k', "-ERR wrong number of arguments for 'blpop' command\r\n"],
    [
      `BLPOP ${'k '.repeat(1_025)}0`,
      '-ERR request is larger than the limit: a client can block on at most 1024 keys\r\n',
    ],
  ] as const)
    await ask(client, line, reply)
})

test('a key of another type is an error when it is met, not while something else is waited for', async () => {
  const wrong = '-WRONGTYPE Operation against a key holding the wrong kind of value\r\n'
  await ask(client, 'SET s x', '+OK\r\n')
  await ask(client, 'BLPOP none s 0', wrong)
  await ask(client, 'BZPOPMIN s 0', wrong)
  await ask(client, 'BLMOVE none s LEFT RIGHT 0.01', NULL)
  client.send('BLPOP k k2 0\r\n')
  await untilWaiting()
  await ask(other, 'SET k x', '+OK\r\n')
  await ask(other, 'RPUSH k2 y', ':1\r\n')
  await client.expect(wrong)
  // The command sees the client's own earlier writes, even unanswered ones.
  client.send('SET p x\r\nBLPOP p 0\r\n')
  assert.equal(await client.take(5 + wrong.length), `+OK\r\n${wrong}`)
})

test('C14: in MULTI and scripts nobody waits', async () => {
  await ask(client, 'MULTI', '+OK\r\n')
  for (const line of ['BLPOP k 0', 'BLMOVE k d LEFT RIGHT 0', 'BZPOPMIN z 0', 'BLPOP k -1'])
    await ask(client, line, '+QUEUED\r\n')
  await ask(client, 'EXEC', '*4\r\n*-1\r\n$-1\r\n*-1\r\n-ERR timeout is negative\r\n')
  await ask(client, `EVAL "return redis.call('blpop','k',0)" 0`, '$-1\r\n')
  await ask(client, 'RPUSH k a', ':1\r\n')
  await ask(client, `EVAL "return redis.call('blpop','k',0)" 0`, pair('k', 'a'))
})

test('C17: the end of a transaction or script counts, not what was there meanwhile', async () => {
  client.send('BLPOP k 0\r\n')
  await untilWaiting()
  for (const line of ['MULTI', 'RPUSH k a', 'DEL k', 'EXEC']) other.send(`${line}\r\n`)
  await other.takeUntil(':1\r\n:1\r\n')
  assert.ok(isWaiting())
  await ask(other, `EVAL "redis.call('rpush','k','a','b') return redis.call('lpop','k')" 0`, '$1\r\na\r\n')
  assert.equal(await client.take(pair('k', 'b').length), pair('k', 'b'))
})

describe('a key that comes in another way than by a push', () => {
  for (const [name, lines] of Object.entries({
    RENAME: ['RPUSH x a', 'RENAME x k'],
    COPY: ['RPUSH x a', 'COPY x k'],
    MOVE: ['SELECT 3', 'RPUSH k a', 'MOVE k 0', 'SELECT 0'],
    SWAPDB: ['SELECT 3', 'RPUSH k a', 'SELECT 0', 'SWAPDB 0 3'],
  }))
    test(name, async () => {
      client.send('BLPOP k 0\r\n')
      await untilWaiting()
      for (const line of lines) {
        other.send(`${line}\r\n`)
        assert.doesNotMatch(await other.takeUntil('\r\n'), /^-/, line)
      }
      assert.equal(await client.take(pair('k', 'a').length), pair('k', 'a'))
    })
})

test('who came first is served first; what follows on a connection waits with it', async () => {
  const third = await fixture.client()
  client.send('BLPOP k 0\r\nPING\r\n')
  await untilWaiting()
  third.send('BLPOP k 0\r\n')
  await untilWaiting(2)
  assert.equal(client.received, '')
  await ask(other, 'RPUSH k a b', ':2\r\n')
  assert.equal(await client.take(pair('k', 'a').length + 7), `${pair('k', 'a')}+PONG\r\n`)
  assert.equal(await third.take(pair('k', 'b').length), pair('k', 'b'))
  third.destroy()
})

test('CLIENT LIST, INFO and UNBLOCK know who waits', async () => {
  client.send('CLIENT ID\r\n')
  const id = (await client.takeUntil('\r\n')).slice(1, -2)
  for (const [how, reply] of [
    ['', NULL],
    ['TIMEOUT', NULL],
    ['ERROR', '-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n'],
  ] as const) {
    client.send('BLPOP k 0\r\n')
    await untilWaiting()
    other.send(`CLIENT LIST ID ${id}\r\n`)
    assert.match(await other.takeUntil('\n\r\n'), / flags=b .* cmd=blpop /)
    other.send('INFO clients\r\n')
    assert.match(await other.takeUntil('\r\n\r\n'), /\nblocked_clients:1\r/)
    await ask(other, `CLIENT UNBLOCK ${id} ${how}`, ':1\r\n')
    await client.expect(reply)
  }
  await ask(other, `CLIENT UNBLOCK ${id}`, ':0\r\n')
})

test('C16: who is gone, or has ended its half, takes nothing', async () => {
  for (const leave of [
    (gone: RawClient) => void gone.destroy(),
    (gone: RawClient) => void gone.socket.end(),
  ]) {
    const gone = await fixture.client()
    gone.send('BLPOP k 0\r\n')
    await untilWaiting()
    leave(gone)
    await untilWaiting(0)
    assert.equal(await gone.rest(), '')
    await ask(other, 'RPUSH k a', ':1\r\n')
    await ask(other, 'LPOP k', '$1\r\na\r\n')
  }
})

test('a client that is killed while it waits is closed once', async () => {
  const { executor } = fixture
  const gone = await fixture.client()
  gone.send('CLIENT ID\r\n')
  const id = (await gone.takeUntil('\r\n')).slice(1, -2)
  gone.send('BLPOP k 0\r\n')
  await untilWaiting()
  const closed: unknown[] = []
  const close = executor.closeSession
  executor.closeSession = (session) => {
    closed.push(session)
    close.call(executor, session)
  }
  await ask(other, `CLIENT KILL ID ${id}`, ':1\r\n')
  assert.equal(await gone.rest(), '')
  await ask(other, 'PING', '+PONG\r\n')
  executor.closeSession = close
  assert.equal(closed.length, 1)
})

test('C16: what was taken for somebody who is gone is where it was, and expires when it would have', async () => {
  const { executor } = fixture
  for (const [fill, line, look] of [
    ['RPUSH k a b c', 'BLPOP k 0', 'LRANGE k 0 -1'],
    ['RPUSH k a b c', 'BLMPOP 0 1 k RIGHT COUNT 2', 'LRANGE k 0 -1'],
    ['RPUSH k a', 'BRPOP k 0', 'LRANGE k 0 -1'],
    ['ZADD k 1.5 a inf b', 'BZPOPMAX k 0', 'ZRANGE k 0 -1 WITHSCORES'],
    ['ZADD k 1.5 a -3 b 7 c', 'BZMPOP 0 1 k MIN COUNT 9', 'ZRANGE k 0 -1 WITHSCORES'],
  ] as const) {
    other.send(`${fill}\r\nPEXPIREAT k 4000000000000\r\n${look}\r\nPEXPIRETIME k\r\n`)
    const before = (await other.takeUntil(':4000000000000\r\n')).replace(/^.*?\r\n.*?\r\n/, '')
    const gone = await fixture.client()
    executor.isHolding = true
    gone.send(`${line}\r\n`)
    await eventually(() => executor.held > 0)
    executor.release(1)
    await eventually(() => executor.held > 0)
    gone.destroy()
    await eventually(() =>
      [...fixture.frontends.frontend.clients.resp.values()].some(({ hasHalfClosed }) => hasHalfClosed),
    )
    executor.isHolding = false
    executor.release()
    await untilWaiting(0)
    await ask(other, `${look}\r\nPEXPIRETIME k`, before)
    await ask(other, 'DEL k', ':1\r\n')
  }
})

test('XREAD BLOCK gives what comes to a stream from then on, to everybody', async () => {
  const entry = (id: string, value: string): string =>
    `*1\r\n*2\r\n$1\r\ns\r\n*1\r\n*2\r\n$3\r\n${id}\r\n*2\r\n$1\r\nf\r\n$1\r\n${value}\r\n`
  await ask(client, 'XREAD BLOCK 10 STREAMS s $', NULL)
  await ask(other, 'XADD s 1-1 f a', '$3\r\n1-1\r\n')
  await ask(client, 'XREAD BLOCK 0 STREAMS s 0', entry('1-1', 'a'))
  await ask(client, 'XREAD BLOCK 10 STREAMS s $', NULL)
  const third = await fixture.client()
  client.send('XREAD BLOCK 0 STREAMS s $\r\n')
  third.send('XREAD BLOCK 0 COUNT 1 STREAMS none s $ 1-1\r\n')
  await untilWaiting(2)
  await ask(other, 'XADD s 1-2 f b', '$3\r\n1-2\r\n')
  for (const reader of [client, third])
    assert.equal(await reader.take(entry('1-2', 'b').length), entry('1-2', 'b'))
  // The entry is new although the length of the stream is unchanged.
  client.send('XREAD BLOCK 0 STREAMS s $\r\n')
  await untilWaiting()
  await ask(other, 'XADD s MAXLEN 2 1-3 f c', '$3\r\n1-3\r\n')
  assert.equal(await client.take(entry('1-3', 'c').length), entry('1-3', 'c'))
  await ask(client, 'SET k x', '+OK\r\n')
  await ask(
    client,
    'XREAD BLOCK 0 STREAMS k $',
    '-WRONGTYPE Operation against a key holding the wrong kind of value\r\n',
  )
  await ask(client, 'XREAD BLOCK -1 STREAMS s $', '-ERR timeout is negative\r\n')
  third.destroy()
})

test('CLIENT PAUSE WRITE holds back who takes, not who reads', async () => {
  await ask(other, 'XADD s 1-1 f a', '$3\r\n1-1\r\n')
  client.send('BLPOP k 0\r\n')
  await untilWaiting()
  await ask(other, 'RPUSH l x', ':1\r\n')
  await ask(other, 'CLIENT PAUSE 600000 WRITE', '+OK\r\n')
  await ask(other, 'XREAD BLOCK 10 STREAMS s 1-1', NULL)
  other.send('XREAD BLOCK 0 STREAMS s 0\r\n')
  assert.match(await other.takeUntil('$1\r\na\r\n'), /1-1/)
  await ask(other, 'CLIENT UNPAUSE', '+OK\r\n')
  await ask(other, 'RENAME l k', '+OK\r\n')
  assert.equal(await client.take(pair('k', 'x').length), pair('k', 'x'))
})

test('RESP3 tells null and scores in its own way', async () => {
  const modern = await fixture.client()
  modern.send('HELLO 3\r\n')
  await modern.takeUntil('$7\r\nmodules\r\n*0\r\n')
  await ask(modern, 'BLPOP k 0.01', '_\r\n')
  await ask(modern, 'ZADD z 1 a', ':1\r\n')
  await ask(modern, 'BZPOPMIN z 0', '*3\r\n$1\r\nz\r\n$1\r\na\r\n,1\r\n')
  modern.destroy()
})

test('CLIENT TRACKING remembers the streams that XREAD BLOCK has read', async () => {
  const modern = await fixture.client()
  modern.send('HELLO 3\r\n')
  await modern.takeUntil('$7\r\nmodules\r\n*0\r\n')
  await ask(modern, 'CLIENT TRACKING ON', '+OK\r\n')
  await ask(other, 'XADD s 1-1 f a', '$3\r\n1-1\r\n')
  modern.send('XREAD BLOCK 0 STREAMS s 0\r\n')
  await modern.takeUntil('$1\r\na\r\n')
  await ask(other, 'XADD s 1-2 f b', '$3\r\n1-2\r\n')
  modern.send('PING\r\n')
  assert.equal(await modern.takeUntil('+PONG\r\n'), '>2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\ns\r\n+PONG\r\n')
  modern.destroy()
})

test('who waits in RESP3 gets his messages meanwhile, behind the replies that he is owed', async () => {
  const modern = await fixture.client()
  modern.send('HELLO 3\r\nSUBSCRIBE news\r\n')
  await modern.takeUntil('$4\r\nnews\r\n:1\r\n')
  const message = (text: string): string => `>3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$1\r\n${text}\r\n`
  modern.send('SET before 1\r\nPUBLISH news a\r\nBLPOP k 0\r\nPING\r\n')
  assert.equal(await modern.takeUntil(message('a')), `+OK\r\n:1\r\n${message('a')}`)
  await untilWaiting()
  await ask(other, 'PUBLISH news b', ':1\r\n')
  assert.equal(await modern.takeUntil(message('b')), message('b'))
  await ask(other, 'RPUSH k x', ':1\r\n')
  assert.equal(await modern.takeUntil('+PONG\r\n'), `${pair('k', 'x')}+PONG\r\n`)
  modern.destroy()
})

test('when the frontends close, who waits is cut off without a word', async () => {
  const own = await openFixture()
  const waiting = await own.client()
  waiting.send('BLPOP k 0\r\n')
  await eventually(() => own.executor.waiting.count > 0)
  const closed = new Promise<void>((resolve) => own.frontends.close(resolve))
  assert.equal(await waiting.rest(), '')
  waiting.destroy()
  await closed
})

test('XREADGROUP BLOCK waits for new entries only, and never in a transaction', async () => {
  const entries = '*1\r\n*2\r\n$1\r\ns\r\n*1\r\n*2\r\n$3\r\n1-1\r\n*2\r\n$1\r\nf\r\n$1\r\nv\r\n'
  await ask(client, 'XGROUP CREATE s g 0 MKSTREAM', '+OK\r\n')
  await ask(client, 'XREADGROUP GROUP g c BLOCK 10 STREAMS s >', NULL)
  await ask(client, 'XREADGROUP GROUP g c BLOCK 0 STREAMS s 0', '*1\r\n*2\r\n$1\r\ns\r\n*0\r\n')
  await ask(
    client,
    'MULTI\r\nXREADGROUP GROUP g c BLOCK 0 STREAMS s >\r\nEXEC',
    `+OK\r\n+QUEUED\r\n*1\r\n${NULL}`,
  )
  client.send('XREADGROUP GROUP g c BLOCK 0 STREAMS s >\r\n')
  await untilWaiting()
  await ask(other, 'XADD s 1-1 f v', '$3\r\n1-1\r\n')
  assert.equal(await client.take(entries.length), entries)
  await ask(other, 'XREADGROUP GROUP g c BLOCK 0 STREAMS s 0', entries)
})
