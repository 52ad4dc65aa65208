/**
 * The lossless JSON Lines format for keys. Each line is one key. A large collection spans several lines, which are
 * numbered so that a missing one is detected. Binary values in entries are {"base64": …}.
 */
import { isJsonObject, type Json, readJson, writeJson } from '../../lib/exact-json.ts'
import { parseDouble } from '../../protocol/doubles.ts'
import { BadInput, quoteValue, type RecordBatches, withInputPosition } from '../bad-input.ts'
import type { ExportContent } from '../files/output.ts'
import { type FileRow, isJsonCell, type RowFile } from '../files/rows.ts'
import { KEY_TYPES } from '../options.ts'
import type { CollectionEntry } from '../restore-missing/collection-copiers.ts'
import { fieldEntry } from './dump-values.ts'
import { groupJson, groupsInJson } from './json-groups.ts'
import { idInText, wordIn } from './json-words.ts'
import type { KeyImportOptions } from './key-columns.ts'
import { formatExpiry, KeyColumns, parseExpiry } from './key-columns.ts'
import { jsonMember, jsonWord } from './key-commands.ts'
import {
  bytesOf,
  isWhole,
  type PartRecord,
  PartSplitter,
  type StreamMetadata,
  type TransferCollectionType,
  type TransferKey,
} from './key-record.ts'

const COLLECTION_MEMBERS = ['type', 'part', 'more', 'last_id', 'max_deleted_id', 'entries_added', 'groups']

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
      const bad = withInputPosition(error, row.position)
      const first = this.#open?.parts.head.position
      this.#open = null
      // Report the key at the line of its first part, which is where an import must resume.
      return [
        ...records,
        first === undefined ? bad : new BadInput(`line ${bad.position}: ${bad.message}`, bad.remedy, first),
      ]
    }
  }

  /** Reports the open collection, if any, as incomplete. */
  abandonOpen(): BadInput[] {
    if (this.#open === null) return []
    const { parts, lines } = this.#open
    this.#open = null
    const what = `key ${quoteValue(parts.head.key)} is incomplete: part ${lines + 1} is missing`
    return [
      new BadInput(
        what,
        'check that the file is not truncated and that its lines were not reordered',
        parts.head.position,
      ),
    ]
  }

  #recordsOf(row: FileRow, columns: KeyColumns, part: number): TransferKey[] {
    const declared = columns.text(row, 'type') ?? 'string'
    const type = KEY_TYPES.find((one) => one === declared)
    if (type === undefined)
      throw new BadInput(`unknown type ${quoteValue(declared)}`, `use one of ${KEY_TYPES.join(', ')}`)
    const value = columns.cell(row, 'value')
    if (value === null && row.names.includes('value'))
      throw new BadInput(
        'value is null',
        'use "" for an empty value, or "null" with the media_type application/json',
      )
    if (type === 'string') return [columns.record(row)]
    const head = columns.head(row)

    const open = this.#open ?? {
      parts: new PartSplitter(head, type),
      lines: 0,
      entries: 0,
      lastId: idInText('0-0'),
    }
    const { key, database } = open.parts.head
    const isSame =
      bytesOf(key).equals(bytesOf(head.key)) && database === head.database && open.parts.type === type
    if (!isSame || part !== ++open.lines) {
      throw new BadInput(`part ${part} of key ${quoteValue(head.key)} does not follow the previous part`)
    }
    const entries = entriesInJson(type, isJsonCell(value) ? value.json : 'null')
    if (type === 'stream') checkOrder(entries, open)
    open.entries += entries.length
    const full = open.parts.add(entries)
    const groups = columns.cell(row, 'groups')
    if (groups !== null) {
      if (type !== 'stream') throw new BadInput(`a ${type} cannot have groups`, 'remove the field')
      const json = isJsonCell(groups) ? parsed(groups.json) : `${groups}`
      for (const group of groupsInJson(json)) full.push(...open.parts.addGroup(group))
    }
    this.#open = columns.text(row, 'more') === 'true' ? open : null
    if (this.#open !== null) return full
    if (type !== 'stream' && open.entries === 0)
      throw new BadInput(`a ${type} cannot be empty`, 'remove the line')
    return [
      ...full,
      ...open.parts.end(type === 'stream' ? streamMetadataIn(row, columns, open, entries) : null),
    ]
  }
}

