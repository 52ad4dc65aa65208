/**
 * Test of an application written for KalamDB's client, with only its address changed. It logs in, writes, and keeps a
 * list up to date through the loss of its node.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { httpRequest } from '../clients/http-client.ts'
import { KalamSdk } from '../clients/kalam-sdk.ts'
import { runSql } from '../clients/sql-request.ts'
import { withCluster } from '../processes/cluster.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { SHARD_FLAGS } from './case-runner.ts'

const LOGIN = '/v1/api/auth/login'
const LIST = 'SELECT id, title, done FROM app.todos WHERE done = false'

/** A row as it appears in the list. */
function todo(id: number, title: string): Record<string, unknown> {
  return { id: `${id}`, title, done: false }
}

test("case 134: a program for KalamDB's client continues at another node when its own dies", async () => {
  await withCluster({ flags: SHARD_FLAGS }, async (cluster) => {
    const leader = await cluster.leader()
    const [own, other] = cluster.others(leader) as [NodeProcess, NodeProcess]
    await runSql(leader, "CREATE USER 'ann' WITH PASSWORD 'kalamdb123'; CREATE NAMESPACE app")
    await runSql(leader, 'CREATE USER TABLE app.todos (id BIGINT PRIMARY KEY, title TEXT, done BOOLEAN)')
    const post = async (node: NodeProcess, path: string, body: object, token = ''): Promise<string> => {
      const headers: Record<string, string> = token === '' ? {} : { authorization: `Bearer ${token}` }
      const answer = await httpRequest(node.options.httpPort, path, { method: 'POST', body, headers })
      assert.equal(answer.status, 200, answer.text)
      return answer.text
    }
    // The field names of both generations of the client work, and every token is valid on every node.
    const { refresh_token } = JSON.parse(await post(own, LOGIN, { username: 'ann', password: 'kalamdb123' }))
    const renewed = JSON.parse(await post(other, '/v1/api/auth/refresh', {}, refresh_token))
    await post(leader, LOGIN, { user: 'ann', password: 'kalamdb123' })
    const token = must(renewed.access_token as string | undefined, 'token')
    const sql = (node: NodeProcess, text: string, params: readonly unknown[] = []): Promise<string> =>
      post(node, '/v1/api/sql', params.length === 0 ? { sql: text } : { sql: text, params }, token)
    const insert = 'INSERT INTO "app"."todos" ("done", "id", "title") VALUES '

    const sdk = new KalamSdk(LIST, token)
    await sdk.connect(own.options.httpPort, 'subprotocol')
    await sql(other, `${insert} (false, 1, 'o''ne'), (false, 2, 'two'), (false, 3, 'three')`)
    await runSql(other, "INSERT INTO app.todos (id, title, done) VALUES (1, 'of root', false)")
    await sdk.waitForRows([todo(1, "o'ne"), todo(2, 'two'), todo(3, 'three')])

    await own.kill()
    sdk.drop()
    await sql(leader, 'UPDATE "app"."todos" SET "done" = $1 WHERE "id" = $2', [true, 2])
    await sql(other, `DELETE FROM "app"."todos" WHERE id = '3'`)
    await sql(leader, `${insert} (false, 4, 'four')`)
    await sdk.connect(other.options.httpPort)
    await sdk.waitForRows([todo(1, "o'ne"), todo(4, 'four')])
    await sql(leader, `${insert} (false, 5, 'five')`)
    await sql(leader, "DELETE FROM app.todos WHERE title <> 'five'")
    await sdk.waitForRows([todo(5, 'five')])
    sdk.drop()
  })
})
