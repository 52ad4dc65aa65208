/**
 * Tests that compare COMMAND INFO with redis-server: arity, flags, keys, categories, tips, key specifications, and
 * RESP3 sets versus arrays. Clients route by this metadata, and tools classify by it.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Reply, ReplyParser } from '../client/reply.ts'
import { RespTestClient } from '../testing/clients/resp-client.ts'
import { openFixture } from '../testing/frontends/frontend-fixture.ts'
import { findRedisServer, skipWithout, startRedisServer } from '../testing/redis-server.ts'

/** An index among a command's ten fields. Subcommands are queried separately by name. */
const SUBCOMMANDS = 9
/** DEBUG is not meant for users, and Redis' command table omits its subcommands. */
const OTHERWISE = new Set(['debug'])

for (const [version, isCompared, least] of [
  ['7.4', (name: string) => !OTHERWISE.has(name), 150],
  ['8.8', (name: string) => /^h(setex|getex|getdel)$/.test(name), 3],
] as const) {
  const path = findRedisServer(version)
  test(`COMMAND tells the facts of each command as redis-server ${version} does`, {
    skip: skipWithout(path),
  }, async () => {
    const redis = await startRedisServer(path)
    const fixture = await openFixture()
    const ours = await RespTestClient.connect(fixture.frontends.redisPort)
    try {
      for (const client of [ours, redis.client]) await client.command('HELLO', '3')
      const names = parse(await ours.command('COMMAND', 'LIST')) as string[]
      const different: string[] = []
      let compared = 0
      for (const name of names.filter(isCompared)) {
        const [actual, expected] = [await factsOf(ours, name), await factsOf(redis.client, name)]
        if (expected === null) continue
        compared++
        if (actual !== expected) different.push(`${name}: ${actual}\n  instead of ${expected}`)
      }
      assert.deepEqual(different, [])
      assert.ok(compared >= least, `${compared} were compared`)
    } finally {
      ours.close()
      await fixture.close()
      await redis.stop()
    }
  })
}

/** The command's metadata as one line, or null if the server has no such command. */
async function factsOf(client: RespTestClient, name: string): Promise<string | null> {
  const [facts] = parse(await client.command('COMMAND', 'INFO', name)) as [unknown[] | null]
  if (facts === null) return null
  const isEmpty = JSON.stringify(facts[SUBCOMMANDS]) === '{"set":[]}'
  return JSON.stringify(facts.with(SUBCOMMANDS, isEmpty))
}

function parse(bytes: Buffer): unknown {
  const found: unknown[] = []
  new ReplyParser().push(bytes, (reply) => found.push(plain(reply)))
  return found[0]
}

/** Normalizes a reply: sorts sets and drops the human-readable notes from maps. */
function plain(reply: Reply): unknown {
  switch (reply.kind) {
    case 'set':
      return { set: reply.items.map(plain).sort() }
    case 'array':
      return reply.items.map(plain)
    case 'map':
      return Object.fromEntries(
        reply.pairs.map(([key, value]) => [plain(key), plain(value)]).filter(([key]) => key !== 'notes'),
      )
    case 'bulk':
      return reply.bytes.toString('latin1')
    case 'status':
      return reply.text
    case 'integer':
      return reply.value
    default:
      return null
  }
}
