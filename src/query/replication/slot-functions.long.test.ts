/** The SQL functions of slots and of logical messages (D5), on one node. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { eventually } from '../../testing/frontends/frontend-fixture.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { StreamDecoder } from '../../testing/postgres/replication.ts'
import { RoleNode } from '../../testing/queries/role-node.ts'
import { userOfSlot } from './slots.ts'

const create = (name: string, more = ''): string =>
  `SELECT slot_name FROM pg_create_logical_replication_slot('${name}', 'pgoutput'${more})`
const emit = (text: string, isTransactional = true): string =>
  `SELECT pg_logical_emit_message(${isTransactional}, 'p', '${text}') IS NOT NULL`
const changes = (verb: 'peek' | 'get', bounds = 'NULL, NULL'): string =>
  `pg_logical_slot_${verb}_binary_changes('s', ${bounds}, 'proto_version', '1', 'publication_names', 'p', 'messages', 'true')`
/** The letter of each message, and the last character of a logical message. */
const letters = (verb: 'peek' | 'get', bounds?: string): string =>
  `SELECT string_agg(chr(get_byte(data, 0)) ||
    CASE get_byte(data, 0) WHEN 77 THEN chr(get_byte(data, length(data) - 1)) ELSE '' END, '')
  FROM ${changes(verb, bounds)}`

async function setUp(t: TestContext) {
  const roles = new RoleNode()
  const run = (...texts: string[]) => roles.run('root', ...texts)
  const ask = (text: string) => roles.ask('root', text)
  const stateOf = async (text: string, who = 'root') => (await roles.ask(who, text)).slice(6, 11)
  t.after(() => ask('ROLLBACK; SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots'))
  await run('CREATE TABLE t (id int PRIMARY KEY, note text)', 'CREATE PUBLICATION p FOR TABLE t', create('s'))
  return { roles, run, ask, stateOf }
}

test('D7: changes of a table that has lost its replica identity by the commit are sent with whole rows', async (t) => {
  const { run, ask } = await setUp(t)
  await run(
    'CREATE TABLE n (v text); INSERT INTO n VALUES (1), (2)',
    'ALTER PUBLICATION p ADD TABLE n',
    `ALTER TABLE n REPLICA IDENTITY FULL; DELETE FROM n WHERE v = '1'; INSERT INTO n VALUES (3);
      UPDATE n SET v = 4 WHERE v = '2'; ALTER TABLE n REPLICA IDENTITY DEFAULT`,
  )
  const decoder = new StreamDecoder()
  const header = Buffer.alloc(25, 'w')
  const texts = (await ask(`SELECT string_agg(encode(data, 'hex'), ' ') FROM ${changes('get')}`))
    .split(' ')
    .map((hex) => decoder.decode({ type: 'd', body: Buffer.concat([header, Buffer.from(hex, 'hex')]) }))
  assert.deepEqual(texts.slice(1, -1), [
    'R public.n f *v 25 -1',
    "D public.n O('1')",
    "I public.n N('3')",
    "U public.n O('2') N('4')",
  ])
})

test('D7: a Relation message follows every change of its table, even one that it does not show', async (t) => {
  const { run, ask } = await setUp(t)
  const changesOfTable = [
    'ALTER TABLE t ALTER note SET NOT NULL',
    'ALTER TABLE t ALTER note DROP NOT NULL',
    "ALTER TABLE t ALTER note SET DEFAULT 'x'",
    'ALTER TABLE t ALTER note DROP DEFAULT',
    'ALTER TABLE t ADD twice int GENERATED ALWAYS AS (id * 2) STORED',
    'ALTER TABLE t ADD CHECK (id > 0)',
    'CREATE UNIQUE INDEX ON t (id, note)',
    "COMMENT ON COLUMN t.note IS 'x'",
  ]
  const change = "UPDATE t SET note = note || 'x'"
  await run("INSERT INTO t VALUES (1, '')", 'CREATE TABLE other (id int)', change)
  for (const text of changesOfTable) await run(text, change)
  assert.equal(await ask(letters('get')), `BRICBUC${'BRUC'.repeat(changesOfTable.length)}`)
})

