/** Byte-exact reads and writes of one key. Names and values use the text encoding of text/bytes.ts. */

import type { ItemJson } from '../../../client/keys/entry.ts'
import { keyJson } from '../../../client/keys/key.ts'
import { wholeMs } from '../../../client/keys/operations.ts'
import { fromBase64, toBase64, utf8 } from '../../../client/link/bytes.ts'
import type { KeyDatabase } from '../../cluster/api.ts'
import { linkTo } from '../../cluster/api.ts'
import { bytesOf } from '../../text/bytes.ts'

/** Larger values cannot be edited in the console. */
export const EDITED_BYTES = 256 * 1024

export interface KeyRef {
  readonly database: KeyDatabase
  readonly name: string
}

export interface LoadedKey extends ItemJson {
  readonly bytes: Uint8Array
  /** When the key expires, by this browser's clock. */
  readonly endsAtMs: number | null
}

export interface Put {
  readonly bytes: Uint8Array
  readonly type: string | null
  /** The revision that the key must have; 0 means that it must not exist. */
  readonly revision: number
  /** null keeps the current TTL. */
  readonly ttlMs: number | null
}

interface Reply {
  readonly succeeded: boolean
  readonly results: readonly { readonly item?: ItemJson | null }[]
}

export async function readItem({ database, name }: KeyRef, signal?: AbortSignal): Promise<LoadedKey | null> {
  const body = JSON.stringify({ then: [{ op: 'get', ...keyJson(bytesOf(name)) }] })
  const { results } = await linkTo(database).ask<Reply>(
    { path: `/v1/txn?db=${database}`, body, kind: 'read' },
    { signal },
  )
  const item = results[0]?.item
  return item ? { ...item, bytes: bytesIn(item), endsAtMs: endOf(item.ttl_ms) } : null
}

/** Returns false, and writes nothing, if the key has a different revision. */
export async function putItem(
  { database, name }: KeyRef,
  { bytes, type, revision, ttlMs }: Put,
  signal?: AbortSignal,
): Promise<boolean> {
  const key = keyJson(bytesOf(name))
  const expiry = ttlMs === null ? { keep_ttl: true } : { ttl: `${wholeMs(ttlMs)}ms` }
  const set = { op: 'set', ...key, value_base64: toBase64(bytes), type: type ?? undefined, ...expiry }
  const body = JSON.stringify({ compare: [{ ...key, revision }], then: [set] })
  return (
    await linkTo(database).ask<Reply>({ path: `/v1/txn?db=${database}`, body, kind: 'once' }, { signal })
  ).succeeded
}

/** Returns false, and deletes nothing, if another key has taken the name since `createRevision`. */
export async function deleteItem(
  { database, name }: KeyRef,
  createRevision: number,
  signal: AbortSignal,
): Promise<boolean> {
  const key = keyJson(bytesOf(name))
  const body = JSON.stringify({
    compare: [{ ...key, create_revision: createRevision }],
    then: [{ op: 'delete', ...key }],
    else: [{ op: 'get', ...key, metadata_only: true }],
  })
  const request = { path: `/v1/txn?db=${database}`, body, kind: 'once' } as const
  const { succeeded, results } = await linkTo(database).ask<Reply>(request, { signal })
  return succeeded || !results[0]?.item
}

export function bytesIn({ value, value_base64 = '' }: ItemJson): Uint8Array {
  return value === undefined ? fromBase64(value_base64) : utf8(value)
}

export function endOf(ttlMs: number | null): number | null {
  return ttlMs === null ? null : Date.now() + ttlMs
}

/** Returns the type as Redis' TYPE does. For a string, `type` holds the media type instead. */
export function typeOf({
  type,
  members,
}: {
  readonly type: string | null
  readonly members?: number
}): string {
  return members === undefined ? 'string' : (type as string)
}
