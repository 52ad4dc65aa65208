/** Tests of CLIENT TRACKING on one node: who gets which invalidations, and in what order. */
import assert from 'node:assert/strict'
import { after, beforeEach, describe, test } from 'node:test'
import { limits } from '../../../protocol/limits.ts'
import {
  eventually,
  type FrontendFixture,
  openFixture,
  type RawClient,
} from '../../../testing/frontends/frontend-fixture.ts'
import { TrackingTable } from './table.ts'

let fixture: FrontendFixture = await openFixture()
after(() => fixture.close())
beforeEach(async () => {
  await fixture.close()
  fixture = await openFixture()
})

/** A RESP3 connection. */
async function open3(): Promise<RawClient> {
  const client = await fixture.client()
  client.command('HELLO', '3')
  await client.takeUntil('*0\r\n')
  return client
}

/** Sends the commands and takes their replies; one line each. */
async function run(client: RawClient, ...commands: string[]): Promise<void> {
  for (const command of commands) {
    client.command(...command.split(' '))
    await client.takeUntil('\r\n')
  }
}

function bulk(text: string): string {
  return `$${text.length}\r\n${text}\r\n`
}

function invalidate(...keys: string[]): string {
  return `>2\r\n${bulk('invalidate')}*${keys.length}\r\n${keys.map(bulk).join('')}`
}

const INVALIDATE_ALL = `>2\r\n${bulk('invalidate')}_\r\n`

/** Nothing but the reply of a PING comes. */
async function hearsNothing(client: RawClient): Promise<void> {
  client.command('PING')
  await client.expect('+PONG\r\n')
}

describe('a tracking connection', () => {
  test('is told once when a key that it read changes', async () => {
    const reader = await open3()
    const writer = await fixture.client()
    await run(reader, 'CLIENT TRACKING on', 'GET a', 'MGET b c')
    await run(writer, 'SET a 1', 'SET unread 1', 'SET a 2', 'DEL c', 'SET c 3')
    await reader.expect(invalidate('a'), invalidate('c'))
    await hearsNothing(reader)
    await run(reader, 'GET a')
    await run(writer, 'INCR a')
    await reader.expect(invalidate('a'))
  })

  test('is notified of its own change behind the reply, and with NOLOOP not at all', async () => {
    const client = await open3()
    await run(client, 'CLIENT TRACKING on', 'GET a')
    client.command('SET', 'a', '1')
    await client.expect('+OK\r\n', invalidate('a'))
    await run(client, 'CLIENT TRACKING on NOLOOP', 'GET a', 'SET a 2')
    await hearsNothing(client)
    const other = await fixture.client()
    await run(other, 'SET a 3')
    await client.expect(invalidate('a'))
  })

  test('is told that everything changed by flushes, swaps and snapshots', async () => {
    const client = await open3()
    const writer = await fixture.client()
    await run(client, 'CLIENT TRACKING on', 'GET a')
    await run(writer, 'SET other 1', 'FLUSHALL')
    await client.expect(INVALIDATE_ALL)
    await run(writer, 'SET other 1', 'SWAPDB 0 1')
    await client.expect(INVALIDATE_ALL)
    fixture.executor.effects.reset()
    await client.expect(INVALIDATE_ALL)
    await hearsNothing(client)
  })

  test('is told when a key that it read expires', async () => {
    const client = await open3()
    const writer = await fixture.client()
    await run(writer, 'SET a 1 PX 1')
    await run(client, 'CLIENT TRACKING on', 'GET a')
    fixture.executor.expireDue()
    await client.expect(invalidate('a'))
  })

  test('is notified of what a transaction read and changed itself', async () => {
    const client = await open3()
    await run(client, 'CLIENT TRACKING on', 'MULTI', 'GET a', 'GET b', 'SET a 1')
    client.command('EXEC')
    await client.expect('*3\r\n_\r\n_\r\n+OK\r\n', invalidate('a'))
    await run(await fixture.client(), 'SET b 1')
    await client.expect(invalidate('b'))
  })

  test('is notified of nothing that it read before, or after it turned tracking off', async () => {
    const client = await open3()
    const writer = await fixture.client()
    const listenersBefore = fixture.executor.effects.listenerCount
    await run(client, 'GET a', 'CLIENT TRACKING on', 'GET b', 'CLIENT TRACKING off')
    await run(writer, 'SET a 1', 'SET b 1')
    await hearsNothing(client)
    assert.equal(fixture.executor.effects.listenerCount, listenersBefore)
  })

  test('a change between the read and its reply is told behind the reply', async () => {
    const { executor } = fixture
    const reader = await open3()
    await run(reader, 'CLIENT TRACKING on')
    executor.isHolding = true
    reader.command('GET', 'first')
    reader.command('GET', 'a')
    await eventually(() => executor.held === 2)
    executor.isHolding = false
    // The second read is executed, but its reply waits for the first one's.
    executor.releaseLast()
    await run(await fixture.client(), 'SET a 1')
    assert.equal(reader.received, '')
    executor.release()
    await reader.expect('_\r\n', '_\r\n', invalidate('a'))
  })
})

