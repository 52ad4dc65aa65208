/** Lease commands. Numbers are decimal, and `caller` is the account's owner string, or empty for root. */

import { limits } from '../../protocol/limits.ts'
import { arrayReply, bulkReply, integerReply } from '../../protocol/reply.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { LEASES_LEVEL } from '../history/versions.ts'
import { activeLease, LEASE_GONE, type StoredLease, saveLease, storedLease } from './lease.ts'
import { endLease, keysOf } from './leased-keys.ts'

const level = LEASES_LEVEL
/** The leases plus keys after which a command stops. The last lease may still add a full set of keys. */
const ENDED_MAX = limits.leaseKeys

function numberOf(arg: Buffer | undefined): number {
  return Number(arg?.toString('latin1'))
}

/** Defines a command on one active lease. */
function onLease(act: (context: CommandContext, lease: StoredLease) => Buffer) {
  const execute = (context: CommandContext, [id, caller]: readonly Buffer[]): Buffer => {
    const lease = activeLease(context, numberOf(id), String(caller))
    return lease === null ? LEASE_GONE : act(context, lease)
  }
  return { syntax: 'id:string asker:string', level, execute }
}

/** The lease's id is the revision of this command (R11), which is unique even across a restore. */
const grantLease = internalCommand(54, 'internal|grantlease', {
  syntax: 'ttl:string asker:string',
  does: 'grow',
  level,
  summary: 'Creates a lease.',
  execute: (context, [ttl, caller]) => {
    context.touch()
    const [id, ttlMs] = [context.revision, numberOf(ttl)]
    saveLease(
      context,
      {
        id,
        ttlMs,
        endsAt: context.stampMs + ttlMs,
        keys: 0,
        keyBytes: 0,
        owner: String(caller),
        firstKey: '',
      },
      null,
    )
    return integerReply(id)
  },
})

/** Takes no revision, because no key changes. */
const renewLease = internalCommand(55, 'internal|renewlease', {
  ...onLease((context, lease) => {
    saveLease(context, { ...lease, endsAt: context.stampMs + lease.ttlMs }, lease)
    return integerReply(lease.ttlMs)
  }),
  does: 'write',
  summary: 'Renews a lease.',
})

const revokeLease = internalCommand(56, 'internal|revokelease', {
  ...onLease((context, lease) => {
    endLease(context, lease)
    return integerReply(context.revision)
  }),
  isNeverRefused: true,
  does: 'write',
  summary: 'Revokes a lease and deletes its keys.',
})

/** Replies with the TTL, the remaining time, and a pair of database and key for each key. */
const readLease = internalCommand(57, 'internal|readlease', {
  ...onLease((context, lease) => {
    const keys = keysOf(context, lease).filter(({ database }) => database >= 0)
    return arrayReply([
      integerReply(lease.ttlMs),
      integerReply(Math.min(lease.ttlMs, Math.ceil(lease.endsAt - context.nowMs))),
      arrayReply(keys.map(({ database, key }) => arrayReply([integerReply(database), bulkReply(key)]))),
    ])
  }),
  isNeverRefused: true,
  does: 'read',
  summary: 'Returns information about a lease.',
})

/** R12: ends the leases that have expired by the stamp, but not those renewed since. Replies with leases plus keys. */
const endLeases = internalCommand(58, 'internal|endleases', {
  isNeverRefused: true,
  syntax: 'id:string...',
  does: 'write',
  level,
  summary: 'Removes expired leases.',
  execute: (context, ids) => {
    let ended = 0
    context.rows.needEach(ids, (id) => {
      const lease = ended < ENDED_MAX ? storedLease(context, numberOf(id)) : null
      if (lease === null || lease.endsAt > context.stampMs) return
      ended += 1 + lease.keys
      endLease(context, lease)
    })
    return integerReply(ended)
  },
})

/** Whether this reply of endLeases shows a full batch, so that expired leases may remain. */
export function endedFullBatch(reply: Buffer): boolean {
  return Number(reply.toString('latin1', 1)) >= ENDED_MAX
}

export const leaseCommands = { grantLease, renewLease, revokeLease, readLease, endLeases }
