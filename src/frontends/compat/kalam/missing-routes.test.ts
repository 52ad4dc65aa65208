/** Tests of the errors for KalamDB's export and topic routes. */
import assert from 'node:assert/strict'
import { after, describe, test } from 'node:test'
import { openFixture } from '../../../testing/frontends/frontend-fixture.ts'

const fixture = await openFixture({ password: 'secret' })
after(() => fixture.close())

describe('routes of KalamDB that nothing serves', () => {
  const envelope = (what: string): RegExp =>
    new RegExp(
      `^404 \\{"status":"error","results":\\[\\],"took":0,` +
        `"error":\\{"code":"UNSUPPORTED","message":"${what} not supported","hint":"[^"]+","effect":"none"\\}\\}$`,
    )

  test('say what is not there, and what serves instead', async () => {
    const ask = async (path: string, method = 'GET'): Promise<string> => {
      const options = method === 'GET' ? {} : { method, body: '{"topic":"a.t"}' }
      const response = await fetch(`http://127.0.0.1:${fixture.frontends.httpPort}${path}`, options)
      return `${response.status} ${await response.text()}`
    }
    assert.match(await ask('/v1/exports/root/1'), envelope('Exports are'))
    assert.match(await ask('/v1/api/topics/consume', 'POST'), envelope('Topics are'))
    assert.match(await ask('/v1/api/topics/ack', 'POST'), envelope('Topics are'))
  })

  test('take no large bodies, since unauthenticated clients may ask', async () => {
    const statusOf = async (bytes: number): Promise<number> => {
      const url = `http://127.0.0.1:${fixture.frontends.httpPort}/v1/api/topics/ack`
      return (await fetch(url, { method: 'POST', body: 'x'.repeat(bytes) })).status
    }
    assert.deepEqual([await statusOf(16 * 1024), await statusOf(16 * 1024 + 1)], [404, 413])
  })

  test('R18: a page of another site is refused in the same envelope', async () => {
    const response = await fetch(`http://127.0.0.1:${fixture.frontends.httpPort}/v1/api/topics/ack`, {
      method: 'POST',
      headers: { origin: 'https://evil.example' },
    })
    assert.match(await response.text(), /^\{"status":"error".*"code":"PERMISSION_DENIED"/)
  })
})
