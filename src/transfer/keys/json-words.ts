/** Parsers for the scalar values inside a collection in JSON Lines. They throw BadInput. */
import { parseId } from '../../engine/values/stream/ids.ts'
import { isJsonObject, type Json, writeJson } from '../../lib/exact-json.ts'
import { BadInput, quoteValue } from '../bad-input.ts'
import { requireWellFormed } from '../files/json-lines.ts'
import { fromBase64 } from './key-columns.ts'

/** A value that is not a string is stored as its JSON text. */
export function wordIn(json: Json): Buffer {
  if (typeof json === 'string') return Buffer.from(requireWellFormed(json))
  if (json === null) throw new BadInput('a collection cannot contain null', 'use "" for an empty value')
  const isEncoded = isJsonObject(json) && typeof json.base64 === 'string' && Object.keys(json).length === 1
  return isEncoded ? fromBase64(json.base64 as string) : Buffer.from(writeJson(json))
}

export function idInText(text: string): Buffer {
  const id = parseId(Buffer.from(text))
  if (id === null)
    throw new BadInput(`${quoteValue(text)} is not a valid stream ID`, 'use an ID such as 1700000000000-0')
  return id
}
