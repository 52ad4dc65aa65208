/**
 * Tests of certificate and key file formats: each works, or the error names the file, its content and a conversion
 * command.
 */
import assert from 'node:assert/strict'
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { after, describe, test } from 'node:test'
import { loadMaterial } from '../server/tls/material.ts'
import { TestCa } from './testing/certificates.ts'

const authority = new TestCa()
after(() => authority.remove())

const paths = { ...authority.make('node', 'n1'), ca: authority.caFile, crl: '' }
const cert = readFileSync(paths.cert, 'utf8')
const key = readFileSync(paths.key, 'utf8')
const ca = readFileSync(paths.ca, 'utf8')

/** Different encodings of the same file. */
const FORMS: Readonly<Record<string, (pem: string) => string | Buffer>> = {
  'a byte order mark': (pem) => `\uFEFF${pem}`,
  'UTF-16': (pem) => Buffer.from(`\uFEFF${pem}`, 'utf16le'),
  'line ends of Windows': (pem) => pem.replaceAll('\n', '\r\n'),
  'line ends of old systems': (pem) => pem.replaceAll('\n', '\r'),
  'text in Latin-1 before it': (pem) => Buffer.from(`Subject: M\u00FCller\nCN = n1\n${pem}`, 'latin1'),
  'no line end behind it': (pem) => pem.trimEnd(),
  indentation: (pem) => pem.replace(/^/gm, '    '),
  'line ends as two letters': (pem) => pem.replaceAll('\n', '\\n'),
  'one long line': (pem) => pem.replace(/(?<!-)\n(?!-)/g, ''),
}

describe('certificate, key and authority work', () => {
  const wanted = loadMaterial(paths, '').options
  for (const [name, form] of Object.entries(FORMS)) {
    test(`with ${name}`, () => {
      const given = {
        cert: authority.write('f.crt', form(cert)),
        key: authority.write('f.key', form(key)),
        ca: authority.write('f.ca', form(ca)),
        crl: '',
      }
      assert.deepEqual(loadMaterial(given, '').options, wanted)
    })
  }

  test('in DER form, a certificate', () => {
    const der = (name: string, pem: string): string => authority.write(name, new X509Certificate(pem).raw)
    const given = { ...paths, cert: der('f.der', cert), ca: der('ca.der', ca) }
    assert.deepEqual(loadMaterial(given, '').options, wanted)
  })

  test('out of one file, in any order: the own certificate is shown first', () => {
    const all = authority.write('all.pem', ca + key + cert)
    assert.equal(loadMaterial({ ...paths, cert: all, key: all }, '').options.cert, cert + ca)
  })
})

describe('what cannot be used is told by its file, and by what it is', () => {
  const open = createPrivateKey(key)
  const refused = (given: Partial<typeof paths>): string => {
    try {
      loadMaterial({ ...paths, ...given }, '')
    } catch (error) {
      return (error as Error).message
    }
    return assert.fail('it was taken')
  }

  test('keys in DER and PKCS#12, with the command that converts them', () => {
    const der = authority.write('n1.der', new X509Certificate(cert).raw)
    assert.equal(
      refused({ key: der }),
      `No private key in PEM format found in ${der} (--tls-key): it is a certificate in DER format. ` +
        `Convert it: openssl x509 -inform der -in ${der} -out ${der}.pem`,
    )
    const derKey = authority.write('key.der', open.export({ type: 'pkcs8', format: 'der' }))
    assert.match(
      refused({ key: derKey }),
      /key\.der \(--tls-key\): it is a private key in DER format.*openssl pkey/,
    )
    const container = authority.write('n1.pfx', Buffer.from('3082010002010330820100', 'hex'))
    assert.match(refused({ cert: container }), /PKCS#12.*openssl pkcs12 -nokeys/)
    assert.match(refused({ key: container }), /PKCS#12.*openssl pkcs12 -nocerts/)
  })

  test('files that were mixed up, all of them at once', () => {
    const text = refused({ cert: paths.key, key: paths.cert })
    assert.match(
      text,
      /n1\.key \(--tls-cert\): it contains a private key; .*n1\.crt \(--tls-key\): it contains a certificate/,
    )
    const request = '-----BEGIN CERTIFICATE REQUEST-----\nAAAA\n-----END CERTIFICATE REQUEST-----\n'
    assert.match(
      refused({ cert: authority.write('n1.csr', request) }),
      /a certificate signing request, which a CA must sign first/,
    )
    assert.match(refused({ ca: authority.write('empty.crt', '\n') }), /empty\.crt \(--tls-ca\): it is empty/)
  })

  test('a certificate among others that is damaged or cut off: authorities go on without it, a chain does not', () => {
    const damaged = `-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n`
    const cases: readonly (readonly [string, RegExp])[] = [
      [damaged + ca, /^Certificate 1 of 2 in .*b\.crt \(--tls-ca\) is damaged\. It is skipped$/],
      [ca + ca.slice(0, 200), /^A certificate in .*b\.crt \(--tls-ca\) is truncated: .* It is skipped$/],
    ]
    for (const [bundle, wanted] of cases) {
      const { options, warnings } = loadMaterial({ ...paths, ca: authority.write('b.crt', bundle) }, '')
      assert.equal(options.ca, ca)
      assert.match(warnings.join(), wanted)
    }
    assert.match(
      refused({ ca: authority.write('c.crt', damaged) }),
      /The certificate in .*c\.crt \(--tls-ca\) is damaged/,
    )
    assert.match(
      refused({ cert: authority.write('d.crt', cert + damaged) }),
      /Certificate 2 of 2 in .*d\.crt .* damaged/,
    )
  })
})
