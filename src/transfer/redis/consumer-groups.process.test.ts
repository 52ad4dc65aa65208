/** Tests of consumer groups on their way between Kvorum and real servers: dumps, files, scans and --follow. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { describe } from 'node:test'
import type { Connection } from '../../client/connection.ts'
import { type Reply, replyText } from '../../client/reply.ts'
import { crc64 } from '../../lib/crc64.ts'
import { extendedTest as test } from '../../testing/extended.ts'
import { shareNode } from '../../testing/processes/shared-node.ts'
import { findRedisServer, skipWithout } from '../../testing/redis-server.ts'
import { withRedis } from '../../testing/redis-sources.ts'
import { bulkBytes, fieldsIn, itemsOf } from '../restore-missing/collection-copiers.ts'
import { errorsOf, follow, groupsOf, keysIn, Workbench } from '../testing/workbench.ts'

const SERVERS = {
  'Redis 7.0': findRedisServer('7.0'),
  'Redis 7.4': findRedisServer('7.4'),
  'Redis 8.8': findRedisServer('8.8'),
  'Valkey 9.1': findRedisServer('9.1', 'valkey'),
}
/** Pending entries that are deleted, that alternate between consumers, and whose times are not in order. */
const SMALL = `XGROUP CREATE s g $ MKSTREAM; XADD s 1 a 1; XADD s 2 a 2; XADD s 3 a 3; XADD s 4 a 4; XADD s 5 a 5
  XREADGROUP GROUP g ann COUNT 4 STREAMS s >; XCLAIM s g bob 0 2 IDLE 500000 RETRYCOUNT 70000; XACK s g 4; XDEL s 1
  XGROUP CREATECONSUMER s g eve; XGROUP CREATE s late 3; XGROUP CREATE empty g 0 MKSTREAM`
/** Two streams of several parts. One is large only because of its pending entries. */
const LARGE = `for _, key in ipairs(KEYS) do
  redis.call('XGROUP', 'CREATE', key, 'g', 0, 'MKSTREAM')
  for n = 1, 1200 do redis.call('XADD', key, n, 'n', n) end
  for n = 1, 11 do redis.call('XREADGROUP', 'GROUP', 'g', '\\255' .. n % 3, 'COUNT', 100, 'STREAMS', key, '>') end
  redis.call('XGROUP', 'CREATE', key, 'h', '$')
end
redis.call('XTRIM', KEYS[1], 'MAXLEN', 1100)
redis.call('XTRIM', KEYS[2], 'MAXLEN', 0)`

let node: Connection
let bench: Workbench
let files = 0

shareNode((connection, opened) => {
  node = connection
  bench = new Workbench(opened.folder, opened.node(0).options.redisPort)
})

function run(server: Connection, text: string): Promise<Reply[]> {
  const lines = text.split(/[;\n]/).map((line) => line.trim().split(' '))
  return Promise.all(lines.map(([name = '', ...args]) => server.command(name, ...args)))
}

async function fill(server: Connection): Promise<void> {
  await run(server, SMALL)
  await server.command('EVAL', LARGE, 2, 'large', 'trimmed')
}

/** The delivery times and the consumers' seen times of the first group of a stream. */
async function timesIn(server: Connection, key: string): Promise<number[]> {
  const info = fieldsIn(await server.command('XINFO', 'STREAM', key, 'FULL', 'COUNT', 0))
  const group = fieldsIn(itemsOf(info.get('groups'))[0] as Reply)
  return [
    ...itemsOf(group.get('pending')).map((entry) => itemsOf(entry)[2]),
    ...itemsOf(group.get('consumers')).map((consumer) => fieldsIn(consumer).get('seen-time')),
  ].map((time) => Number(replyText(time as Reply)))
}

const OLD_STREAM = 15

/** Replaces the counters and the footer of a small stream's dump by a group at each of the ids 0 to 5. */
function oldStream(dump: Buffer): Buffer {
  const groups = [0, 1, 2, 3, 4, 5].map((id) => Buffer.of(1, 0x61 + id, id, 0, 0, 0))
  return Buffer.concat([dump.subarray(1, -16), Buffer.of(groups.length), ...groups])
}

function sealed(...parts: Buffer[]): Buffer {
  return Buffer.concat([...parts, crc64(Buffer.concat(parts))])
}

function withServer(
  path: string | null,
  use: (redis: Connection, url: string, file: string) => Promise<void>,
  name = `${files++}.rdb`,
): Promise<void> {
  const flags = ['--dbfilename', name, '--sanitize-dump-payload', 'yes']
  return withRedis(path, bench.folder, flags, (redis, url) => use(redis, url, bench.path(name)))
}

