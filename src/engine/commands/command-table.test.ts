/** Tests of the command table: permanent codes, Redis' specifications, early validation and rejection of growth. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { toByteString } from '../../lib/bytes.ts'
import { checkCommand } from '../../protocol/check-command.ts'
import { commandKeys } from '../../protocol/command-keys.ts'
import { shapeOf } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { EngineClient } from '../../testing/engine/engine-client.ts'
import { KvEngine } from '../engine.ts'
import { FIRST_LEVEL } from '../history/versions.ts'
import { ENGINE_LEVEL } from '../level.ts'
import {
  commandRow,
  commandTable,
  findCommandRow,
  INTERNAL_CODE_MAX,
  internalCommands,
} from './command-table.ts'

/**
 * By cluster version. A released version is closed: its binaries know these commands and exit if they find any other in
 * their log. A new command belongs to the newest version, and its code is added here before the release.
 */
const CODES: Readonly<Record<number, Readonly<Record<string, number>>>> = {
  1: {
    del: 100,
    delete: 101,
    exists: 102,
    expire: 103,
    pexpire: 104,
    ttl: 105,
    pttl: 106,
    persist: 107,
    type: 108,
    unlink: 109,
    touch: 110,
    expireat: 111,
    pexpireat: 112,
    expiretime: 113,
    pexpiretime: 114,
    rename: 115,
    renamenx: 116,
    copy: 117,
    move: 118,
    'object|encoding': 119,
    'object|refcount': 120,
    'object|idletime': 121,
    'object|freq': 122,
    'object|help': 123,
    'memory|usage': 125,
    dump: 126,
    restore: 127,
    get: 200,
    set: 201,
    incr: 202,
    incrby: 203,
    decr: 204,
    decrby: 205,
    mget: 206,
    mset: 207,
    setnx: 208,
    setex: 209,
    psetex: 210,
    getset: 211,
    getdel: 212,
    getex: 213,
    msetnx: 214,
    append: 215,
    strlen: 216,
    getrange: 217,
    substr: 218,
    setrange: 219,
    incrbyfloat: 220,
    lcs: 221,
    setbit: 300,
    getbit: 301,
    bitcount: 302,
    bitpos: 303,
    bitop: 304,
    bitfield: 305,
    bitfield_ro: 306,
    dbsize: 950,
    flushall: 951,
    flushdb: 952,
    swapdb: 953,
    publish: 980,
    spublish: 981,
    'internal|noop': 1,
    'internal|applyrecord': 94,
    'internal|expire': 2,
    'internal|exec': 3,
    'internal|execread': 4,
    'internal|watch': 5,
    'internal|growth': 6,
    'internal|kv': 10,
    'internal|kvput': 11,
    'internal|kvread': 12,
    'internal|once': 13,
    'internal|oncerefused': 14,
    'internal|kvrefused': 15,
    'internal|kvget': 17,
    'internal|setting': 20,
  },
  2: {
    eval: 1000,
    evalsha: 1001,
    eval_ro: 1002,
    evalsha_ro: 1003,
    'script|load': 1010,
    'script|exists': 1011,
    'script|flush': 1012,
    'script|kill': 1013,
    'script|debug': 1014,
    'script|help': 1015,
  },
  4: {
    'internal|receivers': 21,
  },
  5: {
    keys: 128,
    scan: 129,
    randomkey: 130,
    hset: 400,
    hget: 401,
    hmget: 402,
    hmset: 403,
    hgetall: 404,
    hdel: 405,
    hexists: 406,
    hlen: 407,
    hstrlen: 408,
    hkeys: 409,
    hvals: 410,
    hsetnx: 411,
    hincrby: 412,
    hincrbyfloat: 413,
    hrandfield: 414,
    hscan: 415,
    hexpire: 416,
    hpexpire: 417,
    hexpireat: 418,
    hpexpireat: 419,
    httl: 420,
    hpttl: 421,
    hexpiretime: 422,
    hpexpiretime: 423,
    hpersist: 424,
    sadd: 600,
    srem: 601,
    scard: 602,
    sismember: 603,
    smismember: 604,
    smembers: 605,
    spop: 606,
    srandmember: 607,
    smove: 608,
    sinter: 609,
    sinterstore: 610,
    sintercard: 611,
    sunion: 612,
    sunionstore: 613,
    sdiff: 614,
    sdiffstore: 615,
    sscan: 616,
    'internal|removerows': 22,
    'internal|expirefields': 23,
    'internal|settings': 24,
  },
  6: {
    'internal|changerows': 30,
    'internal|deleterows': 31,
    'internal|schema': 32,
    'internal|reserveids': 33,
    'internal|fillindexes': 34,
    'internal|forgetrows': 35,
    'internal|storage': 36,
    'internal|flush': 37,
    'internal|job': 38,
    'internal|readrows': 39,
  },
  7: {
    'internal|killlive': 46,
    'internal|sweep': 47,
    'internal|changedsince': 48,
    'internal|account': 40,
    'internal|login': 43,
    'internal|tokenkeys': 44,
    'internal|audit': 45,
    'internal|erase': 49,
  },
  8: {
    sort: 131,
    sort_ro: 132,
    lpush: 500,
    rpush: 501,
    lpushx: 502,
    rpushx: 503,
    lpop: 504,
    rpop: 505,
    llen: 506,
    lrange: 507,
    lindex: 508,
    lset: 509,
    linsert: 510,
    lrem: 511,
    ltrim: 512,
    lpos: 513,
    lmove: 514,
    rpoplpush: 515,
    lmpop: 516,
    geoadd: 900,
    geopos: 901,
    geodist: 902,
    geohash: 903,
    geosearch: 904,
    geosearchstore: 905,
    georadius: 906,
    georadius_ro: 907,
    georadiusbymember: 908,
    georadiusbymember_ro: 909,
    zadd: 700,
    zincrby: 701,
    zrem: 702,
    zremrangebyrank: 703,
    zremrangebyscore: 704,
    zremrangebylex: 705,
    zcard: 706,
    zscore: 707,
    zmscore: 708,
    zrank: 709,
    zrevrank: 710,
    zcount: 711,
    zlexcount: 712,
    zrange: 713,
    zrangestore: 714,
    zrevrange: 715,
    zrangebyscore: 716,
    zrevrangebyscore: 717,
    zrangebylex: 718,
    zrevrangebylex: 719,
    zpopmin: 720,
    zpopmax: 721,
    zmpop: 722,
    zrandmember: 723,
    zscan: 724,
    zunion: 725,
    zinter: 726,
    zdiff: 727,
    zunionstore: 728,
    zinterstore: 729,
    zdiffstore: 730,
    zintercard: 731,
    xadd: 800,
    xtrim: 801,
    xdel: 802,
    xlen: 803,
    xrange: 804,
    xrevrange: 805,
    xread: 806,
    xsetid: 807,
    'xinfo|stream': 808,
    'xinfo|help': 809,
    blpop: 540,
    brpop: 541,
    blmove: 542,
    brpoplpush: 543,
    blmpop: 544,
    bzpopmin: 740,
    bzpopmax: 741,
    bzmpop: 742,
    'internal|look': 50,
    'internal|putback': 51,
    'internal|streamstarts': 52,
  },
  9: {
    'internal|kvleased': 53,
    'internal|grantlease': 54,
    'internal|renewlease': 55,
    'internal|revokelease': 56,
    'internal|readlease': 57,
    'internal|endleases': 58,
  },
  10: { 'internal|remember': 16 },
  11: { 'internal|joinlock': 59 },
  12: { 'internal|draw': 60 },
  13: {
    'internal|lock': 62,
    'internal|release': 63,
    'internal|endholders': 64,
    'internal|commit': 61,
    'internal|held': 65,
    'internal|endbackfill': 66,
    'internal|reserveschemaids': 67,
    'internal|buildindex': 68,
  },
  14: { 'internal|stage': 70, hsetex: 425, hgetex: 426, hgetdel: 427 },
  15: {
    'xgroup|create': 810,
    'xgroup|setid': 811,
    'xgroup|destroy': 812,
    'xgroup|createconsumer': 813,
    'xgroup|delconsumer': 814,
    'xgroup|help': 815,
    xreadgroup: 816,
    xack: 817,
    xpending: 818,
    xclaim: 819,
    xautoclaim: 820,
    xrestoregroups: 829,
    'xinfo|groups': 821,
    'xinfo|consumers': 822,
    'internal|purgeconsumer': 25,
    'internal|lookatgroups': 26,
    fcall: 1020,
    fcall_ro: 1021,
    'function|load': 1022,
    'function|delete': 1023,
    'function|flush': 1024,
    'function|restore': 1025,
    'function|dump': 1026,
    'function|list': 1027,
    'function|stats': 1028,
    'function|kill': 1029,
    'function|help': 1030,
    pfadd: 350,
    pfcount: 351,
    pfmerge: 352,
    pfdebug: 353,
  },
  16: {
    'internal|trimtopic': 71,
    'internal|fetchmessages': 76,
    'internal|pollgroup': 77,
    'internal|claimmessages': 78,
    'internal|changegroup': 79,
    'internal|storechunk': 80,
    'internal|renewfiles': 81,
    'internal|discardfiles': 82,
    'internal|removefiles': 83,
    'internal|sweeplinks': 84,
    'internal|task': 88,
    'internal|export': 91,
    'internal|export-done': 92,
    'internal|export-expire': 93,
    'internal|compact': 89,
  },
  17: {
    'internal|announce': 99,
    'internal|setplacement': 72,
    'internal|task-result': 85,
    'internal|emptyrecord': 90,
    'internal|deleterecords': 95,
    'internal|reportshard': 96,
    'internal|deliver': 97,
    'internal|trimoutbox': 98,
  },
  18: {
    digest: 222,
    delex: 223,
    delifeq: 224,
    msetex: 225,
    xdelex: 823,
    xackdel: 824,
    'internal|stagelayer': 86,
    'internal|mergelayer': 87,
    'internal|storeentries': 74,
    'internal|evict': 19,
    'internal|fillhidden': 75,
    'internal|replication': 18,
  },
}

