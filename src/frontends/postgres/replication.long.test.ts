/** Tests of replication connections (D7): their commands, their streams, and how those end. */

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { COPY_DONE, copyData, exchange } from '../../testing/postgres/messages.ts'
import { postgresFixtureFor } from '../../testing/postgres/port-fixture.ts'
import { mustRun, StreamDecoder, startReplication, statusUpdate } from '../../testing/postgres/replication.ts'
import {
  answerText,
  startupMessage,
  type WireClient,
  wireMessage,
} from '../../testing/postgres/wire-client.ts'
import { pause, until } from '../../testing/processes/wait.ts'

const CREATE = "CREATE_REPLICATION_SLOT s LOGICAL pgoutput (SNAPSHOT 'nothing')"

async function setUp(t: TestContext) {
  const fixture = await postgresFixtureFor(t, { trustsPostgresClients: true })
  const root = await fixture.root()
  const logIn = async (parameters: Record<string, string>): Promise<[WireClient, string]> => {
    const client = fixture.raw()
    const startup = { user: 'root', database: 'kvorum', replication: 'database', ...parameters }
    return [client, await exchange(client, startupMessage(startup))]
  }
  const connect = async (parameters: Record<string, string> = {}): Promise<WireClient> => {
    const [client, greeting] = await logIn(parameters)
    assert.match(greeting, / Z$/)
    return client
  }
  const stream = async (client: WireClient, from?: string): Promise<StreamDecoder> => {
    const decoder = new StreamDecoder()
    client.socket.write(startReplication('s', from))
    assert.deepEqual(await decoder.read(client, 'W'), ['W'])
    return decoder
  }
  await mustRun(
    root,
    'CREATE TABLE t (id int PRIMARY KEY, v text); CREATE PUBLICATION everything FOR ALL TABLES',
  )
  const { replication } = fixture.executor.engine
  return { fixture, root, logIn, connect, stream, replication, client: await connect() }
}

function eventually(condition: () => boolean | Promise<boolean>): Promise<boolean> {
  return until(`${condition}`, condition, 10_000)
}

async function answer(client: WireClient, text: string): Promise<string> {
  return answerText(await client.query(text))
}

test('D7: a replication connection runs its commands and SQL, and refuses the rest by name', async (t) => {
  const { root, client, logIn } = await setUp(t)
  assert.match(await answer(client, 'IDENTIFY_SYSTEM;'), /^\d+,1,0\/1000000,kvorum$/)
  assert.equal(await answer(client, 'SHOW wal_level'), 'logical')
  assert.equal(await answer(root, 'IDENTIFY_SYSTEM'), 'ERROR 42601')
  assert.match((await logIn({ replication: 'true' }))[1], /E\(0A000\)$/)
  const old = 'CREATE_REPLICATION_SLOT "s" LOGICAL "pgoutput" NOEXPORT_SNAPSHOT'
  assert.equal(await answer(client, old), 's,0/1000000,,pgoutput')
  const start = (options: string): string => `START_REPLICATION SLOT s LOGICAL 0/0 (${options})`
  const valid = "proto_version '4', publication_names '\"everything\"'"
  for (const [text, state] of [
    [CREATE, '42710'],
    ['CREATE_REPLICATION_SLOT "A" LOGICAL pgoutput', '42602'],
    ['CREATE_REPLICATION_SLOT a PHYSICAL', '0A000'],
    ['CREATE_REPLICATION_SLOT a LOGICAL wal2json', '0A000'],
    ['CREATE_REPLICATION_SLOT a LOGICAL pgoutput TWO_PHASE', '0A000'],
    ["CREATE_REPLICATION_SLOT a LOGICAL pgoutput (SNAPSHOT 'later')", '22023'],
    ["CREATE_REPLICATION_SLOT a LOGICAL pgoutput (SNAPSHOT 'use')", '25001'],
    ['CREATE_REPLICATION_SLOT a LOGICAL pgoutput USE_SNAPSHOT EXPORT_SNAPSHOT', '42601'],
    ['CREATE_REPLICATION_SLOT a', '42601'],
    ['DROP_REPLICATION_SLOT a', '42704'],
    ["DROP_REPLICATION_SLOT 's", '42601'],
    ['BASE_BACKUP', '0A000'],
    ['START_REPLICATION 0/0 TIMELINE 1', '0A000'],
    ['START_REPLICATION SLOT a LOGICAL 0/0', '42704'],
    ['START_REPLICATION SLOT s LOGICAL 0/0', '22023'],
    [start("proto_version '5', publication_names 'everything'"), '0A000'],
    [start("proto_version '1', publication_names 'everything,missing'"), '42704'],
    [start(`${valid}, binary 'true'`), '0A000'],
    [start(`${valid}, origin 'here'`), '22023'],
    [start(`${valid}, "pretty-print" 'on'`), '22023'],
  ] as const)
    assert.equal(await answer(client, text), `ERROR ${state}`, text)
  assert.equal(await answer(root, 'SELECT slot_name, active FROM pg_replication_slots'), 's,f')
  assert.equal(await answer(client, 'DROP_REPLICATION_SLOT s'), 'DROP_REPLICATION_SLOT')
  await mustRun(client, 'CREATE_REPLICATION_SLOT s TEMPORARY LOGICAL pgoutput')
  assert.equal(await answer(root, 'SELECT temporary, active FROM pg_replication_slots'), 't,t')
  client.close()
  await eventually(async () => (await answer(root, 'SELECT count(*) FROM pg_replication_slots')) === '0')
})