function checkOrder(entries: readonly CollectionEntry[], open: OpenCollection): void {
  for (const [text = ''] of entries) {
    const id = idInText(text.toString())
    if (id.compare(open.lastId) <= 0)
      throw new BadInput(`stream ID ${quoteValue(text)} is not greater than the previous ID`)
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
  const isBehind = [open.lastId, idInText(highestDeletedId)].some((id) => idInText(lastId).compare(id) < 0)
  if (isBehind || !Number.isSafeInteger(added) || added < open.entries) {
    throw new BadInput("last_id or entries_added is too low for the stream's entries", 'omit both fields')
  }
  return { lastId, highestDeletedId, added }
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
  const { type, part, isLast, facts, groups } = record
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
    ...(groups.length > 0 && { groups: groups.map(groupJson) }),
  })
  return `${front.slice(0, -1)},"value":${entriesJson(record)}}\n`
}

const FORMS: Readonly<Record<TransferCollectionType, string>> = {
  list: '["a", "b"]',
  set: '["a", "b"]',
  hash: '{"field": "value"}, or [["field", "value"], …]',
  zset: '{"member": 1.5}, or [["member", 1.5], …]',
  stream: '[["1-0", ["field", "value", …]], …]',
}

function entriesInJson(type: TransferCollectionType, json: string): CollectionEntry[] {
  const value = parsed(json)
  const isPairs = type === 'hash' || type === 'zset'
  const items = isPairs && isJsonObject(value) ? Object.entries(value) : value
  const wrong = (what: Json): never => {
    throw new BadInput(`${quoteValue(writeJson(what))} is not valid for a ${type}`, FORMS[type])
  }
  if (!Array.isArray(items)) return wrong(value)
  return items.map((item: Json) => {
    if (type === 'list' || type === 'set') return [wordIn(item)]
    return (Array.isArray(item) ? entryIn(type, item) : null) ?? wrong(item)
  })
}

function parsed(json: string): Json {
  try {
    return readJson(json)
  } catch (error) {
    throw new BadInput(`cannot parse the value: ${(error as Error).message}`)
  }
}

function entryIn(type: TransferCollectionType, item: readonly Json[]): CollectionEntry | null {
  const [first, second, third] = item
  if (first === undefined || second === undefined || item.length > (type === 'hash' ? 3 : 2)) return null
  if (type === 'hash') {
    return fieldEntry(
      wordIn(first),
      wordIn(second),
      third === undefined ? 0 : parseExpiry(wordIn(third).toString()),
    )
  }
  if (type === 'zset') return parseDouble(wordIn(second)) === null ? null : [wordIn(first), wordIn(second)]
  const words = isJsonObject(second) ? Object.entries(second).flat() : second
  if (!Array.isArray(words) || words.length === 0 || words.length % 2 !== 0) return null
  return [first, ...words].map(wordIn)
}

function entriesJson({ type, entries }: PartRecord): string {
  const word = (bytes: Buffer | undefined): string => JSON.stringify(jsonWord(bytes ?? ''))
  const list = (texts: readonly string[]): string => `[${texts.join(',')}]`
  switch (type) {
    case 'list':
    case 'set':
      return list(entries.map(([member]) => word(member)))
    case 'zset':
      return list(
        entries.map(([member, score]) =>
          list([word(member), /inf/.test(`${score}`) ? `"${score}"` : `${score}`]),
        ),
      )
    case 'stream':
      return list(entries.map(([id, ...words]) => list([word(id), list(words.map(word))])))
    case 'hash': {
      const fields = entries.map(([name, value, end]) => [
        word(name),
        word(value),
        ...(end === undefined ? [] : [`"${formatExpiry(Number(end))}"`]),
      ])
      const isPlain = fields.every((field) => field.length === 2 && field[0]?.startsWith('"'))
      return isPlain ? `{${fields.map((field) => field.join(':')).join(',')}}` : list(fields.map(list))
    }
  }
}
