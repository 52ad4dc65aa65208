/** Tests of key export and import round trips, through files and with redis-server. All share one node. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { describe, test } from 'node:test'
import type { Connection } from '../client/connection.ts'
import { replyText } from '../client/reply.ts'
import { crc64 } from '../lib/crc64.ts'
import type { TestCluster } from '../testing/processes/cluster.ts'
import { runCli, startCli } from '../testing/processes/run-cli.ts'
import { shareNode } from '../testing/processes/shared-node.ts'
import { until } from '../testing/processes/wait.ts'
import { findRedisServer, skipWithout } from '../testing/redis-server.ts'
import { fill, LATER, MANY, withRedis, withRoughExpiry } from '../testing/redis-sources.ts'
import { errorsOf, follow, keysIn, testContext, Workbench } from './testing/workbench.ts'

const REDIS = { '7.4': findRedisServer('7.4'), system: findRedisServer() }
const LIBRARY = "#!lua name=shop\nredis.register_function('one', function() return 1 end)"

let cluster: TestCluster
let node: Connection
let bench: Workbench

shareNode((connection, opened) => {
  cluster = opened
  node = connection
  bench = new Workbench(opened.folder, opened.node(0).options.redisPort)
})

const get = async (key: string): Promise<string | null> => replyText(await node.command('GET', key))
const size = async (): Promise<number> => Number(replyText(await node.command('DBSIZE')))
const http = (path: string): string => `http://127.0.0.1:${cluster.node(0).options.httpPort}/v1/kv/${path}`

describe('export, then import', () => {
  test('is the identity for every type, as JSON lines and as RDB', async () => {
    await fill(node)
    await fetch(http('page?ttl=1h'), { method: 'PUT', headers: { 'content-type': 'text/html' }, body: '<p>' })
    const wanted = await keysIn(node)
    assert.equal(Object.keys(wanted).length, 20)
    assert.deepEqual((await bench.export('all.jsonl.gz')).warnings, [])
    assert.match((await bench.export('all.rdb')).warnings.join(), /cannot store media types.*: key "page"/)
    for (const name of ['all.rdb', 'all.jsonl.gz']) {
      await node.command('FLUSHALL')
      const summary = await bench.import(bench.path(name))
      assert.deepEqual([errorsOf(summary), summary.written], [[], 20])
      assert.deepEqual(await keysIn(node), wanted, name)
    }
    assert.equal((await fetch(http('page'))).headers.get('content-type'), 'text/html')
    const again = await bench.import(bench.path('all.jsonl.gz'), { onConflict: 'skip' })
    assert.deepEqual([again.written, again.skipped], [0, 20])
    assert.deepEqual(await keysIn(node), wanted)
  })

  test('lets a lock and other leased keys expire when their lease would have', async () => {
    const post = async (path: string, body: object): Promise<{ id: number; lease: number }> => {
      const headers = { 'content-type': 'application/json' }
      const response = await fetch(http(`../${path}`), {
        method: 'POST',
        headers,
        body: JSON.stringify(body),
      })
      return (await response.json()) as { id: number; lease: number }
    }
    const lock = `job#${'a'.repeat(32)}`
    const { lease } = await post('locks', { key: lock, value: '', ttl: '10m' })
    const { id } = await post('leases', { ttl: '20m' })
    for (const path of [`held?lease=${id}`, `left?lease=${id}`, 'left', `held?lease=${id}&db=1`, 'held?db=1'])
      await fetch(http(path), { method: 'PUT', body: 'v' })
    await bench.export('leased.jsonl')
    for (const one of [id, lease]) await fetch(http(`../leases/${one}`), { method: 'DELETE' })
    await node.command('FLUSHALL')
    await bench.import(bench.path('leased.jsonl'))
    const minutesOf = async (path: string): Promise<number> =>
      Math.ceil(Number((await fetch(http(path))).headers.get('x-kvorum-ttl-ms')) / 60_000)
    const paths = [encodeURIComponent(lock), 'held', 'left', 'held?db=1']
    assert.deepEqual(await Promise.all(paths.map(minutesOf)), [10, 20, 0, 0])
  })

  test('keeps function libraries in RDB, and names them where it cannot', async () => {
    await node.command('FUNCTION', 'LOAD', LIBRARY)
    assert.deepEqual((await bench.export('code.rdb')).warnings, [])
    assert.match(`${(await bench.export('code.jsonl')).warnings}`, /only to RDB.*: library "shop"$/)
    assert.match(`${(await bench.export('some.rdb', { match: 'a*' })).warnings}`, /selected: library "shop"$/)
    await node.command('FUNCTION', 'FLUSH')
    await bench.import(bench.path('some.rdb'))
    await assert.rejects(node.command('FCALL', 'one', 0), /Function not found/)
    assert.deepEqual(errorsOf(await bench.import(bench.path('code.rdb'))), [])
    assert.equal(replyText(await node.command('FCALL', 'one', 0)), '1')
    await node.command('FUNCTION', 'FLUSH')
  })

  test('is that for texts as CSV, which refuses all else and leaves no file then', async () => {
    await node.command('MSET', 'a,"b"', ' x\r\ny ', '', '', 'null', '\\N')
    await node.command('SET', 'ending', 'v', 'PXAT', LATER)
    const wanted = await keysIn(node)
    await node.command('SADD', 'set', 1)
    await assert.rejects(bench.export('texts.csv'), /Key "set" is a set, which CSV cannot represent/)
    assert.deepEqual(
      readdirSync(bench.folder).filter((name) => name.startsWith('texts')),
      [],
    )
    await bench.export('texts.csv', { type: 'string' })
    await assert.rejects(bench.export('texts.csv'), /already exists/)
    await assert.rejects(bench.import('redis+tls://:s3cret@old'), /^(?!.*s3cret).*Only redis:/)
    await node.command('FLUSHALL')
    await bench.import(bench.path('texts.csv'))
    assert.deepEqual(await keysIn(node), wanted)
    assert.equal((await bench.export('texts.csv', { force: true, match: 'e*g' })).written, 1)
  })

  test('leaves the file that was there when it is interrupted', async () => {
    await node.command('MSET', 'a', 1, 'b', 2)
    bench.write('kept.jsonl', 'old')
    const stop = new AbortController()
    const context = testContext({ progress: () => stop.abort() }, stop.signal)
    await assert.rejects(bench.export('kept.jsonl', { force: true }, context), { exitCode: 130 })
    const left = readdirSync(bench.folder).filter((name) => name.startsWith('kept'))
    assert.deepEqual([left, bench.read('kept.jsonl')], [['kept.jsonl'], 'old'])
  })

  test('of a large hash leaves out the fields that have expired meanwhile', async () => {
    const value = [...MANY.map((number) => [`f${number}`, 'v', '2001-01-01T00:00:00Z']), ['stays', 'v']]
    const summary = await bench.import(
      bench.write('hash.jsonl', JSON.stringify({ key: 'h', type: 'hash', value })),
    )
    assert.deepEqual(errorsOf(summary), [])
    assert.deepEqual(await keysIn(node), { '0:h': { expiresAt: -1, value: [['stays', 'v', -1]] } })
  })

  test('of a collection that is refused leaves none of it to the next one', async () => {
    const long = 'm'.repeat(70_000)
    const lines = [
      { key: 'a', type: 'set', value: [...MANY.slice(0, 1_000), long] },
      { key: 'b', type: 'set', value: [long, ...MANY.slice(0, 1_000)] },
    ]
    const path = bench.write('sets.jsonl', lines.map((line) => `${JSON.stringify(line)}\n`).join(''))
    const { written, error_count } = await bench.import(path, { maxErrors: 2 })
    assert.deepEqual([written, error_count, await size()], [0, 2, 0])
  })

  test('of a collection whose last line is missing leaves nothing of it', async () => {
    await node.command('RPUSH', 'list', ...MANY)
    await bench.export('list.jsonl')
    await node.command('FLUSHALL')
    const cut = ['{"key":"a","value":"1"}', ...bench.read('list.jsonl').split('\n').slice(0, 2)].join('\n')
    const summary = await bench.import(bench.write('cut.jsonl', cut))
    assert.deepEqual(errorsOf(summary), ['2: key "list" is incomplete: part 3 is missing'])
    assert.equal(summary.stopped?.resume_at, 2)
    assert.deepEqual(Object.keys(await keysIn(node)), ['0:a'])
  })
})

describe('an import of keys', () => {
  const BAD = 'key,value,ttl\na,1,\nb,2,soon\nc,3,60\n,4,\na,5,\n'

  test('stops at the first error, with all in front of it written, and goes on there', async () => {
    const first = await bench.import(bench.write('bad.csv', BAD))
    assert.deepEqual(errorsOf(first), ['3: invalid ttl "soon"'])
    assert.deepEqual([first.stopped?.resume_at, first.exit_status, await size()], [3, 1, 1])
    const rest = await bench.import(bench.path('bad.csv'), { resumeAt: 4, maxErrors: 1 })
    assert.deepEqual([errorsOf(rest), rest.stopped, rest.exit_status], [['5: the key is missing'], null, 1])
    assert.deepEqual([await get('a'), await get('b'), await get('c')], ['5', null, '3'])
    assert.ok(Number(replyText(await node.command('TTL', 'c'))) > 0)
  })

  test('in a dry run tells every error, keys that exist among them, and writes nothing', async () => {
    await node.command('SET', 'c', 'old')
    const summary = await bench.import(bench.write('bad.csv', BAD), { dryRun: true, onConflict: 'error' })
    assert.deepEqual(errorsOf(summary), [
      '3: invalid ttl "soon"',
      '4: key "c" already exists',
      '5: the key is missing',
    ])
    assert.equal(await size(), 1)
  })

  test('keeps, refuses or replaces what exists, with a media type or without', async () => {
    for (const type of ['', 'text/plain']) {
      await node.command('FLUSHALL')
      await node.command('SET', 'b', 'old')
      const rows = ['a,1', 'b,2', 'c,3', 'c,4'].map((row) => `${row},${type}\n`)
      const path = bench.write('keys.csv', `key,value,media_type\n${rows.join('')}`)
      const values = (): Promise<unknown> => Promise.all(['a', 'b', 'c'].map(get))
      assert.deepEqual(errorsOf(await bench.import(path, { onConflict: 'error' })), [
        '3: key "b" already exists',
      ])
      assert.deepEqual(await values(), ['1', 'old', null])
      assert.equal((await bench.import(path, { onConflict: 'skip' })).skipped, 3)
      assert.deepEqual(await values(), ['1', 'old', '3'])
      await bench.import(path)
      assert.deepEqual(await values(), ['1', '2', '4'])
    }
  })

  test('takes columns by their names, or all of them as a hash', async () => {
    const path = bench.write('people.csv', 'ID;Full Name;City\n7;Ada;London\n')
    await bench.import(path, { keyColumn: 'id', valueColumn: 'full name', keyPrefix: 'name:' })
    await bench.import(path, { keyColumn: 'id', keyPrefix: 'user:' })
    assert.equal(await get('name:7'), 'Ada')
    assert.equal(replyText(await node.command('HGET', 'user:7', 'City')), 'London')
    assert.match(
      errorsOf(await bench.import(path)).join(),
      /^1: column "key" not found; the columns are "ID, Full Name, City"/,
    )
  })

  test('names what is wrong with a line of JSON', async () => {
    const lines = [
      '{"key":"n","value":{"big":12345678901234567890.10}}',
      '{"key":"a","vaule":"1"}',
      '{"key":"a","value":"1","expires_at":1900000000}',
      '{"key":"a","type":"zset","value":{"m":"high"}}',
      '{"key":"a","type":"stream","value":[["2-0",["f","v"]],["1-0",["f","v"]]]}',
      `{"key":"${'k'.repeat(70_000)}","value":""}`,
      '{"key":"old","value":"1","expires_at":"2001-01-01T00:00:00Z"}',
      '{"key":"a","flags":0,"value":"aGk="}',
    ]
    const summary = await bench.import(bench.write('odd.jsonl', lines.join('\r\n')), { maxErrors: 9 })
    assert.deepEqual(errorsOf(summary), [
      '2: unknown column "vaule" (did you mean value?)',
      '3: invalid expires_at "1900000000"',
      '4: "[\\"m\\",\\"high\\"]" is not valid for a zset',
      '5: stream ID "1-0" is not greater than the previous ID',
      `6: key "${'k'.repeat(60)}"…: the name is 70000 bytes long; the limit is 65536`,
      '8: the file is the output of consul kv export, whose values are base64-encoded',
    ])
    assert.deepEqual(
      [await get('n'), summary.expired, await size()],
      ['{"big":12345678901234567890.10}', 1, 1],
    )
  })

  test('from a pipe says at Ctrl-C what is written, and errors reach no terminal as escapes', async () => {
    const words = ['-u', ...(bench.target.url ?? []), 'import', '-', '--format', 'csv']
    const child = startCli([...words, '--json'], { cwd: bench.folder })
    const output = child.stdout?.toArray()
    child.stdin?.write('key,value\na,1\nb,2\nc,half')
    await until('two keys', async () => (await size()) === 2)
    child.kill('SIGINT')
    const { written, stopped, exit_status } = JSON.parse(`${Buffer.concat((await output) ?? [])}`)
    assert.deepEqual([written, stopped.resume_at, exit_status, await size()], [2, 4, 130, 2])
    const { status, stdout, stderr } = await runCli(words, {
      cwd: bench.folder,
      input: 'key,value,ttl\nx,1,\ny,2,\x1b[2J',
    })
    assert.equal(status, 1)
    assert.match(stderr, /^error: stdin:3: invalid ttl "\\x1b\[2J"\n {2}try: /)
    assert.match(stdout, /Everything before line 3 was imported\. To continue from there/)
  })
})

describe('RDB files', () => {
  const text = (bytes: string | Buffer): Buffer =>
    Buffer.concat([Buffer.of(bytes.length), Buffer.from(bytes)])
  const ziplist = Buffer.from('110000000d000000020000016103f6ff', 'hex').fill(16, 0, 1)

  test('of Redis before 5 are read, and the keys of modules are named', async () => {
    const body = Buffer.concat([
      Buffer.from('REDIS0006\xfe\x00\xfd\x00\x00\x00\x7f\x01', 'latin1'),
      ...[text('list'), Buffer.of(2), text('a'), Buffer.of(0xc0, 7)],
      ...[Buffer.of(3), text('zset'), Buffer.of(2), text('m'), text('1.5'), text('top'), Buffer.of(254)],
      ...[
        Buffer.of(13),
        text('hash'),
        text(ziplist),
        Buffer.of(14),
        text('parts'),
        Buffer.of(1),
        text(ziplist),
      ],
      ...[Buffer.of(7), text('json'), Buffer.from('8145e25238df912c03020505017800', 'hex')],
      ...[Buffer.of(0), text('last'), text('v'), Buffer.of(0xff)],
    ])
    const summary = await bench.import(bench.write('old.rdb', Buffer.concat([body, crc64(body)])), {
      maxErrors: 1,
    })
    assert.match(errorsOf(summary).join(), /^\d+: key "json": it has the module type ReJSON-RL,/)
    assert.deepEqual(await keysIn(node), {
      '0:list': { expiresAt: 0x7f000000 * 1000, value: ['a', '7'] },
      '0:zset': {
        expiresAt: -1,
        value: [
          ['m', 1.5],
          ['top', Number.POSITIVE_INFINITY],
        ],
      },
      '0:hash': { expiresAt: -1, value: [['a', '5', -1]] },
      '0:parts': { expiresAt: -1, value: ['a', '5'] },
      '0:last': { expiresAt: -1, value: 'v' },
    })
  })

  test('that are damaged or cut off write nothing', async () => {
    await node.command('MSET', ...MANY.flatMap((number) => [`a${number}`, 'value', `b${number}`, 'value']))
    await bench.export('good.rdb')
    await node.command('FLUSHALL')
    const bytes = readFileSync(bench.path('good.rdb'))
    assert.match(
      errorsOf(await bench.import(bench.write('cut.rdb', bytes.subarray(0, -20)))).join(),
      /truncated/,
    )
    bytes.write('V', bytes.lastIndexOf('value'))
    assert.match(errorsOf(await bench.import(bench.write('bad.rdb', bytes))).join(), /checksum mismatch/)
    assert.equal(await size(), 0)
  })

  for (const [version, path] of Object.entries(REDIS)) {
    test(`of Redis ${version} are read, and it loads those written here`, {
      skip: skipWithout(path),
    }, async () => {
      let wanted: unknown
      await withRedis(path, bench.folder, ['--dbfilename', `theirs-${version}.rdb`], async (redis) => {
        await fill(redis)
        await redis.command('XGROUP', 'CREATE', 'stream', 'workers', 0)
        await redis.command('FUNCTION', 'LOAD', LIBRARY)
        await redis.command('SAVE')
        wanted = await keysIn(redis)
      })
      const summary = await bench.import(bench.path(`theirs-${version}.rdb`))
      assert.deepEqual(errorsOf(summary), [])
      assert.deepEqual(await keysIn(node), wanted)
      await bench.export(`ours-${version}.rdb`)
      await withRedis(path, bench.folder, ['--dbfilename', `ours-${version}.rdb`], async (redis) => {
        assert.deepEqual(await keysIn(redis), wanted)
        assert.equal(replyText(await redis.command('FCALL', 'one', 0)), '1')
      })
      await node.command('FUNCTION', 'FLUSH')
    })
  }
})

describe('a running Redis', { skip: skipWithout(REDIS['7.4']) }, () => {
  test('is moved by its snapshot, saved or not, and key by key where it gives none', async () => {
    await withRedis(REDIS['7.4'], bench.folder, ['--dbfilename', 'sync.rdb'], async (redis, url) => {
      await fill(redis)
      const wanted = await keysIn(redis)
      for (const diskless of ['yes', 'no']) {
        await redis.command('CONFIG', 'SET', 'repl-diskless-sync', diskless)
        const summary = await bench.import(url)
        assert.deepEqual([errorsOf(summary), summary.warnings], [[], []])
        assert.deepEqual(await keysIn(node), wanted)
        await node.command('FLUSHALL')
      }
      await redis.command('ACL', 'SETUSER', 'ann', 'on', '>s3cret', '~*', '+@all', '-psync')
      const refused = await bench.import(url.replace('//', '//ann:wr0ng@'))
      assert.equal(refused.exit_status, 5)
      const summary = await bench.import(url.replace('//', '//ann:s3cret@'))
      assert.doesNotMatch(JSON.stringify([refused, summary]), /s3cret|wr0ng/)
      assert.match(summary.warnings.join(), /not from a snapshot/)
      assert.deepEqual(withRoughExpiry(await keysIn(node)), withRoughExpiry(wanted))
    })
  })

  test('that is a replica itself is followed in the database that its master is in', async () => {
    await withRedis(REDIS['7.4'], bench.folder, [], async (master, masterUrl) => {
      const flags = ['--dbfilename', 'replica.rdb', '--replicaof', '127.0.0.1', new URL(masterUrl).port]
      await withRedis(REDIS['7.4'], bench.folder, flags, async (replica, url) => {
        for (const server of [master, replica]) await server.command('SELECT', 3)
        const passOn = async (value: string): Promise<void> => {
          await master.command('SET', 'k', value)
          await until('the replica', async () => replyText(await replica.command('GET', 'k')) === value)
        }
        for (const value of ['in its snapshot', 'behind a SELECT']) await passOn(value)
        const following = await follow(url, bench.target)
        await passOn('followed')
        await following.stop()
        assert.deepEqual(await keysIn(node), { '3:k': { expiresAt: -1, value: 'followed' } })
      })
    })
  })

  test('is followed up to Ctrl-C, and alone says when a key is over', async () => {
    await withRedis(REDIS['7.4'], bench.folder, [], async (redis, url) => {
      await redis.command('SET', 'session', 'v', 'PXAT', LATER)
      const following = await follow(url, bench.target)
      assert.ok(Number(replyText(await node.command('PEXPIRETIME', 'session'))) > 2 ** 52)
      assert.match(errorsOf(await bench.import(url, { follow: true })).join(), /The cluster is not empty/)
      await fill(redis)
      const changes = [
        ['SET', 'brief', 'v', 'PX', 1],
        ['RPUSH', 'wide', ...MANY, ...MANY, ...MANY],
        ['XGROUP', 'CREATE', 'jobs', 'workers', '$', 'MKSTREAM'],
        ...[['MULTI'], ['INCR', 'n'], ['SELECT', 3], ['LPOP', 'list'], ['SELECT', 0], ['EXEC']],
        ['EVAL', "redis.call('SETEX', 'n2', 500, redis.call('SPOP', 'integers'))", 0],
        ['RENAME', 'ending', 'renamed'],
      ]
      for (const words of changes) await redis.send(words)
      await until('a key to be over', async () => (await redis.command('GET', 'brief')).kind === 'null')
      const summary = await following.stop()
      assert.deepEqual([errorsOf(summary), summary.exit_status], [[], 0])
      assert.deepEqual(await keysIn(node), await keysIn(redis))
    })
  })
})
