/** Tests of imports from Redis 8 and Valkey 9: files, snapshots, scans, dumps and --follow. All share one node. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { describe } from 'node:test'
import type { Connection } from '../../client/connection.ts'
import { type Reply, replyText } from '../../client/reply.ts'
import { crc64 } from '../../lib/crc64.ts'
import { limits } from '../../protocol/limits.ts'
import { CommandGenerator } from '../../testing/engine/command-generator.ts'
import { CrossTypeGenerator } from '../../testing/engine/cross-type-generator.ts'
import { GeoGenerator } from '../../testing/engine/geo-generator.ts'
import { HashGenerator } from '../../testing/engine/hash-generator.ts'
import { ListGenerator } from '../../testing/engine/list-generator.ts'
import { commandCount, SAME_VALUE_LIMIT } from '../../testing/engine/redis-oracle.ts'
import { SetGenerator } from '../../testing/engine/set-generator.ts'
import { SortedSetGenerator } from '../../testing/engine/sorted-set-generator.ts'
import { StreamGenerator } from '../../testing/engine/stream-generator.ts'
import { StringGenerator } from '../../testing/engine/string-generator.ts'
import { extendedTest as test } from '../../testing/extended.ts'
import { shareNode } from '../../testing/processes/shared-node.ts'
import { until } from '../../testing/processes/wait.ts'
import { findRedisServer, skipWithout } from '../../testing/redis-server.ts'
import { fill, LATER, MANY, withRedis, withRoughExpiry } from '../../testing/redis-sources.ts'
import { bulkBytes } from '../restore-missing/collection-copiers.ts'
import { errorsOf, follow, keysIn, testContext, Workbench } from '../testing/workbench.ts'

const REDIS = findRedisServer('8.8')
const VALKEY = findRedisServer('9.1', 'valkey')
const SERVERS = { 'Redis 8.6': findRedisServer('8.6'), 'Redis 8.8': REDIS, 'Valkey 9.1': VALKEY }
const DATABASES = [...Array(16).keys()]
const PRODUCERS = 'The idempotency state of streams (XADD IDMP) is not copied'
/** Random commands of each generator. */
const COMMANDS = commandCount(200)

let node: Connection
let bench: Workbench

shareNode((connection, opened) => {
  node = connection
  bench = new Workbench(opened.folder, opened.node(0).options.redisPort)
})

let files = 0

/** Gives the server an RDB file of its own, so that it does not load that of another test. */
function withSource(
  path: string | null,
  use: (redis: Connection, url: string, file: string) => Promise<void>,
  flags: readonly string[] = [],
): Promise<void> {
  const name = `source-${files++}.rdb`
  return withRedis(path, bench.folder, ['--dbfilename', name, ...SAME_VALUE_LIMIT, ...flags], (redis, url) =>
    use(redis, url, bench.path(name)),
  )
}

/** Runs commands that are separated by semicolons or line breaks. A server rejects those that it lacks. */
function run(redis: Connection, text: string): Promise<Reply[]> {
  return Promise.all(text.split(/[;\n]/).map((line) => redis.send(line.trim().split(' '))))
}

const STREAM_STATE = `XADD jobs 1-1 a 1; XADD jobs 2-1 a 2; XADD jobs IDMP producer first * a 3
  XGROUP CREATE jobs workers 0; XREADGROUP GROUP workers ann STREAMS jobs >; XNACK jobs workers FAIL IDS 1 1-1`

