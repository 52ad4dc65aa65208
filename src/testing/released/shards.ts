/** Fixtures of what only a sharded cluster stores: in each shard, Redis Cluster keys and rows that feed a topic. */

import assert from 'node:assert/strict'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { keySlot, shardOfSlot } from '../../protocol/shards.ts'
import { rowsOf, runSql } from '../clients/sql-request.ts'
import { freePorts } from '../free-ports.ts'
import { askKvorum, peerAddress } from '../processes/kvorum.ts'
import { NodeProcess } from '../processes/node-process.ts'
import { namesInShards } from '../processes/shard-names.ts'
import { until } from '../processes/wait.ts'
import { FAR_MS, plain } from './contents.ts'

const SHARDS = 2
/** `early` is in SSTables and the saved state, and `late` only in the log. */
const PARTS = ['early', 'late'] as const
/** One of each for every shard. */
const OWNERS = namesInShards(SHARDS, SHARDS)
const HASH_TAGS = ['{a}', '{b}']

export async function shardFlags(): Promise<Readonly<Record<string, number>>> {
  return { shards: SHARDS, replicas: 1, 'redis-cluster-port': await freePorts(SHARDS) }
}

async function onKey(
  { options }: NodeProcess,
  name: string,
  key: string,
  ...args: string[]
): Promise<unknown> {
  const shard = shardOfSlot(keySlot(Buffer.from(key)), SHARDS)
  const redisPort = Number(options.flags['redis-cluster-port']) + shard - 1
  return plain(await new NodeProcess({ ...options, redisPort }).command(name, key, ...args))
}

export async function fillShards(node: NodeProcess, part: (typeof PARTS)[number]): Promise<void> {
  const table = `${part}_sharded`
  await runSql(
    node,
    `CREATE USER TABLE ${table} (id INT PRIMARY KEY, name TEXT);
    CREATE TOPIC ${table}; ALTER TOPIC ${table} ADD SOURCE ${table} ON INSERT`,
  )
  for (const owner of OWNERS) {
    await runSql(node, `CREATE USER IF NOT EXISTS ${owner} WITH PASSWORD 'x'`)
    await runSql(node, `EXECUTE AS USER '${owner}' (INSERT INTO ${table} VALUES (1, '${owner}'))`)
  }
  await runSql(node, `CREATE UNIQUE INDEX ${part}_by_name ON ${table} (name)`)
  for (const tag of HASH_TAGS) await onKey(node, 'SET', tag + part, tag, 'PXAT', `${FAR_MS}`)
}

/** Moves a shard to `spare` and back, so that `node` has deleted a replica and has one of a later generation. */
export async function moveShard(node: NodeProcess, spare: NodeProcess): Promise<void> {
  spare.start()
  await askKvorum(node, 'node', 'add', spare.name, peerAddress(spare))
  await until(
    'the move of a shard',
    async () => (await readdir(join(node.options.data, 'shards'))).length < SHARDS,
  )
  await askKvorum(node, 'node', 'remove', spare.name)
  await spare.kill()
}

export async function verifyShards(node: NodeProcess): Promise<void> {
  for (const part of PARTS) {
    for (const owner of OWNERS) {
      const sql = `EXECUTE AS USER '${owner}' (SELECT id FROM ${part}_sharded WHERE name = '${owner}')`
      assert.deepEqual(await rowsOf(node, sql), [[1]])
    }
    const messages = await until('a message from each shard', async () => {
      const rows = await rowsOf(node, `CONSUME FROM ${part}_sharded FROM EARLIEST`)
      return rows.length >= SHARDS && rows
    })
    assert.deepEqual(messages.map(([, , , , , , owner]) => owner).sort(), OWNERS)
    for (const tag of HASH_TAGS) {
      assert.equal(await onKey(node, 'GET', tag + part), tag)
      assert.equal(await onKey(node, 'PEXPIRETIME', tag + part), FAR_MS)
    }
  }
}
