/** Tests of Q18: a schema statement is atomic and reports its own outcome. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { IndexBackfill } from '../../services/jobs/index-backfill.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import type { Machine } from './machine.ts'
import { SmallCluster } from './small-cluster.ts'
import { askSql, runSql, runSqlAtOnce } from './sql-client.ts'

const REPLACE_ALL = `ALTER TABLE app.t DROP COLUMN note, DROP CONSTRAINT lim, ADD CONSTRAINT lim CHECK (n > -5),
  ADD COLUMN tag TEXT DEFAULT 'x', ADD CONSTRAINT pair UNIQUE (tag, n)`

function setUp() {
  const cluster = new SmallCluster()
  const liveMachine = () =>
    must(
      cluster.machines.find(({ node }) => node !== null),
      'machine',
    )
  const run = (text: string) => runSql(cluster, liveMachine(), text)
  run(`CREATE SCHEMA app; CREATE TABLE t (id INT PRIMARY KEY, n INT, note TEXT, CONSTRAINT lim CHECK (n < 100));
    INSERT INTO t VALUES (1, -1, 'precious'), (2, 5, 'precious')`)
  const isChanging = ({ node }: Machine) => {
    const table = node?.engine.tables.definitions.table('app', 't')
    return table != null && isBeingChanged(table)
  }
  /** Sends a statement. The result waits for its answer: 'ok', or the code of its error. */
  const send = (machine: Machine, text: string) => {
    let answer = ''
    askSql(machine, text, ({ error }) => {
      answer = error === null ? 'ok' : error.kind === 'sql' ? error.failure.code : error.code
    })
    return () => {
      cluster.until('the answer', () => answer !== '')
      return answer
    }
  }
  /** Begins a change that stays pending until `resume` is called. */
  const beginPaused = (t: TestContext, machine: Machine, text: string) => {
    const { mock } = t.mock.method(IndexBackfill.prototype, 'run', function* () {})
    const answer = send(machine, text)
    cluster.until('the change is pending', () => cluster.machines.every(isChanging))
    return { answer, resume: () => mock.restore() }
  }
  const untilSettled = () => cluster.until('the change ends', () => !cluster.machines.some(isChanging))
  return { cluster, run, send, beginPaused, untilSettled }
}

test('Q18: a refused ALTER TABLE keeps the columns and constraints that it would have dropped', () => {
  const { run } = setUp()
  assert.throws(
    () => run('ALTER TABLE t DROP COLUMN note, ADD CONSTRAINT pos CHECK (n > 0)'),
    /id = 1 violates/,
  )
  assert.throws(() => run('ALTER TABLE t DROP CONSTRAINT lim, ADD CONSTRAINT lim CHECK (n >= 10)'), /'lim'/)
  assert.throws(
    () => run('ALTER TABLE t ADD CHECK (n < 6), ADD COLUMN u INT DEFAULT 1 UNIQUE'),
    /already exists/,
  )
  assert.throws(() => run('INSERT INTO t VALUES (3, 100, NULL)'), /lim/)
  run('INSERT INTO t VALUES (3, 7, NULL)')
  assert.deepEqual(run('SELECT * FROM t ORDER BY id'), [
    [1, -1, 'precious'],
    [2, 5, 'precious'],
    [3, 7, null],
  ])
  assert.deepEqual(run('SHOW INDEXES FROM t'), [])
})

test('while a change is pending, reads see the old table and writes obey both definitions', (t) => {
  const { cluster, run, beginPaused } = setUp()
  const { answer, resume } = beginPaused(t, cluster.follower, `${REPLACE_ALL}, ALTER n TYPE DECIMAL(12, 1)`)
  assert.throws(() => run('SELECT tag FROM t'), /tag/)
  assert.throws(() => run('INSERT INTO t VALUES (3, 100, NULL)'), /lim/)
  assert.throws(() => run('UPDATE t SET n = -5 WHERE id = 2'), /lim/)
  run("INSERT INTO t VALUES (3, 7, 'new')")
  assert.throws(() => run('INSERT INTO t VALUES (4, 7, NULL)'), /x, 7\.0.*already exists/)
  assert.deepEqual(run('SELECT note FROM t WHERE id = 3'), [['new']])
  assert.deepEqual(run('SHOW INDEXES FROM t'), [['pair', 'tag, n', true, 'filling', null]])
  resume()
  assert.equal(answer(), 'ok')
  for (const n of [5, 7]) assert.throws(() => run(`INSERT INTO t VALUES (4, ${n})`), /already exists/)
  run('INSERT INTO t VALUES (4, 100)')
  assert.deepEqual(run("SELECT id FROM t WHERE tag = 'x' AND n = 7"), [[3]])
})

for (const role of ['follower', 'leader'] as const) {
  for (const isValid of [true, false]) {
    test(`a change ${isValid ? 'commits' : 'rolls back'} as a whole after its gateway, the ${role}, died`, (t) => {
      const { cluster, run, beginPaused, untilSettled } = setUp()
      if (!isValid) run('UPDATE t SET n = -9 WHERE id = 2')
      const gateway = cluster[role]
      const { resume } = beginPaused(t, gateway, `${REPLACE_ALL}, ALTER n SET NOT NULL`)
      gateway.kill()
      resume()
      untilSettled()
      cluster.startAll()
      const columns = "SELECT column_name, is_nullable FROM information_schema.columns WHERE table_name = 't'"
      const rest = isValid ? 'n,NO tag,YES' : 'n,YES note,YES'
      assert.equal((runSql(cluster, gateway, columns) as string[][]).join(' '), `id,NO ${rest}`)
      assert.deepEqual(run('SELECT status FROM system.jobs'), [[isValid ? 'completed' : 'failed']])
      assert.equal(run('SHOW INDEXES FROM t').length, isValid ? 1 : 0)
    })
  }
}

