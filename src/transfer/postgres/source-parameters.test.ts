/** Tests that a source gets the password only where libpq would send it. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { test } from 'node:test'
import { SourceConnection } from './source-connection.ts'
import { postgresUrl } from './source-url.ts'

function request(code: number, data = ''): Buffer {
  const bytes = Buffer.from(`R\0\0\0\0\0\0\0\0${data}`)
  bytes.writeInt32BE(bytes.length - 1, 1)
  bytes.writeInt32BE(code, 5)
  return bytes
}

const CLEARTEXT = request(3)
const MD5 = request(5, 'salt')
const SCRAM = request(10, 'SCRAM-SHA-256-PLUS\0SCRAM-SHA-256\0\0')
const ADMITTED = Buffer.concat([request(0), Buffer.from('Z\0\0\0\x05I')])

/** Connects to a server without TLS that sends `answers` in turn. Returns the error, and what came after the last. */
async function attempt(query: string, answers: Buffer[], env = {}): Promise<[string, string]> {
  let received = ''
  const server = createServer((socket) => {
    socket.on('error', () => {})
    socket.on('data', (bytes) => {
      if (bytes.length === 8) socket.write('N')
      else if (answers.length > 0) socket.write(answers.shift() as Buffer)
      else {
        received += bytes
        socket.destroy()
      }
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  try {
    const text = `postgres://web@127.0.0.1:${(server.address() as AddressInfo).port}/shop?${query}`
    const url = postgresUrl(text, { KVORUM_SOURCE_PASSWORD: 's3cret', ...env })
    const error = await SourceConnection.open(url, new AbortController().signal).catch((error) => error)
    return [error.message, received]
  } finally {
    await once(server.close(), 'close')
  }
}

test('D8: a server that fails a requirement gets neither the password nor a query', async () => {
  const cases: [string, Buffer[], RegExp, object?][] = [
    ['channel_binding=require', [CLEARTEXT], /password authentication without channel binding/],
    ['channel_binding=require', [SCRAM], /without channel binding/],
    ['', [ADMITTED], /no authentication without channel binding/, { PGCHANNELBINDING: 'require' }],
    ['require_auth=scram-sha-256', [MD5], /md5 authentication, which require_auth/],
    ['require_auth=scram-sha-256', [SCRAM, CLEARTEXT], /password authentication, which require_auth/],
    ['require_auth=scram-sha-256', [SCRAM, ADMITTED], /has not proven/],
    ['require_auth=!none', [ADMITTED], /no authentication, which require_auth/],
    ['', [CLEARTEXT], /require_auth/, { PGREQUIREAUTH: '!md5,!password' }],
    ['ssl=true', [CLEARTEXT], /does not support SSL/],
    ['sslmode=disable&requiressl=1', [CLEARTEXT], /does not support SSL/],
    ['', [CLEARTEXT], /does not support SSL/, { PGREQUIRESSL: '1' }],
  ]
  for (const [query, answers, reason, env] of cases) {
    const [message, received] = await attempt(query, answers, env)
    assert.equal(received, '', query)
    assert.match(message, reason)
  }
})

test('D8: a server that meets the requirements gets the password, and the URL overrides the variables', async () => {
  const env = { PGREQUIREAUTH: 'md5', PGSSLMODE: 'prefer', PGREQUIRESSL: '1' }
  for (const query of [
    'require_auth=md5,password',
    'require_auth=!md5',
    'require_auth=&ssl=true&sslmode=allow',
  ])
    assert.match((await attempt(query, [CLEARTEXT], env))[1], /s3cret/)
})

test('D8: what cannot be enforced is refused by name, without its value', () => {
  const refused = (query: string, env: NodeJS.ProcessEnv, name: string): void =>
    assert.throws(
      () => postgresUrl(`postgres://old/shop?${query}`, env),
      ({ message }: Error) => message.includes(name) && !message.includes('s3cret'),
      name,
    )
  const names =
    'service hostaddr passfile requirepeer sslcrldir sslpassword scram_client_key ssl sslmode SSLMODE'
  const pairs = 'gssencmode=require sslcertmode=require sslsni=0 require_auth=md5,!none sslnegotiation=direct'
  for (const pair of [...names.split(' ').map((name) => `${name}=s3cret`), ...pairs.split(' ')])
    refused(pair, {}, pair.replace(/=.*/, ''))
  for (const name of ['PGSERVICE', 'PGHOSTADDR', 'PGREQUIREPEER', 'PGSSLCRLDIR', 'PGGSSENCMODE'])
    refused('', { [name]: 's3cret' }, name)
  refused('password=a&s3cret', {}, 'a parameter')
})

test('D8: pg_dump gets what an older libpq would ignore as parameters, and the same database', () => {
  const env = { PGREQUIREAUTH: 'md5', PGSSLROOTCERT: 'system', PGSSLCERTMODE: 'allow' }
  const { text, parameters } = postgresUrl('postgres://old/a?dbname=b+c', env)
  assert.equal(text, 'postgres://old/a?dbname=b%2Bc&sslrootcert=system&require_auth=md5&sslmode=verify-full')
  assert.equal(parameters.get('dbname'), 'b+c')
})