test('D5: a slot is created, listed, advanced and dropped', async (t) => {
  const { run, ask, stateOf } = await setUp(t)
  const lag = `SELECT slot_name, plugin, slot_type, database, temporary, active, wal_status, safe_wal_size,
    pg_current_wal_lsn() > confirmed_flush_lsn FROM pg_replication_slots`
  assert.equal(await ask(lag), 's|pgoutput|logical|kvorum|f|f|reserved||f')
  await run('INSERT INTO t VALUES (1)')
  assert.match(await ask(lag), /\|t$/)
  const end = await ask('SELECT pg_current_wal_lsn()')
  assert.equal(await ask("SELECT * FROM pg_replication_slot_advance('s', 'FFFFFFFF/FFFFFFFF')"), `s|${end}`)
  assert.equal(await ask(letters('peek')), '')
  assert.equal(
    await ask("SELECT pg_create_logical_replication_slot('brief', 'pgoutput', true)"),
    `(brief,${end})`,
  )
  assert.equal(await ask('SELECT slot_name, active_pid FROM pg_replication_slots WHERE temporary'), 'brief|1')
  for (const [state, text] of [
    ['42710', create('s')],
    ['42710', create('brief')],
    ['42602', create('Upper')],
    ['0A000', create('x', ', false, true')],
    ['0A000', "SELECT pg_create_logical_replication_slot('x', 'wal2json')"],
    ['42704', "SELECT pg_drop_replication_slot('x')"],
    ['55000', "SELECT pg_replication_slot_advance('s', '0/1')"],
    ['22023', "SELECT pg_replication_slot_advance('s', '0/0')"],
    ['22004', 'SELECT pg_logical_slot_peek_binary_changes(NULL, NULL, NULL)'],
    ['22023', "SELECT pg_logical_slot_peek_binary_changes('s', NULL, NULL, 'proto_version')"],
  ] as const)
    assert.equal(await stateOf(text), state, text)
  await run('SELECT pg_advisory_lock(1), pg_advisory_unlock_all()', 'DISCARD ALL')
  assert.equal(await ask('SELECT locktype FROM pg_locks'), 'replication slot')
  assert.equal(await ask('SELECT slot_name, active FROM pg_replication_slots'), 's|f, brief|t')
  await run('SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots')
  assert.equal(await ask('SELECT count(*) FROM pg_replication_slots'), '0')
})

test('D5: changes are read in whole transactions, and are consumed only by a query that gets them all', async (t) => {
  const { run, ask, stateOf } = await setUp(t)
  await run('INSERT INTO t VALUES (1), (2)')
  const afterFirst = await ask('SELECT pg_current_wal_lsn()')
  await run("UPDATE t SET note = 'a' WHERE id = 1", 'DELETE FROM t WHERE id = 2', 'TRUNCATE t')
  const all = await ask(letters('peek'))
  assert.match(all, /^BRIICBUCBDCBR?TC$/)
  assert.equal(await ask(letters('peek', `'${afterFirst}', NULL`)), 'BRIIC')
  assert.equal(await ask(letters('get', `'${afterFirst}'::pg_lsn - 1, NULL`)), '')
  assert.equal(await ask(letters('peek', 'NULL, 6')), 'BRIICBUC')
  assert.equal(await ask(`SELECT max(lsn) FROM ${changes('peek', 'NULL, 1')}`), afterFirst)
  assert.equal(await stateOf(`SELECT 1 / (count(*) * 0) FROM ${changes('get')}`), '22012')
  await run(`SELECT FROM ${changes('get')} LIMIT 1`, `EXPLAIN SELECT FROM ${changes('get')}`)
  assert.equal(await ask(letters('peek')), all)
  const one = letters('get', 'NULL, 1')
  assert.equal(await ask(`${one} UNION ALL ${one}`), 'BRIIC, BRUC')
  await run('BEGIN', one, 'ROLLBACK')
  assert.equal(await ask(letters('get')), 'BRTC')
  assert.equal(
    await ask('SELECT active, confirmed_flush_lsn = pg_current_wal_lsn() FROM pg_replication_slots'),
    'f|t',
  )
})

test('D5: a cursor keeps its slot until it ends, and consumes nothing if it is closed early', async (t) => {
  const { roles, run, ask } = await setUp(t)
  const declare = `DECLARE c CURSOR FOR SELECT FROM ${changes('get')}`
  const active = 'SELECT active FROM pg_replication_slots'
  await run('INSERT INTO t SELECT generate_series(1, 3000)', 'BEGIN', declare, 'FETCH 1 FROM c', 'COMMIT')
  await eventually(() => userOfSlot(roles.node.executor.group.state.locks, 's') === undefined)
  await run('BEGIN', declare, 'FETCH 1 FROM c')
  assert.equal(await ask(`SELECT count(*) FROM ${changes('peek')}`), '3003')
  assert.equal(await ask(active), 't')
  await run('MOVE ALL IN c', 'COMMIT')
  assert.equal(await ask(letters('peek')), '')
})

test('D5: a transaction that is larger than the memory of a query can be read', async (t) => {
  const { run, ask } = await setUp(t)
  await run("INSERT INTO t SELECT n, repeat('x', 2000) FROM generate_series(1, 2000) n")
  t.after(lowerLimits({ queryBytes: 1024 * 1024 }))
  assert.equal(await ask(`SELECT count(*), sum(length(data)) > 4e6 FROM ${changes('get')}`), '2003|t')
})

