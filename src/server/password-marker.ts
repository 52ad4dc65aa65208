/**
 * Password marker (R19): an empty file in the data directory of a node that has had a password. Root's password is only
 * configuration, so a lost variable would otherwise open the data to everyone who can connect.
 */
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Logger } from '../lib/logger.ts'
import type { NodeConfig } from './config-settings.ts'

export const PASSWORD_MARKER = 'had-password'

/** Why the node must not run with this configuration, or null. */
export function lostPasswordProblem({ data, password, mayDropPassword }: NodeConfig): string | null {
  const path = join(data, PASSWORD_MARKER)
  if (password !== '' || mayDropPassword || !existsSync(path)) return null
  return (
    `The data in ${data} had a password, and without one anyone who can connect would be root. ` +
    `Set --password (KVORUM_PASSWORD) again. To do without, start once with --insecure, or delete ${path}`
  )
}

/** Call it while the directory is locked, with a configuration that has no such problem. A full disk stops no node. */
export function recordPassword({ data, password }: NodeConfig, logger: Logger): void {
  const path = join(data, PASSWORD_MARKER)
  try {
    if (password === '') rmSync(path, { force: true })
    else if (!existsSync(path)) writeFileSync(path, '', { flush: true })
  } catch (error) {
    logger.warn('Cannot record whether the node has a password', {
      event: 'password_marker_failed',
      error: (error as Error).message,
    })
  }
}
