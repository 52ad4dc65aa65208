/** Examples of the hash commands. engine/differential.hashes.process.test.ts compares them all with redis-server. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { limits } from '../../../protocol/limits.ts'
import { EngineClient } from '../../../testing/engine/engine-client.ts'
import { recordNotifications, type ScriptStep, script } from '../../../testing/engine/engine-script.ts'
import { asSent } from '../../../testing/engine/sent-reply.ts'

const LONG = 'x'.repeat(300)
const WRONG_TYPE = '-WRONGTYPE Operation against a key holding the wrong kind of value'

/** A reply of strings. */
function strings(type: '*' | '%', ...texts: string[]): string {
  const count = type === '%' ? texts.length / 2 : texts.length
  return [`${type}${count}`, ...texts.flatMap((text) => [`$${text.length}`, text])].join('\r\n')
}

describe('hashes', () => {
  test('fields are set, read and deleted; the last one takes the key along', () => {
    script([
      ['HSET h a 1 b 2 a 3', ':2'],
      ['HMSET h c 4', '+OK'],
      ['HGET h a', '$1\r\n3'],
      ['HGET h x', '$-1'],
      ['HGET none a', '$-1'],
      ['HMGET h c x a', '*3\r\n$1\r\n4\r\n$-1\r\n$1\r\n3'],
      ['HMGET none a b', '*2\r\n$-1\r\n$-1'],
      ['HGETALL h', strings('%', 'a', '3', 'b', '2', 'c', '4')],
      ['HKEYS h', strings('*', 'a', 'b', 'c')],
      ['HVALS h', strings('*', '3', '2', '4')],
      ['HSETNX h a 5', ':0'],
      ['HSETNX h d 5', ':1'],
      ['HEXISTS h d', ':1'],
      ['HEXISTS h e', ':0'],
      ['HSTRLEN h d', ':1'],
      ['HLEN h', ':4'],
      ['HDEL h a x b', ':2'],
      ['HDEL h c d', ':2'],
      ['EXISTS h', ':0'],
      ['HGETALL h', '%0'],
      ['HLEN h', ':0'],
    ])
  })

  test('numbers are added to, and keep the time at which their field expires', () => {
    script([
      ['HINCRBY h n 5', ':5'],
      ['HEXPIRE h 100 FIELDS 1 n', '*1\r\n:1'],
      ['HINCRBY h n -7', ':-2'],
      ['HINCRBYFLOAT h n 2.5', '$3\r\n0.5'],
      ['HTTL h FIELDS 1 n', '*1\r\n:100'],
      ['HINCRBY h n 1', '-ERR hash value is not an integer'],
      ['HSET h n 9223372036854775807', ':0'],
      ['HTTL h FIELDS 1 n', '*1\r\n:-1'],
      ['HINCRBY h n 1', '-ERR increment or decrement would overflow'],
    ])
  })

  test('every command refuses a key of another type', () => {
    const commands = [
      'HSET s a 1',
      'HSETNX s a 1',
      'HGET s a',
      'HMGET s a',
      'HGETALL s',
      'HDEL s a',
      'HEXISTS s a',
      'HLEN s',
      'HSTRLEN s a',
      'HINCRBY s a 1',
      'HINCRBYFLOAT s a 1',
      'HRANDFIELD s',
      'HSCAN s 0',
      'HEXPIRE s 1 FIELDS 1 a',
      'HTTL s FIELDS 1 a',
      'HPERSIST s FIELDS 1 a',
    ]
    const steps: ScriptStep[] = commands.map((command) => [command, WRONG_TYPE])
    const client = script([['SET s 1', '+OK'], ...steps])
    assert.equal(client.run('GET', 's'), '$1\r\n1\r\n')
  })

  test('R11: what finds nothing to change makes no revision', () => {
    const client = script([['HSET h a 1', ':1']])
    const { revision } = client.engine
    script(
      [
        ['HDEL h x', ':0'],
        ['HSETNX h a 2', ':0'],
        ['HPERSIST h FIELDS 1 a', '*1\r\n:-1'],
        ['HEXPIRE h 10 XX FIELDS 2 a x', '*2\r\n:0\r\n:-2'],
        ['HDEL none x', ':0'],
      ],
      client,
    )
    assert.equal(client.engine.revision, revision)
    client.run('HSET', 'h', 'a', '1')
    assert.equal(client.engine.revision, revision + 1)
  })

  test('C5: encodings are those that Redis tells, and never go back', () => {
    const encoding = 'OBJECT ENCODING h'
    const hasEncoding = (name: string): ScriptStep => [encoding, strings('*', name).slice(4)]
    script([
      ['HSET h a 1', ':1'],
      hasEncoding('listpack'),
      ['HEXPIRE h 10 FIELDS 1 a', '*1\r\n:1'],
      hasEncoding('listpackex'),
      [['HSET', 'h', 'b', 'x'.repeat(64)], ':1'],
      hasEncoding('listpackex'),
      [['HSET', 'h', 'b', 'x'.repeat(65)], ':0'],
      hasEncoding('hashtable'),
      ['HDEL h b', ':1'],
      hasEncoding('hashtable'),
    ])
  })

  test('long values have rows of their own, which go with their fields', () => {
    const client = script([
      [['HSET', 'h', 'a', LONG, 'b', '1'], ':2'],
      [['HSET', 'h', 'a', `${LONG}y`], ':0'],
      ['HGETALL h', strings('%', 'a', `${LONG}y`, 'b', '1')],
      ['HMGET h a b', strings('*', `${LONG}y`, '1')],
      ['HSTRLEN h a', ':301'],
    ])
    assert.equal(client.store.size, 2)
    client.run('HSET', 'h', 'a', 'short')
    assert.equal(client.store.size, 1)
    client.run('HSET', 'h', 'a', LONG)
    client.run('HDEL', 'h', 'a')
    assert.equal(client.store.size, 1)
  })

  test('R20: names end where keys do', () => {
    const client = script([[['HSET', 'h', 'x'.repeat(limits.keyBytes), '1'], ':1']])
    for (const words of [['HSET'], ['HSETNX'], ['HINCRBY']]) {
      const reply = client.run(...words, 'h', 'x'.repeat(limits.keyBytes + 1), '1')
      assert.match(reply, /^-ERR request is larger than the limit: name is 65537 bytes/)
    }
  })

  test('random fields are of the hash, different ones unless the count is negative', () => {
    const client = new EngineClient()
    const names = Array.from({ length: 500 }, (_, i) => `field ${i}`)
    client.run('HSET', 'h', ...names.flatMap((name) => [name, name]))
    const drawn = (...words: string[]): string[] => {
      const reply = asSent(client.run('HRANDFIELD', 'h', ...words), 2)
      return reply.split('\r\n').filter((line) => line.startsWith('field'))
    }
    assert.equal(drawn().length, 1)
    for (const count of [1, 5, 400, 600]) {
      const found = drawn(String(count))
      assert.equal(found.length, Math.min(count, 500))
      assert.equal(new Set(found).size, found.length)
      assert.ok(found.every((name) => names.includes(name)))
    }
    const many = drawn('-2000')
    assert.equal(many.length, 2_000)
    assert.ok(new Set(many).size < 500)
    const pairs = drawn('10', 'WITHVALUES')
    assert.equal(pairs.length, 20)
    assert.ok(pairs.every((name, i) => name === pairs[i - (i % 2)]))
    const inScript = (protocol: number) => {
      const call = "redis.call('HRANDFIELD', KEYS[1], 3, 'WITHVALUES')"
      return client.run(
        'EVAL',
        `redis.setresp(${protocol}) local found = ${call} return {#found, #found[1]}`,
        1,
        'h',
      )
    }
    assert.match(inScript(2), /^\*2\r\n:6\r\n:[789]\r\n$/)
    assert.equal(inScript(3), '*2\r\n:3\r\n:2\r\n')
    assert.match(client.run('HRANDFIELD', 'h', '-9999999'), /^-ERR request is larger than the limit/)
  })
})

