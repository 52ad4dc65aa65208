/**
 * Contents of the data directory fixtures: everything that has its own on-disk format, once flushed to SSTables and
 * once only in the log. This file also reads a node's contents back.
 */
import type { Argument, Connection } from '../../client/connection.ts'
import { type Reply, replyText } from '../../client/reply.ts'
import {
  COLLECTIONS_LEVEL,
  FUNCTIONS_LEVEL,
  HYPERLOGLOG_LEVEL,
  SCRIPTS_LEVEL,
} from '../../engine/history/versions.ts'
import { httpRequest, KEEP_ALIVE } from '../clients/http-client.ts'
import type { NodeEndpoint } from '../processes/node-process.ts'
import { until } from '../processes/wait.ts'
import { fixtureLibrary } from './functions.ts'

/** Small files, and a memtable small enough that fill() flushes it. */
export const SMALL_FILES = {
  'segment-bytes': 64 * 1024,
  'memtable-bytes': 64 * 1024,
  'memtable-log-bytes': 64 * 1024,
  'trailing-log-bytes': 0,
} as const

export const DATABASES = [0, 1, 2, 15]
/** The year 2100, far beyond any test's clock. */
export const FAR_MS = 4_102_444_800_000
/** The length of a DUMP payload's footer. */
const FOOTER = 10
const SCRIPT = "return redis.call('incrby', KEYS[1], ARGV[1])"

/** A node's contents as JSON, by database and then by key. */
export type FixtureContents = Readonly<Record<string, unknown>>

/** Writes everything that cluster version `level` supports: one part into SSTables and one into the log. */
export async function fill(node: NodeEndpoint, level: number): Promise<void> {
  await fillPart(node, level, 'table')
  const connection = await node.connect()
  await connection.command('SELECT', DATABASES.at(-1) as number)
  await flush(node, connection)
  connection.close()
  await fillPart(node, level, 'log')
}

/** `part` is the key prefix. */
export async function fillPart(node: NodeEndpoint, level: number, part: string): Promise<void> {
  const connection = await node.connect()
  const run = async (...words: readonly [string, ...Argument[]]): Promise<void> => {
    await connection.command(...words)
  }
  for (const database of DATABASES) {
    await run('SELECT', database)
    await run('SET', `${part}:string`, `value in ${database}`)
    await run('SET', `${part}:bytes`, Buffer.from([0, 13, 10, 255]), 'PXAT', FAR_MS + database)
    await run('INCRBY', `${part}:counter`, 40)
    await run('INCR', `${part}:counter`)
    await run('SETBIT', `${part}:bits`, 77, 1)
    await run('APPEND', `${part}:string`, ', appended')
    await run('MSET', `${part}:a`, 1, `${part}:gone`, 2, `${part}:renamed`, 3)
    await run('RENAME', `${part}:renamed`, `${part}:to`)
    await run('EXPIREAT', `${part}:to`, FAR_MS / 1_000)
    await run('DEL', `${part}:gone`)
  }
  await run('SWAPDB', 1, 2)
  await run('FLUSHDB')
  await run('SET', `${part}:after the flush`, 'value')
  await run('CONFIG', 'SET', 'notify-keyspace-events', 'Kx')
  if (level >= SCRIPTS_LEVEL) await run('EVAL', SCRIPT, 1, `${part}:counter`, 7)
  if (level >= FUNCTIONS_LEVEL) await run('FUNCTION', 'LOAD', 'REPLACE', fixtureLibrary(part))
  if (level >= COLLECTIONS_LEVEL) {
    // One of each type is packed, and one has a row per member.
    for (const count of [3, 400]) {
      const names = Array.from({ length: count }, (_, i) => `${part} ${i} of ${count}`)
      await run('SADD', `${part}:set:${count}`, ...names)
      await run('HSET', `${part}:hash:${count}`, ...names.flatMap((name) => [name, `value of ${name}`]))
      await run('HPEXPIREAT', `${part}:hash:${count}`, FAR_MS, 'FIELDS', 2, ...names.slice(0, 2))
    }
  }
  if (level >= HYPERLOGLOG_LEVEL) {
    await run('CONFIG', 'SET', 'hll-sparse-max-bytes', 200)
    await run('PFADD', `${part}:sparse`, 'a', 'b', 'c')
    await run('PFADD', `${part}:dense`, ...Array.from({ length: 400 }, (_, i) => i))
    await run('PFMERGE', `${part}:union`, `${part}:sparse`, `${part}:dense`)
  }
  await put(node, `${part}/typed?ttl=87600h`, 'text/x-kvorum', `${part}-1`)
  await put(node, `${part}/json`, 'application/json', `${part}-2`)
  connection.close()
}

