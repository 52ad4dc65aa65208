/** Tests of `kalam-cli --subscribe` against a node: the output that KalamDB scripts parse, and how it ends. */

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { httpRequest } from '../../testing/clients/http-client.ts'
import { eventually, type FrontendFixture, openFixture } from '../../testing/frontends/frontend-fixture.ts'
import { type CliResult, runCli, startCli } from '../../testing/processes/run-cli.ts'
import { testDirectory } from '../../testing/test-directory.ts'

describe('kalam-cli and live queries', () => {
  const home = testDirectory()
  let fixture: FrontendFixture

  before(async () => {
    fixture = await openFixture()
    await sql('CREATE NAMESPACE app; CREATE TABLE app.t (id BIGINT PRIMARY KEY, name TEXT)')
    await sql("INSERT INTO app.t VALUES (1, 'a'), (2, 'b'), (3, 'c')")
  })
  after(() => fixture.close())

  async function sql(text: string): Promise<void> {
    const { httpPort } = fixture.frontends
    const answer = await httpRequest(httpPort, '/v1/api/sql', { method: 'POST', body: { sql: text } })
    assert.equal(answer.status, 200, answer.text)
  }
  const args = (...more: string[]): string[] => [
    '-u',
    `http://127.0.0.1:${fixture.frontends.httpPort}`,
    '--no-spinner',
    ...more,
  ]
  const options = { cwd: home, program: 'kalam-cli', env: { HOME: home } } as const
  const run = (...more: string[]): Promise<CliResult> => runCli(args(...more), options)
  /** Strips timestamps and sequence numbers, which differ between runs. */
  const linesOf = (text: string): string[] =>
    text
      .replaceAll(/^\[\d\d:\d\d:\d\d\.\d{3}\] /gm, '')
      .replaceAll(/"_seq":"\d+"/g, '_')
      .trimEnd()
      .split('\n')
  const beginning = [
    '✓ SUBSCRIBED [live] 2 total rows, batch 1 (loading...), 3 columns',
    'BATCH 1 [live] 2 rows (complete)',
    '  {"id":"2","name":"b",_}',
    '  {"id":"3","name":"c",_}',
  ]

  test('--subscribe shows what is there and what happens', async () => {
    const child = startCli(args('--subscribe', 'SELECT id, name FROM app.t OPTIONS (last_rows=2)'), options)
    let text = ''
    child.stdout?.on('data', (chunk) => {
      text += chunk
    })
    await eventually(() => linesOf(text).length === beginning.length)
    await sql("INSERT INTO app.t VALUES (4, 'd'); UPDATE app.t SET name = 'e' WHERE id = 4")
    await sql('DELETE FROM app.t WHERE id = 4')
    await eventually(() => text.includes('DELETE'))
    child.kill()
    assert.deepEqual(linesOf(text), [
      ...beginning,
      'INSERT [live] {"id":"4","name":"d",_}',
      'UPDATE [live] {"id":"4","name":"d",_} => {"id":"4","name":"e",_}',
      'DELETE [live] {"id":"4","name":"e",_,"_deleted":true}',
    ])
  })

  test('--subscription-timeout ends it', async () => {
    const text = 'SUBSCRIBE TO SELECT id, name FROM app.t OPTIONS (last_rows=2, batch_size=5000)'
    const { status, stdout, stderr } = await run('--subscription-timeout', '1', '--subscribe', text)
    assert.deepEqual([status, stderr, linesOf(stdout)], [0, '', beginning])
  })

  test('what is no live query is told at once; others are listed and ended', async () => {
    const refused = await run('--subscribe', 'SELECT COUNT(*) FROM app.t')
    assert.deepEqual([refused.status, refused.stdout], [1, ''])
    assert.match(refused.stderr, /a live query must have the form SELECT/)
    assert.equal((await run('--subscribe', 'app.t', '-c', 'SELECT 1')).status, 2)
    assert.match((await run('--list-subscriptions', '--csv')).stdout, /^live_id,/)
    assert.match((await run('--unsubscribe', "it's over")).stdout, /^Live query killed: it's over$/m)
  })
})
