/** Tests of \subscribe: one line per row and change, and failover to another node. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { httpRequest } from '../../testing/clients/http-client.ts'
import { eventually, openFixture } from '../../testing/frontends/frontend-fixture.ts'
import { LiveQueryFollower, showJson, showRows } from './live-query.ts'
import { SqlSession } from './session.ts'

test('\\subscribe shows rows and changes until it is ended, and goes on at another node', async () => {
  const first = await openFixture()
  const second = await openFixture({}, first.executor)
  const sql = async (text: string): Promise<void> => {
    const answer = await httpRequest(second.frontends.httpPort, '/v1/api/sql', {
      method: 'POST',
      body: { sql: text },
    })
    assert.equal(answer.status, 200, answer.text)
  }
  await sql("CREATE TABLE t (id INT PRIMARY KEY, name TEXT); INSERT INTO t VALUES (1, 'a')")
  const servers = [first, second].map(({ frontends }) => {
    return { url: new URL(`http://127.0.0.1:${frontends.httpPort}`), tls: {}, authorization: '' }
  })
  // Response timeouts do not apply to an endless stream.
  const session = new SqlSession(servers, { answerMs: 1, connectMs: 0, silenceMs: 1 }, () => {})
  const lines: string[] = []
  const select = 'SELECT id, name FROM default.t'
  const ended = new LiveQueryFollower(session, { sql: select }, showRows(), (line) => lines.push(line))
    .run()
    .catch((error) => error)
  await eventually(() => lines.length === 1)
  await sql("INSERT INTO t VALUES (2, NULL); UPDATE t SET name = 'b' WHERE id = 2")
  await eventually(() => lines.length === 3)
  await first.close()
  await sql('DELETE FROM t WHERE id = 1')
  await eventually(() => lines.length === 4)
  const gone = lines.pop() ?? ''
  assert.deepEqual(lines, ['row     id=1  name=a', 'insert  id=2  name=NULL', 'update  id=2  name=b'])
  // The name is only known to a node that had the subscription at the time.
  assert.match(gone, /^delete {2}id=1(?: {2}name=a)?$/)
  assert(session.cancel())
  assert.match((await ended).message, /^Canceled/)
  const wrong = new LiveQueryFollower(session, { sql: 'SELECT 1' }, showJson, () => {}).run()
  await assert.rejects(wrong, /a live query must have the form SELECT/)
  session.close()
  await second.close()
})