/** Each result stays in a key of its own, so that no later command hides a wrong one. */
const NEW_WRITES = `MSET s1 old s2 px s3 old s4 old s5 old s6 old s7 old
  SET s1 new IFEQ old; SET s2 new IFEQ px KEEPTTL; SET s3 new IFNE other GET EX 5000; SET s4 new IFEQ other
  SET s4 new IFDNE 0000000000000000 PXAT ${LATER}; DELEX s5; DELEX s6 IFEQ old; DELIFEQ s7 old
  MSETEX 2 m1 1 m2 2 EX 5000; MSETEX 1 m2 3 XX KEEPTTL; MSETEX 2 m1 4 m3 5 NX; MSETEX 2 m4 px m5 6 NX PX 5000000
  INCREX i1; INCREX i2 BYFLOAT 1.5 EX 5000; INCREX i2 BYFLOAT 2; INCREX i3 BYINT 5 UBOUND 3 SATURATE
  HSETEX h EX 5000 FIELDS 6 a 1 b 2 c 3 d 4 e 5 fields 6; HINCRBYFLOAT h a 1.5; HINCRBYFLOAT h new 0.1; HINCRBY h b 1
  HSETEX h FIELDS 1 c 7 FXX PX 6000000; HSETEX h XX FXX KEEPTTL FIELDS 1 d 8; HSETEX h PXAT 1 FIELDS 1 e 9
  HGETEX h EX 7000 FIELDS 2 d none; HGETEX h PERSIST FIELDS 1 b; HGETDEL h FIELDS 1 fields; HSETNX h other 1
  HEXPIRE h 8000 NX FIELDS 2 a new; HEXPIRE h 9000 FIELDS 1 c GT; HEXPIREAT h 4000000000 FIELDS 1 other
  HSETEX h2 NX FNX EX 5000 FIELDS 1 a 1; COPY h2 h3 DB 3; RENAME h2 h4
  PFADD p1 a b c; PFADD p2 c d; PFCOUNT p1; PFMERGE p3 p1 p2; PFCOUNT p2 p3; PFADD p4 ${MANY.join(' ')}; PFCOUNT p4
  ${STREAM_STATE}
  XADD jobs IDMP producer first * a 3; XADD jobs IDMPAUTO producer * a 4; XACK jobs workers 2-1
  XCFGSET jobs IDMP-DURATION 1000; XAUTOCLAIM jobs workers bob 0 0; XGROUP CREATE later workers $ MKSTREAM
  ${MANY.slice(0, 350)
    .map((number) => `XADD log ${number + 1}-0 n ${number}`)
    .join(';')}
  XDELEX log IDS 2 340-0 341-0; XDELEX log DELREF IDS 1 342-0; XDELEX log IDS 1 343-0 KEEPREF
  XADD log MAXLEN ~ 10 LIMIT 100 400-0 n 1; XTRIM log MINID ~ 300 LIMIT 150; XTRIM log MAXLEN 90 DELREF
  XADD log KEEPREF NOMKSTREAM MAXLEN 80 401-0 n 2; XADD log ACKED 402-0 n 3
  ${[1, 2, 3, 4, 5, 6].map((id) => `XADD refs ${id} n 1`).join(';')}
  XGROUP CREATE refs g 0; XGROUP CREATE refs h 0; XREADGROUP GROUP g ann STREAMS refs >
  XREADGROUP GROUP h bob COUNT 5 STREAMS refs >; XACKDEL refs g ACKED IDS 2 2 6; XACKDEL refs h ACKED IDS 1 2
  XDELEX refs DELREF IDS 1 3; XDELEX refs ACKED IDS 1 4; XTRIM refs MINID 2 DELREF`

/**
 * Moves the keys out of the generators' reach. It removes TTLs that could end during the comparison or are too long to
 * be suspended, and deletes strings that are slow to compare.
 */
const SET_ASIDE = `local function isOdd(leftMs) return leftMs >= 0 and leftMs < 600000 or leftMs > 3e13 end
for database = 0, 15 do
  redis.call('SELECT', database)
  for _, key in ipairs(redis.call('KEYS', '*')) do
    local kind = redis.call('TYPE', key).ok
    if isOdd(redis.call('PTTL', key)) then redis.call('PERSIST', key) end
    for _, name in ipairs(kind == 'hash' and redis.call('HKEYS', key) or {}) do
      if isOdd(redis.call('HPTTL', key, 'FIELDS', 1, name)[1]) then redis.call('HPERSIST', key, 'FIELDS', 1, name) end
    end
    if kind == 'string' and redis.call('STRLEN', key) > 99999 then redis.call('DEL', key)
    elseif string.sub(key, 1, 5) ~= 'kept:' then redis.call('RENAME', key, 'kept:' .. ARGV[1] .. key) end
  end
end`

async function writeRandomly(redis: Connection): Promise<void> {
  const generators = [
    new CommandGenerator(1),
    new StringGenerator(2),
    new HashGenerator(3),
    new HashGenerator(4, true),
    new SetGenerator(5),
    new ListGenerator(6),
    new SortedSetGenerator(7, true),
    new GeoGenerator(8),
    new StreamGenerator(9),
    new CrossTypeGenerator(10, true),
  ]
  for (const [number, generator] of generators.entries()) {
    for (let done = 0; done < COMMANDS; done += 200) {
      const commands = Array.from({ length: 200 }, () => generator.command())
      await Promise.all(
        commands.filter((words) => !/^FLUSH|STOREDIST/i.test(words.join())).map((words) => redis.send(words)),
      )
      await redis.command('EVAL', SET_ASIDE, 0, `${number}:${done}:`)
    }
  }
  await redis.command('SELECT', 0)
}