const rowOf = (name: string) => must(commandTable.get(name), name)

test('R7: codes are part of the log format, and a level that was released gets no more: these are for ever', () => {
  const rows = [...commandTable.values(), ...Object.values(internalCommands)]
  for (let level = FIRST_LEVEL; level <= ENGINE_LEVEL; level++) {
    const codes = rows.filter((row) => row.level === level).map((row) => [row.name, row.code])
    assert.deepEqual(Object.fromEntries(codes), CODES[level] ?? {}, `engine level ${level}`)
  }
  for (const row of rows) assert.equal(commandRow(row.code), findCommandRow(row.code))
})

test('R7: a code that this program does not know is an assertion, not a reply', () => {
  assert.equal(findCommandRow(60_000), null)
  assert.throws(() => commandRow(60_000), /60000/)
  assert.throws(() => commandRow(199), /199/)
})

test('a logical database that does not exist is an assertion', () => {
  const client = new EngineClient()
  client.database = 16
  assert.throws(() => client.run('GET', 'a'), /logical database/)
})

test('no name that a client can send leads to an internal command', () => {
  for (const [name, row] of commandTable) {
    assert.equal(name, row.name)
    assert.match(name, /^[a-z_]+(\|[a-z]+)?$/)
    assert(!name.startsWith('internal|'))
    assert(row.code > INTERNAL_CODE_MAX)
    // As in Redis, flags do not say what a script may do.
    if (row.group === 'scripting') continue
    assert.equal(row.kind, row.flags.some((flag) => flag === 'write' || flag === 'pubsub') ? 'write' : 'read')
  }
})

