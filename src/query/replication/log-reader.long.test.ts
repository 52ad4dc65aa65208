/** The replication log as its readers see it (D1 to D5), for plain commits and for layers. */

import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { replicate, replicationArguments } from '../../engine/replication/commands.ts'
import { chunkRange, descriptionKey } from '../../engine/replication/log-format.ts'
import { must } from '../../lib/assert.ts'
import { liveColumns } from '../../sql/schema/definition.ts'
import type { Tuple } from '../../sql/types/value.ts'
import { eventually } from '../../testing/frontends/frontend-fixture.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { LocalSession, runAll } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import { drive } from '../runtime/driver.ts'
import { LogReader, type StreamEvent } from './log-reader.ts'

const LAYERED = { sqlLayerCost: 0, sqlLayerBlockBytes: 60, sqlWriteSetBytes: 1 }

class Publisher {
  readonly node = new SqlNode({ clock: realClock }).withBackfill()
  readonly executor = this.node.executor
  readonly log = this.executor.engine.replication
  readonly session = new LocalSession(this.node)
  #reader: LogReader | null = null

  static async with(t: TestContext, ...setUp: string[]): Promise<Publisher> {
    const publisher = new Publisher()
    t.after(() => publisher.run('ROLLBACK'))
    await publisher.do(...setUp)
    await publisher.publish('everything')
    await publisher.createSlot('main')
    return publisher
  }

  run(...statements: string[]): Promise<string> {
    return runAll(this.session, ...statements)
  }

  async do(...statements: string[]): Promise<void> {
    for (const sql of statements) {
      const answer = await this.session.query(sql)
      assert.equal('error' in answer ? answer.error.M : null, null, sql)
    }
  }

  publish(name: string, operations = 'insert, update, delete, truncate'): Promise<void> {
    return this.do(`CREATE PUBLICATION ${name} FOR ALL TABLES WITH (publish = '${operations}')`)
  }

  async createSlot(name: string): Promise<void> {
    const create = `SELECT slot_name FROM pg_create_logical_replication_slot('${name}', 'pgoutput')`
    assert.equal(await runAll(new LocalSession(this.node), create), name)
  }

  confirm(position: number): Promise<void> {
    return this.do(`SELECT pg_replication_slot_advance('main', '0/0'::pg_lsn + ${position})`)
  }

  trim(keptBytes = -1): Promise<unknown> {
    const args = replicationArguments('trim', keptBytes)
    return new Promise((done) => this.executor.group.submit({ code: replicate.code, args }, done))
  }

  reader(from = 0, publications = ['everything']): LogReader {
    return new LogReader(this.executor.group, must(this.log.slot('main'), 'slot'), from, {
      publications,
      hasMessages: true,
    })
  }

  async events(reader: LogReader): Promise<StreamEvent[]> {
    const events: StreamEvent[] = []
    do {
      const { scheduler } = this.executor
      events.push(
        ...(await new Promise<readonly StreamEvent[]>((done, fail) =>
          drive(scheduler, reader.read(), done, fail),
        )),
      )
    } while (reader.hasMore)
    return events
  }

