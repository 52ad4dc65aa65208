/** The JSON encoding of the entries of each collection type. Binary values are {"base64": …}. */
import { isJsonObject, type Json, readJson, writeJson } from '../../../lib/exact-json.ts'
import { parseDouble } from '../../../protocol/doubles.ts'
import type { CollectionEntry } from '../../restore-missing/collection-copiers.ts'
import { BadInput, quoteValue } from '../bad-input.ts'
import { requireWellFormed } from '../files/json-lines.ts'
import { fieldEntry } from './dump-values.ts'
import { formatExpiry, fromBase64, parseExpiry } from './key-columns.ts'
import { jsonWord } from './key-commands.ts'
import type { PartRecord, TransferCollectionType } from './key-record.ts'

const FORMS: Readonly<Record<TransferCollectionType, string>> = {
  list: '["a", "b"]',
  set: '["a", "b"]',
  hash: '{"field": "value"}, or [["field", "value"], …]',
  zset: '{"member": 1.5}, or [["member", 1.5], …]',
  stream: '[["1-0", ["field", "value", …]], …]',
}

export function entriesInJson(type: TransferCollectionType, json: string): CollectionEntry[] {
  const value = parsed(json)
  const isPairs = type === 'hash' || type === 'zset'
  const items = isPairs && isJsonObject(value) ? Object.entries(value) : value
  const wrong = (what: Json): never => {
    throw new BadInput(`${quoteValue(writeJson(what))} is not what a ${type} holds`, FORMS[type])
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
    throw new BadInput(`value cannot be read: ${(error as Error).message}`)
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

/** A value that is not a string is stored as its JSON text. */
function wordIn(json: Json): Buffer {
  if (typeof json === 'string') return Buffer.from(requireWellFormed(json))
  if (json === null) throw new BadInput('null stands in a collection', '"" is the empty value')
  const isEncoded = isJsonObject(json) && typeof json.base64 === 'string' && Object.keys(json).length === 1
  return isEncoded ? fromBase64(json.base64 as string) : Buffer.from(writeJson(json))
}

export function entriesJson({ type, entries }: PartRecord): string {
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
