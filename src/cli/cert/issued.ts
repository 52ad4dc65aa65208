/**
 * The CA's index of issued certificates: one line each in ca.issued. Renewal does not invalidate the previous
 * certificate, so revoking a name requires all of its serial numbers.
 */
import { X509Certificate } from 'node:crypto'
import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathsOf } from './paths.ts'

/** Records that the certificate `pem` was issued to `name`. */
export function recordIssued(directory: string, name: string, pem: string): void {
  appendFileSync(recordOf(directory), `${serialOf(pem)} ${name}\n`)
}

/** Serial numbers of all certificates of `name`, in hexadecimal. */
export function issuedTo(directory: string, name: string): string[] {
  const record = recordOf(directory)
  const lines = existsSync(record) ? readFileSync(record, 'utf8').split('\n') : []
  const found = new Set(
    lines.flatMap((line) => (line.endsWith(` ${name}`) ? [line.slice(0, line.indexOf(' '))] : [])),
  )
  // The current certificate may predate the index, or the user may have supplied it.
  const { cert } = pathsOf(directory, name)
  if (existsSync(cert)) found.add(serialOf(readFileSync(cert, 'utf8')))
  return [...found]
}

function recordOf(directory: string): string {
  return join(directory, 'ca.issued')
}

function serialOf(pem: string): string {
  return new X509Certificate(pem).serialNumber
}