  /** What the stream has got since the last call. */
  async next(reader?: LogReader): Promise<string> {
    this.#reader ??= this.reader()
    return (await this.events(reader ?? this.#reader)).map(textOf).join(' ')
  }

  transaction(...statements: string[]): Promise<string> {
    return this.do('BEGIN', ...statements, 'COMMIT').then(() => this.next())
  }
}

function textOf(event: StreamEvent): string {
  if (event.kind === 'truncate')
    return `truncate:${event.relations.map(({ table }) => table.name)}:${event.options}`
  if (!('relation' in event)) return event.kind === 'begin' ? '[' : ']'
  const { table } = event.relation
  const cells = (row: Tuple | null): string =>
    row === null ? '' : `(${liveColumns(table).map(({ id }) => row.at(id))})`
  const sign = { insert: '+', update: '~', delete: '-' }[event.kind]
  return sign + table.name + cells(event.before) + cells(event.after)
}

const USERS = [
  'CREATE TABLE u (id int PRIMARY KEY, mail text UNIQUE)',
  `INSERT INTO u VALUES (1, 'a'), (2, 'b'), (3, 'c')`,
]

for (const isLayered of [false, true]) {
  describe(isLayered ? 'in a layer' : 'in one command', () => {
    const start = async (t: TestContext, ...setUp: string[]): Promise<Publisher> => {
      const publisher = await Publisher.with(t, ...setUp)
      if (isLayered) t.after(lowerLimits(LAYERED))
      return publisher
    }

    test('D3: deletes come first, and a swap of unique values can be replayed row by row', async (t) => {
      const publisher = await start(t, ...USERS)
      assert.equal(
        await publisher.transaction(
          `UPDATE u SET mail = CASE id WHEN 1 THEN 'b' ELSE 'a' END WHERE id < 3`,
          'DELETE FROM u WHERE id = 3',
          `INSERT INTO u VALUES (4, 'c')`,
        ),
        '[ -u(3,) -u(1,) ~u(2,)(2,a) +u(4,c) +u(1,b) ]',
      )
    })

    test('D3: values can be swapped in a unique index that the transaction creates', async (t) => {
      const publisher = await start(
        t,
        'CREATE TABLE s (id int PRIMARY KEY, v int, w int)',
        'INSERT INTO s VALUES (1, 1, 0), (2, 2, 0), (3, 3, 0), (4, NULL, 0)',
      )
      const sent = await publisher.transaction(
        'UPDATE s SET w = 1, v = CASE id WHEN 1 THEN 2 WHEN 2 THEN 1 ELSE id END',
        'ALTER TABLE s ADD UNIQUE (v)',
      )
      // Rows 3 and 4 give up no value, so they remain updates.
      assert.equal(
        sent,
        isLayered
          ? '[ -s(1,,) -s(2,,) ~s(3,,)(3,3,1) +s(1,2,1) +s(2,1,1) ~s(4,,)(4,4,1) ]'
          : '[ -s(1,,) ~s(2,,)(2,1,1) ~s(3,,)(3,3,1) ~s(4,,)(4,4,1) +s(1,2,1) ]',
      )
    })

    test('D3: no inserted row takes a value of a new unique index before it is given up', async (t) => {
      const publisher = await start(
        t,
        'CREATE TABLE s (id int PRIMARY KEY, v int)',
        'INSERT INTO s VALUES (2, 0)',
      )
      const sent = await publisher.transaction(
        'UPDATE s SET v = 5',
        'INSERT INTO s VALUES (9, 0)',
        'DELETE FROM s WHERE id = 9',
        'INSERT INTO s VALUES (1, 0)',
        'UPDATE s SET v = 6 WHERE id = 2',
        'CREATE UNIQUE INDEX ON s (v)',
      )
      assert.equal(sent, isLayered ? '[ -s(2,) +s(1,0) +s(2,6) ]' : '[ ~s(2,)(2,6) +s(1,0) ]')
    })

    test('D3: an old row need not fit a new unique index', async (t) => {
      const publisher = await start(
        t,
        'CREATE TABLE s (id int PRIMARY KEY, v int)',
        'INSERT INTO s VALUES (1, 0)',
      )
      assert.equal(
        await publisher.transaction('UPDATE s SET v = 5', 'CREATE UNIQUE INDEX ON s ((10 / v))'),
        '[ ~s(1,)(1,5) ]',
      )
    })

    test('D3: a row that is inserted and deleted again is sent, unless it conflicts or was rolled back', async (t) => {
      const publisher = await start(t, ...USERS)
      assert.equal(
        await publisher.transaction(
          `INSERT INTO u VALUES (9, 'event')`,
          'DELETE FROM u WHERE id IN (1, 2, 9)',
          `INSERT INTO u VALUES (1, 'x'), (7, 'b')`,
          'DELETE FROM u WHERE id IN (1, 7)',
          'SAVEPOINT s',
          `INSERT INTO u VALUES (8, 'undone')`,
          'DELETE FROM u WHERE id = 8',
          'ROLLBACK TO s',
        ),
        '[ +u(9,event) -u(9,) -u(1,) -u(2,) ]',
      )
      assert.equal(
        await publisher.transaction(`INSERT INTO u VALUES (9, 'alone')`, 'DELETE FROM u WHERE id = 9'),
        '[ +u(9,alone) -u(9,) ]',
      )
    })

    test('D3: a key that is deleted and inserted again is sent as both', async (t) => {
      const publisher = await start(t, ...USERS)
      await publisher.publish('inserts', 'insert')
      assert.equal(
        await publisher
          .transaction(
            'DELETE FROM u WHERE id < 3',
            `UPDATE u SET mail = 'a' WHERE id = 3`,
            `INSERT INTO u VALUES (1, 'c'), (2, 'b')`,
          )
          .then((text) => text.replace('+u(2,b) ', '')),
        '[ -u(1,) -u(2,) ~u(3,)(3,a) +u(1,c) ]',
      )
      assert.match(await publisher.next(publisher.reader(0, ['inserts'])), /^\[( \+u\((1,c|2,b)\)){2} ]$/)
    })

    test('D1: old rows are sent whole for another replica identity, in the columns of their commit', async (t) => {
      const publisher = await start(
        t,
        'CREATE TABLE n (v int)',
        'ALTER TABLE n REPLICA IDENTITY FULL',
        'INSERT INTO n VALUES (1), (2)',
      )
      await publisher.do('BEGIN', 'UPDATE n SET v = 3 WHERE v = 1', 'COMMIT')
      await publisher.do('BEGIN', 'ALTER TABLE n ADD w int DEFAULT 7', 'DELETE FROM n WHERE v = 2', 'COMMIT')
      await publisher.do('DROP TABLE n')
      assert.equal(await publisher.next(), '[ ~n(1)(3) ] [ -n(2,7) ]')
    })

    test('D1: TRUNCATE names all its tables, and replaces their earlier changes', async (t) => {
      const publisher = await start(t, ...USERS, 'CREATE TABLE c (u int REFERENCES u)')
      assert.equal(
        await publisher.transaction(
          `INSERT INTO u VALUES (4, 'd')`,
          'TRUNCATE u CASCADE',
          `INSERT INTO u VALUES (1, 'e')`,
        ),
        '[ truncate:u,c:1 +u(1,e) ]',
      )
      await publisher.do('TRUNCATE c RESTART IDENTITY')
      assert.equal(await publisher.next(), '[ truncate:c:2 ]')
    })

    test('D4: a transaction can delete all rows of a table and then alter it', async (t) => {
      const publisher = await start(t, ...USERS)
      assert.equal(
        await publisher.transaction(
          'DELETE FROM u',
          'ALTER TABLE u ADD n int NOT NULL CHECK (n > 0)',
          'CREATE UNIQUE INDEX ON u (n)',
          `INSERT INTO u VALUES (4, 'a', 7)`,
        ),
        '[ -u(1,,) -u(2,,) -u(3,,) +u(4,a,7) ]',
      )
    })

    test('D4: a rewrite logs no rows, so its transaction cannot change them', async (t) => {
      const publisher = await start(t, ...USERS)
      const rewrite = (by: number): string => `ALTER TABLE u ALTER id TYPE int USING id + ${by}`
      assert.equal(await publisher.transaction(rewrite(0), rewrite(0), 'CREATE INDEX ON u (mail, id)'), '')
      assert.equal(await publisher.run('BEGIN', rewrite(0), 'DELETE FROM u WHERE id = 1', 'COMMIT'), '0A000')
      assert.equal(await publisher.run('BEGIN', 'DELETE FROM u WHERE id = 1', rewrite(0), 'COMMIT'), '0A000')
      assert.equal(await publisher.run('SELECT count(*) FROM u'), '3')
      assert.equal(
        await publisher.transaction(rewrite(0), 'TRUNCATE u', `INSERT INTO u VALUES (1, 'a')`, rewrite(5)),
        '[ truncate:u:0 +u(6,a) ]',
      )
    })
  })
}

test('D3: a commit logs the rows of a table in the order of writing, and a statement its cascades', async (t) => {
  const publisher = await Publisher.with(
    t,
    ...USERS,
    'CREATE TABLE c (id int PRIMARY KEY, u int REFERENCES u ON DELETE CASCADE)',
  )
  assert.equal(
    await publisher.transaction('INSERT INTO c VALUES (2, 1)', 'INSERT INTO c VALUES (1, 1)'),
    '[ +c(2,1) +c(1,1) ]',
  )
  await publisher.do('DELETE FROM u WHERE id = 1', 'UPDATE u SET id = id + 1')
  assert.equal(await publisher.next(), '[ -u(1,) -c(1,) -c(2,) ] [ -u(2,) -u(3,) +u(3,b) +u(4,c) ]')
})

test('D5: a publication gets both halves of an update or neither, and nothing of another database', async (t) => {
  const publisher = await Publisher.with(t, ...USERS, 'CREATE DATABASE other')
  await publisher.publish('updates', 'update')
  await publisher.publish('others', 'insert, delete')
  const other = new LocalSession(publisher.node, { database: 'other' })
  const slot = `SELECT 1 FROM pg_create_logical_replication_slot('other', 'pgoutput')`
  assert.equal(await runAll(other, 'CREATE PUBLICATION others FOR ALL TABLES', slot, ...USERS), '')
  await publisher.do('UPDATE u SET id = 9 WHERE id = 1', 'DELETE FROM u WHERE id = 2')
  assert.equal(await publisher.next(publisher.reader(0, ['updates'])), '[ -u(1,) +u(9,a) ]')
  assert.equal(await publisher.next(publisher.reader(0, ['others'])), '[ -u(2,) ]')
})

test('D3: a commit cannot have the halves of an update of which a publication would send one', async (t) => {
  const publisher = await Publisher.with(
    t,
    ...USERS,
    'CREATE TABLE p (id int PRIMARY KEY, code int UNIQUE)',
    'CREATE TABLE c (code int PRIMARY KEY REFERENCES p (code) ON UPDATE CASCADE)',
    'INSERT INTO p VALUES (1, 1)',
    'INSERT INTO c VALUES (1)',
  )
  const attempt = async (...statements: string[]): Promise<string> => {
    const answer = await publisher.run('BEGIN', ...statements)
    await publisher.do('ROLLBACK')
    return answer
  }
  const shift = 'UPDATE u SET id = id + 1'
  await publisher.publish('part')
  for (const operations of ['insert, update', 'update', 'update, delete', 'insert', 'delete']) {
    await publisher.do(`ALTER PUBLICATION part SET (publish = '${operations}')`)
    assert.equal(await attempt(shift), '0A000', operations)
  }
  assert.equal(await attempt('UPDATE p SET code = 2'), '0A000')
  assert.equal(await attempt(`INSERT INTO u VALUES (1) ON CONFLICT (id) DO UPDATE SET id = 7`), '0A000')
  assert.equal(await attempt(`UPDATE u SET id = id, mail = mail || '!'`), '')
  assert.equal(await attempt('INSERT INTO u VALUES (8)', 'UPDATE u SET id = 9 WHERE id = 8'), '')
  await publisher.do(shift)
  for (const operations of ['insert, delete', 'truncate']) {
    await publisher.do(`ALTER PUBLICATION part SET (publish = '${operations}')`)
    assert.equal(await attempt(shift), '', operations)
  }
  await publisher.do(
    `ALTER PUBLICATION part SET (publish = 'update')`,
    `SELECT pg_drop_replication_slot('main')`,
  )
  assert.equal(await attempt(shift), '')
})

test('D3: the same holds for an update in two passes, even if it keeps the keys', async (t) => {
  const publisher = await Publisher.with(
    t,
    'CREATE TABLE s (id int PRIMARY KEY, v int UNIQUE)',
    'INSERT INTO s SELECT n, n FROM generate_series(1, 300) n',
  )
  await publisher.publish('part', 'insert, update')
  t.after(lowerLimits({ ...LAYERED, sqlChangedRows: 20, sqlCommitRows: 40 }))
  const reverse = 'UPDATE s SET v = 301 - v'
  assert.equal(await publisher.run(reverse), '0A000')
  await publisher.do('DROP PUBLICATION part', reverse)
})

test('D1: a replica identity cannot have a generated column, which no stream sends', async (t) => {
  const publisher = await Publisher.with(
    t,
    'CREATE TABLE g (a int NOT NULL UNIQUE, id int GENERATED ALWAYS AS (a * 2) STORED PRIMARY KEY)',
    'CREATE TABLE f (a int, b int NOT NULL GENERATED ALWAYS AS (a * 2) STORED UNIQUE)',
    'INSERT INTO g VALUES (1), (2)',
    'INSERT INTO f VALUES (1)',
    'ALTER TABLE f REPLICA IDENTITY USING INDEX f_b_key',
  )
  for (const sql of ['UPDATE g SET a = 3 WHERE a = 1', 'DELETE FROM g', 'DELETE FROM f'])
    assert.equal(await publisher.run(sql), '42P10', sql)
  await publisher.do('ALTER TABLE g REPLICA IDENTITY FULL', 'ALTER TABLE f REPLICA IDENTITY FULL')
  assert.equal(await publisher.run('DELETE FROM g'), '42P10')
  await publisher.do('DELETE FROM f', 'ALTER TABLE g REPLICA IDENTITY USING INDEX g_a_key')
  await publisher.do('BEGIN', 'DELETE FROM g WHERE a = 1', 'ALTER TABLE g REPLICA IDENTITY DEFAULT', 'COMMIT')
  assert.equal(await publisher.next(), '[ -f(1,2) ] [ -g(1,2) ]')
  // The last delete has lost its identity before its commit, so it has the whole old row: 'O', one column, '1'.
  const deletes = `SELECT encode(substr(data, 6), 'hex') FROM pg_logical_slot_peek_binary_changes('main', NULL, NULL,
    'proto_version', '1', 'publication_names', 'everything') WHERE get_byte(data, 0) = ascii('D') OFFSET 1`
  assert.equal(await publisher.run(deletes), '4f0001740000000131')
})

test('D4: loads into new and empty tables do not bypass the log', async (t) => {
  const publisher = await Publisher.with(t, 'CREATE TABLE e (id int PRIMARY KEY)')
  const rows = 21_000
  await publisher.do(
    `INSERT INTO e SELECT generate_series(1, ${rows})`,
    `CREATE TABLE f AS SELECT generate_series(1, ${rows}) AS id`,
    'ALTER TABLE f ALTER id TYPE text',
    'BEGIN',
    'TRUNCATE e',
    `INSERT INTO e SELECT generate_series(1, 6000)`,
    'ALTER TABLE e ALTER id TYPE text',
    'COMMIT',
  )
  const events = await publisher.events(publisher.reader())
  assert.equal(events.filter(({ kind }) => kind === 'insert').length, 2 * rows + 6_000)
  assert.equal(events.filter(({ kind }) => kind === 'commit').length, 3)
  assert.ok(events.every(({ lsn }, at) => lsn >= (events[at - 1]?.lsn ?? 0)))
})

test('D4: a transaction can load a table and then publish it', async (t) => {
  const publisher = await Publisher.with(t)
  const load = [
    'CREATE UNLOGGED TABLE e (id int PRIMARY KEY)',
    'INSERT INTO e SELECT generate_series(1, 6000)',
  ]
  await publisher.do('BEGIN', ...load, 'ALTER TABLE e SET LOGGED', 'COMMIT', 'DROP TABLE e')
  await publisher.do([...load, 'ALTER TABLE e ALTER id TYPE text', 'ALTER TABLE e SET LOGGED'].join(';'))
  const events = await publisher.events(publisher.reader())
  assert.equal(events.filter(({ kind }) => kind === 'insert').length, 12_000)
})

test('D4: a transaction can unpublish a table, load it and publish it again', async (t) => {
  const publisher = await Publisher.with(t, 'CREATE TABLE e AS SELECT 0 AS id')
  await publisher.do(
    'BEGIN',
    'ALTER TABLE e SET UNLOGGED',
    'INSERT INTO e SELECT generate_series(1, 6000)',
    'ALTER TABLE e SET LOGGED',
    'COMMIT',
  )
  const events = await publisher.events(publisher.reader())
  assert.equal(events.filter(({ kind }) => kind === 'insert').length, 6_000)
})

test('D4: a load into an empty table is logged if a slot has appeared meanwhile', async (t) => {
  const publisher = new Publisher()
  t.after(() => publisher.run('ROLLBACK'))
  await publisher.do('CREATE TABLE p (id int PRIMARY KEY)', 'CREATE TABLE e (id int UNIQUE REFERENCES p)')
  await publisher.publish('everything')
  await publisher.do(
    'BEGIN',
    ...['p', 'e'].map((table) => `INSERT INTO ${table} SELECT generate_series(1, 6000)`),
  )
  await publisher.createSlot('main')
  await publisher.do('COMMIT')
  const events = await publisher.events(publisher.reader())
  assert.equal(events.filter(({ kind }) => kind === 'insert').length, 12_000)
  assert.equal(await publisher.run('SELECT count(*) FROM e JOIN p USING (id) WHERE id > 5000'), '1000')
})

test('L14: streams wait for a merge, and its place in the log survives a restart', async (t) => {
  const publisher = await Publisher.with(t, ...USERS, 'CREATE TABLE o (id int PRIMARY KEY)')
  const { executor } = publisher
  const restore = lowerLimits(LAYERED)
  executor.holdsMerges = true
  const commit = runAll(
    new LocalSession(publisher.node),
    'BEGIN',
    `UPDATE u SET mail = mail || '!'`,
    'COMMIT',
  )
  await eventually(() => executor.engine.layers.merging.length > 0)
  restore()
  await publisher.do('INSERT INTO o VALUES (1)')
  await publisher.trim()
  assert.equal(await publisher.next(), '')
  executor.engine.load(executor.engine.save())
  executor.holdsMerges = false
  while (executor.mergeStep());
  await commit
  assert.equal(await publisher.next(), '[ ~u(1,)(1,a!) ~u(2,)(2,b!) ~u(3,)(3,c!) ] [ +o(1) ]')
})

test('D2: a stream starts with a whole transaction, and the trim keeps that one with its description', async (t) => {
  t.after(lowerLimits({ sqlLayerBlockBytes: 1 }))
  const publisher = await Publisher.with(t, ...USERS)
  const { log, executor } = publisher
  await publisher.do('DELETE FROM u WHERE id = 3', 'ALTER TABLE u ADD x int', 'DELETE FROM u', 'DROP TABLE u')
  const [, , first, , , last, second] = await publisher.events(publisher.reader())
  const stored = ({ from, to }: { from: string; to: string }): number =>
    executor.store.range(from, to, 100).length
  const descriptions = { from: descriptionKey(0, 0), to: descriptionKey(2 ** 40, 0) }
  assert.equal(
    await publisher.next(publisher.reader(must(first, 'commit').lsn - 1)),
    '[ -u(3,) ] [ -u(1,,) -u(2,,) ]',
  )
  await publisher.confirm(must(last, 'change').lsn)
  await publisher.trim()
  assert.deepEqual([stored(chunkRange(0, log.end)), stored(descriptions)], [2, 1])
  assert.equal(await publisher.next(publisher.reader()), '[ -u(1,,) -u(2,,) ]')
  assert.equal(await publisher.next(publisher.reader(must(second, 'commit').lsn)), '')
  await publisher.trim(1)
  assert.deepEqual([stored(chunkRange(0, log.end)), stored(descriptions)], [0, 0])
  await assert.rejects(publisher.next(publisher.reader()), /can no longer get changes/)
})

test('D1: nothing is logged without a slot', async () => {
  const publisher = new Publisher()
  await publisher.do(...USERS)
  await publisher.publish('everything')
  const { end } = publisher.log
  await publisher.do('DELETE FROM u', 'TRUNCATE u')
  assert.equal(publisher.log.end, end)
})
