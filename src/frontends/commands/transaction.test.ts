/** Tests of local commands inside MULTI: they run at EXEC, in order, and may be slow. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import { eventually, fixtureFor, openFixture } from '../../testing/frontends/frontend-fixture.ts'
import { ManualClock } from '../../testing/frontends/manual-clock.ts'

const fixture = await openFixture()
after(() => fixture.close())

test('CONFIG, CLIENT, INFO and others stand between commands on keys, and run when these took effect', async () => {
  const client = await fixture.client()
  const inside = [
    'SET a 1',
    'CONFIG SET slowlog-max-len 77',
    'CONFIG GET slowlog-max-len',
    'CLIENT SETNAME me',
    'INCR a',
    'CLIENT GETNAME',
    'SLOWLOG LEN',
    'OBJECT ENCODING a',
    'CONFIG SET nosuch 1',
    'GET a',
  ]
  const all = await client.replies('MULTI', ...inside, 'EXEC')
  assert.equal(
    all.slice(all.indexOf('*')),
    '*10\r\n+OK\r\n+OK\r\n*2\r\n$15\r\nslowlog-max-len\r\n$2\r\n77\r\n+OK\r\n:2\r\n$2\r\nme\r\n:0\r\n$3\r\nint\r\n' +
      "-ERR Unknown option or number of arguments for CONFIG SET - 'nosuch'\r\n$1\r\n2\r\n",
  )
})

test('what takes time is waited for, and nothing behind EXEC comes before its reply', async () => {
  const client = await fixture.client()
  const all = await client.replies(
    'MULTI',
    'DEBUG SLEEP 0.01',
    'CONFIG SET notify-keyspace-events Kx',
    'ECHO x',
    'DEBUG SLEEP 0',
    'EXEC',
    'PING',
  )
  assert.ok(all.endsWith('*4\r\n+OK\r\n+OK\r\n$1\r\nx\r\n+OK\r\n+PONG\r\n'), all)
  assert.equal(fixture.executor.setting('notify-keyspace-events'), 'xK')
  await client.replies('CONFIG SET notify-keyspace-events ""')
})

test('nothing of a transaction runs when a watched key has changed', async () => {
  const [client, rival] = [await fixture.client(), await fixture.client()]
  await client.replies('SET w 1', 'WATCH w')
  await rival.replies('SET w 2')
  const all = await client.replies(
    'MULTI',
    'CLIENT SETNAME never',
    'DEBUG SLEEP 60',
    'GET w',
    'EXEC',
    'CLIENT GETNAME',
  )
  assert.ok(all.endsWith('*-1\r\n$-1\r\n'), all)
})

test('a client that goes while its transaction sleeps leaves nothing behind', async (t) => {
  const clock = new ManualClock()
  const own = await fixtureFor(t, {}, new FakeExecutor(), null, clock)
  const { frontend } = own.frontends
  const client = await own.client()
  const before = clock.timers
  client.send('MULTI\r\nDEBUG SLEEP 0.05\r\nDEBUG SLEEP 0.05\r\nSET late 1\r\nEXEC\r\n')
  await eventually(() => clock.timers > before)
  client.destroy()
  await eventually(() => frontend.clients.all.size === 0)
  for (let sleeps = 0; sleeps < 2; sleeps++) clock.pass(50)
  await eventually(() => frontend.gate.inFlight.commands === 0)
  assert.equal(clock.timers, before)
})

test('a client that is gone when its transaction succeeds subscribes to nothing', async (t) => {
  const executor = new FakeExecutor({ isHolding: true })
  const own = await fixtureFor(t, {}, executor)
  const { frontend } = own.frontends
  const client = await own.client()
  client.send('MULTI\r\nSET a 1\r\nSUBSCRIBE news\r\nEXEC\r\n')
  await eventually(() => frontend.gate.inFlight.commands === 1)
  client.socket.resetAndDestroy()
  await eventually(() => frontend.clients.all.size === 0)
  executor.release()
  await eventually(() => frontend.gate.inFlight.commands === 0)
  assert.equal(frontend.pushes.pubsub.subscriptions.channel.size, 0)
})
