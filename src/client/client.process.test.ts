/** Tests of every client method against a real node with a password, over HTTP streams and a WebSocket. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { after, before, describe, test } from 'node:test'
import { WebSocket } from 'undici'
import { openCluster, type TestCluster } from '../testing/processes/cluster.ts'
import { until } from '../testing/processes/wait.ts'
import { connect as connectKeys } from './keys/index.ts'
import { type Client, type ClientOptions, connect, type LiveEvent, sql, type WatchEvent } from './web.ts'

const password = 'open sesame'
let cluster: TestCluster
let address: string
let client: Client

const another = (options: ClientOptions = {}): Promise<Client> =>
  connect(address, { password, timeoutMs: 100_000, ...options })

before(async () => {
  if (!('WebSocket' in globalThis)) Object.assign(globalThis, { WebSocket })
  cluster = await openCluster({ size: 1, flags: { password, 'watch-history-bytes': 32 * 1024 * 1024 } })
  address = `127.0.0.1:${cluster.node(0).options.httpPort}`
  client = await another()
})

after(async () => {
  await client.close()
  await cluster.close()
})

async function taken<T>(items: AsyncIterable<T>, count = Number.POSITIVE_INFINITY): Promise<T[]> {
  const all: T[] = []
  for await (const item of items) if (all.push(item) === count) break
  return all
}

async function keysOf(items: AsyncIterable<{ key: string }>): Promise<string[]> {
  return (await taken(items)).map(({ key }) => key)
}

const eventText = (event: WatchEvent<unknown>): string =>
  `${event.type} ${'key' in event ? event.key : ''}`.trim()

describe('keys', () => {
  test('values come back as they were set, and Redis clients read text and JSON', async () => {
    const values = [
      '',
      'grüß',
      '12',
      12,
      null,
      false,
      { a: [1] },
      'half \ud800',
      Uint8Array.of(104),
      Uint8Array.of(255),
    ]
    for (const value of values) {
      await client.set('v', value)
      assert.deepEqual(await client.get('v'), value)
    }
    await client.set('v', 41)
    assert.deepEqual([await client.command(['INCR', 'v']), await client.get('v')], [42, 42])
    await client.command(['SET', 'v', '{}'])
    assert.equal(await client.get('v'), '{}')
    assert.deepEqual(
      [await client.delete('v'), await client.delete('v'), await client.get('v')],
      [true, false, undefined],
    )
  })

  test('what JSON would lose is refused, and one bad value spoils no other', async () => {
    for (const value of [
      undefined,
      new Map(),
      { a: new Set() },
      [Number.NaN],
      new Error(),
      [new Date(Number.NaN)],
      { b: Buffer.of(1) },
      1n,
    ]) {
      await assert.rejects(client.set('lost', value), TypeError)
    }
    await client.set('bad/1', {})
    await client.command(['APPEND', 'bad/1', 'x'])
    await client.command(['HSET', 'bad/2', 'base64', 'AA=='])
    assert.deepEqual(await keysOf(client.list({ prefix: 'bad/' })), ['bad/1', 'bad/2'])
    await assert.rejects(client.get('bad/1'), { code: 'BAD_VALUE' })
    await assert.rejects(client.get('bad/2'), { code: 'WRONG_TYPE' })
    assert.deepEqual(await client.command(['HGETALL', 'bad/2']), { base64: 'AA==' })
  })

  test('any key is one key, and what a listing tells can be named again', async () => {
    const own = await connectKeys(address, { password, database: 3 })
    const keys = [
      '',
      '.',
      '..',
      'a b+c&d=%/../?#',
      '\ufeffé',
      'x'.repeat(60_000),
      Uint8Array.of(0xff, 0, 0xc3, 0xa9),
    ]
    for (const [at, key] of keys.entries()) await own.set(key, at)
    const listed = await taken(own.list<number>())
    assert.equal(listed.length, keys.length)
    for (const { key, value } of listed) assert.equal(await own.get(key), value)
    assert.deepEqual(await keysOf(own.list({ prefix: 'a b+c&' })), [keys[3]])
    assert.deepEqual(await keysOf(own.list({ prefix: '\udcff' })), ['\udcff\0\udcc3\udca9'])
  })

  test('an invalid option is rejected, and line breaks and tabs in keys and values stay text', async () => {
    const injected = 'stale k\n999999 POST /v1/command - ["SET","injected","1"]\n999998 get 0 stale'
    for (const consistency of [injected, 'stale other'])
      await assert.rejects(client.get('k', { consistency: consistency as never }), { code: 'BAD_REQUEST' })
    const wrong = await another({ database: `0 ${injected}` as never })
    for (const call of [() => wrong.get('k'), () => wrong.set('k', 'v'), () => wrong.lock('k')])
      await assert.rejects(call, { code: 'BAD_REQUEST' })
    for (const text of [injected, 'a\tb', ' a \r']) {
      await client.set(text, text)
      assert.equal(await client.get(text), text)
    }
    assert.equal(await client.get('injected'), undefined)
  })

  test('a listing shows one moment, and goes on behind its last key when that moment is gone', async () => {
    const keys = Array.from({ length: 2_100 }, (_, i) => `page/${10_000 + i}`)
    await client
      .transaction()
      .then(...[...keys, 'page', 'page0'].map((set) => ({ set, value: 0 })))
      .commit()
    const gone = async (): Promise<Response> =>
      Response.json({ code: 'CURSOR_EXPIRED', effect: 'none' }, { status: 410 })
    const forgetful = await another({
      fetch: (url, init) => (url.includes('cursor=') ? gone() : fetch(url, init)),
    })
    assert.deepEqual(await keysOf(forgetful.list({ prefix: 'page/' })), keys)
    assert.deepEqual(
      await keysOf(forgetful.list({ prefix: 'page/', reverse: true, limit: 2_001 })),
      keys.toReversed().slice(0, 2_001),
    )
    await assert.rejects(keysOf(forgetful.list({ prefix: 'page/', oneMoment: true })), {
      code: 'CURSOR_EXPIRED',
    })
    const listing = client.list({ prefix: 'page/', keysOnly: true })
    await listing.next()
    await client.delete(keys.at(-1) as string)
    assert.deepEqual(await keysOf(listing), keys.slice(1))
  })

  test('a transaction runs one of its lists, when it is committed', async () => {
    const book = client
      .transaction<string>()
      .if({ key: 'seat', exists: false })
      .then({ set: 'seat', value: 'Ada' })
    assert.equal(await client.get('seat'), undefined)
    await assert.rejects(Promise.resolve(book as unknown), /commit/)
    const first = await book.commit()
    assert.equal(first.succeeded, true)
    const second = await book.else({ get: 'seat' }).commit()
    assert.deepEqual([second.succeeded, second.results[0]?.entry?.value], [false, 'Ada'])
    const holds = [
      { key: 'seat', value: 'Ada' },
      { key: 'seat', revision: first.revision },
      { key: 'seat', createRevision: 0, operator: '>' },
      { key: 'seat', version: 2, operator: '<' },
    ] as const
    assert.equal(
      (
        await client
          .transaction()
          .if(...holds)
          .then({ delete: 'seat' })
          .commit()
      ).results[0]?.found,
      true,
    )
  })

  test('updates of many at a time all count, and keep the lifetime', async () => {
    await client.set('sum', 0, { ttlMs: 3_600_000 })
    await Promise.all(Array.from({ length: 8 }, () => client.update<number>('sum', (sum = 0) => sum + 1)))
    const entry = await client.entry('sum', { consistency: 'stale' })
    assert.deepEqual([entry?.value, (entry?.ttlMs ?? 0) > 3_000_000], [8, true])
    assert.deepEqual([await client.expire('sum', null), (await client.entry('sum'))?.ttlMs], [true, null])
    await client.expire('sum', 1)
    await until('its end', async () => (await client.get('sum')) === undefined)
  })

  test('commands that read stay out of the log', async () => {
    const applied = async (): Promise<string | undefined> =>
      /applied_index:(\d+)/.exec(await client.command(['INFO', 'everything']))?.[1]
    await client.command(['SET', 'big', 2n ** 62n])
    // The leader writes entries of its own, for example to remove the expired keys of other tests.
    await until('a read that adds no entry', async () => {
      const index = await applied()
      assert.equal(await client.command(['GET', 'big']), `${2n ** 62n}`)
      return index !== undefined && index === (await applied())
    })
    assert.equal(await client.command(['INCR', 'big']), 2n ** 62n + 1n)
  })

  test('R16: a script that fails after a write says so', async () => {
    const script = "redis.call('INCR', 'half') return redis.call('HGET', 'half', 'x')"
    await assert.rejects(client.command(['EVAL', script, 0]), { outcome: 'partial' })
    assert.equal(await client.get('half'), '1')
  })
})

for (const webSocket of [false, true]) {
  describe(`over ${webSocket ? 'a WebSocket' : 'requests'}`, () => {
    const name = webSocket ? 'ws' : 'http'
    const retries: string[] = []
    let own: Client
    before(async () => {
      // Without this check, a silent fallback to HTTP streams would go unnoticed.
      const guarded: ClientOptions['fetch'] = (url, init) => {
        assert(!(webSocket && /\/v1\/(watch|live)/.test(url)))
        return fetch(url, init)
      }
      own = await another({
        webSocket,
        fetch: guarded,
        database: webSocket ? 1 : 2,
        onRetry: (error) => retries.push(error.message),
      })
    })
    after(() => assert.deepEqual(retries, []))

    test('a watch tells what is written behind ready, and goes on amid the changes of one revision', async () => {
      await own.set('w/old', 0)
      const watch = own.watch({ prefix: 'w/' })
      await watch.ready
      await own
        .transaction()
        .then({ set: 'w/a', value: 1 }, { set: 'x', value: 1 }, { set: 'w/b', value: 1, ttlMs: 1 })
        .commit()
      const [first, ...others] = await taken(watch, 3)
      assert.deepEqual(others.map(eventText), ['put w/b', 'expire w/b'])
      const present = own.watch({ key: 'w/a', initial: true })[Symbol.asyncIterator]()
      assert.equal(eventText((await present.next()).value), 'put w/a')
      const all = own.watch({ prefix: 'w/', initial: true })
      await all.ready
      await own.delete('w/a')
      await own.command(['FLUSHDB'])
      assert.deepEqual((await taken(all, 3)).map(eventText), ['put w/a', 'put w/old', 'delete w/a'])
      assert.equal(eventText((await present.next()).value), 'delete w/a')
      await present.return?.()
      const again = await taken(own.watch({ prefix: 'w/', after: first?.id }), 4)
      assert.deepEqual(again.map(eventText), ['put w/b', 'expire w/b', 'delete w/a', 'flush'])
    })

    test('a reader who is slow misses nothing, and one from another history is told so', async () => {
      const value = 'x'.repeat(1_000_000)
      const events = own.watch({ key: 'slow', after: await own.set('slow', '') })[Symbol.asyncIterator]()
      const first = events.next()
      for (let i = 0; i < 8; i++) await own.set('slow', value)
      const versions = [(await first).value.entry.version]
      while (versions.length < 8) versions.push((await events.next()).value.entry.version)
      assert.deepEqual(versions, [2, 3, 4, 5, 6, 7, 8, 9])
      await events.return?.()
      await assert.rejects(taken(own.watch({ after: 2 ** 40 })), { code: 'COMPACTED' })
      await assert.rejects(taken(own.watch({ prefix: 'a', start: 'b' })), { code: 'BAD_REQUEST' })
    })

    test('live queries that differ in a parameter tell each its own rows', async () => {
      const table = sql.identifier('default', name)
      await own.sql`CREATE TABLE ${table} (id BIGINT PRIMARY KEY, room TEXT)`
      const [id, room] = [2n ** 60n + 1n, "it's' OR true --"]
      const follow = (wanted: string) =>
        own.live<{ id: bigint }>(sql`SELECT id FROM ${table} WHERE room = ${wanted} AND id <= ${id}`)
      const [hers, his] = [follow(room), follow('other')]
      const short = ({ value }: IteratorResult<LiveEvent<{ id: bigint }>>) => [
        value.type,
        (value.row ?? value.old)?.id ?? value.rows,
      ]
      assert.deepEqual(
        [short(await hers.next()), short(await his.next())],
        [
          ['rows', []],
          ['rows', []],
        ],
      )
      await own.sql`INSERT INTO ${table} VALUES (${id + 1n}, ${room}), (${id}, ${room})`
      await own.sql`UPDATE ${table} SET room = 'other' WHERE id = ${id}`
      assert.deepEqual(
        [short(await hers.next()), short(await hers.next())],
        [
          ['insert', id],
          ['delete', id],
        ],
      )
      assert.deepEqual(short(await his.next()), ['insert', id])
      await own.sql`TRUNCATE TABLE ${table}`
      assert.deepEqual(short(await his.next()), ['rows', []])
      const waiting = his.next()
      await Promise.all([hers.return(null), his.return(null)])
      assert.equal((await waiting).done, true)
      await own.sql`INSERT INTO ${table} VALUES (0, '')`
      await assert.rejects(taken(own.live(sql`SELECT id FROM ${table} WHERE 1 / id > 1`)), {
        code: 'BAD_REQUEST',
      })
      await assert.rejects(own.live('SELECT * FROM default.none').next(), { code: 'NOT_FOUND' })
    })

    test('Q13: a live SELECT * shows the values of a column that is added without a default', async () => {
      const table = `default.wider_${webSocket}`
      await own.query(`CREATE TABLE ${table} (id INT PRIMARY KEY); INSERT INTO ${table} VALUES (1)`)
      const events = own.live<{ z?: bigint }>(`SELECT * FROM ${table}`)
      await events.next()
      await own.query(`ALTER TABLE ${table} ADD COLUMN z BIGINT; UPDATE ${table} SET z = 7`)
      const { row, old } = (await events.next()).value
      await events.return(null)
      assert.deepEqual([row.z, old.z], [7n, null])
    })

    test('an account watches what it may read, and no longer', async () => {
      await client.command(['ACL', 'SETUSER', name, 'on', '>its password', `~${name}/*`, '+@read'])
      const user = await another({ webSocket, user: name, password: 'its password' })
      await assert.rejects(taken(user.watch({ after: 0 })), { code: 'FORBIDDEN' })
      const events = user
        .watch({ prefix: `${name}/`, after: (await client.set(`${name}/1`, 1)) - 1 })
        [Symbol.asyncIterator]()
      assert.equal(eventText((await events.next()).value), `put ${name}/1`)
      await client.command(['ACL', 'SETUSER', name, 'resetkeys'])
      await client.set(`${name}/2`, 1)
      await assert.rejects(events.next(), { code: 'FORBIDDEN' })
      await assert.rejects(user.lease(), { code: 'FORBIDDEN' })
    })

    test('a signal ends many watches at once, and close() the rest', async () => {
      const stop = new AbortController()
      const after = (await own.set('many', 1)) - 1
      let heard = 0
      const follow = async (signal?: AbortSignal): Promise<void> => {
        for await (const _ of own.watch({ key: 'many', after, signal })) heard++
      }
      const [last, ...others] = [follow(), ...Array.from({ length: 120 }, () => follow(stop.signal))]
      await until('all to have heard', () => heard === 121)
      stop.abort()
      await Promise.all(others)
      await own.close()
      await last
      await assert.rejects(own.get('many'), { code: 'CLOSED' })
    })
  })
}

describe('leases and locks', () => {
  const ttlMs = 100_000

  test('keys of a lease stay while its holder runs, and go together when he is killed', async () => {
    const program = `const { connect } = await import(${JSON.stringify(new URL('./web.ts', import.meta.url))})
      const client = await connect('${address}', { password: '${password}' })
      const lease = await client.lease({ ttlMs: 3000 })
      const keys = ['held/a', 'held/b'].map((set) => ({ set, value: lease.id, lease }))
      await client.transaction().then(...keys).commit()`
    const watch = client.watch<number>({ prefix: 'held/' })
    await watch.ready
    const holder = spawn(process.execPath, ['--input-type=module', '-e', program], { stdio: 'inherit' })
    const events = taken(watch, 4)
    try {
      const id = await until('its keys', async () => (await client.get<number>('held/a')) ?? null)
      let least = Number.POSITIVE_INFINITY
      await until('a renewal', async () => {
        const answer = await fetch(`http://${address}/v1/leases/${id}`, {
          headers: { authorization: `Bearer ${password}` },
        })
        const { remaining_ms: left, keys } = (await answer.json()) as { remaining_ms: number; keys: unknown }
        assert.deepEqual(keys, [
          { db: 0, key: 'held/a' },
          { db: 0, key: 'held/b' },
        ])
        least = Math.min(least, left)
        return left > least + 100
      })
    } finally {
      holder.kill('SIGKILL')
    }
    const all = await events
    assert.deepEqual(all.map(eventText), ['put held/a', 'put held/b', 'delete held/a', 'delete held/b'])
    assert.equal(all[2]?.revision, all[3]?.revision)
  })

  test('a holder who cannot renew gives up by himself', async () => {
    const cut = await another({
      fetch: (url, init) => (url.endsWith('/renew') ? Promise.reject(new Error('cut')) : fetch(url, init)),
      timeoutMs: 5_000,
    })
    const lease = await until('a lease', () => cut.lease({ ttlMs: 1_000 }))
    if (!lease.signal.aborted) await once(lease.signal, 'abort')
    assert.equal(lease.signal.reason.code, 'LEASE_GONE')
    await lease.release()
    await assert.rejects(client.set('late', 1, { lease }), { code: 'LEASE_GONE', outcome: 'none' })
  })

  test('a lock is had in the order of asking, with rising tokens, and who gives up leaves the line', async () => {
    const inLine = (count: number) =>
      until('the line', async () => (await keysOf(client.list({ prefix: 'job#' }))).length === count)
    const first = await client.lock('job', { ttlMs })
    assert.equal(await client.tryLock('job', { ttlMs }), undefined)
    const giveUp = new AbortController()
    const impatient = client.lock('job', { ttlMs, signal: giveUp.signal })
    await inLine(2)
    let isHad = false
    const next = client.lock('job', { ttlMs }).finally(() => {
      isHad = true
    })
    await inLine(3)
    const last = client.lock('job', { ttlMs })
    await inLine(4)
    giveUp.abort()
    await assert.rejects(impatient, { code: 'ABORTED' })
    await inLine(3)
    assert.equal(isHad, false)
    await first.release()
    const second = await next
    assert.deepEqual(
      [first.signal.aborted, second.signal.aborted, second.token > first.token],
      [true, false, true],
    )
    const holds = async ({ held }: typeof first) => (await client.transaction().if(held).commit()).succeeded
    assert.deepEqual([await holds(first), await holds(second)], [false, true])
    const nested = await client.tryLock('job#other', { ttlMs })
    assert(nested !== undefined)
    await nested.release()
    await second.release()
    await (await last).release()
    await inLine(0)
  })

  test('the holder of a lock whose key was deleted hears of it', async () => {
    const lock = await until('a lock', () => client.lock('taken away', { ttlMs: 3_000 }))
    await client.delete(lock.held.key)
    await until('its signal', () => lock.signal.aborted)
  })

  test('an election has one leader, whom all observe', async () => {
    const election = client.election<{ host: string }>('boss')
    const observed = election.observe()
    assert.equal((await observed.next()).value, undefined)
    const other = await another()
    const a = await other.election('boss').campaign('a', { ttlMs })
    const b = election.campaign({ host: 'b' }, { ttlMs })
    assert.deepEqual((await observed.next()).value, { value: 'a', token: a.token })
    await until('both', async () => (await keysOf(client.list({ prefix: 'boss#' }))).length === 2)
    await other.close()
    const leader = { value: { host: 'b' }, token: (await b).token }
    assert.deepEqual([(await observed.next()).value, await election.leader()], [leader, leader])
    await (await b).release()
    assert.deepEqual(await observed.next(), { done: false, value: undefined })
    await observed.return(null)
  })
})

describe('SQL', () => {
  test('values of every type come back as they went', async () => {
    const row = {
      id: 2n ** 62n + 1n,
      s: "o'x $1",
      b: Uint8Array.of(0, 255),
      j: { a: [1, null] },
      ts: new Date('1969-07-20T20:17:40.123Z'),
      d: '2024-02-29',
      t: '10:20:00',
      u: '00:00:30.0005',
      de: '1.50',
      f: 0.1,
      e: [1, 0.5],
      n: null,
    }
    await client.query(`CREATE NAMESPACE typed; CREATE TABLE typed.t (id BIGINT PRIMARY KEY, s TEXT, b BYTES, j JSON,
      ts TIMESTAMP, d DATE, t TIME, u TIME, de DECIMAL(10, 2), f DOUBLE, e EMBEDDING(2), n BOOLEAN)`)
    const names = sql.list(Object.keys(row).map((name) => sql.identifier(name)))
    assert.equal(
      (await client.sql`INSERT INTO typed.t (${names}) VALUES (${sql.list(Object.values(row))})`).count,
      1,
    )
    const rows = await client.query(sql`SELECT ${names} FROM t WHERE ts = ${row.ts}`, {
      namespace: 'typed',
    })
    assert.deepEqual([[...rows], rows.count, rows.columns[8]], [[row], 1, { name: 'de', type: 'Decimal' }])
  })

  test('an error has its place and state, and text that was put together is no template', async () => {
    await assert.rejects(
      client.sql`SELECT ${sql.identifier('a" FROM "b')}`,
      (error: { details: { sqlstate: string } }) => error.details.sqlstate === '42703',
    )
    await assert.rejects(client.query('CREATE NAMESPACE half; SELECT 1 / 0'), { outcome: 'partial' })
    await assert.rejects(client.sql('SELECT 1' as never), TypeError)
    await assert.rejects(client.sql`SELECT ${undefined}`, TypeError)
  })

  test('R13: statements of the schema whose answer was lost are not run again', async () => {
    let isLost = false
    const losing = await another({
      fetch: async (url, init) => {
        const response = await fetch(url, init)
        if (isLost || !url.includes('/sql')) return response
        isLost = true
        throw new Error('lost')
      },
    })
    await losing.query(
      'CREATE TABLE once (id INT PRIMARY KEY); TRUNCATE TABLE once; INSERT INTO once VALUES (1)',
    )
    assert.deepEqual([isLost, await client.sql`SELECT id FROM once`], [true, [{ id: 1 }]])
  })

  test('an account for SQL alone connects, a wrong password does not', async () => {
    await client.query("CREATE USER 'ann' WITH PASSWORD 'tea for two'")
    const ann = await connect(`http://ann:tea%20for%20two@${address}`)
    assert.deepEqual(await ann.sql`SELECT CURRENT_USER() AS me`, [{ me: 'ann' }])
    await assert.rejects(connect(address), { code: 'UNAUTHENTICATED' })
    await assert.rejects(another({ password: 'wrong' }), { code: 'WRONG_PASSWORD' })
  })
})
