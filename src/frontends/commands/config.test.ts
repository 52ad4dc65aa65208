/** Tests of CONFIG SET with an unchanged value, startup parameters, and CONFIG REWRITE. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import { fixtureFor, openFixture, type RawClient } from '../../testing/frontends/frontend-fixture.ts'

async function ask(client: RawClient, ...words: string[]): Promise<string> {
  client.command(...words)
  client.command('ECHO', 'end-of-replies')
  const all = await client.takeUntil('$14\r\nend-of-replies\r\n')
  return all.slice(0, -'$14\r\nend-of-replies\r\n'.length)
}

test('a value that cannot change is taken when it is the present one, and refused else', async () => {
  const [fixture, locked] = [await openFixture(), await openFixture({ password: 'secret' })]
  const client = await fixture.client()
  for (const [name, value] of [
    ['save', ''],
    ['appendonly', 'YES'],
    ['maxmemory', '0'],
    ['maxmemory-policy', 'noeviction'],
    ['requirepass', ''],
  ] as const) {
    assert.equal(await ask(client, 'CONFIG', 'SET', name, value), '+OK\r\n', name)
  }
  for (const [name, value] of [
    ['save', '60 1'],
    ['maxmemory-clients', '100mb'],
    ['requirepass', 'x'],
  ] as const) {
    assert.match(
      await ask(client, 'CONFIG', 'SET', name, value),
      /^-ERR CONFIG SET failed .* can't be changed: /,
      name,
    )
  }
  const owner = await locked.client()
  assert.equal(await ask(owner, 'AUTH', 'secret'), '+OK\r\n')
  assert.match(await ask(owner, 'CONFIG', 'SET', 'requirepass', ''), /can't be changed/)
  await fixture.close()
  await locked.close()
})

test('parameters that the node was started with hold', async (t) => {
  const limit = 'normal 1048576 0 0 slave 0 0 0 pubsub 2097152 1048576 5'
  const fixture = await fixtureFor(t, {
    parameters: { timeout: '77', 'client-output-buffer-limit': limit, 'slowlog-log-slower-than': '-1' },
  })
  const client = await fixture.client()
  const all = await ask(
    client,
    'CONFIG',
    'GET',
    'timeout',
    'client-output-buffer-limit',
    'slowlog-log-slower-than',
  )
  for (const value of ['77', limit, '-1']) assert.ok(all.includes(`\r\n${value}\r\n`), all)
})

test("loglevel has Redis' words for the levels that there are", async (t) => {
  const fixture = await fixtureFor(t)
  const client = await fixture.client()
  for (const [word, shown, level] of [
    ['debug', 'debug', 'debug'],
    ['VERBOSE', 'notice', 'info'],
    ['warning', 'warning', 'warn'],
    ['notice', 'notice', 'info'],
  ] as const) {
    assert.equal(await ask(client, 'CONFIG', 'SET', 'loglevel', word), '+OK\r\n')
    const reply = `*2\r\n$8\r\nloglevel\r\n$${shown.length}\r\n${shown}\r\n`
    assert.equal(await ask(client, 'CONFIG', 'GET', 'loglevel'), reply)
    assert.equal(fixture.frontends.frontend.logLevel.level, level)
  }
  assert.match(
    await ask(client, 'CONFIG', 'SET', 'loglevel', 'constructor'),
    /must be one of the following: debug/,
  )
})

test('REWRITE saves what CONFIG SET changed on this node, under the keys of the file, before it replies', async (t) => {
  const written: [string, string | number][][] = []
  let problem: Error | null = null
  const rewrite = async (values: ReadonlyMap<string, string | number>): Promise<void> => {
    await new Promise((resolve) => setImmediate(resolve))
    if (problem !== null) throw problem
    written.push([...values])
  }
  const fixture = await fixtureFor(
    t,
    { configFile: '/etc/k.toml' },
    new FakeExecutor(),
    null,
    undefined,
    rewrite,
  )
  const client = await fixture.client()
  assert.equal(await ask(client, 'CONFIG', 'REWRITE'), '+OK\r\n')
  await ask(client, 'CONFIG', 'SET', 'maxclients', '900', 'timeout', '30', 'notify-keyspace-events', 'Kx')
  await ask(client, 'CONFIG', 'SET', 'client-output-buffer-limit', 'pubsub 1mb 0 0', 'timeout', '31')
  await ask(client, 'CONFIG', 'SET', 'maxclients', 'none')
  await ask(client, 'CONFIG', 'SET', 'loglevel', 'notice')
  client.command('CONFIG', 'REWRITE')
  client.command('CONFIG', 'SET', 'timeout', '0')
  assert.equal(await client.takeUntil('+OK\r\n+OK\r\n'), '+OK\r\n+OK\r\n')
  const limits = String(fixture.frontends.frontend.tuning.output)
  assert.deepEqual(written, [
    [],
    [
      ['max_clients', 900],
      ['client_timeout', 31],
      ['client_output_buffer_limit', limits],
      ['log_level', 'info'],
    ],
  ])
  problem = new Error('EROFS: read-only file system')
  assert.equal(
    await ask(client, 'CONFIG', 'REWRITE'),
    '-ERR Rewriting config file: EROFS: read-only file system\r\n',
  )
  assert.match(await ask(client, 'INFO', 'server'), /\nconfig_file:\/etc\/k\.toml\r/)
})

test('R7: hll-sparse-max-bytes is replicated', async (t) => {
  const executor = new FakeExecutor()
  const client = await (await fixtureFor(t, {}, executor)).client()
  assert.equal(await ask(client, 'CONFIG', 'SET', 'hll-sparse-max-bytes', '1kb'), '+OK\r\n')
  assert.match(await ask(client, 'CONFIG', 'GET', 'hll-*'), /\n1024\r/)
  assert.equal(executor.setting('hll-sparse-max-bytes'), '1024')
})

test("the cache settings take Redis' units and have its errors", async (t) => {
  const client = await (await fixtureFor(t)).client()
  const set = (...words: string[]): Promise<string> => ask(client, 'CONFIG', 'SET', ...words)
  assert.equal(
    await set('maxmemory', '1MB', 'maxmemory-policy', 'Volatile-TTL', 'lfu-log-factor', '3'),
    '+OK\r\n',
  )
  assert.match(await set('maxmemory', '1.5gb'), /argument must be a memory value/)
  assert.match(
    await set('maxmemory', '1m', 'maxmemory-policy', 'lru'),
    /following: volatile-lru, .*, noeviction\r/,
  )
  assert.match(await set('maxmemory-samples', '65'), /between 1 and 64 inclusive/)
  assert.match(await set('maxmemory-databases', '1,16'), /numbers from 0 to 15/)
  assert.match(await ask(client, 'CONFIG', 'GET', 'maxmemory*'), /\n1048576\r.*\nall\r.*\nvolatile-ttl\r/s)
})
