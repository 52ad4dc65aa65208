/** Codec of the lock table's commands and replies. A command's holder belongs to the node session that sent it. */

import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { type DecodedCommand, decodeCommand } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { errorReply, isErrorReply } from '../../protocol/reply.ts'
import { LOCK_MODES, type LockMode, type LockRequest } from './lock-request.ts'
import { type HolderClient, LOCK_SCOPES, type LockScope } from './lock-view.ts'

/** Indexes into these lists are stored, so their order must never change. */
const POLICIES = ['wait', 'nowait', 'skip', 'store'] as const
const RELEASES = ['transaction', 'listed', 'session', 'end', 'unneeded'] as const
const AFTER_WRITE = ['keep', 'release', 'end'] as const

export interface HolderStep {
  /** The holder's number. */
  readonly holder: number
  /** The number of this command. It grows with each command of the holder. */
  readonly command: number
}

export interface LockOrder extends HolderStep {
  /** Set only in the holder's first command, which creates it (P18). */
  readonly client: HolderClient | null
  readonly scope: LockScope
  /**
   * At a conflict, the command queues and stops, stops with `busy`, or goes on to the next request. `store` is like
   * `wait`, for a statement that will have too many row locks for memory (O16).
   */
  readonly policy: (typeof POLICIES)[number]
  /** The command stops once this many requests are granted, counting those that were already. By default, all. */
  readonly wanted?: number
  readonly requests: readonly LockRequest[]
}

/** Every kind also leaves the queue. */
export type LockRelease =
  /** The transaction's grants that were requested by the command `from` or a later one. 0 also ends its id (D21). */
  | { readonly kind: 'transaction'; readonly from: number }
  /** The grants with these names and modes: session locks if `listed`, and transaction locks if `unneeded`. */
  | { readonly kind: 'listed' | 'unneeded'; readonly requests: readonly LockRequest[] }
  /** All session locks, or the holder itself. */
  | { readonly kind: 'session' | 'end' }

export type ReleaseOrder = HolderStep & LockRelease

export interface HeldOrder extends HolderStep {
  /** What a successful write does: nothing, release the transaction's grants, or end the holder. */
  readonly after: (typeof AFTER_WRITE)[number]
}

/** The holder does not exist, so nothing was done. */
export const HOLDER_ENDED = errorReply('SQLHOLDER ended')
/** A first command could not create its holder, because of a limit (53200). */
export const NO_ROOM_FOR_HOLDER = errorReply('SQLHOLDER no room')

const CONFLICTS = 'SQLLOCKED '
/** What a request takes in a reply besides its name. */
export const ENCODED_REQUEST_BYTES = 5
/** The size of the requests whose reply, in base64 and with its framing, the dedupe table still keeps. */
export const KEPT_CONFLICTS_BYTES = (limits.keptReplyBytes / 4) * 3 - 32

export function encodeLockOrder(order: LockOrder): Buffer {
  const writer = stepWriter(order)
  writer.u8(order.client === null ? 0 : 1)
  if (order.client !== null) writeClient(writer, order.client)
  writer.u8(LOCK_SCOPES.indexOf(order.scope))
  writer.u8(POLICIES.indexOf(order.policy))
  writer.u32(Math.min(order.wanted ?? order.requests.length, order.requests.length))
  writer.list(order.requests, (request) => writeRequest(writer, request))
  return writer.finish()
}

export function decodeLockOrder(bytes: Buffer): Required<LockOrder> {
  const reader = new ByteReader(bytes)
  return {
    holder: reader.u64(),
    command: reader.u64(),
    client: reader.u8() === 1 ? readClient(reader) : null,
    scope: LOCK_SCOPES[reader.u8()] as LockScope,
    policy: POLICIES[reader.u8()] as LockOrder['policy'],
    wanted: reader.u32(),
    requests: reader.list(() => readRequest(reader)),
  }
}

export function encodeReleaseOrder(order: ReleaseOrder): Buffer {
  const writer = stepWriter(order)
  writer.u8(RELEASES.indexOf(order.kind))
  if (order.kind === 'transaction') writer.u64(order.from)
  if ('requests' in order) writer.list(order.requests, (request) => writeRequest(writer, request))
  return writer.finish()
}

export function decodeReleaseOrder(bytes: Buffer): ReleaseOrder {
  const reader = new ByteReader(bytes)
  const [holder, command] = [reader.u64(), reader.u64()]
  const kind = RELEASES[reader.u8()] as LockRelease['kind']
  if (kind === 'transaction') return { holder, command, kind, from: reader.u64() }
  if (kind === 'listed' || kind === 'unneeded')
    return { holder, command, kind, requests: reader.list(() => readRequest(reader)) }
  return { holder, command, kind }
}

export function encodeHeldOrder(order: HeldOrder): Buffer {
  const writer = stepWriter(order)
  writer.u8(AFTER_WRITE.indexOf(order.after))
  return writer.finish()
}

/** The inner command holds views of `args`. */
export function decodeHeld([head, inner]: readonly Buffer[]): HeldOrder & { readonly inner: DecodedCommand } {
  const reader = new ByteReader(head as Buffer)
  return {
    holder: reader.u64(),
    command: reader.u64(),
    after: AFTER_WRITE[reader.u8()] as HeldOrder['after'],
    inner: decodeCommand(inner as Buffer, 0),
  }
}

/** The reply to a write that other holders' grants kept from being applied (P14). */
export function conflictsReply(requests: readonly LockRequest[]): Buffer {
  const writer = new ByteWriter()
  writer.list(requests, (request) => writeRequest(writer, request))
  return errorReply(CONFLICTS + writer.finish().toString('base64'))
}

/** Null for any other reply. */
export function readConflicts(reply: Buffer): readonly LockRequest[] | null {
  const start = 1 + CONFLICTS.length
  if (!isErrorReply(reply) || reply.toString('latin1', 1, start) !== CONFLICTS) return null
  const reader = new ByteReader(Buffer.from(reply.toString('latin1', start, reply.length - 2), 'base64'))
  return reader.list(() => readRequest(reader))
}

export function writeRequest(writer: ByteWriter, { name, mode }: LockRequest): void {
  writer.byteString(name)
  writer.u8(LOCK_MODES.indexOf(mode))
}

export function readRequest(reader: ByteReader): LockRequest {
  return { name: reader.byteString(), mode: LOCK_MODES[reader.u8()] as LockMode }
}

export function writeClient(writer: ByteWriter, { processId, account, isLimited }: HolderClient): void {
  writer.u32(processId)
  writer.text(account)
  writer.u8(isLimited ? 1 : 0)
}

export function readClient(reader: ByteReader): HolderClient {
  return { processId: reader.u32(), account: reader.text(), isLimited: reader.u8() === 1 }
}

function stepWriter({ holder, command }: HolderStep): ByteWriter {
  const writer = new ByteWriter()
  writer.u64(holder)
  writer.u64(command)
  return writer
}
