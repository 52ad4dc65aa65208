/**
 * TLS material: a node's certificate, key, CA and CRL, loaded from files and validated before use. A certificate that
 * does not match its key is detected here, not by the first client.
 */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { createSecureContext, type SecureContextOptions } from 'node:tls'
import { readPem } from './pem-file.ts'
import { listsEndAtMs } from './revocation-lists.ts'

export interface TlsPaths {
  readonly cert: string
  readonly key: string
  /** '' if there is no CA, so no certificate can be verified. */
  readonly ca: string
  /** '' if there is no CRL, so no certificate counts as revoked. */
  readonly crl: string
}

export interface TlsMaterial {
  readonly paths: TlsPaths
  readonly options: SecureContextOptions
  readonly notAfter: Date
  /** When the CRLs expire, after which every certificate is refused, in Unix ms; Infinity without CRLs. */
  readonly listsEndAtMs: number
  /** Distinguishes materials, since two certificates may have the same names and dates. */
  readonly fingerprint: string
  /** Problems in the files that do not prevent their use. */
  readonly warnings: readonly string[]
}

/** Loads and validates the files, or throws with every problem. `passphrase` decrypts the key; '' = none. */
export function loadMaterial(paths: TlsPaths, passphrase: string): TlsMaterial {
  const problems: string[] = []
  const warnings: string[] = []
  const warn = (problem: string): void => {
    warnings.push(problem)
  }
  const attempt = <T>(read: () => T, otherwise: T): T => {
    try {
      return read()
    } catch (error) {
      problems.push((error as Error).message)
      return otherwise
    }
  }
  const chain = attempt(() => readPem(paths.cert, '--tls-cert', 'certificate'), [])
  const key = attempt(() => privateKeyIn(paths.key, passphrase), null)
  const ca = paths.ca === '' ? [] : attempt(() => readPem(paths.ca, '--tls-ca', 'certificate', warn), [])
  const crl = paths.crl === '' ? [] : attempt(() => revocationListsIn(paths.crl), [])
  if (key === null || problems.length > 0) throw new Error(problems.join('; '))
  const endAtMs = ca.length === 0 || crl.length === 0 ? Number.POSITIVE_INFINITY : listsEndAtMs(crl, ca)
  if (endAtMs === null) {
    throw new Error(
      `${paths.crl} (--tls-crl) contains no revocation list issued by a CA in ${paths.ca} (--tls-ca)`,
    )
  }
  const own = chain.find((pem) => new X509Certificate(pem).checkPrivateKey(key.opened))
  if (own === undefined) {
    throw new Error(`The key in ${paths.key} does not match the certificate in ${paths.cert}`)
  }
  // The node's own certificate must come first (RFC 8446, 4.4.2), wherever it is in the file.
  const cert = [own, ...chain.filter((pem) => pem !== own)].join('')
  const options: SecureContextOptions = {
    cert,
    key: key.pem,
    minVersion: 'TLSv1.2',
    honorCipherOrder: true,
    ...(passphrase === '' ? {} : { passphrase }),
    ...(ca.length === 0 ? {} : { ca: ca.join('') }),
    ...(crl.length === 0 ? {} : { crl: [...crl] }),
  }
  // Whatever the checks above let through must fail now, not in a handshake.
  createSecureContext(options)
  const fingerprint = [cert, ...ca, ...crl].join(' ')
  const notAfter = new Date(new X509Certificate(own).validTo)
  return { paths, options, notAfter, listsEndAtMs: endAtMs, fingerprint, warnings }
}

/** Whole days until the certificate expires; negative afterwards. */
export function daysLeft(material: TlsMaterial, nowMs: number): number {
  return Math.floor((material.notAfter.getTime() - nowMs) / 86_400_000)
}

function privateKeyIn(path: string, passphrase: string): { pem: string; opened: KeyObject } {
  const [pem = ''] = readPem(path, '--tls-key', 'private key')
  try {
    return { pem, opened: createPrivateKey(passphrase === '' ? pem : { key: pem, passphrase }) }
  } catch {
    if (!pem.includes('ENCRYPTED')) throw new Error(`The private key in ${path} (--tls-key) is damaged`)
    if (passphrase !== '') throw new Error(`Wrong passphrase for the private key in ${path} (--tls-key)`)
    throw new Error(
      `The private key in ${path} (--tls-key) is encrypted. Put its passphrase in a file and set ` +
        "KVORUM_TLS_KEY_PASSPHRASE_FILE to that file's path",
    )
  }
}

/** Returns all CRLs in the file: a CA bundle has one for each CA. */
function revocationListsIn(path: string): readonly string[] {
  const lists = readPem(path, '--tls-crl', 'revocation list')
  try {
    createSecureContext({ crl: [...lists] })
    return lists
  } catch {
    throw new Error(`A revocation list in ${path} (--tls-crl) is damaged`)
  }
}