describe('fields that expire', () => {
  test('C9: are invisible at once, with a tick, and counted until they are removed', () => {
    const client = script([
      ['HSET h a 1 b 2 c 3', ':3'],
      ['HPEXPIRE h 500 FIELDS 2 a b', '*2\r\n:1\r\n:1'],
      ['HPTTL h FIELDS 1 a', '*1\r\n:500'],
    ])
    client.nowMs += 500
    const get = client.command('HGET', 'h', 'a')
    assert.ok(get !== null)
    assert.equal(client.engine.executeRead(get, client.nowMs).kind, 'tick')
    script(
      [
        ['HGET h a', '$-1'],
        ['HMGET h a c', '*2\r\n$-1\r\n$1\r\n3'],
        ['HGETALL h', strings('%', 'c', '3')],
        ['HSCAN h 0 NOVALUES', `*2\r\n$1\r\n0\r\n${strings('*', 'c')}`],
        ['HRANDFIELD h 5', strings('*', 'c')],
        ['HTTL h FIELDS 1 a', '*1\r\n:-2'],
        ['HDEL h a', ':0'],
        ['HLEN h', ':3'],
        ['HSET h a 4', ':1'],
        ['HLEN h', ':3'],
      ],
      client,
    )
    assert.equal(client.expireFields(), 1)
    script([['HLEN h', ':2']], client)
    assert.equal(client.expireFields(), 0)
  })

  test('C9: the last one takes the key along, and is told of', () => {
    const client = new EngineClient()
    const notifications = recordNotifications(client, 'KEA')
    script(
      [
        ['HSET h a 1 b 2', ':2'],
        ['HPEXPIRE h 5 FIELDS 2 a b', '*2\r\n:1\r\n:1'],
      ],
      client,
    )
    client.nowMs += 5
    script(
      [
        ['HRANDFIELD h', '$-1'],
        ['HRANDFIELD h -3', '*0'],
        ['EXISTS h', ':1'],
      ],
      client,
    )
    assert.equal(client.expireFields(), 2)
    assert.equal(client.run('EXISTS', 'h'), ':0\r\n')
    assert.deepEqual(notifications, ['hset h', 'hexpire h', 'hexpired h', 'del h'])
    assert.equal(client.store.size, 0)
  })

  test('C9: a row that stands for no field goes alone', () => {
    const client = script([
      ['HSET h a 1 b 2', ':2'],
      ['HPEXPIRE h 5 FIELDS 1 a', '*1\r\n:1'],
    ])
    client.nowMs += 5
    const due = client.dueFields()
    script(
      [
        ['HSET h a 3', ':1'],
        ['HPEXPIRE h 9 FIELDS 1 a', '*1\r\n:1'],
      ],
      client,
    )
    client.nowMs += 1
    const { revision } = client.engine
    assert.equal(client.expireFields(due), 0)
    assert.equal(client.engine.revision, revision)
    assert.equal(client.run('HPTTL', 'h', 'FIELDS', '1', 'a'), '*1\r\n:8\r\n')
    client.run('DEL', 'h')
    assert.equal(client.expireFields(due), 0)
    client.run('HSET', 'h', 'a', '1')
    assert.equal(client.expireFields(due), 0)
    assert.equal(client.store.size, 1)
  })

  test('R12: times that clients name are those of their clocks', () => {
    const client = script([['HSET h a 1', ':1']])
    client.engine.beginEntry(client.nowMs)
    client.engine.setWallTime(client.nowMs, client.nowMs - 300_000)
    client.nowMs += 1_000
    script(
      [
        ['HPEXPIREAT h 800000 FIELDS 1 a', '*1\r\n:1'],
        ['HPEXPIRETIME h FIELDS 1 a', '*1\r\n:800000'],
        ['HEXPIRETIME h FIELDS 1 a', '*1\r\n:800'],
        ['HPTTL h FIELDS 1 a', '*1\r\n:99000'],
      ],
      client,
    )
  })
})

