/**
 * The CA's index of issued certificates: one line each in ca.issued. Renewal does not invalidate the previous
 * certificate, so revoking a name requires all of its serial numbers.
 */
import { X509Certificate } from 'node:crypto'
import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathsOf } from './paths.ts'

/** Records that the certificate `pem` was issued to `name`. */
export function noteIssued(folder: string, name: string, pem: string): void {
  appendFileSync(recordOf(folder), `${serialOf(pem)} ${name}\n`)
}

/** Serial numbers of all certificates of `name`, in hexadecimal. */
export function issuedTo(folder: string, name: string): string[] {
  const record = recordOf(folder)
  const lines = existsSync(record) ? readFileSync(record, 'utf8').split('\n') : []
  const found = new Set(
    lines.flatMap((line) => (line.endsWith(` ${name}`) ? [line.slice(0, line.indexOf(' '))] : [])),
  )
  // The current certificate may predate the index, or the user may have supplied it.
  const { cert } = pathsOf(folder, name)
  if (existsSync(cert)) found.add(serialOf(readFileSync(cert, 'utf8')))
  return [...found]
}

function recordOf(folder: string): string {
  return join(folder, 'ca.issued')
}

function serialOf(pem: string): string {
  return new X509Certificate(pem).serialNumber
}
