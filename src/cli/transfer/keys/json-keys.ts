/**
 * The lossless JSON Lines format for keys. Each line is one key. A large collection spans several lines, which are
 * numbered so that a missing one is detected.
 */
import { parseId } from '../../../engine/values/stream/ids.ts'
import type { CollectionEntry } from '../../restore-missing/collection-copiers.ts'
import { BadInput, quoteValue, type RecordBatches, withInputPosition } from '../bad-input.ts'
import type { ExportContent } from '../files/output.ts'
import { type FileRow, isJsonCell, type RowFile } from '../files/rows.ts'
import { KEY_TYPES } from '../options.ts'
import type { KeyImportOptions } from './import-keys.ts'
import { entriesInJson, entriesJson } from './json-entries.ts'
import { formatExpiry, KeyColumns } from './key-columns.ts'
import { jsonMember } from './key-commands.ts'
import { bytesOf, isWhole, PartSplitter, type StreamMetadata, type TransferKey } from './key-record.ts'

const COLLECTION_MEMBERS = ['type', 'part', 'more', 'last_id', 'max_deleted_id', 'entries_added']

export async function* keysInJson({ rows }: RowFile, options: KeyImportOptions): RecordBatches<TransferKey> {
  const reader = new LineReader(options)
  for await (const batch of rows) yield batch.flatMap((row) => reader.take(row))
  yield reader.abandonOpen()
}

/** A collection whose last line has not been read yet. */
interface OpenCollection {
  readonly parts: PartSplitter
  lines: number
  entries: number
  lastId: Buffer
}

class LineReader {
  readonly #options: KeyImportOptions
  #columns: KeyColumns | null = null
  #open: OpenCollection | null = null

  constructor(options: KeyImportOptions) {
    this.#options = options
  }

  take(row: FileRow | BadInput): (TransferKey | BadInput)[] {
    const records: (TransferKey | BadInput)[] = []
    try {
      if (row instanceof BadInput) throw row
      if (this.#columns?.names !== row.names)
        this.#columns = new KeyColumns(row.names, this.#options, COLLECTION_MEMBERS)
      const columns = this.#columns
      const part = Number(columns.text(row, 'part') ?? 1)
      if (part === 1) records.push(...this.abandonOpen())
      return records.concat(this.#recordsOf(row, columns, part))
    } catch (error) {
      const bad = withInputPosition(error, row.place)
      const first = this.#open?.parts.head.place
      this.#open = null
      // Report the key at the line of its first part, which is where an import must resume.
      return [
        ...records,
        first === undefined ? bad : new BadInput(`line ${bad.place}: ${bad.message}`, bad.remedy, first),
      ]
    }
  }

  /** Reports the open collection, if any, as incomplete. */
  abandonOpen(): BadInput[] {
    if (this.#open === null) return []
    const { parts, lines } = this.#open
    this.#open = null
    const what = `key ${quoteValue(parts.head.key)} has more, and its part ${lines + 1} does not follow`
    return [new BadInput(what, 'the file is cut off, or its lines were sorted', parts.head.place)]
  }

  #recordsOf(row: FileRow, columns: KeyColumns, part: number): TransferKey[] {
    const declared = columns.text(row, 'type') ?? 'string'
    const type = KEY_TYPES.find((one) => one === declared)
    if (type === undefined)
      throw new BadInput(`type is ${quoteValue(declared)}`, `one of ${KEY_TYPES.join(', ')}`)
    const value = columns.cell(row, 'value')
    if (value === null && row.names.includes('value'))
      throw new BadInput('value is null', '"" is the empty value')
    if (type === 'string') return [columns.record(row)]
    const head = columns.head(row)

    const open = this.#open ?? {
      parts: new PartSplitter(head, type),
      lines: 0,
      entries: 0,
      lastId: idOf('0-0'),
    }
    const { key, database } = open.parts.head
    const isSame =
      bytesOf(key).equals(bytesOf(head.key)) && database === head.database && open.parts.type === type
    if (!isSame || part !== ++open.lines) {
      throw new BadInput(`part ${part} of key ${quoteValue(head.key)} does not follow the part before it`)
    }
    const entries = entriesInJson(type, isJsonCell(value) ? value.json : 'null')
    if (type === 'stream') checkOrder(entries, open)
    open.entries += entries.length
    const full = open.parts.add(entries)
    this.#open = columns.text(row, 'more') === 'true' ? open : null
    if (this.#open !== null) return full
    if (type !== 'stream' && open.entries === 0)
      throw new BadInput(`a ${type} cannot be empty`, 'take the line out')
    return [
      ...full,
      ...open.parts.end(type === 'stream' ? streamMetadataIn(row, columns, open, entries) : null),
    ]
  }
}

function checkOrder(entries: readonly CollectionEntry[], open: OpenCollection): void {
  for (const [text = ''] of entries) {
    const id = idOf(text.toString())
    if (id.compare(open.lastId) <= 0)
      throw new BadInput(`the id ${quoteValue(text)} is not above the one before it`)
    open.lastId = id
  }
}

function streamMetadataIn(
  row: FileRow,
  columns: KeyColumns,
  open: OpenCollection,
  entries: readonly CollectionEntry[],
): StreamMetadata {
  const lastId = columns.text(row, 'last_id') ?? entries.at(-1)?.[0]?.toString() ?? '0-0'
  const highestDeletedId = columns.text(row, 'max_deleted_id') ?? '0-0'
  const added = Number(columns.text(row, 'entries_added') ?? open.entries)
  const isBehind = [open.lastId, idOf(highestDeletedId)].some((id) => idOf(lastId).compare(id) < 0)
  if (isBehind || !Number.isSafeInteger(added) || added < open.entries) {
    throw new BadInput('last_id or entries_added is less than the stream has', 'leave them out')
  }
  return { lastId, highestDeletedId, added }
}

function idOf(text: string): Buffer {
  const id = parseId(Buffer.from(text))
  if (id === null) throw new BadInput(`${quoteValue(text)} is no id of a stream`, 'one like 1700000000000-0')
  return id
}

export async function* keysAsJson(keys: AsyncIterable<readonly TransferKey[]>): ExportContent {
  for await (const batch of keys) yield batch.map(lineOf).join('')
}

function lineOf(record: TransferKey): string {
  const { key, database, expiresAt } = record
  const head = jsonMember('key', key)
  const tail = {
    ...(database !== 0 && { db: database }),
    ...(expiresAt !== 0 && { expires_at: formatExpiry(expiresAt) }),
  }
  if (record.type === 'string') {
    const typed = record.mediaType !== null && { media_type: record.mediaType }
    return `${JSON.stringify({ ...head, ...jsonMember('value', record.value), ...typed, ...tail })}\n`
  }
  const { type, part, isLast, facts } = record
  const front = JSON.stringify({
    ...head,
    type,
    ...tail,
    ...(!isWhole(record) && { part }),
    ...(!isLast && { more: true }),
    ...(facts && {
      last_id: facts.lastId,
      max_deleted_id: facts.highestDeletedId,
      entries_added: facts.added,
    }),
  })
  return `${front.slice(0, -1)},"value":${entriesJson(record)}}\n`
}
