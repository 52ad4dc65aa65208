/** Tests that /kv-store/schema/ is valid and accurate, and that the documentation pages are self-contained. */
import assert from 'node:assert/strict'
import { after, describe, test } from 'node:test'
import { Validator } from '@seriousme/openapi-schema-validator'
import { fixtureFor, openFixture } from '../../../testing/frontends/frontend-fixture.ts'
import { operations } from './description.ts'

const SCHEMA = '/kv-store/schema/'

const fixture = await openFixture()
after(() => fixture.close())

describe('/kv-store/schema/', () => {
  test('is valid OpenAPI, by a validator of others, and every reference leads somewhere', async () => {
    const document = (await fixture.http(SCHEMA)).json<{ components: { schemas: Record<string, unknown> } }>()
    const result = await new Validator().validate(document)
    assert.deepEqual([result.valid, result.errors ?? []], [true, []])
    const names = [...JSON.stringify(document).matchAll(/"#\/components\/schemas\/(\w+)"/g)]
    assert.ok(names.length > 5)
    for (const [, name = ''] of names) assert.ok(name in document.components.schemas, name)
  })

  test('has the methods that the API has, and examples that it takes', async () => {
    for (const path of new Set(operations.map((operation) => operation.path))) {
      const { headers } = await fixture.http(path.replace('{key}', 'a'), { method: 'OPTIONS' })
      const known = operations.filter((operation) => operation.path === path).map(({ method }) => method)
      assert.deepEqual(
        headers.allow?.split(', ').filter((name) => !/HEAD|OPTIONS/.test(name)),
        known,
        path,
      )
    }
    for (const { method, path, body, replies } of operations.filter((row) => row.body !== null)) {
      const answer = await fixture.http(path.replace('{key}', 'a'), { method, body: body?.example as object })
      assert.ok(answer.status < 300 && answer.status in replies, `${method} ${path}: ${answer.text}`)
    }
  })
})

test('docs/ and redoc/ name every operation and need nothing from elsewhere', async () => {
  for (const path of ['/kv-store/docs/', '/kv-store/redoc/']) {
    const { status, headers, text } = await fixture.http(path)
    assert.equal(status, 200)
    assert.match(headers['content-security-policy'] ?? '', /default-src 'none'/)
    for (const { id } of operations) assert.ok(text.includes(`id="${id}"`), id)
    assert.doesNotMatch(text, /<script|<link|<img|https?:\/\//)
  }
  const { status, headers } = await fixture.http('/kv-store/redoc')
  assert.deepEqual([status, headers.location], [301, '/kv-store/redoc/'])
})

test('they are for who may call the API', async (t) => {
  const closed = await fixtureFor(t, { password: 'secret' })
  for (const path of [SCHEMA, '/kv-store/docs/', '/kv-store/redoc/']) {
    assert.equal((await closed.http(path)).status, 401, path)
    const headers = { authorization: 'Bearer secret' }
    assert.equal((await closed.http(path, { headers })).status, 200, path)
  }
})
