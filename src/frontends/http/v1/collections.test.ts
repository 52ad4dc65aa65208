/** Tests that the HTTP and compatibility frontends show the type of a hash or set, but never its contents. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import type { TestHttpOptions, TestHttpResponse } from '../../../testing/clients/http-client.ts'
import { FakeExecutor } from '../../../testing/frontends/fake-executor.ts'
import { openFixture } from '../../../testing/frontends/frontend-fixture.ts'

const SECRET = 'what the hash holds'

const fixture = await openFixture({ inline: 'plain' }, new FakeExecutor())
before(async () => {
  await command('HSET', 'h', 'f', SECRET, 'g', '2')
})
after(() => fixture.close())

async function http(method: string, path: string, options: TestHttpOptions = {}): Promise<TestHttpResponse> {
  const answer = await fixture.http(path, { method, ...options })
  assert.ok(!answer.body.includes(SECRET), path)
  return answer
}

async function command(...words: string[]): Promise<unknown> {
  return (await fixture.http('/v1/command', { method: 'POST', body: words })).json().result
}

async function post(path: string, body: unknown): Promise<TestHttpResponse> {
  return http('POST', path, { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } })
}

test('GET tells the type; there is no plain body', async () => {
  const item = (await http('GET', '/v1/kv/h?format=json')).json()
  assert.deepEqual([item.type, item.members, 'value' in item], ['hash', 2, false])
  for (const path of ['/v1/kv/h', '/v1/kv/h?format=base64']) {
    const answer = await http('GET', path)
    const { code, detail, holds, members } = answer.json<Record<string, string | number>>()
    assert.deepEqual([answer.status, code, holds, members], [409, 'WRONG_TYPE', 'hash', 2])
    assert.match(String(detail), /^the key holds a hash, not a string: .*\?format=json/)
    assert.equal(answer.headers.etag, `"${item.revision}"`)
  }
  assert.equal((await http('HEAD', '/v1/kv/h')).status, 409)
  const headers = { 'if-none-match': `"${item.revision}"` }
  assert.equal((await http('GET', '/v1/kv/h', { headers })).status, 304)
})

test('a merge patch is refused; a new time to live, a value and a deletion are taken', async () => {
  await command('HSET', 'own', 'f', 'v')
  const headers = { 'content-type': 'application/merge-patch+json' }
  assert.equal((await http('PATCH', '/v1/kv/own', { body: '{}', headers })).status, 409)
  assert.equal((await http('PATCH', '/v1/kv/own?ttl=1h')).status, 204)
  assert.equal(await command('HGET', 'own', 'f'), 'v')
  assert.equal((await http('PUT', '/v1/kv/own', { body: 'text' })).status, 204)
  assert.equal((await http('GET', '/v1/kv/own')).text, 'text')
  assert.equal((await http('DELETE', '/v1/kv/h2')).status, 404)
})

test('C12: listings, batches, compares and watches tell type and members alone', async () => {
  const [listed] = (await http('GET', '/v1/kv?prefix=h')).json<{ items: Record<string, unknown>[] }>().items
  assert.deepEqual([listed?.key, listed?.type, listed?.members, listed?.value], ['h', 'hash', 2, undefined])
  const batch = await post('/v1/batch', { ops: [{ op: 'get', key: 'h' }] })
  assert.match(batch.text, /"item":\{"type":"hash","members":2,/)
  for (const operator of ['=', '!=']) {
    const compare = [{ key: 'h', value: '', operator }]
    assert.equal((await post('/v1/txn', { compare })).json().succeeded, operator === '!=')
  }
  const watch = await fixture.webClient()
  watch.send('GET /v1/watch?key=h&after=0&format=ndjson HTTP/1.1\r\nHost: localhost\r\n\r\n')
  await watch.until(() => watch.received.includes('"event":"put"'))
  assert.match(watch.received, /"key":"h","item":\{"type":"hash","members":2,/)
  assert.ok(!watch.received.includes(SECRET))
})

test('the doors of earlier stores say in their words that it is no text, and list it without a value', async () => {
  const store = await http('GET', '/kv-store/v1/kv/h/')
  assert.deepEqual([store.status, store.json()], [409, { detail: 'This key holds a hash, not text.' }])
  const range = (await http('GET', '/kv-store/v1/kv/?start=h&end=h')).json<{
    results: { value: unknown }[]
  }>()
  assert.equal(range.results[0]?.value, null)
  const vik = await http('GET', '/kv/aA==')
  assert.deepEqual([vik.status, vik.json().success], [409, false])
  assert.match(
    (await http('GET', '/kv/range?start=h&end=i')).text,
    /"items":\[\{"key":"aA==","value":null\}\]/,
  )
  const plain = await fixture.client()
  plain.send('GET h\n')
  assert.match(await plain.takeUntil('\n'), /^Error: .*wrong kind of value/)
  plain.send('SYNC\n')
  assert.match(await plain.takeUntil('}}\n'), /"h":\{"data":null,/)
})