describe('a script', () => {
  const get = "redis.call('SET','written',1);return(redis.call('GET','a'))"

  test('has the keys tracked that it reads, whether or not it declares them', async () => {
    const [reader, writer] = [await open3(), await fixture.client()]
    await run(reader, 'CLIENT TRACKING on')
    await run(writer, "EVAL return(redis.call('GET','other')) 0")
    for (const commands of [
      [`EVAL ${get} 1 unread`],
      ["EVAL_RO return(redis.call('GET','a')) 1 unread"],
      ['MULTI', `EVAL ${get} 0`, 'EXEC'],
    ]) {
      await run(writer, 'DEL a')
      await run(reader, ...commands)
      await run(writer, 'MSET unread 1 other 1 written 2', 'SET a 1')
      await reader.expect(invalidate('a'))
      await hearsNothing(reader)
    }
  })

  test('invalidates after its reply what it has read and changed, and everything if it read too much', async () => {
    const reader = await open3()
    await run(reader, 'CLIENT TRACKING on')
    reader.command('EVAL', "redis.call('GET', 'a') return redis.call('INCR', 'a')", '0')
    await reader.expect(':1\r\n', invalidate('a'))
    reader.command(
      'EVAL',
      "for i = 1, 100 do redis.call('GET', string.rep('k', 50000) .. i) end return 1",
      '0',
    )
    await reader.expect(':1\r\n', INVALIDATE_ALL)
  })
})

describe('OPTIN and OPTOUT', () => {
  test('OPTIN tracks only what is read behind CLIENT CACHING YES', async () => {
    const client = await open3()
    const writer = await fixture.client()
    await run(client, 'CLIENT TRACKING on OPTIN', 'GET a', 'CLIENT CACHING yes', 'GET b', 'GET c')
    await run(writer, 'MSET a 1 b 1 c 1')
    await client.expect(invalidate('b'))
    await hearsNothing(client)
  })

  test('OPTOUT tracks all but what is read behind CLIENT CACHING NO', async () => {
    const client = await open3()
    const writer = await fixture.client()
    await run(
      client,
      'CLIENT TRACKING on OPTOUT',
      'GET a',
      'CLIENT CACHING no',
      'GET b',
      'CLIENT CACHING no',
      'PING',
    )
    await run(client, 'GET c')
    await run(writer, 'MSET a 1 b 1 c 1')
    await client.expect(invalidate('a'), invalidate('c'))
  })

  test('CLIENT CACHING inside a transaction holds for it, and not for what follows', async () => {
    const client = await open3()
    const writer = await fixture.client()
    await run(client, 'CLIENT TRACKING on OPTIN')
    client.send('MULTI\r\nCLIENT CACHING yes\r\nGET a\r\nGET b\r\nEXEC\r\nGET c\r\n')
    await client.expect('+OK\r\n', '+QUEUED\r\n'.repeat(3), '*3\r\n+OK\r\n_\r\n_\r\n', '_\r\n')
    await run(writer, 'MSET a 1 b 1 c 1')
    await client.expect(invalidate('a'), invalidate('b'))
    await hearsNothing(client)
  })

  test('CLIENT CACHING holds for a whole transaction', async () => {
    const client = await open3()
    const writer = await fixture.client()
    await run(
      client,
      'CLIENT TRACKING on OPTIN',
      'CLIENT CACHING yes',
      'MULTI',
      'GET a',
      'GET b',
      'EXEC',
      'GET c',
    )
    await run(writer, 'MSET a 1 b 1 c 1')
    await client.expect(invalidate('a'), invalidate('b'))
    await hearsNothing(client)
  })
})

