/** Transaction conditions and operations, and the request that evaluates and runs them in the cluster. */
import { queryOf } from '../link/bytes.ts'
import type { Link } from '../link/link.ts'
import type { ClientOptions, ReadOptions } from '../link/settings.ts'
import { type Entry, entryOf, type ItemJson, type ValueJson, valueJson } from './entry.ts'
import { type Key, type KeyJson, keyJson } from './key.ts'

/** When a key expires. By default it never does, even if it had a TTL before. */
export interface Lifetime {
  /** The key expires this many milliseconds after the write. */
  readonly ttlMs?: number | undefined
  /** Keeps the key's current TTL, but not its lease. */
  readonly keepTtl?: boolean | undefined
  /** Attaches the key to this lease, until it is written again without one. */
  readonly lease?: { readonly id: number } | undefined
}

/** A condition of a transaction. All numbers are 0 for a missing key; `operator` defaults to `=`. */
export type Condition = { readonly key: Key } & (
  | { readonly exists: boolean }
  | { readonly value: unknown; readonly operator?: '=' | '!=' }
  | { readonly revision: number; readonly operator?: '=' | '!=' | '<' | '>' }
  | { readonly createRevision: number; readonly operator?: '=' | '!=' | '<' | '>' }
  | { readonly version: number; readonly operator?: '=' | '!=' | '<' | '>' }
)

/** One step of a transaction. It sees the effects of the earlier steps. */
export type Operation =
  | { readonly get: Key }
  | ({ readonly set: Key; readonly value: unknown } & Lifetime)
  | { readonly delete: Key }

/** The result of a transaction. */
export interface TransactionResult<T> {
  /** True if every condition held and `then` ran; false if `else` ran. */
  readonly succeeded: boolean
  /** The revision of the transaction's changes, or of the state that it read. */
  readonly revision: number
  /** For each operation that ran: whether its key existed, and the entry that `get` read or `set` wrote. */
  readonly results: readonly { readonly found: boolean; readonly entry: Entry<T> | undefined }[]
}

export interface Steps {
  readonly conditions?: readonly Condition[]
  readonly then?: readonly Operation[]
  readonly otherwise?: readonly Operation[]
}

export interface OperationJson extends KeyJson, Partial<ValueJson> {
  readonly op: string
  /** Milliseconds, with their unit. */
  readonly ttl?: string | undefined
  readonly keep_ttl?: boolean | undefined
  readonly lease?: number | undefined
}

export interface TransactionJson {
  readonly succeeded: boolean
  readonly revision: number
  readonly results: readonly (KeyJson & { readonly found: boolean; readonly item?: ItemJson | null })[]
}

/**
 * Sends keys in the body: a URL has no room for long ones, and treats `.` and `..` as path segments. With `short`, the
 * response may be that of the short call, and the body is built only if it is needed.
 */
export function sendSteps<Short = never>(
  link: Link,
  { conditions = [], then = [], otherwise = [] }: Steps,
  options: ReadOptions = {},
  short?: (operation: OperationJson, idempotencyKey: string) => string | undefined,
): Promise<TransactionJson | Short> {
  const { settings } = link
  const json = {
    compare: conditions.map((one) => conditionJson(one, settings)),
    then: then.map((one) => operationJson(one, settings)),
    else: otherwise.map((one) => operationJson(one, settings)),
  }
  return link.ask(
    {
      path: `/v1/txn?${queryOf({ db: settings.database, consistency: options.consistency })}`,
      body: short ? () => JSON.stringify(json) : JSON.stringify(json),
      kind: then.every(isGet) && otherwise.every(isGet) ? 'read' : 'once',
      short: short && ((idempotencyKey) => short(json.then[0] as OperationJson, idempotencyKey)),
    },
    options,
  )
}

function isGet(operation: Operation): boolean {
  return 'get' in operation
}

export async function transact<T>(
  link: Link,
  steps: Steps,
  options?: ReadOptions,
): Promise<TransactionResult<T>> {
  const { succeeded, revision, results } = await sendSteps(link, steps, options)
  return {
    succeeded,
    revision,
    results: results.map((result) => ({
      found: result.found,
      entry: result.item ? entryOf<T>(result, result.item, link.settings) : undefined,
    })),
  }
}

/** Unknown fields are passed on, so that the node rejects them by name. */
function conditionJson({ key, ...said }: Condition, options: ClientOptions): object {
  const { createRevision, value, ...rest } = said as { createRevision?: number; value?: unknown }
  const compared = 'value' in said ? { ...valueJson(value, options), type: undefined } : {}
  return { ...keyJson(key), ...rest, ...compared, create_revision: createRevision }
}

function operationJson(operation: Operation, options: ClientOptions): OperationJson {
  if ('get' in operation) return { op: 'get', ...keyJson(operation.get) }
  if ('delete' in operation) return { op: 'delete', ...keyJson(operation.delete) }
  const { set, value, ttlMs, keepTtl, lease } = operation
  const ttl = ttlMs === undefined ? undefined : `${wholeMs(ttlMs)}ms`
  return {
    op: 'set',
    ...keyJson(set),
    ...valueJson(value, options),
    ttl,
    keep_ttl: keepTtl,
    lease: lease?.id,
  }
}

/** Validates a TTL and rounds it up, so that it never ends early. */
export function wholeMs(ms: number): number {
  if (!(ms > 0 && ms < Number.POSITIVE_INFINITY))
    throw new TypeError(`Invalid ttlMs ${ms}: expected a finite number greater than 0`)
  return Math.ceil(ms)
}
