/**
 * The console's access to the local node's public API, through the client library. Pages use the library's Link
 * directly where decoding to JavaScript values would round numbers or lose media types.
 */
import type { Word } from '../../client/keys/command.ts'
import { type KeyClient, keyClient } from '../../client/keys/key-client.ts'
import { KvorumError } from '../../client/link/error.ts'
import { Link } from '../../client/link/link.ts'
import { settingsOf } from '../../client/link/settings.ts'
import { Subscriptions } from '../../client/link/subscriptions.ts'
import { parseRows } from '../../client/sql/cells.ts'
import { type SqlClient, sqlClient } from '../../client/sql/sql-client.ts'
import { shardNamed, urlInShard } from '../../protocol/shards.ts'
import { consoleFetch, renewSession } from './session.ts'

/** How long after a change with an unknown outcome a failover still warns about it. */
const UNKNOWN_OUTCOME_WARNING_MS = 60_000

/** A database number, or a name such as `shard1` for the Redis Cluster keys of a shard. */
export type KeyDatabase = number | string

const links = new Map<KeyDatabase, Link>()
let changesInFlight = 0
let unknownOutcomeAtMs = 0

export function linkTo(database: KeyDatabase = 0): Link {
  const shard = shardNamed(`${database}`)
  const fetch: typeof send = (url, init) => send(shard === undefined ? url : urlInShard(url, shard), init)
  const link =
    links.get(database) ??
    new Link(settingsOf(location.origin, { database: shard === undefined ? Number(database) : 0, fetch }))
  links.set(database, link)
  return link
}

export function clientOf(database: KeyDatabase = 0): KeyClient & SqlClient {
  const link = linkTo(database)
  const subscriptions = new Subscriptions(link)
  return { ...keyClient(link, subscriptions), ...sqlClient(link, subscriptions) }
}

export function command<T>(...words: readonly Word[]): Promise<T> {
  return clientOf().command<T>(words)
}

/** For a dialog, whose Cancel button must stop the retries. */
export function submitCommand(signal: AbortSignal, ...words: readonly Word[]): Promise<unknown> {
  return clientOf().command(words, { signal })
}

/** Yields the raw messages of a watch. `path` is called for each connection. */
export function follow<Message>(path: () => string, signal: AbortSignal): AsyncGenerator<Message> {
  return new Subscriptions(linkTo()).follow(
    () => ({ path: path(), message: () => '', parse: parseRows }),
    signal,
  )
}

/** Wraps every change, so that a failover can warn about one that is in flight or has an unknown outcome. */
export async function trackChange<T>(work: () => Promise<T>): Promise<T> {
  changesInFlight++
  try {
    return await work()
  } catch (error) {
    if (error instanceof KvorumError && error.outcome === 'unknown') unknownOutcomeAtMs = Date.now()
    throw error
  } finally {
    changesInFlight--
  }
}

export function isUnsettled(): boolean {
  return changesInFlight > 0 || Date.now() - unknownOutcomeAtMs < UNKNOWN_OUTCOME_WARNING_MS
}

async function send(url: string, init: RequestInit): Promise<Response> {
  const response = await consoleFetch(url, init)
  if (response.status === 401) void renewSession()
  return response
}
