/**
 * Cluster version upgrades on the leader (R7): raises the version (`engineLevel`) with a committed entry as soon as the
 * hello of every voter and learner shows support for a higher one. A disconnected member might restart with an older
 * binary, so it holds the version back, as does a pending configuration change.
 *
 * The minimum version waits for nobody. The handshake refuses binaries that lack it, so the majority that has elected
 * this leader supports it. New clusters and restored backups get there in the same way.
 *
 * The payload of a `level` entry is a u32 level and 8 random bytes, which become the state's salt if this entry enables
 * collections. From version 17 on, a u32 draft follows.
 */

import { draftOf } from '../../engine/level.ts'
import { readU32, writeU32 } from '../../lib/bytes.ts'
import { MINIMUM_LEVEL } from '../../protocol/cluster-versions.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { PeerInfo, Transport } from '../../transport/types.ts'
import type { Configuration } from '../members/configuration.ts'

const INTERVAL_MS = 100
const LEVEL_SIZE = 4
export const SALT_SIZE = 8
const DRAFT_AT = LEVEL_SIZE + SALT_SIZE

export function encodeLevel(level: number, salt: Buffer): Buffer {
  const out = Buffer.allocUnsafe(DRAFT_AT + 4)
  writeU32(out, 0, level)
  salt.copy(out, LEVEL_SIZE)
  writeU32(out, DRAFT_AT, draftOf(level))
  return out
}

/** The entries of the oldest releases have no salt, and raise to no version that needs one. */
export function decodeLevel(payload: Buffer): { level: number; salt: Buffer; draft: number } {
  const draft = payload.length > DRAFT_AT ? readU32(payload, DRAFT_AT) : 0
  return { level: readU32(payload, 0), salt: payload.subarray(LEVEL_SIZE, DRAFT_AT), draft }
}

/** The highest cluster version that a peer's binary supports; null while it is not connected. */
export function levelOf(transport: Pick<Transport, 'peers'>, peer: PeerId): number | null {
  return transport.peers().find(({ info }) => info.peerId === peer)?.info.engineLevel ?? null
}

/** Why a peer's binary cannot take part in a cluster at `level`, with the remedy; null if it can. */
export function olderBinaryError({ name, engineLevel }: PeerInfo, level: number): string | null {
  if (engineLevel >= level) return null
  const what = `${name} supports cluster versions up to ${engineLevel}, but the cluster is at version ${level}`
  return `${what}; upgrade ${name} to the Kvorum version of the other nodes`
}

export interface ClusterVersionUpgraderOptions {
  readonly self: PeerId
  /** The highest cluster version that this binary supports. */
  readonly levelMax: number
  readonly configuration: Configuration
  readonly leaderState: {
    readonly leading: boolean
    readonly level: number
    proposeLevel(level: number): void
  }
  /** A configuration entry is not applied yet, so there may be members that are not counted. */
  readonly confPending: () => boolean
  /** The highest version that a member supports, from its hello; null while it is not connected. */
  readonly levelOf: (peer: PeerId) => number | null
}

export class ClusterVersionUpgrader {
  readonly #options: ClusterVersionUpgraderOptions
  #nextMs = 0

  constructor(options: ClusterVersionUpgraderOptions) {
    this.#options = options
  }

  tick(nowMs: number): void {
    if (nowMs < this.#nextMs) return
    this.#nextMs = nowMs + INTERVAL_MS
    this.maybeUpgrade()
  }

  /** On the leader: proposes the highest version that all members support, if it is above the current one. */
  maybeUpgrade(): void {
    const { levelMax, leaderState, confPending } = this.#options
    if (!leaderState.leading || leaderState.level >= levelMax) return
    leaderState.proposeLevel(Math.max(MINIMUM_LEVEL, confPending() ? 0 : this.#commonLevel()))
  }

  #commonLevel(): number {
    const { self, levelMax, configuration, levelOf } = this.#options
    let common = levelMax
    for (const { peerId } of configuration.members) {
      if (peerId !== self) common = Math.min(common, levelOf(peerId) ?? 0)
    }
    return common
  }
}