test('D6: the stream of a new slot begins where its snapshot ends', async (t) => {
  const { root, client, stream } = await setUp(t)
  const begin = 'BEGIN READ ONLY ISOLATION LEVEL REPEATABLE READ'
  const streamedRows = async (): Promise<string[]> => {
    const changes = await (await stream(client)).read(client, 'COMMIT')
    await exchange(client, COPY_DONE)
    await mustRun(client, 'DROP_REPLICATION_SLOT s')
    return changes.filter((text) => text.startsWith('I'))
  }
  await mustRun(root, 'INSERT INTO t VALUES (1)')
  const name = (await mustRun(client, 'CREATE_REPLICATION_SLOT s LOGICAL pgoutput')).split(',')[2]
  await mustRun(root, 'INSERT INTO t VALUES (2)')
  const imported = `${begin}; SET TRANSACTION SNAPSHOT '${name}'; SELECT id FROM t`
  assert.equal(await mustRun(root, imported), '1')
  await mustRun(root, 'COMMIT')
  assert.deepEqual(await streamedRows(), ["I public.t N('2', null)"])
  assert.match(await answer(root, imported), /^ERROR/)
  await mustRun(root, 'ROLLBACK')

  await mustRun(client, begin)
  await mustRun(client, 'CREATE_REPLICATION_SLOT s LOGICAL pgoutput USE_SNAPSHOT')
  await mustRun(root, 'INSERT INTO t VALUES (3)')
  assert.equal(await mustRun(client, 'SELECT id FROM t ORDER BY id'), '1;2')
  assert.equal(await answer(client, 'CREATE_REPLICATION_SLOT a LOGICAL pgoutput USE_SNAPSHOT'), 'ERROR 25001')
  assert.equal(await answer(client, 'IDENTIFY_SYSTEM'), 'ERROR 25P02')
  await mustRun(client, 'ROLLBACK')
  assert.deepEqual(await streamedRows(), ["I public.t N('3', null)"])
})

test('D2, D5: a stream resumes after what was confirmed, which is never more than was sent', async (t) => {
  const { root, client, connect, stream, replication } = await setUp(t)
  await mustRun(client, CREATE)
  const insert = async (id: number): Promise<number> => {
    await mustRun(root, `INSERT INTO t VALUES (${id})`)
    return replication.end
  }
  const nextRow = async (decoder: StreamDecoder, from = client): Promise<string | undefined> =>
    (await decoder.read(from, 'COMMIT')).at(-2)
  const [first, second] = [await insert(1), await insert(2)]
  const decoder = await stream(client)
  assert.deepEqual([await nextRow(decoder), decoder.position], ["I public.t N('1', null)", first])
  assert.equal(await answer(await connect(), 'DROP_REPLICATION_SLOT s'), 'ERROR 55006')
  // The second confirmation comes within a second of the first, so only the end of the stream stores it.
  client.socket.write(statusUpdate(first))
  await eventually(() => replication.slot('s')?.confirmed === first)
  client.socket.write(Buffer.concat([statusUpdate(second - 1), COPY_DONE]))
  assert.deepEqual((await decoder.read(client, 'Z')).slice(-4), [
    'c',
    'C(COPY 0)',
    'C(START_REPLICATION)',
    'Z',
  ])
  assert.equal(replication.slot('s')?.confirmed, second - 1)

  const again = await stream(client)
  assert.equal(await nextRow(again), "I public.t N('2', null)")
  client.socket.write(statusUpdate(second))
  await eventually(() => replication.slot('s')?.confirmed === second)
  const third = await insert(3)
  await nextRow(again)
  client.socket.write(statusUpdate(2 ** 50))
  const progress =
    'SELECT state, flush_lsn = sent_lsn, sent_lsn = pg_current_wal_lsn() FROM pg_stat_replication'
  await eventually(
    async () => (await answer(root, `${progress} WHERE state <> 'startup'`)) === 'streaming,t,t',
  )
  await insert(4)
  client.socket.write(wireMessage('X'))
  await again.read(client, 'Z')
  assert.equal(replication.slot('s')?.confirmed, third)

  await insert(5)
  const position = await mustRun(root, 'SELECT pg_current_wal_lsn()')
  await insert(6)
  const later = await connect()
  assert.equal(await nextRow(await stream(later, position), later), "I public.t N('6', null)")
})

