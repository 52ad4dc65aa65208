/** F22: what happens to a long statement during the pauses of its planning. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LocalSession, runAll } from '../../testing/postgres/local-session.ts'
import { PlanCache } from '../plan-cache.ts'
import { wait } from '../runtime/driver.ts'

/** Long enough to be planned ahead, and short enough for its plan to be used again. */
const PADDING = `AND note <> '${'x'.repeat(20_000)}'`

async function withTable(): Promise<LocalSession> {
  const root = new LocalSession()
  const created = await runAll(
    root,
    'CREATE ROLE managers; CREATE ROLE ann IN ROLE managers',
    `CREATE TABLE doc (id int PRIMARY KEY, note text DEFAULT ''); INSERT INTO doc VALUES (1), (2);
    GRANT CONNECT ON DATABASE kvorum TO ann; GRANT ALL ON doc TO ann; ALTER TABLE doc ENABLE ROW LEVEL SECURITY;
    CREATE POLICY first ON doc USING (id = 1); CREATE POLICY every ON doc TO managers USING (true)`,
  )
  assert.equal(created, '')
  return root
}

test('F28: a plan does not keep the policies of a role that was revoked while it was made', async (t) => {
  const root = await withTable()
  const ann = new LocalSession(root.node)
  const query = `SELECT id FROM doc WHERE id > 0 ${PADDING} ORDER BY 1`
  const { planAhead } = PlanCache.prototype
  // Each round revokes the role at a later pause.
  for (let at = 0, pauses = 1; at < pauses; at++) {
    await runAll(root, 'GRANT managers TO ann')
    await runAll(ann, 'SET ROLE ann', 'BEGIN ISOLATION LEVEL REPEATABLE READ', 'TABLE doc')
    t.mock.method(PlanCache.prototype, 'planAhead', function* (this: PlanCache<unknown>, ...given: never[]) {
      pauses = 0
      for (const pause of Reflect.apply(planAhead, this, given)) {
        if (pauses++ === at)
          yield* wait<string>((done) => runAll(root, 'REVOKE managers FROM ann').then(done))
        yield pause
      }
    })
    await runAll(ann, query)
    t.mock.restoreAll()
    assert.equal(await runAll(ann, query), '1', `pause ${at}`)
    await runAll(ann, 'ROLLBACK')
  }
})

test("F28: a function with an older snapshot shares no plan with the revoked role of a view's owner", async (t) => {
  const root = await withTable()
  const created = await runAll(
    root,
    'CREATE ROLE keeper IN ROLE managers',
    `GRANT CONNECT ON DATABASE kvorum TO keeper; GRANT SELECT ON doc TO keeper;
    CREATE VIEW shown AS TABLE doc; ALTER VIEW shown OWNER TO keeper; GRANT SELECT ON shown TO ann;
    CREATE FUNCTION seen() RETURNS bigint STABLE LANGUAGE plpgsql AS
      $$BEGIN RETURN (SELECT count(*) FROM shown WHERE id > 0 ${PADDING}); END$$;
    GRANT EXECUTE ON FUNCTION seen TO ann`,
  )
  assert.equal(created, '')
  const [running, later] = [new LocalSession(root.node), new LocalSession(root.node)]
  await runAll(running, 'SET ROLE ann')
  await runAll(later, 'SET ROLE ann', 'BEGIN ISOLATION LEVEL REPEATABLE READ', 'TABLE doc')
  const { planAhead } = PlanCache.prototype
  t.mock.method(PlanCache.prototype, 'planAhead', function* (this: PlanCache<unknown>, ...given: never[]) {
    t.mock.restoreAll()
    yield* wait<string>((done) => runAll(root, 'REVOKE managers FROM keeper').then(done))
    return yield* Reflect.apply(planAhead, this, given)
  })
  await runAll(running, 'SELECT seen()')
  assert.equal(await runAll(later, 'SELECT seen()'), '1')
})

test('a canceled statement neither waits for its turn to be planned, nor has an effect', async () => {
  const { node } = await withTable()
  const sessions = Array.from({ length: 8 }, () => new LocalSession(node))
  const connections = await Promise.all(sessions.map((session) => session.connection()))
  const answers: string[] = []
  const ended = sessions.map(async (session, at) => {
    const text = `UPDATE doc SET note = note || '${at}' WHERE id = 1 ${PADDING} AND ${'id + '.repeat(at)}1 > 0`
    answers.push(await runAll(session, text))
  })
  await new Promise(setImmediate)
  connections.at(-1)?.cancel()
  await Promise.all(ended)
  assert.deepEqual(answers, ['57014', '', '', '', '', '', '', ''])
  assert.doesNotMatch(await runAll(new LocalSession(node), 'SELECT note FROM doc'), /7/)
})