test('keys of a script are as many as it says', () => {
  const keys = (...words: string[]) => {
    const { spec, args } = must(new EngineClient().command(...words), 'command')
    return commandKeys(spec, args).map(String)
  }
  assert.deepEqual(keys('EVAL', 'return 1', '2', 'a', 'b', 'c'), ['a', 'b'])
  assert.deepEqual(keys('EVALSHA_RO', 'sha', '0', 'a'), [])
  for (const count of ['-1', '3', 'x', '99999999999999999999']) {
    assert.deepEqual(keys('EVAL', 'return 1', count, 'a', 'b'), [], count)
  }
})

test('a command may have keys in places and others that it counts', () => {
  const name = 'unite'
  const spec = { ...rowOf('get'), name, ...shapeOf(name, 'destination:key numkeys:integer key:key...') }
  const args = ['into', '2', 'a', 'b', 'c'].map((arg) => Buffer.from(arg))
  assert.deepEqual(commandKeys(spec, args).map(String), ['into', 'a', 'b'])
})

test('keys of a command are found by their positions', () => {
  const keys = (...words: string[]) => {
    const { spec, args } = must(new EngineClient().command(...words), 'command')
    return commandKeys(spec, args).map(String)
  }
  assert.deepEqual(keys('GET', 'a'), ['a'])
  assert.deepEqual(keys('SET', 'a', 'b', 'EX', '1'), ['a'])
  assert.deepEqual(keys('DEL', 'a', 'b', 'c'), ['a', 'b', 'c'])
  assert.deepEqual(keys('MSET', 'a', '1', 'b', '2'), ['a', 'b'])
  assert.deepEqual(keys('DBSIZE'), [])
  assert.deepEqual(keys('OBJECT', 'ENCODING', 'a'), ['a'])
  assert.deepEqual(keys('BITOP', 'AND', 'a', 'b', 'c'), ['a', 'b', 'c'])
  assert.deepEqual(keys('COPY', 'a', 'b', 'REPLACE'), ['a', 'b'])
})

