/** Tests with KalamDB's TypeScript client on one node: its live query rows stay correct through failures. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { httpRequest } from '../../testing/clients/http-client.ts'
import { KalamSdk } from '../../testing/clients/kalam-sdk.ts'
import { fixtureFor } from '../../testing/frontends/frontend-fixture.ts'

const SQL = "SELECT id, name, n FROM app.t WHERE name <> 'hidden'"

test('its rows are those of the SELECT, through lost connections and what happens meanwhile', async (t) => {
  const fixture = await fixtureFor(t, { password: 'kalamdb123' })
  const { httpPort } = fixture.frontends
  const post = { method: 'POST', body: { user: 'root', password: 'kalamdb123' } }
  const { access_token: token } = (await httpRequest(httpPort, '/v1/api/auth/login', post)).json()
  const headers = { authorization: `Bearer ${token}` }
  const sql = async (text: string): Promise<string> => {
    const answer = await httpRequest(httpPort, '/v1/api/sql', {
      method: 'POST',
      body: { sql: text },
      headers,
    })
    assert.equal(answer.status, 200, answer.text)
    return answer.text
  }
  await sql('CREATE NAMESPACE app; CREATE TABLE app.t (id BIGINT PRIMARY KEY, name TEXT, n INT)')
  await sql("INSERT INTO app.t VALUES (1, 'a', 1), (2, 'b', 2), (3, 'hidden', 3), (4, 'd', 4), (5, 'e', 5)")
  const sdk = new KalamSdk(SQL, token as string)
  const isSame = async (): Promise<void> => {
    const { results } = JSON.parse(await sql(SQL))
    const [{ schema, rows }] = results
    await sdk.waitForRows(
      rows.map((row: unknown[]) => Object.fromEntries(row.map((cell, at) => [schema[at].name, cell]))),
    )
  }
  await sdk.connect(httpPort)
  await isSame()
  const changes = [
    "UPDATE app.t SET n = NULL WHERE id = 1; INSERT INTO app.t VALUES (6, 'f', 6); DELETE FROM app.t WHERE id = 2",
    "UPDATE app.t SET name = 'hidden' WHERE id = 4; UPDATE app.t SET name = 'c' WHERE id = 3",
    "DELETE FROM app.t WHERE id = 6; INSERT INTO app.t VALUES (6, 'again', 7); INSERT INTO app.t VALUES (2, 'b', 3)",
    'DELETE FROM app.t WHERE id > 1',
  ]
  for (const [round, text] of changes.entries()) {
    const isAway = round !== 1
    if (isAway) sdk.drop()
    await sql(text)
    if (isAway) await sdk.connect(httpPort, round === 2 ? 'subprotocol' : 'message')
    await isSame()
  }
  sdk.drop()
})
