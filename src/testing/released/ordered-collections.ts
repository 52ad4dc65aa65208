/**
 * Ordered collection fixtures: sorted sets, lists and streams in each stored encoding (docs/internals/collections.md),
 * for the data directories and backups from cluster version 8 on.
 */
import assert from 'node:assert/strict'
import type { Connection } from '../../client/connection.ts'
import { type Reply, replyText } from '../../client/reply.ts'
import { CONSUMER_GROUPS_LEVEL } from '../../engine/history/versions.ts'
import type { NodeEndpoint } from '../processes/node-process.ts'
import { changeGroupCommands, consumerGroupCommands } from './consumer-groups.ts'
import { FAR_MS } from './contents.ts'

export type CommandWords = readonly [string, ...(string | number)[]]

/** A separate database, because each part of contents.ts flushes or swaps the databases of the previous part. */
const DATABASE = 3
/** Too long to be stored inline in an entry of any type. */
const LONG = 'long '.repeat(60)

const times = <T>(count: number, make: (i: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => make(i))

/** `part` is the key prefix. All of these commands succeed. */
export function orderedCollectionCommands(part: string): CommandWords[] {
  const key = (name: string): string => `${part}:${name}`
  const expiring = ['zset:small', 'zset:rows', 'list:ends', 'list:tree', 'stream:ends', 'stream:tree']
  return [
    ...sortedSets(key),
    ...lists(key),
    ...streams(key),
    // Some keys of the older types must also survive the later parts.
    ['SADD', key('set:rows'), ...times(20, (i) => `${LONG}${i}`)],
    ['HSET', key('hash:rows'), 'long', LONG, ...times(20, (i) => [`${LONG}${i}`, i]).flat()],
    ['HPEXPIREAT', key('hash:rows'), FAR_MS, 'FIELDS', 1, 'long'],
    ...expiring.map((name, i): CommandWords => ['PEXPIREAT', key(name), FAR_MS + i]),
    // It has more rows than are deleted along with their record.
    ['COPY', key('zset:deep'), key('gone')],
    ['DEL', key('gone')],
  ]
}

function sortedSets(key: (name: string) => string): CommandWords[] {
  return [
    ['ZADD', key('zset:small'), '-inf', 'a', -1.5, 'b', 0, '', 0.1, 'c', 0.1, 'd', 1e300, 7, '+inf', 'e'],
    // Stored in its record, but reported to clients as a skiplist.
    ['ZADD', key('zset:long'), 1, LONG, 2, 'short'],
    [
      'ZADD',
      key('zset:rows'),
      ...times(150, (i) => [((i * 37) % 150) / 4 - 9, `member ${i} of a tree`]).flat(),
    ],
    // Equal scores and a long common prefix produce long separators, and so several levels of inner nodes.
    ['ZADD', key('zset:deep'), ...times(40, (i) => [1, `${LONG.slice(0, 120)}${i}`]).flat()],
    ['GEOADD', key('zset:places'), 13.361389, 38.115556, 'Palermo', -70.66, -33.45, 'Santiago'],
    ['ZUNIONSTORE', key('zset:union'), 2, key('zset:small'), key('zset:long'), 'WEIGHTS', 2, 0.5],
  ]
}

function lists(key: (name: string) => string): CommandWords[] {
  return [
    ['RPUSH', key('list:ends'), 3, -70_000, 1.5, 10],
    ['RPUSH', key('list:long'), 'short', LONG, ''],
    ['RPUSH', key('list:tree'), ...times(150, (i) => (i % 50 === 25 ? LONG : `element ${i}`))],
    ['LPUSH', key('list:tree'), 'second', 'first'],
    ['RPUSH', key('list:quick'), 'short', LONG.repeat(28)],
    ['SORT', key('list:ends'), 'DESC', 'STORE', key('list:sorted')],
  ]
}

function streams(key: (name: string) => string): CommandWords[] {
  return [
    ['XADD', key('stream:ends'), '1-1', 'a', 1, 'b', ''],
    ['XADD', key('stream:ends'), '*', 'long', LONG],
    ...times(
      70,
      (i): CommandWords => ['XADD', key('stream:tree'), `${1 + (i >> 1)}-*`, 'n', i % 32 === 9 ? LONG : i],
    ),
    ['XDEL', key('stream:tree'), '10-1'],
    ['XADD', key('stream:empty'), 'MAXLEN', 0, '5-5', 'a', 1],
    ['XSETID', key('stream:empty'), '18446744073709551615-7', 'ENTRIESADDED', 9, 'MAXDELETEDID', '6-0'],
  ]
}

/** Modifies the keys of orderedCollectionCommands(), at the ends and in the middle. */
export function changeCommands(part: string): CommandWords[] {
  const key = (name: string): string => `${part}:${name}`
  return [
    ['ZINCRBY', key('zset:rows'), 11.125, 'member 70 of a tree'],
    ['ZREMRANGEBYRANK', key('zset:rows'), 40, 49],
    ['BZPOPMIN', key('zset:rows'), 1],
    ['LINSERT', key('list:tree'), 'BEFORE', 'element 70', 'inside'],
    ['LSET', key('list:tree'), 27, 'long no more'],
    ['BLMOVE', key('list:tree'), key('list:moved'), 'RIGHT', 'LEFT', 1],
    ['XDEL', key('stream:tree'), '12-0'],
    ['XADD', key('stream:tree'), 'MINID', 3, '*', 'n', 'last'],
    ['EVAL', "return redis.call('zadd', KEYS[1], 2050906997750.53125, 'digits')", 1, key('zset:script')],
  ]
}

/** `earlier` is a part that is already in SSTables or in a backup, and whose rows the log should change. */
export async function fillOrderedCollections(
  node: NodeEndpoint,
  level: number,
  part: string,
  earlier?: string,
): Promise<void> {
  const connection = await node.connect()
  await connection.command('SELECT', DATABASE)
  const commands = [
    ...orderedCollectionCommands(part),
    ...(earlier === undefined ? [] : changeCommands(earlier)),
  ]
  if (level >= CONSUMER_GROUPS_LEVEL) {
    commands.push(
      ...consumerGroupCommands(part),
      ...(earlier === undefined ? [] : changeGroupCommands(earlier)),
    )
  }
  for (const words of commands) await connection.command(...words)
  for (const name of ['zset:small', 'list:long', 'stream:ends']) {
    const dump = await connection.command('DUMP', `${part}:${name}`)
    assert.ok(dump.kind === 'bulk')
    await connection.command('RESTORE', `${part}:${name}:restored`, 0, dump.bytes)
  }
  const setting = earlier === undefined ? 'stream-node-max-entries' : 'stream-node-max-bytes'
  await connection.command('CONFIG', 'SET', setting, 77)
  connection.close()
}

/** Returns the contents, by key. */
export async function orderedCollectionsOf(node: NodeEndpoint): Promise<Readonly<Record<string, unknown>>> {
  const connection = await node.connect()
  await connection.command('SELECT', DATABASE)
  const seen: Record<string, unknown> = {}
  for (const name of ['stream-node-max-entries', 'stream-node-max-bytes'])
    seen[name] = toJson(await connection.command('CONFIG', 'GET', name))
  for (const key of toJson(await connection.command('KEYS', '*')) as string[])
    seen[key] = await factsOf(connection, key)
  connection.close()
  return seen
}

/** A range only walks the leaves. The other queries exercise the buckets, counts and separators. */
async function factsOf(connection: Connection, key: string): Promise<unknown[]> {
  const ask = async (...words: CommandWords): Promise<unknown> => toJson(await connection.command(...words))
  const type = await ask('TYPE', key)
  const facts = [type, await ask('OBJECT', 'ENCODING', key), await ask('PEXPIRETIME', key)]
  switch (type) {
    case 'zset': {
      const members = (await ask('ZRANGE', key, 0, -1)) as string[]
      const ranks = await Promise.all(members.map((member) => ask('ZRANK', key, member)))
      return [...facts, await ask('ZRANGE', key, 0, -1, 'WITHSCORES'), ranks]
    }
    case 'list': {
      const middle = Number(await ask('LLEN', key)) >> 1
      return [...facts, await ask('LRANGE', key, 0, -1), await ask('LINDEX', key, middle)]
    }
    case 'stream': {
      const found = await ask('XREVRANGE', key, 13, 11)
      const full = key.endsWith(':groups') ? ['FULL', 'COUNT', 0] : []
      return [...facts, await ask('XRANGE', key, '-', '+'), found, await ask('XINFO', 'STREAM', key, ...full)]
    }
    case 'hash':
      return [...facts, await ask('HGETALL', key), await ask('HPEXPIRETIME', key, 'FIELDS', 1, 'long')]
    default:
      return [...facts, await ask('SMEMBERS', key), await ask('SISMEMBER', key, `${LONG}7`)]
  }
}

/** Converts a reply to JSON values, including infinite scores. */
function toJson(reply: Reply): unknown {
  if ('items' in reply) return reply.items.map(toJson)
  if ('pairs' in reply) return reply.pairs.map((pair) => pair.map(toJson))
  return 'value' in reply ? String(reply.value) : replyText(reply)
}
