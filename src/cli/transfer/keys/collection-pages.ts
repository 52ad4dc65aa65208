/** A paged reader for collections of any size, from a cluster or Redis. The collection may change meanwhile. */
import type { Reply } from '../../../client/reply.ts'
import { CliError, exitCodes } from '../../exit.ts'
import {
  BEGINNING,
  type Entry,
  forms,
  itemsOf,
  type LargeForm,
  type Place,
} from '../../restore-missing/large-forms.ts'
import { shown } from '../bad-input.ts'
import type { Tally } from '../task.ts'
import type { Words } from './key-commands.ts'
import {
  bytesOf,
  type CollectionType,
  type KeyHead,
  PART_ENTRIES,
  type PartRecord,
  Parts,
  type StreamFacts,
} from './key-record.ts'
import { fieldEntry } from './wholes.ts'

export type Ask = (words: Words) => Promise<Reply>

export const WITHOUT_GROUPS = 'Streams come without their consumer groups'
/** The first page is small, because the size of the entries is not known yet. */
const FIRST_PAGE_ENTRIES = 8
const PAGE_BYTES = 2 * 1024 * 1024
/** HPEXPIRETIME's result for a field that no longer exists. */
const NO_FIELD = -2

export async function* pagedCollection(
  ask: Ask,
  head: KeyHead,
  type: CollectionType,
  tally: Tally,
): AsyncGenerator<PartRecord[]> {
  const form = forms[type] as LargeForm
  const key = bytesOf(head.key)
  const parts = new Parts(head, type)
  let most = FIRST_PAGE_ENTRIES
  let count = 0
  for (let place: Place | null = BEGINNING; place !== null; ) {
    const page = await ask(form.read(key, place, most))
    if (page.kind === 'error') {
      if (most === 1) throw new CliError(exitCodes.failed, `Cannot read key ${shown(key)}: ${page.text}`)
      most = 1
      continue
    }
    const entries = form.entriesIn(page)
    place = form.next(page, place, entries)
    count += entries.length
    const bytes = entries.flat().reduce((sum, { length }) => sum + length, 1)
    most = Math.max(1, Math.min(PART_ENTRIES, 8 * most, Math.floor((most * PAGE_BYTES) / bytes)))
    yield parts.add(type === 'hash' ? await withTimes(ask, key, entries) : entries)
  }
  const info = type === 'stream' ? allowed(key, await ask(['XINFO', 'STREAM', key])) : null
  if (info?.kind === 'error' && count === 0) return
  const facts = info === null ? null : infoIn(info)
  if (Number(facts?.get('groups')) > 0) tally.warn(WITHOUT_GROUPS, `key ${shown(key)}`)
  yield parts.end(factsIn(facts, count))
}

/** Other errors mean that there is nothing to read, but a permission error hides existing data. */
function allowed(key: Buffer, reply: Reply): Reply {
  if (reply.kind !== 'error' || !/NOPERM|ACL failure/.test(reply.text)) return reply
  throw new CliError(exitCodes.forbidden, `Cannot read key ${shown(key)}: ${reply.text}`)
}

/** Redis before 7.4 rejects the command, and has no field expiry. */
async function withTimes(ask: Ask, key: Buffer, fields: readonly Entry[]): Promise<readonly Entry[]> {
  if (fields.length === 0) return fields
  const names = fields.map(([name]) => name as Buffer)
  const times = itemsOf(allowed(key, await ask(['HPEXPIRETIME', key, 'FIELDS', `${names.length}`, ...names])))
  return fields.flatMap(([name, value], at) => {
    const time = times[at]
    const expiresAt = time?.kind === 'integer' ? Number(time.value) : 0
    return expiresAt === NO_FIELD ? [] : [fieldEntry(name as Buffer, value as Buffer, Math.max(0, expiresAt))]
  })
}

function infoIn(reply: Reply): ReadonlyMap<string, string> {
  const texts = itemsOf(reply).map((item) => {
    if (item.kind === 'integer') return `${item.value}`
    return item.kind === 'bulk' ? item.bytes.toString() : ''
  })
  return new Map(texts.flatMap((name, at) => (at % 2 === 0 ? [[name, texts[at + 1] ?? '']] : [])))
}

function factsIn(info: ReadonlyMap<string, string> | null, entries: number): StreamFacts | null {
  const lastId = info?.get('last-generated-id')
  if (info === null || lastId === undefined) return null
  const added = Math.max(entries, Number(info.get('entries-added') ?? 0))
  return { lastId, highestDeletedId: info.get('max-deleted-entry-id') ?? '0-0', added }
}
