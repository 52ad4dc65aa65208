/** Conditions and operations, and the one request that has the cluster judge the former and run the latter. */
import { queryOf } from '../link/bytes.ts'
import type { Link } from '../link/link.ts'
import type { ReadOptions } from '../link/settings.ts'
import { type Entry, entryOf, type ItemJson, valueJson } from './entry.ts'
import { type Key, type KeyJson, keyJson } from './key.ts'

/** How long a key stays: for ever when nothing is given, whatever it had before. */
export interface Lifetime {
  /** It ends so long after the write. */
  readonly ttlMs?: number | undefined
  /** It keeps the lifetime that it has; not a lease. */
  readonly keepTtl?: boolean | undefined
  /** It ends with this lease, unless it is written again without. */
  readonly lease?: { readonly id: number } | undefined
}

/** Holds or does not. Of a key that does not exist all numbers are 0; `operator` is `=` unless given. */
export type Condition = { readonly key: Key } & (
  | { readonly exists: boolean }
  | { readonly value: unknown; readonly operator?: '=' | '!=' }
  | { readonly revision: number; readonly operator?: '=' | '!=' | '<' | '>' }
  | { readonly createRevision: number; readonly operator?: '=' | '!=' | '<' | '>' }
  | { readonly version: number; readonly operator?: '=' | '!=' | '<' | '>' }
)

/** One step of a transaction; it sees what those before it did. */
export type Operation =
  | { readonly get: Key }
  | ({ readonly set: Key; readonly value: unknown } & Lifetime)
  | { readonly delete: Key }

/** What a transaction did. */
export interface TransactionResult<T> {
  /** Every condition held, and `then` ran; else `else` did. */
  readonly succeeded: boolean
  /** Of its changes, or of the state that it read. */
  readonly revision: number
  /** For each operation that ran: whether its key was there, and what `get` found or `set` made. */
  readonly results: readonly { readonly found: boolean; readonly entry: Entry<T> | undefined }[]
}

export interface Steps {
  readonly conditions?: readonly Condition[]
  readonly then?: readonly Operation[]
  readonly otherwise?: readonly Operation[]
}

interface ReplyJson {
  readonly succeeded: boolean
  readonly revision: number
  readonly results: readonly (KeyJson & { readonly found: boolean; readonly item?: ItemJson | null })[]
}

/** Keys travel in the body: a URL has no room for long ones, and takes `.` and `..` for steps of a path. */
export async function transact<T>(
  link: Link,
  { conditions = [], then = [], otherwise = [] }: Steps,
  options: ReadOptions = {},
): Promise<TransactionResult<T>> {
  const isRead = [...then, ...otherwise].every((operation) => 'get' in operation)
  const query = queryOf({ db: link.settings.database, consistency: options.consistency })
  const body = JSON.stringify({
    compare: conditions.map(conditionJson),
    then: then.map(operationJson),
    else: otherwise.map(operationJson),
  })
  const request = { path: `/v1/txn?${query}`, body, kind: isRead ? 'read' : 'once' } as const
  const { succeeded, revision, results } = await link.ask<ReplyJson>(request, options)
  return {
    succeeded,
    revision,
    results: results.map((result) => ({
      found: result.found,
      entry: result.item ? entryOf<T>(result, result.item) : undefined,
    })),
  }
}

/** What is unknown goes along, for the node to refuse it by name. */
function conditionJson({ key, ...said }: Condition): object {
  const { createRevision, value, ...rest } = said as { createRevision?: number; value?: unknown }
  const compared = 'value' in said ? { ...valueJson(value), type: undefined } : {}
  return { ...keyJson(key), ...rest, ...compared, create_revision: createRevision }
}

function operationJson(operation: Operation): object {
  if ('get' in operation) return { op: 'get', ...keyJson(operation.get) }
  if ('delete' in operation) return { op: 'delete', ...keyJson(operation.delete) }
  const { set, value, ttlMs, keepTtl, lease } = operation
  const ttl = ttlMs === undefined ? undefined : `${wholeMs(ttlMs)}ms`
  return { op: 'set', ...keyJson(set), ...valueJson(value), ttl, keep_ttl: keepTtl, lease: lease?.id }
}

/** Of a lifetime, which must not end early. */
export function wholeMs(ms: number): number {
  if (!(ms > 0 && ms < Number.POSITIVE_INFINITY))
    throw new TypeError(`Cannot use ${ms} as ttlMs: wanted more than 0`)
  return Math.ceil(ms)
}