describe('HSETEX, HGETEX and HGETDEL', () => {
  test('treat an expired field as missing before it is removed', () => {
    const client = script([['HSETEX h PX 10 FIELDS 3 a 1 b 2 c 3', ':1']])
    client.nowMs += 10
    script(
      [
        ['HGETEX h PERSIST FIELDS 1 a', '*1\r\n$-1'],
        ['HGETDEL h FIELDS 1 a', '*1\r\n$-1'],
        ['HSETEX h FXX FIELDS 1 a 4', ':0'],
        ['HSETEX h FNX KEEPTTL FIELDS 1 b 5', ':1'],
        ['HSETEX h PX 20 FIELDS 1 c 6', ':1'],
        ['HPTTL h FIELDS 3 a b c', '*3\r\n:-2\r\n:-1\r\n:20'],
      ],
      client,
    )
  })

  test('R12: take absolute times from the wall clock', () => {
    const client = script([['HSET h a 1', ':1']])
    client.engine.beginEntry(client.nowMs)
    client.engine.setWallTime(client.nowMs, client.nowMs - 300_000)
    client.nowMs += 1_000
    script(
      [
        ['HSETEX h PXAT 800000 FIELDS 1 b 2', ':1'],
        ['HGETEX h EXAT 900 FIELDS 1 a', strings('*', '1')],
        ['HPTTL h FIELDS 2 a b', '*2\r\n:199000\r\n:99000'],
      ],
      client,
    )
  })

  test('change nothing when the reply or a name is too large', () => {
    const client = new EngineClient()
    const size = 2 ** 20
    const names = Array<string>(limits.multipleReplyBytes / size + 1).fill('a')
    client.run('HSET', 'h', 'a', 'x'.repeat(size))
    assert.match(client.run('HGETEX', 'h', 'EX', 5, 'FIELDS', names.length, ...names), /^-/)
    assert.match(
      client.run('HSETEX', 'h', 'EX', 5, 'FIELDS', 2, 'a', 1, 'n'.repeat(limits.keyBytes + 1), 2),
      /^-/,
    )
    script([['HTTL h FIELDS 1 a', '*1\r\n:-1']], client)
  })
})