/** Reads everything through the client protocols. */
export async function contentsOf(node: NodeEndpoint): Promise<FixtureContents> {
  const connection = await node.connect()
  const contents: Record<string, unknown> = {
    setting: plain(await connection.command('CONFIG', 'GET', 'notify-keyspace-events')),
  }
  for (const database of DATABASES) {
    await connection.command('SELECT', database)
    const keys = await connection.command('KEYS', '*')
    const names = keys.kind === 'array' ? keys.items.map((key) => replyText(key) ?? '').sort() : []
    const size = plain(await connection.command('DBSIZE'))
    const read = async (key: string): Promise<unknown[]> => {
      const replies = await Promise.all([
        connection.command('DUMP', key),
        connection.command('PEXPIRETIME', key),
      ])
      return [key, [...replies.map(plain), database === 0 ? await factsOf(node, key) : null]]
    }
    contents[database] = { size, ...Object.fromEntries(await Promise.all(names.map(read))) }
  }
  connection.close()
  return contents
}

/** Strips the version and checksum from each DUMP, because another binary may write another version. */
export function withoutFooters(contents: FixtureContents): unknown {
  const { setting, ...databases } = contents
  const stripped = JSON.parse(JSON.stringify(databases), (_key, value) =>
    Array.isArray(value) && typeof value[0] === 'string'
      ? [value[0].slice(0, -FOOTER), ...value.slice(1)]
      : value,
  )
  return { setting, ...stripped }
}

/** The time of the last write, by the clock of the node that wrote it. */
export function lastWriteMs(contents: FixtureContents): number {
  const times = JSON.stringify(contents).matchAll(/"updated_at":"([^"]+)"/g)
  return Math.max(...Array.from(times, ([, time]) => Date.parse(time ?? '')))
}

async function put(node: NodeEndpoint, key: string, type: string, idempotencyKey: string): Promise<void> {
  const headers = { 'content-type': type, 'idempotency-key': idempotencyKey }
  const body = '{"in":"http"}'
  const { status, text } = await httpRequest(node.options.httpPort, `/v1/kv/${key}`, {
    method: 'PUT',
    headers,
    body,
  })
  if (status >= 300) throw new Error(`PUT ${key}: ${status} ${text}`)
}

/** Overwrites one key until everything written so far is in SSTables. */
async function flush(node: NodeEndpoint, connection: Connection): Promise<void> {
  const before = (await node.status()).counters.flushes ?? 0
  await until('a flush', async () => {
    await connection.command('SET', 'filler', 'x'.repeat(16_000))
    return ((await node.status()).counters.flushes ?? 0) > before
  })
}

/** A key's revisions, timestamps and type. The remaining TTL is omitted because it changes daily. */
async function factsOf(node: NodeEndpoint, key: string): Promise<unknown> {
  const path = `/v1/kv/${encodeURIComponent(key)}?format=json`
  const { ttl_ms: _, ...facts } = (
    await httpRequest(node.options.httpPort, path, { agent: KEEP_ALIVE })
  ).json()
  return facts
}

export function plain(reply: Reply): unknown {
  switch (reply.kind) {
    case 'bulk':
      return reply.bytes.toString('latin1')
    case 'integer':
      return Number(reply.value)
    case 'array':
      return reply.items.map(plain)
    case 'map':
      return reply.pairs.map((pair) => pair.map(plain))
    default:
      return reply.kind
  }
}
