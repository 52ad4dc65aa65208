/** A statement that copies or checks a whole table must see all its rows, whatever happens between two of its reads. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { codedError } from '../../lib/coded-error.ts'
import { lowerRowLimit } from '../../testing/node-sim/transactions/row-limit.ts'
import { intercept } from '../../testing/patch.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { answerText } from '../../testing/postgres/wire-client.ts'

const SCHEMA = `CREATE TABLE t (id int PRIMARY KEY, v int);
  CREATE FUNCTION one() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 1; END';
  INSERT INTO t SELECT n, n % 29 FROM generate_series(1, 30) n`

/** A statement, its answer, and the count and the sum of `v` afterward. Only the last batch violates a constraint. */
const CASES = [
  ['UPDATE t SET v = v + one()', 'UPDATE 30', '30 437'],
  ['ALTER TABLE t ALTER v TYPE bigint USING v + one()', 'ALTER TABLE', '30 437'],
  ['ALTER TABLE t ADD CHECK (v > 0)', '23514', '30 407'],
  ['ALTER TABLE t ADD FOREIGN KEY (v) REFERENCES t', '23503', '30 407'],
  ['CREATE DATABASE copy TEMPLATE app', 'CREATE DATABASE', '30 407'],
] as const

const EVICTED = { step: () => codedError('GONE', 'The snapshot was evicted') }

async function run(session: LocalSession, sql: string) {
  const answer = await session.query(sql)
  return 'error' in answer ? answer.error.C : answerText(answer)
}

async function rootAndOwner() {
  const root = new LocalSession()
  for (const sql of [
    'CREATE ROLE app CREATEDB',
    'CREATE DATABASE app OWNER app',
    'CREATE TABLE other (id int)',
  ])
    assert.match(`${await run(root, sql)}`, /^CREATE/)
  const owner = new LocalSession(root.node, { processId: 2, database: 'app' })
  assert.equal(await run(owner, `SET ROLE app; ${SCHEMA}`), 'INSERT 0 30')
  return [root, owner] as const
}

let restoreLimit = () => {}
before(() => {
  restoreLimit = lowerRowLimit()
})
after(() => restoreLimit())

for (const [sql, answer, rows] of CASES) {
  const isCopy = answer === 'CREATE DATABASE'
  // The copy of a database needs one snapshot, so it fails if that is evicted.
  for (const event of isCopy ? ['a grant'] : ['a grant', 'an eviction']) {
    test(`P22: ${event} at one of the first snapshots of ${sql}`, async () => {
      for (let disturbed = 0, snapshots = 1; disturbed < Math.min(snapshots, 4); disturbed++) {
        const [root, owner] = await rootAndOwner()
        if (!isCopy) await run(owner, 'BEGIN')
        snapshots = 0
        const undo = intercept(root.node.executor.group, 'snapshot', ({ original }, options, done) =>
          original(options, async (state) => {
            if (snapshots++ !== disturbed || typeof state === 'string') return done(state)
            if (event === 'an eviction') state.walk = () => EVICTED
            else assert.equal(await run(root, 'GRANT SELECT ON other TO app'), 'GRANT')
            done(state)
          }),
        )
        assert.equal(await run(owner, sql), answer, `at snapshot ${disturbed}`)
        undo()
        assert.ok(snapshots > 0)
        await run(owner, 'COMMIT')
        const reader = new LocalSession(root.node, { processId: 3, database: isCopy ? 'copy' : 'app' })
        assert.equal(await run(reader, "SELECT concat(count(*), ' ', sum(v)) FROM t"), rows)
      }
    })
  }
}
