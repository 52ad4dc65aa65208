/** Tests of the token verifier and its key cache, against a real provider and under a manual clock. */
import assert from 'node:assert/strict'
import { createHmac, createPublicKey } from 'node:crypto'
import type { RequestListener } from 'node:http'
import { type TestContext, test } from 'node:test'
import { limits } from '../../../protocol/limits.ts'
import { ManualClock } from '../../../testing/frontends/manual-clock.ts'
import { TestOidcProvider } from '../../../testing/oidc-provider.ts'
import { until } from '../../../testing/processes/wait.ts'
import { mayHoldKeys } from './discovery.ts'
import { ProviderTokenVerifier } from './token-verifier.ts'

const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url')

async function openProvider(t: TestContext): Promise<TestOidcProvider> {
  const provider = await TestOidcProvider.open()
  t.after(() => provider.close())
  return provider
}

function verifierOf(...providers: TestOidcProvider[]) {
  const clock = new ManualClock()
  const warnings: string[] = []
  const issuers = providers.map(({ issuer, audience }, at) => ({
    ...{ alias: `p${at}`, url: issuer, audiences: [audience] },
    ...{ defaultRoles: ['everyone'], roles: ['editor'] },
  }))
  const verifier = new ProviderTokenVerifier(issuers, clock, (_level, _text, { error }) =>
    warnings.push(`${error}`),
  )
  const answer = async (text: string): Promise<string> => {
    const token = verifier.known(text) ?? (await verifier.verify(text))
    return 'code' in token ? `${token.code} ${token.detail}` : `${token.user.subject} ${token.roles}`
  }
  return { clock, warnings, verifier, answer }
}

test('D29: only a current token of a configured issuer, for this audience, is accepted', async (t) => {
  const [provider, second, foreign] = [await openProvider(t), await openProvider(t), await openProvider(t)]
  const { answer, clock } = verifierOf(provider, second)
  const now = clock.wallMs() / 1000
  const good = await provider.token('ann')
  assert.equal(await answer(good), 'ann everyone')
  assert.equal(
    await answer(await provider.token('ann', { role: 'editor', nbf: now + 30 })),
    'ann everyone,editor',
  )
  assert.equal(
    await answer(await provider.token('ann', { role: 'dba', aud: ['a', 'kvorum'] })),
    'ann everyone',
  )

  const [header, payload, signature] = good.split('.')
  const { keys } = (await (await fetch(`${provider.issuer}/jwks`)).json()) as { keys: [{ kty: string }] }
  const publicKey = createPublicKey({ key: keys[0], format: 'jwk' }).export({ type: 'spki', format: 'pem' })
  const symmetric = `${encode({ alg: 'HS256', kid: 'key1' })}.${payload}`
  const links = { jku: `${foreign.issuer}/jwks`, x5u: `${foreign.issuer}/jwks` }
  const refused: [string, RegExp][] = [
    [await provider.token('ann', { exp: now }), /has expired/],
    [await provider.token('ann', { exp: now - 600 }), /has expired/],
    [await provider.token('ann', { exp: undefined }), /no 'exp' claim/],
    [await provider.token('ann', { nbf: now + 600 }), /invalid 'nbf' claim/],
    [await provider.token('ann', { aud: 'other' }), /another audience/],
    [await provider.token('ann', { sub: undefined }), /no 'sub' claim/],
    [await provider.token('ann', { sub: 7 }), /subject must be/],
    [await provider.token('ann', { sub: 'a\ud800' }), /subject must be/],
    [await provider.token('ann', { note: 'x'.repeat(limits.oidcTokenBytes) }), /longer than/],
    [await foreign.token('ann'), /untrusted issuer/],
    [await foreign.token('ann', { iss: provider.issuer }), /not signed by its issuer/],
    [await second.token('ann', { iss: provider.issuer }), /not signed by its issuer/],
    [`${encode({ alg: 'none' })}.${payload}.`, /must be signed/],
    [
      `${symmetric}.${createHmac('sha256', publicKey).update(symmetric).digest('base64url')}`,
      /must be signed/,
    ],
    [`${header}.${payload}.`, /not signed/],
    [`${header}.${(await provider.token('bob')).split('.')[1]}.${signature}`, /not signed/],
    [`${encode({ alg: 'RS256', kid: 'key1', ...links })}.${payload}.${signature}`, /not signed/],
  ]
  for (const [text, pattern] of refused) assert.match(await answer(text), pattern)
  assert.deepEqual([foreign.requests, second.requests], [[], []])

  const short = await provider.token('ann', { exp: now + 10 })
  assert.equal(await answer(short), 'ann everyone')
  clock.pass(10_000)
  assert.match(await answer(short), /has expired/)
})

