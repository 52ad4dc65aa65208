/** Tests of the addresses and the password that connect() chooses by default. No request leaves the process. */
import assert from 'node:assert/strict'
import { beforeEach, test } from 'node:test'
import { connect as connectKeys } from '../keys/index.ts'
import { type ClientOptions, connect } from '../web.ts'

const LIVE = '[+]ping ok\nlivez check passed\n'

beforeEach(() => {
  delete process.env.KVORUM_URL
  delete process.env.KVORUM_PASSWORD
})

/** Connects where only `servers` listen, each with its answer to a GET. Returns the target and login of each PING. */
async function pings(
  servers: Record<string, string>,
  options: ClientOptions = {},
  address?: string,
): Promise<string[]> {
  const seen: string[] = []
  const fetch = async (url: string, { body, headers }: RequestInit): Promise<Response> => {
    const { origin } = new URL(url)
    const credentials = atob(new Headers(headers).get('authorization')?.slice('Basic '.length) ?? '')
    if (body !== undefined) seen.push(`${origin} ${credentials}`.trim())
    if (!(origin in servers)) throw new TypeError('fetch failed', { cause: { code: 'ECONNREFUSED' } })
    return new Response(body === undefined ? servers[origin] : '{}')
  }
  await (await connect(address, { ...options, fetch })).close()
  const first = seen.splice(0)
  if (address !== undefined) return first
  await (await connectKeys({ ...options, fetch })).close()
  assert.deepEqual(seen, first)
  return first
}

test('the local cluster comes before a single node, and a foreign server is not taken for it', async () => {
  const [single, first, second] = ['http://127.0.0.1:8080', 'http://127.0.0.1:8081', 'http://127.0.0.1:8082']
  assert.deepEqual(await pings({ [single]: LIVE, [second]: LIVE }), [second])
  assert.deepEqual(await pings({ [single]: LIVE }), [single])
  assert.deepEqual(await pings({ [single]: LIVE, [first]: '<html>' }), [single])
})

test('the password is sent only to a local port that has answered as a node', async () => {
  process.env.KVORUM_PASSWORD = 'env'
  const [first, second] = ['http://127.0.0.1:8081', 'http://127.0.0.1:8082']
  assert.deepEqual(await pings({ [first]: '<html>', [second]: LIVE }), [`${second} default:env`])
  await assert.rejects(pings({ 'http://127.0.0.1:8080': '<html>' }), {
    code: 'UNREACHABLE',
    message: /8080/,
  })
})

test('KVORUM_URL and KVORUM_PASSWORD apply only where the caller says nothing', async () => {
  const servers = { 'http://b:2': LIVE }
  Object.assign(process.env, { KVORUM_URL: 'http://a:1,http://b:2', KVORUM_PASSWORD: 'env' })
  assert.deepEqual(await pings(servers), ['http://a:1 default:env', 'http://b:2 default:env'])
  assert.deepEqual(await pings(servers, {}, 'b:2'), ['http://b:2'])
  process.env.KVORUM_URL = 'http://ann@b:2'
  assert.deepEqual(await pings(servers), ['http://b:2 ann:env'])
  process.env.KVORUM_URL = 'http://ann:url@b:2'
  assert.deepEqual(await pings(servers), ['http://b:2 ann:url'])
  assert.deepEqual(await pings(servers, { password: 'option' }), ['http://b:2 ann:option'])
})

test('a Redis address in KVORUM_URL, or an argument of another type, does not select the local defaults', async () => {
  const fetch = (): never => assert.fail('a request was sent')
  for (const wrong of [null, new URL('http://a:1')])
    await assert.rejects(connect(wrong as never, { fetch }), TypeError)
  process.env.KVORUM_URL = 'redis://:secret@a:6379'
  await assert.rejects(connect({ fetch }), {
    message:
      "Invalid address 'redis://***@a:6379': expected the HTTP address of a node, as http[s]://host:port",
  })
})