test('D7: a client that does not read costs little memory, and stays connected while it reports', async (t) => {
  const { fixture, root, connect, stream, replication } = await setUp(t)
  const client = await connect({ wal_sender_timeout: '1000' })
  await mustRun(client, CREATE)
  for (let id = 0; id < 24; id++)
    await mustRun(
      root,
      `INSERT INTO t SELECT ${id} * 100 + g, repeat('x', 100000) FROM generate_series(1, 10) g`,
    )
  const decoder = await stream(client)
  const reports = setInterval(() => client.socket.write(statusUpdate(0)), 50)
  t.after(() => clearInterval(reports))
  await pause(1_500)
  const sent = Number(await mustRun(root, "SELECT max(sent_lsn) - '0/0' FROM pg_stat_replication"))
  assert.ok(sent < replication.end - 4e6, 'The sender has not waited for its client')
  const unsent = Math.max(
    ...[...fixture.frontends.frontend.clients.all.values()].map(({ replyBytes }) => replyBytes),
  )
  assert.ok(unsent < 300_000, `${unsent} bytes wait for the client`)
  for (let id = 0; id < 24; id++) assert.equal((await decoder.read(client, 'COMMIT')).at(-1), 'COMMIT')
  clearInterval(reports)
  assert.deepEqual(await decoder.read(client, 'Z'), ['E(57P01)'])
  assert.ok(decoder.pings > 0)
})

test('D5: only a role with REPLICATION can stream, and only from the database of the slot', async (t) => {
  const { root, client, logIn, connect, stream } = await setUp(t)
  for (const text of [
    "CREATE ROLE feed LOGIN PASSWORD 'tea-for-two'",
    'GRANT CONNECT ON DATABASE kvorum TO feed',
    'CREATE DATABASE other',
  ])
    await mustRun(root, text)
  await mustRun(client, CREATE)
  assert.match((await logIn({ user: 'feed' }))[1], /E\(42501\)$/)
  assert.equal(await exchange(await connect({ database: 'other' }), startReplication('s')), 'E(55000) Z')
  const senders = "FROM pg_stat_replication WHERE usename = 'feed' AND state <> 'startup'"
  for (const [ending, expected] of [
    ['ALTER ROLE feed NOREPLICATION', 'E(42501) Z'],
    [`SELECT pg_cancel_backend(pid) ${senders}`, 'E(57014) Z'],
    [`SELECT pg_terminate_backend(pid) ${senders}`, 'E(57P01)'],
    [copyData('?'), 'E(08P01)'],
    ['REVOKE CONNECT ON DATABASE kvorum FROM feed; DROP ROLE feed', /^E\((42501|57P01)\)/],
  ] as const) {
    await mustRun(root, 'ALTER ROLE feed REPLICATION')
    await eventually(async () => (await answer(root, 'SELECT active FROM pg_replication_slots')) === 'f')
    const feed = await connect({ user: 'feed' })
    const decoder = await stream(feed, await mustRun(root, 'SELECT pg_current_wal_lsn()'))
    if (typeof ending === 'string') for (const text of ending.split(';')) await mustRun(root, text)
    else feed.socket.write(ending)
    await mustRun(root, 'INSERT INTO t SELECT count(*) FROM t')
    const texts = (await decoder.read(feed, 'Z')).join(' ')
    if (typeof expected === 'string') assert.equal(texts, expected)
    else assert.match(texts, expected)
  }
})

test('D7: DROP_REPLICATION_SLOT … WAIT ends when the stream does, and a dropped publication ends that', async (t) => {
  const { root, client, connect, stream, replication } = await setUp(t)
  await mustRun(client, CREATE)
  const decoder = await stream(client)
  const dropped = answer(await connect(), 'DROP_REPLICATION_SLOT s WAIT')
  const waiting = "SELECT backend_type FROM pg_stat_activity WHERE wait_event_type = 'Lock'"
  await eventually(async () => (await answer(root, waiting)) === 'walsender')
  must(replication.slot('s'), 'slot')
  await mustRun(root, 'DROP PUBLICATION everything')
  assert.deepEqual(await decoder.read(client, 'Z'), ['E(42704)', 'Z'])
  assert.deepEqual([await dropped, replication.slot('s')], ['DROP_REPLICATION_SLOT', null])
})