for (const [server, path] of Object.entries(SERVERS)) {
  describe(server, { skip: skipWithout(path) }, () => {
    const is70 = server === 'Redis 7.0'

    test('exchanges dumps', () =>
      withServer(path, async (redis) => {
        await run(redis, SMALL)
        const [wanted, times] = [await keysIn(redis), await timesIn(redis, 's')]
        for (const key of ['s', 'empty']) {
          await node.command('RESTORE', key, 0, bulkBytes(await redis.command('DUMP', key)))
          const back = redis.command('RESTORE', key, 0, bulkBytes(await node.command('DUMP', key)), 'REPLACE')
          await (is70 && key === 's' ? assert.rejects(back, /payload version/) : back)
        }
        for (const one of [node, redis]) {
          assert.deepEqual([await keysIn(one), await timesIn(one, 's')], [wanted, times])
        }
      }))

    test('is imported from its file and by a scan, and loads an export', () =>
      withServer(path, async (redis, url, file) => {
        await fill(redis)
        await redis.command('SAVE')
        const [wanted, times] = [await keysIn(redis), await timesIn(redis, 's')]
        assert.deepEqual(errorsOf(await bench.import(url, { scan: true })), [])
        assert.deepEqual(await keysIn(node), wanted)
        assert.ok((await timesIn(node, 's')).every((ms, at) => Math.abs(ms - (times[at] as number)) < 60_000))
        const summary = await bench.import(file)
        assert.deepEqual([errorsOf(summary), summary.warnings, await keysIn(node)], [[], [], wanted])
        assert.deepEqual(await timesIn(node, 'trimmed'), await timesIn(redis, 'trimmed'))
        const name = `${files++}.rdb`
        assert.match((await bench.export(name)).warnings.join(), /only Redis 7.2 or later/)
        if (!is70)
          await withServer(path, async (other) => assert.deepEqual(await keysIn(other), wanted), name)
      }))

    test('computes the same counters for the groups of Redis 5 and 6', () =>
      withServer(path, async (redis) => {
        await run(node, 'XADD full 1 a 1; XADD full 2 a 2; XADD full 3 a 3; XADD full 4 a 4; XDEL full 1')
        await run(node, 'XADD empty MAXLEN 0 4 a 4')
        for (const key of ['full', 'empty']) {
          const body = oldStream(bulkBytes(await node.command('DUMP', key)))
          const dump = sealed(Buffer.of(OLD_STREAM), body, Buffer.of(9, 0))
          for (const one of [node, redis]) await one.command('RESTORE', 's', 0, dump, 'REPLACE')
          const wanted = await groupsOf(redis, Buffer.from('s'))
          assert.deepEqual(await groupsOf(node, Buffer.from('s')), wanted)
          const head = [Buffer.from('REDIS0009'), Buffer.of(OLD_STREAM, 1), Buffer.from('t')]
          await writeFile(bench.path('old.rdb'), sealed(...head, body, Buffer.of(0xff)))
          assert.deepEqual(errorsOf(await bench.import(bench.path('old.rdb'))), [])
          assert.deepEqual(await groupsOf(node, Buffer.from('t')), wanted)
        }
      }))

    test('is followed', () =>
      withServer(path, async (redis, url) => {
        const following = await follow(url, bench.target)
        await run(redis, `MULTI; ${SMALL}; EXEC`)
        await run(
          redis,
          `XAUTOCLAIM s g joe 0 0 COUNT 2; XGROUP DELCONSUMER s g ann; XREADGROUP GROUP late amy NOACK STREAMS s >
          XGROUP SETID s g 4 ENTRIESREAD 4; XGROUP DESTROY empty g; XSETID s 9 ENTRIESADDED 20; COPY s t`,
        )
        const summary = await following.stop()
        assert.deepEqual([errorsOf(summary), summary.warnings], [[], []])
        assert.deepEqual(await keysIn(node), await keysIn(redis))
      }))
  })
}

test(
  'entries that XNACK has released can be claimed at once',
  { skip: skipWithout(SERVERS['Redis 8.8']) },
  () =>
    withServer(SERVERS['Redis 8.8'], async (redis, url) => {
      const check = async (): Promise<void> => {
        assert.deepEqual(await keysIn(node), await keysIn(redis))
        const [, claimed] = itemsOf(await node.command('XAUTOCLAIM', 's', 'g', 'joe', 1e9, 0, 'JUSTID'))
        assert.deepEqual(itemsOf(claimed).map(replyText), ['3-0', '5-0'])
      }
      const following = await follow(url, bench.target)
      await run(redis, `${SMALL}; XNACK s g FAIL IDS 1 3; XNACK s g FATAL RETRYCOUNT 7 IDS 1 5 FORCE`)
      assert.deepEqual(errorsOf(await following.stop()), [])
      await check()
      for (const options of [{}, { scan: true }]) {
        assert.deepEqual(errorsOf(await bench.import(url, options)), [])
        await check()
      }
      await node.command('RESTORE', 's', 0, bulkBytes(await redis.command('DUMP', 's')), 'REPLACE')
      await check()
    }),
)

test('JSON Lines keep groups', async () => {
  await fill(node)
  const [wanted, times] = [await keysIn(node), await timesIn(node, 's')]
  await bench.export('groups.jsonl')
  await node.command('FLUSHALL')
  assert.deepEqual(errorsOf(await bench.import(bench.path('groups.jsonl'))), [])
  assert.deepEqual([await keysIn(node), await timesIn(node, 's')], [wanted, times])
})

test('invalid groups in JSON Lines are named with their line', async () => {
  const ann = '"name":"g","last_id":"0-0","consumers":[{"name":"ann","seen_at":1}]'
  const lines = [
    '"g"',
    '[{"name":"g"}]',
    '[{"name":"g","last_id":"0-0","entries_read":-1}]',
    '[{"name":"g","last_id":"0-0","consumers":[{"name":"ann","seen_at":"today"}]}]',
    `[{${ann},"pending":[["1-0","bob",1,1]]}]`,
    `[{${ann},"pending":[["2-0","ann",1,1],["1-0","ann",1,1]]}]`,
    `[{${ann},"pending":[["1-0","ann",1,1]]}]`,
  ].map((groups) => `{"key":"k","type":"stream","value":[],"groups":${groups}}\n`)
  const summary = await bench.import(bench.write('bad.jsonl', lines.join('')), { maxErrors: 9 })
  assert.deepEqual(
    errorsOf(summary).map((text) => text.replace(/: .* is not a valid/, '')),
    ['1 list of groups', '2 group', '3 group', '4 consumer', '5 pending entry', '6 pending entry'],
  )
  assert.equal(summary.written, 1)
})
