/**
 * Member restore (M21): each initial member restores its own groups on its own machine, without talking to the others.
 * Their replicas must be equal, so the state may depend only on the backup, the restore point and these options. The
 * incarnations derive from the same inputs. Members whose inputs differ thus get different cluster ids, and never meet.
 */
import { codedError } from '../../lib/coded-error.ts'
import { sha2 } from '../../lib/digests.ts'
import { type Member, peerIdOf } from '../../protocol/members.ts'
import type { BackupSource } from '../../storage/backup/types.ts'
import { AHEAD_MS } from './new-cluster.ts'

const CLOCK_SKEW_MS = 60_000

export interface MemberRestore {
  /** All initial members, including the one that is being restored. */
  readonly members: readonly Pick<Member, 'name' | 'peerAddress'>[]
  /** The wall-clock time that all of them use instead of their clocks. */
  readonly timeMs: number
}

export function derivedMembers(
  { members, timeMs }: MemberRestore,
  backup: BackupSource,
  restorePoint: number,
): Member[] {
  const sorted = members.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  const inputs = [
    backup.head.clusterId,
    restorePoint,
    timeMs,
    sorted.map(({ name, peerAddress }) => [name, peerAddress]),
  ]
  const seed = sha2(Buffer.concat([backup.manifest, Buffer.from(JSON.stringify(inputs))]), 256)
  return sorted.map(({ name, peerAddress }) => {
    const incarnation = sha2(Buffer.concat([seed, Buffer.from(name)]), 256).toString('hex', 0, 16)
    return { name, incarnation, peerId: peerIdOf(name, incarnation), peerAddress }
  })
}

/** An earlier time could repeat the old cluster's ids, and a later one would expire keys early. */
export function checkRestoreTime({ timeMs }: MemberRestore, nowMs: number): Error | null {
  if (timeMs > nowMs - AHEAD_MS && timeMs <= nowMs + CLOCK_SKEW_MS) return null
  const advice =
    'Restore all members with the current time, or use kvorum node replace if the cluster is already running'
  return codedError('UNSUPPORTED', `--restore-time must be within the last hour. ${advice}`)
}