test('other changes of the table wait for a pending one, and time out without effect', (t) => {
  const { cluster, run, send, beginPaused } = setUp()
  const { answer, resume } = beginPaused(t, cluster.follower, REPLACE_ALL)
  assert.throws(() => run('TRUNCATE t'), /nothing was changed: another change to 'app.t'/)
  const rename = send(cluster.leader, 'ALTER TABLE app.t RENAME COLUMN tag TO label')
  cluster.pass(100)
  resume()
  assert.deepEqual([answer(), rename()], ['ok', 'ok'])
  assert.deepEqual(run('SELECT label FROM t'), [['x'], ['x']])
})

test('a change that outlasts its statement goes on; KILL JOB and DROP TABLE cancel one', (t) => {
  const { cluster, run, beginPaused, untilSettled } = setUp()
  const slow = beginPaused(t, cluster.follower, 'CREATE INDEX slow ON app.t (n)')
  assert.equal(slow.answer(), 'ROWS_NOT_SEEN')
  slow.resume()
  untilSettled()

  const killed = beginPaused(t, cluster.follower, REPLACE_ALL)
  run(`KILL JOB '${run("SELECT job_id FROM system.jobs WHERE status = 'running'")}'`)
  assert.equal(killed.answer(), 'CHANGE_ROLLED_BACK')
  assert.deepEqual(run('SHOW INDEXES FROM t'), [['slow', 'n', false, 'ready', null]])
  killed.resume()

  const dropped = beginPaused(t, cluster.follower, REPLACE_ALL)
  run('DROP TABLE t')
  assert.equal(dropped.answer(), 'CHANGE_ROLLED_BACK')
})

test('a change rolls back if the name that it gives its table is taken meanwhile', (t) => {
  const { cluster, run, beginPaused } = setUp()
  const { answer, resume } = beginPaused(t, cluster.follower, `${REPLACE_ALL}, RENAME TO u`)
  run('CREATE TABLE u (id INT)')
  resume()
  assert.equal(answer(), 'CHANGE_ROLLED_BACK')
  assert.deepEqual(run('SELECT note FROM t WHERE id = 1'), [['precious']])
})

test('concurrent CREATE INDEX statements get their own results', () => {
  const { cluster, run } = setUp()
  const [n1, n2] = cluster.machines as [Machine, Machine]
  for (const names of ['a b', 'same same']) {
    const [first, second] = names.split(' ')
    // The first statement must not have to wait for the one before it.
    cluster.pass(100)
    const [good, bad] = runSqlAtOnce(cluster, [
      [n1, `CREATE UNIQUE INDEX ${first} ON t (n)`],
      [n2, `CREATE UNIQUE INDEX ${second} ON t (note)`],
    ])
    assert.match(String(good), /created successfully/)
    assert.ok(bad instanceof Error)
  }
  assert.deepEqual(run('SHOW INDEXES FROM t'), [
    ['a', 'n', true, 'ready', null],
    ['same', 'n', true, 'ready', null],
  ])
})

test('of concurrent statements on different tables, only one gets an index name', () => {
  const { cluster, run } = setUp()
  run('CREATE TABLE u (id INT)')
  const [n1, n2, n3] = cluster.machines as [Machine, Machine, Machine]
  const outcomes = runSqlAtOnce(cluster, [
    [n1, 'CREATE INDEX same ON t (n)'],
    [n2, 'CREATE INDEX same ON u (id)'],
    [n3, 'CREATE TABLE v (id INT, CONSTRAINT same UNIQUE (id))'],
  ])
  assert.equal(outcomes.filter((outcome) => /already exists/.test(String(outcome))).length, 2)
})

test('DROP NAMESPACE CASCADE drops any number of tables in one step', () => {
  const { cluster, run, send } = setUp()
  run(Array.from({ length: 70 }, (_, i) => `CREATE TABLE t${i} (id INT)`).join(';'))
  const { tables } = must(cluster.leader.node, 'node').engine
  const { epoch } = tables.definitions
  assert.equal(send(cluster.follower, 'DROP NAMESPACE app CASCADE')(), 'ok')
  cluster.until('the leader has applied it', () => tables.definitions.epoch > epoch)
  assert.deepEqual([tables.definitions.epoch, tables.definitions.tableCount], [epoch + 1, 0])
})

test('IF EXISTS and IF NOT EXISTS of storages do not trust a node that lags', () => {
  const { cluster, send } = setUp()
  const [lagging, ...others] = [cluster.follower, ...cluster.machines.filter((it) => it !== cluster.follower)]
  for (const machine of others) machine.kill()
  assert.notEqual(send(lagging, 'DROP STORAGE IF EXISTS made_elsewhere')(), 'ok')
  assert.notEqual(send(lagging, "CREATE STORAGE IF NOT EXISTS local TYPE filesystem PATH 'a'")(), 'ok')
})