describe('BCAST', () => {
  test('tells an account of the keys alone that it may read', async () => {
    const [admin, client] = [await fixture.client(), await open3()]
    await run(admin, 'ACL SETUSER ann on >pw %R~a* %W~b* +client|tracking +ping')
    await run(client, 'AUTH ann pw', 'CLIENT TRACKING on BCAST')
    await run(admin, 'MSET a1 x b1 x c1 x', 'SET c1 y', 'SET a2 x')
    await client.expect(invalidate('a1'), invalidate('a2'))
    await hearsNothing(client)
  })

  test('tells of every change of keys with the prefixes, read or not', async () => {
    const client = await open3()
    const writer = await fixture.client()
    await run(client, 'CLIENT TRACKING on BCAST PREFIX user: PREFIX x')
    await run(writer, 'MSET user:1 a y b user:2 c', 'DEL x', 'SET x 1')
    await client.expect(invalidate('user:1', 'user:2'), invalidate('x'))
    await hearsNothing(client)
  })

  test('C13: more prefixes than can be compared with each other in time are refused', async () => {
    const client = await open3()
    const prefixes = Array.from({ length: 60_000 }, (_, i) => ['PREFIX', `${i}:`])
    client.socket.write(
      `*${4 + 2 * prefixes.length}\r\n${['CLIENT', 'TRACKING', 'on', 'BCAST', ...prefixes.flat()].map(bulk).join('')}`,
    )
    assert.match(await client.takeUntil('\r\n'), /^-ERR .*seconds of CPU time/)
  })

  test('C13: invalidates everything when one command changes too many keys for too many clients', async (t) => {
    const { commandDeliveries } = limits
    Object.assign(limits, { commandDeliveries: 5 })
    t.after(() => Object.assign(limits, { commandDeliveries }))
    const clients = [await open3(), await open3()]
    for (const client of clients) await run(client, 'CLIENT TRACKING on BCAST')
    await run(await fixture.client(), 'MSET a 1 b 1 c 1', 'MSET a 2 b 2')
    for (const client of clients) await client.expect(INVALIDATE_ALL, invalidate('a', 'b'))
  })

  test('without a prefix tells of every change', async () => {
    const client = await open3()
    await run(client, 'CLIENT TRACKING on BCAST NOLOOP', 'SET own 1')
    await run(await fixture.client(), 'SET a 1')
    await client.expect(invalidate('a'))
  })
})

describe('REDIRECT', () => {
  test('sends a RESP2 subscriber of __redis__:invalidate messages', async () => {
    const listener = await fixture.client()
    listener.command('CLIENT', 'ID')
    const id = (await listener.takeUntil('\r\n')).slice(1, -2)
    listener.command('SUBSCRIBE', '__redis__:invalidate')
    await listener.takeUntil(':1\r\n')
    const client = await fixture.client()
    await run(client, `CLIENT TRACKING on REDIRECT ${id}`, 'GET a')
    client.command('CLIENT', 'GETREDIR')
    await client.expect(`:${id}\r\n`)
    await run(await fixture.client(), 'SET a 1', 'FLUSHALL')
    const head = `*3\r\n${bulk('message')}${bulk('__redis__:invalidate')}`
    await listener.expect(`${head}*1\r\n${bulk('a')}`, `${head}$-1\r\n`)
  })

  test('to a connection that sent QUIT says so at once, and once, though its socket stays open', async () => {
    const listener = await open3()
    listener.command('CLIENT', 'ID')
    const id = (await listener.takeUntil('\r\n')).slice(1, -2)
    const [client, older] = [await open3(), await fixture.client()]
    await run(client, `CLIENT TRACKING on REDIRECT ${id}`, 'GET a')
    await run(older, `CLIENT TRACKING on REDIRECT ${id}`, 'GET a')
    await run(listener, 'QUIT')
    const broken = `>2\r\n${bulk('tracking-redir-broken')}:${id}\r\n`
    await client.expect(broken)
    await run(await fixture.client(), 'SET a 1')
    await hearsNothing(client)
    // A connection that switches to RESP3 later is notified with the next change.
    older.command('HELLO', '3')
    await older.takeUntil('*0\r\n')
    await run(older, 'GET a')
    await run(await fixture.client(), 'SET a 2')
    await older.expect(broken)
  })

  test('to a connection that is gone says so', async () => {
    const listener = await open3()
    listener.command('CLIENT', 'ID')
    const id = (await listener.takeUntil('\r\n')).slice(1, -2)
    const client = await open3()
    await run(client, `CLIENT TRACKING on REDIRECT ${id}`, 'GET a')
    listener.destroy()
    await eventually(() => !fixture.frontends.frontend.clients.resp.has(Number(id)))
    await run(await fixture.client(), 'SET a 1')
    await client.expect(`>2\r\n${bulk('tracking-redir-broken')}:${id}\r\n`)
    client.command('CLIENT', 'TRACKINGINFO')
    const shown = `%3\r\n${bulk('flags')}~2\r\n${bulk('on')}${bulk('broken_redirect')}`
    await client.expect(`${shown}${bulk('redirect')}:${id}\r\n${bulk('prefixes')}*0\r\n`)
  })
})

