/**
 * Certificate and key files in one directory: ca.crt, ca.key, NAME.crt, NAME.key. Keys are readable only by their
 * owner. Nothing is overwritten, except that --renew replaces a certificate atomically and keeps its key. Every signed
 * certificate is recorded in ca.issued.
 */

import { createPrivateKey, X509Certificate } from 'node:crypto'
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import { readPem } from '../../server/tls/pem-file.ts'
import { type CertificateIssuer, type CertificateRequest, issueCertificate, newKey } from './issue.ts'
import { recordIssued } from './issued.ts'
import { CA_NAME, type CertificateFiles, pathsOf } from './paths.ts'

const CA_COMMON_NAME = 'Kvorum CA'

export interface CertificateSpec extends Pick<CertificateRequest, 'use' | 'name' | 'hosts' | 'days'> {
  readonly folder: string
  /** Issue a new certificate for the existing key. */
  readonly renew: boolean
}

/** Creates the directory's CA. */
export function createCa(folder: string, days: number): CertificateFiles {
  const paths = pathsOf(folder, CA_NAME)
  requireAbsent(paths)
  const key = newKey()
  const name = CA_COMMON_NAME
  const cert = issueCertificate({ use: 'ca', name, hosts: [], days, nowMs: Date.now(), key }, { name, key })
  save(folder, paths, cert, key)
  return paths
}

/** Creates a key and a certificate signed by the directory's CA. */
export function makeCertificate(spec: CertificateSpec): CertificateFiles {
  const { folder, name, renew } = spec
  if (name === CA_NAME) throw usageError(`The name '${CA_NAME}' is reserved for the CA`)
  const ca = loadCa(folder)
  const paths = pathsOf(folder, name)
  if (renew) return renewCertificate(spec, paths, ca)
  requireAbsent(paths)
  const key = newKey()
  const cert = issueCertificate({ ...spec, nowMs: Date.now(), key }, ca)
  recordIssued(folder, name, cert)
  save(folder, paths, cert, key)
  return paths
}

/** Names and addresses that the certificate at `path` covers. */
export function hostsOf(path: string): string[] {
  const text = certificateIn(path).subjectAltName ?? ''
  return text.split(', ').flatMap((entry) => /^(?:DNS|IP Address):(.+)$/.exec(entry)?.[1] ?? [])
}

function renewCertificate(
  spec: CertificateSpec,
  paths: CertificateFiles,
  ca: CertificateIssuer,
): CertificateFiles {
  if (!existsSync(paths.key) || !existsSync(paths.cert)) {
    throw new CliError(exitCodes.failed, `Cannot renew: ${paths.cert} or ${paths.key} does not exist`)
  }
  const key = keyIn(paths.key)
  const hosts = spec.hosts.length > 0 ? spec.hosts : hostsOf(paths.cert)
  const cert = issueCertificate({ ...spec, hosts, nowMs: Date.now(), key }, ca)
  recordIssued(spec.folder, spec.name, cert)
  writeFileSync(`${paths.cert}.new`, cert)
  renameSync(`${paths.cert}.new`, paths.cert)
  return paths
}

/** Loads the directory's CA. Throws if there is none. */
export function loadCa(folder: string): CertificateIssuer {
  const paths = pathsOf(folder, CA_NAME)
  if (!existsSync(paths.cert) || !existsSync(paths.key)) {
    const remedy = `kvorum cert ca --out ${folder}`
    throw new CliError(
      exitCodes.failed,
      `There is no CA in ${folder} (${CA_NAME}.crt, ${CA_NAME}.key)`,
      remedy,
    )
  }
  const cert = certificateIn(paths.cert)
  const name = /^CN=(.+)$/m.exec(cert.subject)?.[1]
  if (name === undefined) throw new CliError(exitCodes.failed, `${paths.cert} has no common name`)
  const key = keyIn(paths.key)
  if (!cert.checkPrivateKey(createPrivateKey(key))) {
    throw new CliError(
      exitCodes.failed,
      `The key in ${paths.key} does not match the certificate in ${paths.cert}`,
    )
  }
  return { name, key }
}

/** Reads the first certificate in a file, which the user may have supplied. */
export function certificateIn(path: string): X509Certificate {
  return new X509Certificate(readPem(path, '', 'certificate')[0] ?? '')
}

/** Reads a signing key. It must be an EC key, because issue.ts only makes ECDSA signatures. */
function keyIn(path: string): string {
  const [key = ''] = readPem(path, '', 'private key')
  let type: string | undefined
  try {
    type = createPrivateKey(key).asymmetricKeyType
  } catch {
    const remedy = key.includes('ENCRYPTED')
      ? `decrypt it with openssl pkey -in ${path} -out ${path}.open, then replace the key file with the result`
      : ''
    throw new CliError(exitCodes.failed, `The private key in ${path} is encrypted or damaged`, remedy)
  }
  if (type === 'ec') return key
  throw new CliError(
    exitCodes.failed,
    `The key in ${path} has type ${type}, but an elliptic-curve (EC) key is required`,
  )
}

function requireAbsent(paths: CertificateFiles): void {
  const found = [paths.cert, paths.key].filter((path) => existsSync(path))
  if (found.length === 0) return
  throw new CliError(
    exitCodes.failed,
    `Nothing was created, because ${found.join(' and ')} would be overwritten`,
    'use another --out DIR, or --renew to replace a certificate and keep its key',
  )
}

/** Writes the key first, because a certificate is useless without it. Removes the key if the rest fails. */
function save(folder: string, paths: CertificateFiles, cert: string, key: string): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  writeFileSync(paths.key, key, { mode: 0o600, flag: 'wx' })
  try {
    writeFileSync(paths.cert, cert, { flag: 'wx' })
  } catch (error) {
    rmSync(paths.key, { force: true })
    throw error
  }
}
