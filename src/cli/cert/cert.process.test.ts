/** Tests of `kvorum cert`: OpenSSL accepts its output, keys are private, and nothing is overwritten. */

import assert from 'node:assert/strict'
import { generateKeyPairSync, X509Certificate } from 'node:crypto'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { runCli } from '../../testing/processes/run-cli.ts'
import { testDirectory } from '../../testing/test-directory.ts'
import { issueCertificate, newKey } from './issue.ts'
import { readRevocationList } from './revocation-list.ts'

const folder = testDirectory()

const cert = (...words: string[]) => runCli(['cert', ...words], { cwd: folder })
const read = (name: string): X509Certificate =>
  new X509Certificate(readFileSync(join(folder, 'kvorum-certs', name)))

describe('kvorum cert', () => {
  test('makes an authority, a node and a client, and says what to do next', async () => {
    assert.match((await cert('ca')).stdout, /Next: kvorum cert node NAME --host HOST\n/)
    const node = await cert('node', 'n1', '--host', '10.0.0.1,db.example.com', '--days', '90')
    assert.match(
      node.stdout,
      /kvorum start command: --node-id n1 --tls-cert \S+n1.crt --tls-key \S+n1.key --tls-ca/,
    )
    assert.match((await cert('client', 'app')).stdout, /Next: redis-cli --tls/)

    const [ca, n1, app] = [read('ca.crt'), read('n1.crt'), read('app.crt')]
    assert.ok(ca.ca && !n1.ca && !app.ca)
    assert.ok(n1.checkIssued(ca) && n1.verify(ca.publicKey) && app.verify(ca.publicKey))
    for (const host of ['n1', 'db.example.com', 'localhost']) assert.equal(n1.checkHost(host), host)
    for (const address of ['10.0.0.1', '127.0.0.1', '::1']) assert.ok(n1.checkIP(address), address)
    assert.equal(app.subjectAltName, undefined)
    assert.deepEqual(app.keyUsage, ['1.3.6.1.5.5.7.3.2'], 'a client certificate serves nobody')
    const days = (Date.parse(n1.validTo) - Date.now()) / 86_400_000
    assert.ok(days > 89 && days <= 90, `${days} days`)
  })

  test('keys can be read by their owner only', () => {
    for (const name of ['ca.key', 'n1.key', 'app.key']) {
      assert.equal(statSync(join(folder, 'kvorum-certs', name)).mode & 0o777, 0o600)
    }
  })

  test('overwrites nothing; --renew keeps key and names', async () => {
    const before = read('n1.crt')
    for (const words of [['ca'], ['node', 'n1'], ['client', 'app']]) {
      const again = await cert(...words)
      assert.equal(again.status, 1)
      assert.match(again.stderr, /would be overwritten/)
    }
    assert.equal(read('n1.crt').fingerprint256, before.fingerprint256)
    assert.match((await cert('node', 'n1', '--renew')).stdout, /kill -HUP/)
    const renewed = read('n1.crt')
    assert.notEqual(renewed.serialNumber, before.serialNumber)
    assert.equal(renewed.subjectAltName, before.subjectAltName)
    assert.deepEqual(
      renewed.publicKey.export({ type: 'spki', format: 'der' }),
      before.publicKey.export({ type: 'spki', format: 'der' }),
    )
  })

  test('revoke lists every certificate a name ever had, and the name can have a new key', async () => {
    await cert('node', 'gone')
    await cert('client', 'left')
    const serials = [read('gone.crt').serialNumber]
    await cert('node', 'gone', '--renew')
    serials.push(read('gone.crt').serialNumber)
    assert.match((await cert('revoke', 'gone')).stdout, /tls_crl = "\S+ca\.crl".*SIGHUP,\n.*--tls-crl/)
    const list = () => readRevocationList(readFileSync(join(folder, 'kvorum-certs', 'ca.crl'), 'utf8'))
    assert.deepEqual(
      list()
        .revoked.map(({ serial }) => serial)
        .sort(),
      serials.sort(),
    )

    assert.match((await cert('node', 'gone')).stdout, /Created .*gone\.crt/)
    assert.ok(!serials.includes(read('gone.crt').serialNumber))
    await cert('revoke', 'left')
    assert.equal((await cert('revoke')).status, 0)
    assert.equal(list().revoked.length, 3)
    assert.equal(list().number, 3)
    assert.match((await cert('revoke', 'nobody')).stderr, /no certificate for nobody/)
    assert.equal((await cert('revoke', 'ca')).status, 2)
  })

  test('says what is missing or wrong', async () => {
    const none = await cert('node', 'n9', '--out', 'elsewhere')
    assert.match(none.stderr, /no CA in elsewhere.*\n.*kvorum cert ca --out elsewhere/)
    assert.match((await cert('node', 'n9', '--renew')).stderr, /Cannot renew: .*n9\.crt or .* does not exist/)
    assert.match((await cert('node', 'ca')).stderr, /reserved for the CA/)
    assert.equal((await cert('node', 'n9', '--host', 'not a host')).status, 2)
    assert.equal((await cert('ca', '--days', '0')).status, 2)
    for (const subcommand of ['node', 'client', 'revoke']) {
      const wrong = await cert(subcommand, '../n9')
      assert.equal(wrong.status, 2)
      assert.match(wrong.stderr, /Cannot use '\.\.\/n9' as a name/)
    }
  })
})

test('a certificate beyond the year 2049 has its dates in the longer form', () => {
  const key = newKey()
  const request = { use: 'ca', name: 'x', hosts: [], days: 36_500, nowMs: Date.UTC(2026, 0, 1), key } as const
  const made = new X509Certificate(issueCertificate(request, { name: 'x', key }))
  assert.equal(new Date(made.validTo).getUTCFullYear(), 2125)
  assert.ok(made.verify(made.publicKey))
})

test('an authority that was put there by hand is looked at before it signs', async () => {
  const own = testDirectory()
  const ask = (...words: string[]) => runCli(['cert', ...words, '--out', '.'], { cwd: own })
  await ask('ca')
  const [cert, key] = ['ca.crt', 'ca.key'].map((name) => readFileSync(join(own, name), 'utf8')) as [
    string,
    string,
  ]
  writeFileSync(join(own, 'ca.crt'), `\uFEFF${cert.replaceAll('\n', '\r\n')}`)
  assert.equal((await ask('node', 'n1')).status, 0)
  const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey
  const refusals = [
    [
      rsa.export({ type: 'pkcs8', format: 'pem' }),
      /ca\.key has type rsa, but an elliptic-curve \(EC\) key is required/,
    ],
    [newKey(), /ca\.key does not match the certificate/],
    [cert, /No private key in PEM format found in ca\.key: it contains a certificate/],
  ] as const
  for (const [content, wanted] of refusals) {
    writeFileSync(join(own, 'ca.key'), content)
    assert.match((await ask('node', 'n2')).stderr, wanted)
  }
  writeFileSync(join(own, 'ca.key'), key)
  assert.equal((await ask('node', 'n2')).status, 0)
})
