/**
 * A tolerant reader of PEM files (RFC 7468) with certificates, keys and CRLs. It accepts a byte order mark,
 * indentation, surrounding text and any order. If a file holds something else, the error says what it is and gives the
 * command that converts it.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { decodeText, readFailure, type Warn } from '../../lib/text-file.ts'

export type PemContent = 'certificate' | 'private key' | 'revocation list'

const LABELS: Readonly<Record<PemContent, string>> = {
  certificate: '(?:X509 |TRUSTED )?CERTIFICATE',
  'private key': '(?:RSA |EC |DSA |ENCRYPTED )?PRIVATE KEY',
  'revocation list': 'X509 CRL',
}
const BASE64_LINE = /.{1,64}/g
/** The version of a PKCS#12 container (RFC 7292, 4). It is the first value, within PKCS12_HEAD bytes. */
const PKCS12_VERSION = Buffer.from([0x02, 0x01, 0x03])
const PKCS12_HEAD = 8

/**
 * Returns the file's blocks of the expected kind, at least one. Otherwise throws an error with the path, the `setting`
 * that named it ('' = none) and what the file holds instead. With `warn`, damaged certificates are reported to it and
 * skipped, as long as others remain: one unreadable CA is no reason to reject a whole bundle.
 */
export function readPem(path: string, setting: string, expected: PemContent, warn?: Warn): readonly string[] {
  const location = setting === '' ? path : `${path} (${setting})`
  let bytes: Buffer
  try {
    bytes = readFileSync(path)
  } catch (error) {
    throw new Error(`Cannot read ${location}: ${readFailure(error)}`)
  }
  const refuse = (reason: string): Error =>
    new Error(`No ${expected} in PEM format found in ${location}${reason === '' ? '' : `: ${reason}`}`)
  let text: string
  try {
    text = pemText(bytes)
  } catch (error) {
    const der = expected === 'certificate' ? certificateIn(bytes) : null
    if (der !== null) return [der.toString()]
    throw refuse(binaryReason(bytes, path, expected) ?? (error as Error).message)
  }
  const blocks = blocksOf(text, LABELS[expected])
  if (blocks.length === 0) throw refuse(textReason(text, path, expected))
  const begun = text.match(new RegExp(`^-----BEGIN ${LABELS[expected]}-----`, 'gm')) ?? []
  const isWhole = (block: string): boolean => expected !== 'certificate' || certificateIn(block) !== null
  const whole = blocks.filter(isWhole)
  const problems = blocks.flatMap((block, at) =>
    isWhole(block) ? [] : [damage(at, blocks.length, location)],
  )
  if (begun.length > blocks.length)
    problems.push(`A ${expected} in ${location} is truncated: its END line is missing`)
  if (problems.length > 0 && (warn === undefined || whole.length === 0)) throw new Error(problems.join('; '))
  for (const problem of problems) warn?.(`${problem}. It is skipped`)
  return whole
}

/** All blocks of `label` (RFC 7468), a regular expression, in `text`. */
export function blocksOf(text: string, label: string): string[] {
  const block = new RegExp(`-----BEGIN (${label})-----((?:(?!-----BEGIN )[\\s\\S])*?)-----END \\1-----`, 'g')
  return [...text.matchAll(block)].map(([, name = '', content = '']) => {
    // Encrypted keys in the legacy format have header lines before the content.
    const body = content.includes(':') ? content.trim() : wrapped(content)
    return `-----BEGIN ${name}-----\n${body}\n-----END ${name}-----\n`
  })
}

/** OpenSSL rejects long lines. */
function wrapped(base64: string): string {
  return (base64.replace(/\s+/g, '').match(BASE64_LINE) ?? []).join('\n')
}

/** The text around the blocks may be in any encoding. Throws for binary data. */
function pemText(bytes: Buffer): string {
  const text = bytes.includes('-----BEGIN ') ? bytes.toString('latin1') : decodeText(bytes)
  // Text from a variable or from JSON has its line ends escaped as two characters.
  return text.replaceAll('\\n', '\n').replace(/[\t ]*(?:\r\n?|\n)[\t ]*/g, '\n')
}

function damage(at: number, count: number, location: string): string {
  return `${count === 1 ? 'The certificate' : `Certificate ${at + 1} of ${count}`} in ${location} is damaged`
}

/** Parses PEM or DER. Returns null if it is not a certificate. */
function certificateIn(content: string | Buffer): X509Certificate | null {
  try {
    return new X509Certificate(content)
  } catch {
    return null
  }
}

/** Says what a binary file holds and how to convert it, or returns null if it is not recognized. */
function binaryReason(bytes: Buffer, path: string, expected: PemContent): string | null {
  const convert = (command: string): string => `Convert it: openssl ${command} -in ${path} -out ${path}.pem`
  if (bytes.subarray(0, PKCS12_HEAD).includes(PKCS12_VERSION)) {
    const part = expected === 'private key' ? '-nocerts -nodes' : '-nokeys'
    return `it is a PKCS#12 container (.pfx, .p12). ${convert(`pkcs12 ${part}`)}`
  }
  if (certificateIn(bytes) !== null)
    return `it is a certificate in DER format. ${convert('x509 -inform der')}`
  const isKey = (['pkcs8', 'sec1', 'pkcs1'] as const).some((type) =>
    succeeds(() => createPrivateKey({ key: bytes, format: 'der', type })),
  )
  if (isKey) return `it is a private key in DER format. ${convert('pkey -inform der')}`
  const isDer = bytes[0] === 0x30
  return isDer && expected === 'revocation list'
    ? `it may be in DER format. ${convert('crl -inform der')}`
    : null
}

/** Says what a text file holds instead, going by the labels of its blocks. */
function textReason(text: string, path: string, expected: PemContent): string {
  if (text.trim() === '') return 'it is empty'
  const label = /-----BEGIN ([A-Z0-9 ]+)-----/.exec(text)?.[1] ?? ''
  if (label === '') return ''
  if (new RegExp(`^${LABELS[expected]}$`).test(label)) return 'it is truncated (the END line is missing)'
  if (label.endsWith('CERTIFICATE REQUEST'))
    return 'it is a certificate signing request, which a CA must sign first'
  if (label === 'PKCS7')
    return `it is PKCS#7. Convert it: openssl pkcs7 -print_certs -in ${path} -out ${path}.pem`
  if (label === 'OPENSSH PRIVATE KEY')
    return `it is an OpenSSH key. Convert it in place: ssh-keygen -p -m PEM -f ${path}`
  return `it contains a ${label.toLowerCase().replace('x509 crl', 'revocation list')}`
}

function succeeds(attempt: () => unknown): boolean {
  try {
    attempt()
    return true
  } catch {
    return false
  }
}
