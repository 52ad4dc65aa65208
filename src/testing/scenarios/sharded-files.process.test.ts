/** Tests of uploads and downloads on a real node with shards. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { connect } from '../../client/web.ts'
import { must } from '../../lib/assert.ts'
import { FORM_HEADERS, formOf, patternOf, type TestPart } from '../clients/multipart-form.ts'
import { originOf } from '../console/console-driver.ts'
import { NO_REFUSALS, openCluster } from '../processes/cluster.ts'

test("M16: a file is stored in its row's group, which the parts before it must show", async (t) => {
  const cluster = await openCluster({ size: 1, flags: { ...NO_REFUSALS, shards: 2 } })
  const origin = originOf(must(cluster.nodes[0], 'node'))
  const db = await connect([origin], { timeoutMs: 100_000 })
  t.after(async () => {
    await db.close()
    await cluster.close()
  })
  await db.sql`CREATE NAMESPACE app`
  await db.sql`CREATE USER TABLE app.docs (id INT PRIMARY KEY, att FILE)`
  await db.sql`CREATE TABLE docs (id INT PRIMARY KEY, att FILE)`
  const content = patternOf(600_000)
  const file: TestPart = ['file:a', content, 'a.bin', 'application/octet-stream']
  const insert = (id: number): string => `INSERT INTO docs VALUES (${id}, FILE("a")) RETURNING att`
  const app: TestPart = ['namespace_id', 'app']
  const post = async (parts: readonly TestPart[]): Promise<string> => {
    const body = new Uint8Array(formOf(...parts))
    return (await fetch(`${origin}/v1/api/sql`, { method: 'POST', headers: FORM_HEADERS, body })).text()
  }
  const stored: readonly [parts: TestPart[], namespace: string, query: string][] = [
    [[['sql', insert(1)], app, file], 'app', ''],
    [[['sql', `EXECUTE AS USER 'ann' (${insert(2)})`], app, file], 'app', '?user_id=ann'],
    [[['sql', insert(3)], file], 'default', ''],
    [[file, ['sql', insert(4)]], 'default', ''],
  ]
  for (const [parts, namespace, query] of stored) {
    const answer = await post(parts)
    const { sub, id } = JSON.parse(must(JSON.parse(answer).results?.[0], answer).rows[0][0])
    const download = await fetch(`${origin}/v1/files/${namespace}/docs/${sub}/${id}-a.bin${query}`)
    assert.ok(content.equals(Buffer.from(await download.arrayBuffer())), `${download.status} for ${answer}`)
  }
  assert.match(await post([file, ['sql', insert(5)], app]), /CROSS_GROUP.*before the files/)
  assert.match(await post([['sql', insert(5)], file, app]), /CROSS_GROUP/)
  await assert.rejects(db.sql`BEGIN; DELETE FROM docs; DELETE FROM app.docs; COMMIT`, /is in a shard/)
  assert.equal((await db.sql`SELECT id FROM app.docs UNION ALL SELECT id FROM docs`).length, 3)
})
