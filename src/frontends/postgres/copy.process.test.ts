/** Large loads with real processes: pgbench's own initialization, and loads whose nodes die. */

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { HOST, withKvorum } from '../../testing/load/port-targets.ts'
import { exchange, query } from '../../testing/postgres/messages.ts'
import { WireClient } from '../../testing/postgres/wire-client.ts'
import { largeLoad } from '../../testing/scenarios/large-load.ts'

function connect(port: number): Promise<WireClient> {
  return WireClient.open({ host: HOST, port }, { user: 'root', database: 'kvorum' })
}

async function rowOf(client: WireClient, text: string): Promise<string> {
  const answer = await client.query(text)
  return 'rows' in answer ? answer.rows.join(';') : JSON.stringify(answer)
}

test('P23: pgbench -i loads its tables and adds their keys', () =>
  withKvorum(1, async ({ port }) => {
    const to = ['-h', HOST, '-p', `${port}`, '-U', 'root', 'kvorum']
    await promisify(execFile)('pgbench', ['-i', '--foreign-keys', ...to])
    const client = await connect(port)
    assert.equal(await rowOf(client, 'SELECT count(*), max(aid) FROM pgbench_accounts'), '100000,100000')
    assert.equal(await exchange(client, query('INSERT INTO pgbench_accounts VALUES (7, 1)')), 'E(23505) Z')
    assert.equal(await exchange(client, query('INSERT INTO pgbench_accounts VALUES (0, 2)')), 'E(23503) Z')
    client.close()
  }))

test('P23: a load outlives its leader, and leaves nothing if its gateway node dies', async () => {
  await largeLoad(25_000, [
    { victim: 'leader', step: 'copy' },
    { victim: 'gateway', step: 'index' },
  ])
})