for (const [server, path] of Object.entries(SERVERS)) {
  describe(server, { skip: skipWithout(path) }, () => {
    const isRedis = path !== VALKEY

    test('is copied from its file, by its snapshot and by a scan without DUMP', async () => {
      const flags = ['--rename-command', 'DUMP', '']
      await withSource(
        path,
        async (redis, url, file) => {
          await fill(redis)
          await run(redis, `${STREAM_STATE}; SAVE`)
          const wanted = await keysIn(redis)
          const warnings = isRedis ? [`${PRODUCERS}: key "jobs"`] : []
          for (const source of [file, url]) {
            const summary = await bench.import(source)
            assert.deepEqual([errorsOf(summary), summary.warnings], [[], warnings])
            assert.deepEqual(await keysIn(node), wanted)
            await node.command('FLUSHALL')
          }
          const summary = await bench.import(url, { scan: true })
          assert.deepEqual([errorsOf(summary), summary.warnings.slice(1)], [[], warnings])
          assert.deepEqual(withRoughExpiry(await keysIn(node)), withRoughExpiry(wanted))
        },
        flags,
      )
    })

    test('has function libraries, which are copied and followed', async () => {
      const library = (name: string, result: number): string =>
        `#!lua name=${name}\nredis.register_function('${name}', function() return ${result} end)`
      const call = async (name: string): Promise<string | null> =>
        replyText(await node.send(['FCALL', name, 0]))
      await withSource(path, async (redis, url, file) => {
        await redis.command('FUNCTION', 'LOAD', library('a', 1))
        await redis.command('SAVE')
        for (const [source, options] of [
          [file, {}],
          [url, { scan: true }],
        ] as const) {
          await node.command('FUNCTION', 'LOAD', 'REPLACE', library('a', 0))
          for (const [more, warning] of [
            [{ match: 'k*' }, /not imported if keys are selected or renamed: library "a"/],
            [{ onConflict: 'skip' }, /already exists\): library "a"/],
            [{ dryRun: true }, /^(?!.*library)/],
          ] as const) {
            assert.match((await bench.import(source, { ...options, ...more })).warnings.join(), warning)
          }
          assert.equal(await call('a'), '0')
          await bench.import(source, options)
          assert.equal(await call('a'), '1')
        }
        await node.command('FUNCTION', 'FLUSH')
        await redis.command('FUNCTION', 'LOAD', library('b', 2))
        const following = await follow(url, bench.target)
        await redis.command('FUNCTION', 'LOAD', library('c', 3))
        await redis.command('FUNCTION', 'LOAD', `${library('huge', 4)}${' '.repeat(limits.libraryBytes)}`)
        await run(redis, 'FUNCTION DELETE a; SET last 1')
        const summary = await following.stop()
        assert.deepEqual(errorsOf(summary), [])
        assert.match(summary.warnings.join(), /^Functions were not imported \(.*\): library "huge"$/)
        assert.deepEqual(await Promise.all(['a', 'b', 'c'].map(call)), ['ERR Function not found', '2', '3'])
        await node.command('FUNCTION', 'FLUSH')
      })
    })

    test('writes dumps that RESTORE reads', async () => {
      await withSource(path, async (redis) => {
        await run(
          redis,
          `SET a 1; HSETEX h EX 5000 FIELDS 1 a 1; HSET h b 2; SADD s a; RPUSH l a; ZADD z 1 a; XADD x * a 1`,
        )
        for (const key of 'ahslzx')
          await node.command('RESTORE', key, 0, bulkBytes(await redis.command('DUMP', key)))
        assert.deepEqual(await keysIn(node), await keysIn(redis))
      })
    })

    test('is followed through new and random writes to an equal copy', async () => {
      await withSource(path, async (redis, url) => {
        const following = await follow(url, bench.target)
        // Redis 8.6.2 fails an assertion of its own on some sequences of HSETEX.
        if (server !== 'Redis 8.6') await writeRandomly(redis)
        await run(redis, NEW_WRITES)
        await redis.command('RESTORE', 'restored', 5_000_000, bulkBytes(await redis.command('DUMP', 'h')))
        const summary = await following.stop()
        assert.deepEqual(errorsOf(summary), [])
        assert.doesNotMatch(summary.warnings.join(), /IFEQ|MSETEX|DELEX|stay pending/)
        assert.deepEqual(await keysIn(node, DATABASES), await keysIn(redis, DATABASES))
      })
    })
  })
}

