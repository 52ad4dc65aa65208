/**
 * Lock requests (P13): the names and modes of SQL locks. The first byte of a name is its kind, and every kind has
 * its own modes.
 */

import { must } from '../../lib/assert.ts'
import { bigEndian32 } from '../../lib/big-endian.ts'
import { type ByteString, utf8Of } from '../../lib/bytes.ts'
import { OWNER_END, suffixStart, TABLE_SIZE, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'

/** Indexes into this list are stored, so its order must never change. */
export const LOCK_MODES = ['key share', 'share', 'no key update', 'update', 'shared', 'exclusive'] as const
export type LockMode = (typeof LOCK_MODES)[number]
export type ObjectLockMode = Extract<LockMode, 'shared' | 'exclusive'>
export type RowLockMode = Exclude<LockMode, ObjectLockMode>

export interface LockRequest {
  readonly name: ByteString
  readonly mode: LockMode
}

/** Is told every lock that a change needs. Its owner acts on them after the change has run. It can miss (R2). */
export interface LockCheck {
  /** P15: the local run lacks a lock and will be repeated, so it can skip work that needs none. */
  readonly isMissingSome?: boolean
  /** False if no request could matter, so that callers need not build names. */
  readonly isChecking: boolean
  /** With `isMomentary`, the change only has to wait for the lock's holders, and need not keep the lock. */
  require(request: LockRequest, isMomentary?: boolean): void
  /** For a local run: whether its transaction has the lock, and whether another has a conflicting one. */
  holds?(request: LockRequest): boolean
  isBlocked?(request: LockRequest): boolean
  /** L2: whether an escalation has made all row locks of the keyspace unnecessary. */
  coversRows?(keyspace: TableKeyspace): boolean
  /** F14: a local run takes these locks unless it would have to wait for any of them. */
  requireIfFree?(requests: readonly LockRequest[]): void
  /** The local run has changed nothing, so it takes no locks unless it has to wait for one. */
  waiveIfFree?(): void
  /** F36: if one of them conflicts at apply, all are reported, so that the gateway takes them in this order. */
  requireTogether?(requests: readonly LockRequest[]): void
}

export const LOCK_KINDS = {
  row: 'r',
  object: 'o',
  name: 'n',
  advisory: 'a',
  privateTable: 'p',
  overdraft: 'v',
  layer: 'l',
  owner: 'u',
  slot: 's',
  snapshot: 'x',
} as const

/** `storageKey` is that of a row or of a unique index entry. */
export function rowLock(storageKey: ByteString, mode: RowLockMode): LockRequest {
  return { name: LOCK_KINDS.row + storageKey, mode }
}

/** The names of recently used objects, by the last bits of their OIDs. V8 would hash each new string again. */
const objectNames = Array.from({ length: 256 }, () => ({ oid: -1, name: '' }))

/** On a table or another schema object. */
export function objectLock(oid: number, mode: ObjectLockMode): LockRequest {
  const slot = objectNames[oid & 0xff] as (typeof objectNames)[number]
  if (slot.oid !== oid) {
    slot.oid = oid
    slot.name = LOCK_KINDS.object + bigEndian32(oid)
  }
  return { name: slot.name, mode }
}

/** Every table has an OID in the cluster versions that have locks. */
export function tableLock({ oid }: { readonly oid?: number }, mode: ObjectLockMode): LockRequest {
  return objectLock(must(oid, 'OID of a table'), mode)
}

/** On a name that CREATE or RENAME is about to take. `namespace` is '' for a namespace or a database. */
export function nameLock(namespace: string, name: string): LockRequest {
  return { name: LOCK_KINDS.name + utf8Of(`${namespace}\0${name}`), mode: 'exclusive' }
}

/** P23: on the id of a private table. Its records exist only as long as this lock does, unless they are committed. */
export function privateTableLock(id: number): LockRequest {
  return { name: LOCK_KINDS.privateTable + bigEndian32(id), mode: 'exclusive' }
}

/** L6: a transaction has it while it stages the layer, and then the layer itself until it is merged. */
export function layerLock(id: ByteString, mode: ObjectLockMode): LockRequest {
  return { name: LOCK_KINDS.layer + id, mode }
}

/** D5: a session has it while it uses the replication slot. The name is ASCII. */
export function slotLock(name: string): LockRequest {
  return { name: LOCK_KINDS.slot + name, mode: 'exclusive' }
}

/** D6: a transaction has it for as long as others may import its snapshot. The name is ASCII. */
export function snapshotLock(name: string): LockRequest {
  return { name: LOCK_KINDS.snapshot + name, mode: 'exclusive' }
}

/** L3: on one owner's rows in a USER table. `prefix` is that of their storage keys. */
export function ownerLock(prefix: ByteString, mode: ObjectLockMode): LockRequest {
  return { name: LOCK_KINDS.owner + prefix, mode }
}

/** L3: the shared lock that goes with a row lock in a table with owners. Null for any other request. */
export function ownerLockOf({ name }: LockRequest): LockRequest | null {
  if (name[0] !== LOCK_KINDS.row || name.startsWith(OWNER_END, 1 + TABLE_SIZE)) return null
  return ownerLock(name.slice(1, suffixStart(name.slice(1))), 'shared')
}

/** O16: the lock that makes all row locks in a keyspace unnecessary. */
export function keyspaceLock(table: TableDefinition, owner: string): LockRequest {
  if (!isOwned(table)) return tableLock(table, 'exclusive')
  return ownerLock(TableKeyspace.of(table, owner).prefix, 'exclusive')
}

/** O16: its holder may take more locks although the lock table is full. */
export const OVERDRAFT_LOCK: LockRequest = { name: LOCK_KINDS.overdraft, mode: 'exclusive' }

const CONFLICTS: Readonly<Record<LockMode, readonly LockMode[]>> = {
  'key share': ['update'],
  share: ['no key update', 'update'],
  'no key update': ['share', 'no key update', 'update'],
  update: ['key share', 'share', 'no key update', 'update'],
  shared: ['exclusive'],
  exclusive: ['shared', 'exclusive'],
}

export function modesConflict(a: LockMode, b: LockMode): boolean {
  return CONFLICTS[a].includes(b)
}

/** Whether a grant in `held` makes one in `wanted`, on the same name, unnecessary. */
export function modeCovers(held: LockMode, wanted: LockMode): boolean {
  return held === wanted || LOCK_MODES.indexOf(held) >= LOCK_MODES.indexOf(wanted)
}
