/** `kvorum watch`: one line a change. Whatever node it loses, it goes on behind the last change that it has printed. */
import type { ItemJson } from '../../client/keys/entry.ts'
import type { KeyJson, KeyRange } from '../../client/keys/key.ts'
import { queryOf } from '../../client/link/bytes.ts'
import { hasCode, KvorumError } from '../../client/link/error.ts'
import type { Link } from '../../client/link/link.ts'
import { Subscriptions } from '../../client/link/subscriptions.ts'
import { note, printResult } from '../exit.ts'
import { bytesJson } from '../output/json.ts'
import { drained } from '../output/lines.ts'
import { field } from '../output/terminal.ts'
import type { TargetOptions } from '../target.ts'
import { contentOf, keyOf, pagesOf } from './items.ts'
import { openLink } from './open-link.ts'

export interface WatchOptions {
  /** All keys without it. */
  readonly key?: string | undefined
  readonly prefix?: boolean
  readonly after?: string
  readonly initial?: boolean
  readonly limit?: number
}

export interface Change extends KeyJson {
  readonly id: string
  readonly event: 'put' | 'delete' | 'expire' | 'flush' | 'swap' | 'progress'
  readonly revision: number
  readonly item?: ItemJson
}

/** The keys behind `behind` were listed as of `revision`; null stands before all keys. */
interface Moment {
  readonly behind: Buffer | null
  readonly revision: number
}

/** An outage is told of so often. */
const TELL_MS = 10_000

export async function runWatch(target: TargetOptions, options: WatchOptions): Promise<void> {
  let toldMs = Number.NEGATIVE_INFINITY
  const link = await openLink(target, (error) => {
    if (hasCode(error, 'COMPACTED') || performance.now() - toldMs < TELL_MS) return
    toldMs = performance.now()
    note(`warning: ${error.message}; trying again`)
  })
  let left = options.limit ?? Number.POSITIVE_INFINITY
  try {
    for await (const change of changesOf(link, options)) {
      printResult(change, lineOf(change))
      if (--left === 0) break
      await drained()
    }
  } catch (error) {
    if (!hasCode(error, 'COMPACTED')) throw error
    throw new KvorumError('COMPACTED', 'No node has the changes since then: begin anew with --initial')
  }
}

function lineOf(change: Change): string {
  const hasKey = (change.key ?? change.key_base64) !== undefined
  const fields = [...(hasKey ? [keyOf(change)] : []), ...(change.item ? [contentOf(change.item)] : [])]
  return [change.id, change.event, ...fields.map(field)].join('\t')
}

export async function* changesOf(link: Link, options: WatchOptions): AsyncGenerator<Change> {
  const { key = '', after, initial } = options
  const isOne = options.key !== undefined && options.prefix !== true
  let moments =
    initial === true ? yield* present(link, isOne ? { start: key, end: `${key}\0` } : { prefix: key }) : []
  let place = after ?? String(moments[0]?.revision ?? (await revisionNow(link, key)))
  const wanted = { [isOne ? 'key' : 'prefix']: key, db: link.settings.database }
  // A link with a fetch of its own opens no WebSocket, so nobody asks for the message.
  const next = () => ({ path: `/v1/watch?${queryOf({ ...wanted, after: place })}`, message: () => '' })
  for await (const change of new Subscriptions(link).follow<Change>(next, undefined)) {
    // The progress of a node that is behind must not lead back.
    if (change.revision >= Number.parseInt(place, 10)) place = change.id
    // What was listed is void behind these, and all that follows is news.
    if (change.event === 'flush' || change.event === 'swap') moments = []
    if (change.event !== 'progress' && !wasListed(moments, change)) yield change
  }
}

/** A node's own revision may be behind; a transaction is linearizable, and needs no right but to the watched keys. */
async function revisionNow(link: Link, key: string): Promise<number> {
  const path = `/v1/txn?${queryOf({ db: link.settings.database })}`
  const body = JSON.stringify({ compare: [{ key, exists: true }] })
  return (await link.ask<{ revision: number }>({ path, body, kind: 'read' })).revision
}

/** A put for each key. There are several moments when a node was lost in the midst of it. */
async function* present(link: Link, range: KeyRange): AsyncGenerator<Change, Moment[]> {
  const moments: Moment[] = []
  let behind: Buffer | null = null
  for await (const { items, revision } of pagesOf(link, { range, hasValues: true })) {
    if (moments.at(-1)?.revision !== revision) moments.push({ behind, revision })
    for (const { key, key_base64, ...item } of items) {
      behind = key === undefined ? Buffer.from(key_base64 ?? '', 'base64') : Buffer.from(key)
      const id = String(moments[0]?.revision)
      yield { id, event: 'put', revision: item.revision, ...bytesJson('key', behind), item }
    }
  }
  return moments
}

function wasListed(moments: readonly Moment[], change: Change): boolean {
  const moment = moments.findLast(({ behind }) => behind === null || keyOf(change).compare(behind) > 0)
  return moment !== undefined && change.revision <= moment.revision
}