describe('Redis 8.8', { skip: skipWithout(REDIS) }, () => {
  test('alone decides when a hash field expires, until --follow ends', async () => {
    await withSource(REDIS, async (redis, url) => {
      const pairs = MANY.flatMap((number) => [`f${number}`, number])
      await redis.command('HSETEX', 'large', 'PXAT', LATER, 'FIELDS', MANY.length, ...pairs)
      const following = await follow(url, bench.target)
      await run(
        redis,
        `HSETEX set PXAT ${LATER} FIELDS 1 f0 1; HSET renewed f0 1; HGETEX renewed EX 5000 FIELDS 1 f0`,
      )
      await redis.command('RESTORE', 'restored', 0, bulkBytes(await redis.command('DUMP', 'set')))
      await until('the last change', async () => replyText(await node.command('EXISTS', 'restored')) === '1')
      for (const key of ['large', 'set', 'renewed', 'restored']) {
        const script = "return redis.call('HPEXPIRETIME', KEYS[1], 'FIELDS', 1, 'f0')[1]"
        assert.ok(Number(replyText(await node.command('EVAL', script, 1, key))) > 2 ** 45, key)
      }
      assert.deepEqual(errorsOf(await following.stop()), [])
      assert.deepEqual(await keysIn(node), await keysIn(redis))
    })
  })

  test('has commands that --follow cannot reproduce, and each is named', async () => {
    await withSource(REDIS, async (redis, url) => {
      await run(redis, `${STREAM_STATE}; XACK jobs workers 2-1; MSET x ab y c; ZADD z 1 a`)
      const following = await follow(url, bench.target, { maxErrors: 99 })
      const commands = `XADD jobs ACKED MAXLEN 1 * a 1
        BITOP DIFF bits x y; ZUNIONSTORE counts 1 z AGGREGATE COUNT
        ARSET array 0 a; VADD vectors VALUES 1 1 a`
      await run(redis, commands)
      assert.deepEqual(
        errorsOf(await following.stop()).map((text) => /\w+ "\w+"/.exec(text)?.[0]),
        ['XADD "jobs"', 'BITOP "bits"', 'ZUNIONSTORE "counts"', 'ARSET "array"', 'VADD "vectors"'],
      )
    })
  })

  test('has changes that are too large or replicated wrongly, and each is named', async () => {
    await withSource(REDIS, async (redis, url) => {
      const following = await follow(url, bench.target, { maxErrors: 2 })
      const half = Buffer.alloc(limits.jsonBodyBytes / 2, 'x')
      await redis.command('MSET', 'huge', half, 'other', half)
      await run(redis, 'ARSET seen 0 a; XADD log 1 a 1; XADD log 2 a 1; XTRIM log MINID ~ 2 DELREF')
      const summary = await following.stop()
      assert.match(
        errorsOf(summary).join('\n'),
        /MSET "huge": .* larger than the limit.*\n.*"seen": the cluster does not/,
      )
      assert.match(summary.warnings.join(), /may keep entries that were trimmed: key "log"/)
      assert.equal(replyText(await node.command('EXISTS', 'log')), '1')
    })
  })

  test('is not followed for a user who could not finish, and is scanned completely without INFO', async () => {
    const check = async (redis: Connection, url: string): Promise<void> => {
      await run(redis, `SET forever 1 PXAT ${2n ** 63n - 1n}; SELECT 20; SET far 1; SELECT 0`)
      const asUser = async (rules: string): Promise<string> => {
        await run(redis, `ACL SETUSER ann reset on >pw ~* +@all ${rules}`)
        return url.replace('//', '//ann:pw@')
      }
      for (const name of ['info', 'replconf']) {
        const summary = await bench.import(await asUser(`-${name}`), { follow: true })
        assert.match(errorsOf(summary).join(), new RegExp(`Cannot use --follow.*NOPERM.*'${name}'`))
      }
      const summary = await bench.import(await asUser('-@dangerous'), { maxErrors: 1 })
      assert.match(errorsOf(summary).join(), /^[^,]*key "far" is in database 20/)
      assert.deepEqual([summary.written, summary.warnings.length], [1, 1])
    }
    await withSource(REDIS, check, ['--databases', '24'])
  })

  test('has types that Kvorum lacks, which imports and RESTORE name', async () => {
    await withSource(REDIS, async (redis, url) => {
      await run(
        redis,
        `ARSET array 0 short 1 3.5 a-longer-string; ARINSERT array x; ARSET array 99999999999 y
        VADD vectors VALUES 1 1 a; XADD events IDMP producer first * a 1
        XADD worn 1 a 1; XSETID worn 1 ENTRIESADDED ${2n ** 60n}; SELECT 3; SET last 1; SELECT 0`,
      )
      for (const options of [{}, { scan: true }]) {
        await node.command('FLUSHALL')
        const summary = await bench.import(url, { ...options, maxErrors: 3 })
        const errors = summary.errors.map(({ message }) => message).sort()
        assert.match(
          errors.join('\n'),
          /^key "array": .*type array.*\nkey "vectors": .*type vectorset.*\nkey "worn": .*$/,
        )
        assert.deepEqual(Object.keys(await keysIn(node)), ['0:events', '3:last'])
      }
      for (const [key, reason] of Object.entries({
        array: /arrays/,
        vectors: /modules/,
        events: /idempotent producers/,
      })) {
        await assert.rejects(
          node.command('RESTORE', 'k', 0, bulkBytes(await redis.command('DUMP', key))),
          reason,
        )
      }
    })
  })

  test('is scanned, with a notice, if it has no PSYNC or an unknown RDB version', async () => {
    const check = async (redis: Connection, url: string, reason: RegExp): Promise<void> => {
      await run(redis, `HSETEX h PXAT ${LATER} FIELDS 1 a 1; RPUSH l a b`)
      await node.command('FLUSHALL')
      assert.match(errorsOf(await bench.import(url, { follow: true })).join(), reason)
      const notes: string[] = []
      const summary = await bench.import(url, {}, testContext({ note: (text) => notes.push(text) }))
      assert.deepEqual(errorsOf(summary), [])
      assert.match(notes.join(), /^Falling back to SCAN/)
      assert.match(notes.join(), reason)
      assert.deepEqual(await keysIn(node), await keysIn(redis))
    }
    await withSource(REDIS, (redis, url) => check(redis, url, /unknown command 'PSYNC'/), [
      '--rename-command',
      'PSYNC',
      '',
    ])
    await withSource(REDIS, (redis, url) =>
      withFutureVersion(url, (proxyUrl) => check(redis, proxyUrl, /RDB version 99 is not supported/)),
    )
  })
})