test('D29: a token that was issued for another purpose, or is bound to a key, is refused', async (t) => {
  const provider = await openProvider(t)
  const { answer } = verifierOf(provider)
  const good = await provider.token('ann')
  for (const typ of [undefined, 'JWT', 'jwt', 'JOSE', 'at+jwt', 'application/AT+JWT', 'id_token+jwt'])
    assert.equal(await answer(provider.withType(good, typ)), 'ann everyone', typ)
  for (const typ of ['logout+jwt', 'application/Logout+JWT', 'secevent+jwt', 'dpop+jwt', ['JWT']])
    assert.match(await answer(provider.withType(good, typ)), /not an access token or ID token/, `${typ}`)
  for (const typ of ['Bearer', 'ID'])
    assert.equal(await answer(await provider.token('ann', { typ })), 'ann everyone')
  const events = { 'http://schemas.openid.net/event/backchannel-logout': {} }
  for (const claims of [{ events }, { typ: 'Logout' }, { typ: 'Refresh' }, { typ: 'Offline' }])
    assert.match(await answer(await provider.token('ann', claims)), /not an access token or ID token/)
  for (const cnf of [{ jkt: 'abc' }, { 'x5t#S256': 'abc' }])
    assert.match(await answer(await provider.token('ann', { cnf })), /bound to a key/)
})

test('a new key works at once, and a retired one ends even the tokens that were accepted', async (t) => {
  const provider = await openProvider(t)
  const { answer, clock, verifier } = verifierOf(provider)
  const first = await provider.token('ann')
  await answer(first)
  const held = verifier.known(first)
  await provider.rotate()
  clock.pass(5_000)
  const second = await provider.token('bob')
  assert.equal(await answer(second), 'bob everyone')
  assert.equal(held?.isValid(), true)

  // An open stream notices by itself.
  await provider.rotate({ retires: true })
  clock.pass(limits.oidcKeyAgeMs - 1)
  await until('the refresh', () => held?.isValid() === false)
  assert.match(await answer(second), /does not publish/)

  // A node that was idle asks before it answers.
  const third = await provider.token('cat')
  assert.equal(await answer(third), 'cat everyone')
  await provider.rotate({ retires: true })
  clock.pass(limits.oidcKeyAgeMs)
  assert.match(await answer(third), /does not publish/)
})

test('unknown key ids cause one download in five seconds', async (t) => {
  const provider = await openProvider(t)
  const { answer, clock } = verifierOf(provider)
  const rest = (await provider.token('ann')).replace(/^[^.]*/, '')
  for (let second = 0; second < 10; second++, clock.pass(1_000)) {
    const texts = Array.from(
      { length: 20 },
      (_, at) => encode({ alg: 'RS256', kid: `${second} ${at}` }) + rest,
    )
    for (const text of await Promise.all(texts.map(answer))) assert.match(text, /does not publish/)
  }
  assert.equal(provider.requests.filter((path) => path === '/jwks').length, 2)
})

test('known keys outlast an outage of the provider, for a day', async (t) => {
  const provider = await openProvider(t)
  const { answer, clock, warnings } = verifierOf(provider)
  const old = await provider.token('ann')
  await answer(old)
  provider.standIn = (_request, response) => response.writeHead(503).end()
  clock.pass(limits.oidcOutageMs - 1)
  assert.equal(await answer(old), 'ann everyone')
  assert.equal(await answer(await provider.token('bob')), 'bob everyone')
  assert.match(warnings.join(), /status 503/)
  clock.pass(1)
  assert.match(await answer(old), /^NOT_READY/)
  provider.standIn = null
  clock.pass(5_000)
  assert.equal(await answer(old), 'ann everyone')
})

test('downloads follow no redirect, and are limited in size and time', async (t) => {
  const [provider, other] = [await openProvider(t), await openProvider(t)]
  const token = await provider.token('ann')
  const { answer, clock, warnings } = verifierOf(provider)
  const { issuer } = provider
  const json =
    (value: object): RequestListener =>
    (_request, response) =>
      response.end(JSON.stringify(value))
  const cases: [RequestListener, RegExp][] = [
    [({ url }, response) => response.writeHead(302, { location: other.issuer + url }).end(), /status 302/],
    [json({ issuer: other.issuer, jwks_uri: `${other.issuer}/jwks` }), /calls itself/],
    [json({ issuer, jwks_uri: 'data:,{"keys":[]}' }), /must use https/],
    [json({ issuer, jwks_uri: issuer, keys: Array(limits.oidcKeys + 1).fill({}) }), /at most 100 keys/],
    [json({ issuer, padding: 'x'.repeat(limits.oidcDocumentBytes) }), /larger than/],
    [
      (_request, response) => response.write('{', () => clock.pass(limits.oidcDownloadMs)),
      /no answer within/,
    ],
  ]
  for (const [standIn, pattern] of cases) {
    provider.standIn = standIn
    clock.pass(5_000)
    assert.match(await answer(token), /^NOT_READY/)
    assert.match(warnings.pop() ?? '', pattern)
  }
  assert.deepEqual(other.requests, [])
})

test('keys come over https, or from loopback if the issuer is there', () => {
  assert.ok(mayHoldKeys('https://keys.example/jwks', 'https://id.example'))
  for (const url of [
    'http://id.example/jwks',
    'http://127.0.0.1/jwks',
    'https://[::1]/',
    'https://a:b@id.example',
  ])
    assert.ok(!mayHoldKeys(url, 'https://id.example'), url)
})
