/**
 * SYNC of the plain line protocol: streams a snapshot of the data as one line of JSON. It is read page by page as the
 * client consumes it, so at most one page is in memory.
 */

import type { Consistency } from '../../../api/execute.ts'
import type { Listing, ListingEntry, ListingPage } from '../../../api/listing.ts'
import { limits } from '../../../protocol/limits.ts'
import { bestConsistency, isUnconfirmed } from '../freshness.ts'
import type { TextStream } from './protocol.ts'

const PAGE_BYTES = 256 * 1024
const FIRST_KEY = Buffer.alloc(0)
const NANOSECONDS = '000000'
const ID_PREFIX = '00000000-0000-0000-0000-'

/** Writes 'SNAPSHOT:' and the line. If it cannot finish, it destroys the connection to show the truncation. */
export function sendSnapshot(out: TextStream): void {
  openSnapshot(out, bestConsistency(out.client.frontend.executor))
}

/** Falls back to a stale snapshot if the read cannot be confirmed. */
function openSnapshot(out: TextStream, consistency: Consistency): void {
  const { frontend, principal } = out.client
  const session = frontend.executor.openSession()
  const options = frontend.gate.executeOptions(session, principal, frontend.clock.monotonicMs(), consistency)
  frontend.gate.openSnapshot(
    { ...options, database: 0 },
    { from: FIRST_KEY, to: null },
    (snapshot, error) => {
      frontend.executor.closeSession(session)
      if (snapshot !== null) {
        out.whenGone(() => snapshot.release())
        out.write('SNAPSHOT:\n{"data":{', () => sendPage(out, { snapshot, from: FIRST_KEY, isFirst: true }))
      } else if (consistency !== 'stale' && isUnconfirmed(error)) openSnapshot(out, 'stale')
      else out.fail(error ?? 'NOT_READY')
    },
  )
}

interface Cursor {
  readonly snapshot: Listing
  readonly from: Buffer
  readonly isFirst: boolean
}

function sendPage(out: TextStream, { snapshot, from, isFirst }: Cursor): void {
  const page = {
    from,
    to: null,
    reverse: false,
    limit: limits.pageKeys,
    maxBytes: PAGE_BYTES,
    keysOnly: false,
  }
  snapshot.page(page, (found) => {
    if (typeof found === 'string') {
      snapshot.release()
      return out.cut()
    }
    const { next } = found
    const text = pageText(found, isFirst)
    if (next !== null) return out.write(text, () => sendPage(out, { snapshot, from: next, isFirst: false }))
    snapshot.release()
    out.write(`${text}}}\n`, () => out.end())
  })
}

function pageText({ entries }: ListingPage, isFirst: boolean): string {
  const text = entries.map(entryText).join(',')
  return isFirst || text === '' ? text : `,${text}`
}

/**
 * That system had nanoseconds and UUIDs; here they hold the time and the revision of the change. It had no hashes or
 * sets, so their data is null.
 */
function entryText({ key, item }: ListingEntry): string {
  const data = JSON.stringify(item.value?.toString() ?? null)
  const id = ID_PREFIX + item.modRevision.toString(16).padStart(12, '0')
  const entry = `{"data":${data},"timestamp":${item.updatedAt}${NANOSECONDS},"msg_id":"${id}"}`
  return `${JSON.stringify(key.toString())}:${entry}`
}