/** Runs a proxy that changes the RDB version of the snapshots of the server at `url`. */
async function withFutureVersion(url: string, use: (url: string) => Promise<void>): Promise<void> {
  const proxy = createServer((client) => {
    const server = connect(Number(new URL(url).port), '127.0.0.1').setEncoding('latin1')
    client.pipe(server)
    server.on('data', (text: string) => client.write(text.replace('REDIS0014', 'REDIS0099'), 'latin1'))
    for (const socket of [client, server]) socket.on('error', () => {})
    client.on('close', () => server.destroy())
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  try {
    await use(`redis://127.0.0.1:${(proxy.address() as AddressInfo).port}`)
  } finally {
    proxy.close()
  }
}

test('a field of Valkey that expires later than Kvorum allows gets the latest time', {
  skip: skipWithout(VALKEY),
}, async () => {
  await withSource(VALKEY, async (redis, url) => {
    await run(redis, `HSETEX h PXAT ${2n ** 62n} FIELDS 1 a 1`)
    for (const options of [{}, { scan: true }]) {
      await node.command('FLUSHALL')
      assert.match((await bench.import(url, options)).warnings.join(), /moved to the year 4199: key "h"/)
      assert.deepEqual(await keysIn(node), { '0:h': { expiresAt: -1, value: [['a', '1', 2 ** 46 - 1]] } })
    }
  })
})

test('opcode 243 is key metadata in a file of Redis, and a slot import in one of Valkey', async () => {
  const importBytes = (header: string, hex: string): ReturnType<Workbench['import']> => {
    const body = Buffer.concat([
      Buffer.from(header),
      Buffer.from(`${hex}00016b0176ff`.replaceAll(' ', ''), 'hex'),
    ])
    return bench.import(bench.write('made.rdb', Buffer.concat([body, crc64(body)])))
  }
  const redis = await importBytes('REDIS0013', 'f4 05 01 00  f3 02 01020304 0207 00 05060708 05027879 00')
  assert.deepEqual([redis.written, redis.warnings], [1, ['Key metadata of modules is not imported: key "k"']])
  const valkey = await importBytes('VALKEY080', `f3 28${'61'.repeat(40)} 02 00 05 4100 4200`)
  assert.equal(valkey.written, 1)
  assert.match(valkey.warnings.join(), /still receiving hash slots.*: slots 0-5 and 1 more$/)
  assert.match(errorsOf(await importBytes('VALKEY080', '18')).join(), /unknown value type 24/)
  assert.match(errorsOf(await importBytes('REDIS0014', '16')).join(), /unknown value type 22/)
})