test('tracking-table-max-keys gives up the keys remembered first', async () => {
  const client = await open3()
  await run(client, 'CLIENT TRACKING on', 'GET a', 'GET b', 'GET c')
  await run(await fixture.client(), 'CONFIG SET tracking-table-max-keys 1')
  await client.expect(invalidate('a'), invalidate('b'))
})

test('what contradicts itself is refused as in Redis', async () => {
  const client = await open3()
  const replies = async (...words: string[]): Promise<string> => {
    client.command('CLIENT', ...words)
    return client.takeUntil('\r\n')
  }
  assert.match(await replies('TRACKING', 'on', 'PREFIX', 'a'), /^-ERR PREFIX option requires BCAST/)
  assert.match(await replies('TRACKING', 'on', 'OPTIN', 'OPTOUT'), /^-ERR You can't specify both OPTIN/)
  assert.match(await replies('TRACKING', 'on', 'BCAST', 'OPTIN'), /^-ERR OPTIN and OPTOUT are not compatible/)
  assert.match(await replies('TRACKING', 'on', 'REDIRECT', '999'), /^-ERR The client ID you want redirect/)
  assert.match(await replies('TRACKING', 'on', 'PREFIX'), /^-ERR syntax error/)
  assert.match(await replies('CACHING', 'yes'), /^-ERR CLIENT CACHING can be called only/)
  assert.match(
    await replies('TRACKING', 'on', 'BCAST', 'PREFIX', 'a', 'PREFIX', 'ab'),
    /'a' overlaps with another/,
  )
  assert.equal(await replies('TRACKING', 'on', 'OPTIN'), '+OK\r\n')
  assert.match(await replies('TRACKING', 'on', 'OPTOUT'), /^-ERR You can't switch OPTIN\/OPTOUT/)
  assert.match(await replies('TRACKING', 'on', 'BCAST'), /^-ERR You can't switch BCAST/)
  assert.match(await replies('CACHING', 'no'), /^-ERR CLIENT CACHING NO is only valid/)
})

test('R20: a small budget for clients lowers the limit', () => {
  const table = new TrackingTable(1_000)
  table.add('x'.repeat(1_000), 1)
  assert.equal(table.isTooLarge, true)
})

test('R20: beyond the limit the key remembered first is given up', () => {
  const table = new TrackingTable()
  table.add('first', 1)
  table.add('first', 2)
  table.add('first', 2)
  const wide = 'x'.repeat(limits.trackingBytes / 2)
  table.add(`1${wide}`, 1)
  assert.equal(table.isTooLarge, false)
  table.add(`2${wide}`, 1)
  assert.equal(table.isTooLarge, true)
  assert.equal(table.oldest(), 'first')
  assert.deepEqual(table.take('first'), [1, 2])
  assert.deepEqual(table.take('first'), [])
  assert.deepEqual(table.take(`1${wide}`), [1])
  assert.equal(table.isTooLarge, false)
})