describe('checkCommand()', () => {
  const check = (...words: (string | Buffer)[]) => {
    const reply = checkCommand(must(new EngineClient().command(...words), 'command'))
    return reply === null ? null : toByteString(reply)
  }

  test('passes what may be executed', () => {
    assert.equal(check('GET', 'a'), null)
    assert.equal(check('SET', Buffer.alloc(limits.keyBytes), Buffer.alloc(limits.valueBytes)), null)
    assert.equal(check('MSET', 'a', Buffer.alloc(limits.keyBytes + 1)), null)
  })

  test('refuses a wrong number of arguments by the name of the command', () => {
    assert.equal(check('GET'), "-ERR wrong number of arguments for 'get' command\r\n")
    assert.equal(check('SET', 'a'), "-ERR wrong number of arguments for 'set' command\r\n")
  })

  test('counts both words of a subcommand', () => {
    const spec = { ...rowOf('get'), name: 'config|get', arity: -3 }
    assert.equal(checkCommand({ spec, database: 0, args: [Buffer.from('x')] }), null)
    const refused = "-ERR wrong number of arguments for 'config|get' command\r\n"
    assert.equal(checkCommand({ spec, database: 0, args: [] })?.toString(), refused)
  })

  test('R20: refuses keys, values and requests beyond the limits', () => {
    const longKey = Buffer.alloc(limits.keyBytes + 1)
    const value = Buffer.alloc(limits.valueBytes)
    assert.match(check('GET', longKey) ?? '', /^-ERR request is larger than the limit: key is 65537 bytes/)
    assert.match(check('MSET', 'a', '1', longKey, '1') ?? '', /key is 65537 bytes/)
    assert.match(check('SET', 'a', Buffer.alloc(limits.valueBytes + 1)) ?? '', /argument is 16777217 bytes/)
    assert.match(
      check('MSET', 'a', value, 'b', value, 'c', value, 'd', value) ?? '',
      /request is 67108868 bytes/,
    )
    const many = new Array(limits.requestArguments + 1).fill(Buffer.alloc(0))
    const spec = rowOf('del')
    assert.match(String(checkCommand({ spec, database: 0, args: many })), /1048577 arguments/)
  })
})

