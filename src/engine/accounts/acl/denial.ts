/** ACL denial: why the rules reject a command, and Redis' error texts for it. */
import type { ByteString } from '../../../lib/bytes.ts'

export interface Denial {
  readonly what: 'command' | 'key' | 'channel'
  /** The name of the command, key or channel. */
  readonly name: ByteString
  /** Zero-based; -1 for the command itself. */
  readonly argumentIndex: number
}

/** The text for the denied client. `user` is omitted in a script, where the name is not known. */
export function denialText({ what, name }: Denial, user?: string): string {
  if (what !== 'command') return `No permissions to access a ${what}`
  const whose = user === undefined ? 'No' : `User ${user} has no`
  return `${whose} permissions to run the '${name}' command`
}

/** The text for ACL DRYRUN. */
export function dryRunText({ what, name }: Denial, user: string): string {
  const where = what === 'command' ? `run the '${name}' command` : `access the '${name}' ${what}`
  return `User ${user} has no permissions to ${where}`
}
