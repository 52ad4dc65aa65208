/** Certificate revocation: adds certificates to the CA's CRL and renames their files to make room for new ones. */

import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import { certificateIn, loadCa } from './files.ts'
import { issuedTo } from './issued.ts'
import { CA_NAME, pathsOf } from './paths.ts'
import { issueRevocationList, readRevocationList } from './revocation-list.ts'

/**
 * Rewrites ca.crl, adding every certificate issued to one of `names`, and returns its path. Existing entries are kept.
 * Without names, the list is unchanged or empty.
 */
export function revoke(directory: string, names: readonly string[], nowMs: number): string {
  const issuer = loadCa(directory)
  const path = join(directory, `${CA_NAME}.crl`)
  const before = listIn(path)
  const revoked = new Map(before.revoked.map((one) => [one.serial, one]))
  for (const serial of names.flatMap((name) => serialsOf(directory, name))) {
    if (!revoked.has(serial)) revoked.set(serial, { serial, at: new Date(nowMs) })
  }
  const ca = certificateIn(pathsOf(directory, CA_NAME).cert)
  const list = {
    revoked: [...revoked.values()],
    number: before.number + 1,
    nowMs,
    endsAt: new Date(ca.validTo),
  }
  writeFileSync(`${path}.new`, issueRevocationList(list, issuer))
  renameSync(`${path}.new`, path)
  for (const name of names) setAside(directory, name)
  return path
}

/** Reads the existing CRL. An unreadable one is never overwritten, because its revocations would be lost. */
function listIn(path: string): ReturnType<typeof readRevocationList> {
  if (!existsSync(path)) return { revoked: [], number: 0 }
  try {
    return readRevocationList(readFileSync(path, 'utf8'))
  } catch (error) {
    const reason = (error as Error).message
    throw new CliError(
      exitCodes.failed,
      `Nothing was revoked: ${path} is not a valid revocation list (${reason})`,
    )
  }
}

function serialsOf(directory: string, name: string): string[] {
  if (name === CA_NAME) throw usageError('A CA cannot be revoked. Create a new CA instead')
  const serials = issuedTo(directory, name)
  if (serials.length > 0) return serials
  throw new CliError(exitCodes.failed, `There is no certificate for ${name} in ${directory}`)
}

/** Moves the key away too, so that whoever holds it cannot get a new certificate for it. */
function setAside(directory: string, name: string): void {
  const { cert, key } = pathsOf(directory, name)
  for (const file of [cert, key]) if (existsSync(file)) renameSync(file, `${file}.revoked`)
}
