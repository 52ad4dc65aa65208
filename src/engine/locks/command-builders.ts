/** Builders of the lock table's commands, for gateway nodes and the leader. */

import { type Command, encodeCommand } from '../../protocol/commands.ts'
import { lockCommands } from './commands.ts'
import {
  encodeHeldOrder,
  encodeLockOrder,
  encodeReleaseOrder,
  type HeldOrder,
  type LockOrder,
  type ReleaseOrder,
} from './lock-codec.ts'

type NodeCommand = { readonly code: number; readonly args: readonly Buffer[] }

/** Replies OK, HOLDER_ENDED or NO_ROOM_FOR_HOLDER. After OK, the result is in the holder's record. */
export function lockCommand(order: LockOrder, draws?: Buffer): Command {
  const bytes = encodeLockOrder(order)
  return { spec: lockCommands.takeLocks, database: 0, args: draws === undefined ? [bytes] : [bytes, draws] }
}

/** Renews the lease of the node's holders, as any other command of the node does. */
export const RENEW_LEASE: NodeCommand = { code: lockCommands.takeLocks.code, args: [] }

export const ANNOUNCE_READ: NodeCommand = { code: lockCommands.announceRead.code, args: [] }

/** Replies OK or HOLDER_ENDED. The node submits it as its own command, so that nothing can block it (P18). */
export function releaseCommand(order: ReleaseOrder): NodeCommand {
  return { code: lockCommands.releaseLocks.code, args: [encodeReleaseOrder(order)] }
}

/** Replies HOLDER_ENDED, or as `inner` does. The holder's record changes only if `inner` succeeds. */
export function heldCommand(order: HeldOrder, { spec, database, args }: Command): Command {
  return {
    spec: lockCommands.held,
    database,
    args: [encodeHeldOrder(order), encodeCommand(spec.code, database, args)],
  }
}

/** Ends the holders of a node session, if its lease has still expired at apply. */
export function endHoldersCommand(session: number): NodeCommand {
  return { code: lockCommands.endHolders.code, args: [Buffer.from(`${session}`)] }
}
