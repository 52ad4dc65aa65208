/** Tests of `kvorum restore --missing` between clusters with different numbers of shards. */

import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { type Argument, Connection } from '../../client/connection.ts'
import { keySlot, shardOfSlot } from '../../protocol/shards.ts'
import { httpRequest } from '../../testing/clients/http-client.ts'
import { FORM_HEADERS, formOf } from '../../testing/clients/multipart-form.ts'
import { loginHeaders, rowsOf, runSql } from '../../testing/clients/sql-request.ts'
import { freePorts } from '../../testing/free-ports.ts'
import { withCluster } from '../../testing/processes/cluster.ts'
import { runKvorum, urlOf } from '../../testing/processes/kvorum.ts'
import type { NodeProcess } from '../../testing/processes/node-process.ts'
import { plain } from '../../testing/released/contents.ts'

const OWNERS = ['ann', 'bob', 'eve', 'joe']
const KEYS = Array.from({ length: 12 }, (_, at) => `key ${at}`)
const FAR_MS = 4_102_444_800_000
const POSTGRES = { dialect: 'postgres' } as const

interface Target {
  readonly node: NodeProcess
  /** Runs a command on the Redis Cluster port of its key. */
  readonly onKey: (name: string, key: string, ...args: Argument[]) => Promise<unknown>
  readonly ports: readonly Connection[]
  readonly folder: string
}

async function withShards(shards: number, use: (target: Target) => Promise<void>): Promise<void> {
  const first = await freePorts(shards + 1)
  const flags = shards === 0 ? {} : { shards, 'redis-cluster-port': first }
  await withCluster({ size: 1, flags }, async (cluster) => {
    const node = cluster.node(0)
    const server = { host: node.options.host, user: '', password: '', database: 0, tls: false }
    const ports = await Promise.all(
      Array.from({ length: shards }, (_, at) => Connection.open({ ...server, port: first + at })),
    )
    const onKey: Target['onKey'] = async (name, key, ...args) =>
      plain(
        await (ports[shardOfSlot(keySlot(Buffer.from(key)), shards) - 1] as Connection).command(
          name,
          key,
          ...args,
        ),
      )
    await use({ node, onKey, ports, folder: cluster.folder }).finally(() => {
      for (const port of ports) port.close()
    })
  })
}

async function fill({ node, onKey, ports }: Target): Promise<void> {
  await runSql(
    node,
    `CREATE TABLE tags (id INT PRIMARY KEY); INSERT INTO tags VALUES (7);
    CREATE USER TABLE notes (id INT PRIMARY KEY, text TEXT NOT NULL UNIQUE, att FILE)`,
  )
  await runSql(node, 'CREATE INDEX by_lower ON notes (lower(text))', POSTGRES)
  for (const name of OWNERS) {
    await runSql(node, `CREATE USER ${name} WITH PASSWORD 'a long password'`)
    const sql = `INSERT INTO notes VALUES (1, '${name}', FILE("att")), (2, 'two', NULL)`
    const body = formOf(['sql', sql], ['file:att', `file of ${name}`, 'a.txt', 'text/plain'])
    const headers = { ...FORM_HEADERS, ...loginHeaders(`${name}:a long password`) }
    const { status, text } = await httpRequest(node.options.httpPort, '/v1/api/sql', {
      method: 'POST',
      headers,
      body,
    })
    assert.equal(status, 200, text)
  }
  for (const key of KEYS) await onKey('SET', key, key, 'PXAT', FAR_MS)
  await onKey('SADD', 'large', ...Array.from({ length: 10_001 }, (_, at) => at))
  for (const port of ports)
    await port.command(
      'FUNCTION',
      'LOAD',
      "#!lua name=lib\nredis.register_function('f', function() return 8 end)",
    )
}

async function rowsIn({ node }: Target): Promise<unknown[]> {
  const own = (name: string) => `EXECUTE AS USER '${name}' (SELECT id, text, att FROM notes ORDER BY id)`
  const rows = await Promise.all(['SELECT id FROM tags', ...OWNERS.map(own)].map((sql) => rowsOf(node, sql)))
  // A file that is uploaded again gets another id, but keeps its digest.
  return rows
    .flat()
    .map(([id, text, file]) => [id, text, /sha256\W+(\w+)/.exec(JSON.stringify(file ?? ''))?.[1]])
}

async function restore({ node }: Target, ...words: string[]): Promise<string> {
  const { status, stdout, stderr } = await runKvorum(['-u', urlOf(node), 'restore', '--missing', ...words])
  assert.equal(status, 0, stdout + stderr)
  return stdout + stderr
}

test('rows, files and Redis Cluster keys of a backup with shards return to a cluster with any number', () =>
  withShards(2, async (source) => {
    await fill(source)
    const rows = await rowsIn(source)
    assert.match(JSON.stringify(rows), /"ann","[0-9a-f]{64}"/)
    const backups = join(source.folder, 'backups')
    await runKvorum(['-u', urlOf(source.node), 'backup', '--to', backups])
    const file = join(backups, readdirSync(backups).find((name) => name.endsWith('.backup')) ?? '')
    await runSql(source.node, 'DROP TABLE notes')
    await source.onKey('DEL', 'key 1')
    await source.onKey('SET', 'key 2', 'newer')
    assert.match(await restore(source, backups), /Keys: 1 restored, 12 .*Rows: 8 restored, 1 /s)
    assert.deepEqual([await rowsIn(source), await source.onKey('GET', 'key 2')], [rows, 'newer'])
    await withShards(3, async (target) => {
      assert.match(
        await restore(target, file),
        /library lib in shard 3.*Keys: 13 restored.*Rows: 9 restored/s,
      )
      assert.deepEqual([await rowsIn(target), await target.onKey('SCARD', 'large')], [rows, 10_001])
      for (const key of KEYS)
        assert.deepEqual(
          [await target.onKey('GET', key), await target.onKey('PEXPIRETIME', key)],
          [key, FAR_MS],
        )
    })
    await withShards(0, async (target) => {
      assert.match(await restore(target, file), /Left out the backup's 13 Redis Cluster keys/)
      assert.deepEqual(await rowsIn(target), rows)
    })
  }))
