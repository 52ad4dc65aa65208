/** Tests of POST /v1/api/sql beyond KalamDB's own cases, which are in testing/kalamdb/. */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { type Json, JsonNumber, writeJson } from '../../../lib/exact-json.ts'
import { type FrontendFixture, openFixture } from '../../../testing/frontends/frontend-fixture.ts'

describe('SQL requests', () => {
  let fixture: FrontendFixture

  before(async () => {
    fixture = await openFixture()
  })
  after(() => fixture.close())

  async function ask(
    sql: string,
    params?: readonly unknown[],
    headers: Readonly<Record<string, string>> = {},
  ): Promise<string> {
    const response = await fetch(`http://127.0.0.1:${fixture.frontends.httpPort}/v1/api/sql`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...headers },
      body: writeJson({ sql, ...(params === undefined ? {} : { params: params as Json[] }) }),
    })
    const replayed = response.headers.get('idempotency-replayed') === 'true' ? ' (replayed)' : ''
    return `${response.status} ${await response.text()}${replayed}`
  }

  test('numbers that no double holds are exact parameters', async () => {
    assert.match(
      await ask('SELECT $1 + 1', [new JsonNumber('9007199254740993')]),
      /"rows":\[\["9007199254740994"\]\]/,
    )
    const doubled = await ask('SELECT $1 * 2', [new JsonNumber('0.10000000000000000001')])
    assert.match(doubled, /"rows":\[\["0\.20000000000000000002"\]\]/)
  })

  test('a request that comes again with its Idempotency-Key changes nothing', async () => {
    await ask('DROP NAMESPACE IF EXISTS n CASCADE; CREATE NAMESPACE n')
    await ask('CREATE TABLE n.items (id BIGINT AUTO_INCREMENT PRIMARY KEY, amount INT)')
    const insert = 'INSERT INTO n.items (amount) VALUES (1); INSERT INTO n.items (amount) VALUES (2), (3)'
    const headers = { 'idempotency-key': 'k1' }
    for (let tries = 0; tries < 3; tries++) {
      const answer = await ask(insert, undefined, headers)
      assert.match(answer, /^200 .*Inserted 3 row\(s\)/)
      assert.equal(answer.endsWith(' (replayed)'), tries > 0)
    }
    assert.match(await ask('SELECT COUNT(*) FROM n.items'), /"rows":\[\["3"\]\]/)
    const other = await ask('INSERT INTO n.items (amount) VALUES (1)', undefined, headers)
    assert.match(other, /"IDEMPOTENCY_REUSED","message":"Statement 1 failed: this idempotency key [^:"]*"/)
  })

  test('root is as old everywhere', async () => {
    const response = await fetch(`http://127.0.0.1:${fixture.frontends.httpPort}/v1/api/auth/me`)
    const { created_at: createdAt } = (await response.json()) as { created_at: string }
    const micros = /"rows":\[\[(\d+)\]\]/.exec(await ask('SELECT created_at FROM system.users'))?.[1]
    assert.equal(Date.parse(createdAt), Math.floor(Number(micros) / 1_000))
  })
})