test('D1: a transactional message shares the fate of its transaction and its savepoint', async (t) => {
  const { run, ask, stateOf } = await setUp(t)
  await run(
    'BEGIN',
    emit('a'),
    'SAVEPOINT x',
    emit('b'),
    emit('c', false),
    'ROLLBACK TO x',
    emit('d'),
    'COMMIT',
  )
  await run(
    'BEGIN',
    emit('e'),
    'ROLLBACK',
    emit('f'),
    "SELECT pg_logical_emit_message(true, 'p', 'g'::bytea, true)",
  )
  assert.equal(await ask(letters('get')), 'McBMaMdCBMfCBMgC')
  const end = await ask("SELECT pg_logical_emit_message(false, 'p', '')")
  assert.equal(await ask(`SELECT lsn, xid FROM ${changes('get')}`), `${end}|0`)
  await run(
    `CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS
      $$ BEGIN PERFORM pg_logical_emit_message(true, 'p', NEW.note); RETURN NEW; END $$`,
    'CREATE TRIGGER f AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION f()',
    "INSERT INTO t VALUES (1, 'h'), (2, NULL)",
    "UPDATE t SET note = 'i' WHERE id = 1 RETURNING pg_logical_emit_message(true, 'p', note)",
  )
  assert.equal(await ask(letters('get')), 'BRIIMhCBUMiC')
  const large = (mode: boolean, share: number): string =>
    `SELECT pg_logical_emit_message(${mode}, 'p', repeat('x', ${limits.replicationMessageBytes * share}))`
  assert.equal(await stateOf(large(false, 1)), '54000')
  assert.equal(await stateOf(`${large(true, 0.5)} FROM t`), '54000')
  t.after(lowerLimits({ sqlLayerCost: 0, sqlLayerBlockBytes: 60, sqlWriteSetBytes: 1 }))
  await run("INSERT INTO t VALUES (3, 'j'), (4, 'k')")
  assert.equal(await ask(letters('get')), 'BMjMkRIIC')
})

test('D5: slots need REPLICATION, messages need CONNECT, and neither reaches another database', async (t) => {
  const { roles, run, ask, stateOf } = await setUp(t)
  await run(
    'CREATE DATABASE other',
    "CREATE USER ann WITH PASSWORD 'long enough secret' ROLE 'user'",
    "CREATE USER app WITH PASSWORD 'long enough secret' ROLE 'service'",
  )
  const uses = [letters('peek'), letters('get'), "SELECT pg_replication_slot_advance('s', 'F/0')"]
  for (const text of [...uses, create('x'), "SELECT pg_drop_replication_slot('s')"])
    for (const who of ['ann', 'app']) assert.equal(await stateOf(text, who), '42501', text)
  for (const text of uses) assert.equal(await stateOf(text, 'root@other'), '55000', text)
  for (const text of [emit('a'), emit('a', false)]) assert.equal(await stateOf(text, 'ann'), '42501')
  assert.equal(await roles.ask('ann', 'SELECT count(*) FROM pg_replication_slots'), '0')
  await roles.run('root@other', create('theirs'), emit('b'), emit('b', false))
  await run('GRANT CONNECT ON DATABASE kvorum TO ann')
  await roles.run('ann', emit('c'))
  assert.equal(await roles.ask('ann', 'SELECT slot_name FROM pg_replication_slots'), 's')
  // F26: the code of a service does not gain the privilege from its reader.
  await roles.run('app', `CREATE VIEW v AS ${letters('get')}`)
  await roles.run('app', `CREATE FUNCTION g() RETURNS text LANGUAGE sql AS $$ ${letters('get')} $$`)
  for (const text of ['SELECT * FROM v', 'SELECT g()']) assert.equal(await stateOf(text), '42501', text)
  await run('ALTER ROLE ann REPLICATION')
  assert.equal(await roles.ask('ann', letters('peek')), 'BMcC')
  assert.equal(await stateOf("SELECT pg_drop_replication_slot('theirs')", 'ann'), '55000')
  await run('GRANT CONNECT ON DATABASE other TO ann')
  await roles.run('ann', "SELECT pg_drop_replication_slot('theirs')")
  assert.equal(await ask(letters('peek')), 'BMcC')
})

test('D5: an HTTP request, which may be sent again, can do only what is safe to repeat', async (t) => {
  const { roles, ask } = await setUp(t)
  const { node } = roles
  await ask(emit('a'))
  const request = async (text: string): Promise<string> => {
    const { error } = await node.answer(text, [], {}, { dialect: 'postgres' })
    return error?.kind === 'sql' ? error.failure.form.state : ''
  }
  for (const text of [create('x'), "SELECT pg_drop_replication_slot('s')", letters('get'), emit('b', false)])
    assert.equal(await request(text), '0A000', text)
  assert.equal(await request(emit('c')), '25006')
  assert.equal(await request(letters('peek')), '')
  assert.equal(await ask(letters('peek')), 'BMaC')
})