describe('R6: while growth is refused', () => {
  const DISK_FULL = /^-OOM a majority of the disks/

  function full(): EngineClient {
    const client = new EngineClient()
    client.run('MSET', 'a', '1', 'b', '2')
    client.write({ database: 0, ...client.engine.growthCommand(true) })
    return client
  }

  test('R6: commands that grow data answer DISK_FULL and change nothing', () => {
    const client = full()
    const { revision } = client.engine
    for (const words of [
      ['SET', 'a', '2'],
      ['INCR', 'a'],
      ['MSET', 'a', '2'],
      ['SET', 'a'],
    ]) {
      assert.match(
        client.run(...words),
        words.length === 2 && words[0] === 'SET' ? /wrong number/ : DISK_FULL,
      )
    }
    assert.equal(client.engine.revision, revision)
    assert.equal(client.engine.growthRefused, true)
  })

  test('R6: reads, deletes and expiries go on', () => {
    const client = full()
    assert.equal(client.run('GET', 'a'), '$1\r\n1\r\n')
    assert.equal(client.run('EXPIRE', 'a', '1'), ':1\r\n')
    assert.equal(client.run('DEL', 'b'), ':1\r\n')
    client.nowMs += 1000
    assert.equal(client.expireDue(), 1)
    assert.equal(client.run('FLUSHALL'), '+OK\r\n')
  })

  test('R6: a transaction that grows is refused as a whole', () => {
    const client = full()
    assert.match(
      client.transaction([
        ['DEL', 'a'],
        ['SET', 'b', '1'],
      ]),
      DISK_FULL,
    )
    assert.equal(client.run('EXISTS', 'a'), ':1\r\n')
    assert.equal(
      client.transaction([
        ['DEL', 'a'],
        ['GET', 'b'],
      ]),
      '*2\r\n:1\r\n$1\r\n2\r\n',
    )
  })

  test('R6: it is saved with the state and ends by another command', () => {
    const client = full()
    const loaded = new KvEngine(client.store)
    loaded.load(client.engine.save())
    assert.equal(loaded.growthRefused, true)
    client.write({ database: 0, ...client.engine.growthCommand(false) })
    assert.equal(client.run('SET', 'a', '2'), '+OK\r\n')
  })
})

test('R20: one entry writes a bounded amount; what is refused has no effect and works in the next entry', () => {
  const client = new EngineClient()
  const { spec, args } = must(client.command('SETRANGE', 'a', limits.valueBytes - 1, 'x'), 'command')
  const write = (sequence: number): string =>
    toByteString(client.engine.executeWrite({ code: spec.code, database: 0, args }, 1, sequence))
  client.engine.beginEntry(1)
  const whole = Math.ceil(limits.entryWriteBytes / limits.valueBytes)
  for (let i = 0; i < whole; i++) assert.equal(write(i), `:${limits.valueBytes}\r\n`)
  const { revision } = client.engine
  assert.match(write(whole), /^-TRYAGAIN .*too much would be written at once/)
  assert.equal(client.engine.revision, revision)
  const expire = must(client.command('EXPIRE', 'a', 100), 'command')
  const copies = { code: expire.spec.code, database: 0, args: expire.args }
  const refused = toByteString(client.engine.executeWrite(copies, 1, whole + 1))
  assert.match(refused, /too much would be written at once/, 'a record is written anew for its expiry too')
  client.engine.beginEntry(2)
  assert.equal(write(whole + 2), `:${limits.valueBytes}\r\n`)
})
