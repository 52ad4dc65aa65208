/** Request bodies of the Django store's API, with the validation and messages of its serializers. */
import { isJsonObject, type Json, JsonNumber } from '../../../lib/exact-json.ts'
import { limits } from '../../../protocol/limits.ts'
import type { HttpCall } from '../../http/call.ts'
import { clientJson } from '../../http/json-body.ts'
import { ProblemError } from '../../http/problem.ts'
import { detail, KvStoreError } from './replies.ts'

/** The limit of the store's tables, in characters. */
export const KEY_LENGTH_MAX = 255
export const BATCH_ITEMS_MAX = 10_000
/** Django's limit. */
const FORM_FIELDS_MAX = 1_000

const REQUIRED = 'This field is required.'
const BLANK = 'This field may not be blank.'
const NULL = 'This field may not be null.'
const NOT_A_STRING = 'Not a valid string.'
const TOO_LONG = `Ensure this field has no more than ${KEY_LENGTH_MAX} characters.`

export interface BatchItem {
  readonly key: string
  readonly value: string
}

type Fields = Readonly<Record<string, unknown>>

/** The value of PUT's body. */
export async function putValue(call: HttpCall): Promise<string> {
  const { value } = await fieldsOf(call)
  const problem = problemOf(value)
  if (problem !== null) throw new KvStoreError(400, { value: [problem] })
  return value as string
}

/** The items of a batch: at least one, each key once. */
export async function batchItems(call: HttpCall): Promise<readonly BatchItem[]> {
  const { items } = await fieldsOf(call)
  if (items === undefined) throw itemsRefusal(REQUIRED)
  if (items === null) throw itemsRefusal(NULL)
  if (!Array.isArray(items)) throw itemsRefusal(`Expected a list of items but got type "${typeName(items)}".`)
  if (items.length === 0) throw itemsRefusal('At least one item is required')
  if (items.length > BATCH_ITEMS_MAX) throw itemsRefusal(`At most ${BATCH_ITEMS_MAX} items are allowed`)
  const problems = items.map(itemProblems)
  if (problems.some((one) => Object.keys(one).length > 0)) throw new KvStoreError(400, { items: problems })
  const keys = new Set((items as BatchItem[]).map(({ key }) => key))
  if (keys.size < items.length) throw itemsRefusal('Duplicate keys detected in batch request')
  return items as BatchItem[]
}

/** Returns the error text if the key is too long, otherwise null. */
export function keyProblem(key: string): string | null {
  // Characters, not UTF-16 units.
  return key.length > KEY_LENGTH_MAX && [...key].length > KEY_LENGTH_MAX ? TOO_LONG : null
}

function itemsRefusal(text: string): KvStoreError {
  return new KvStoreError(400, { items: [text] })
}

function itemProblems(item: unknown): Record<string, unknown> {
  if (!isJsonObject(item)) {
    return { non_field_errors: [`Invalid data. Expected a dictionary, but got ${typeName(item)}.`] }
  }
  const { key, value } = item
  const ofKey = problemOf(key) ?? (key === '' ? BLANK : keyProblem(key as string))
  const ofValue = problemOf(value)
  return { ...(ofKey === null ? {} : { key: [ofKey] }), ...(ofValue === null ? {} : { value: [ofValue] }) }
}

function problemOf(value: unknown): string | null {
  if (value === undefined) return REQUIRED
  if (value === null) return NULL
  if (typeof value !== 'string' || !value.isWellFormed()) return NOT_A_STRING
  return Buffer.byteLength(value) > limits.valueBytes
    ? `Ensure this field has no more than ${limits.valueBytes} bytes.`
    : null
}

/** Parses a JSON object or a form. `curl -d` without a content type labels JSON as a form. */
async function fieldsOf(call: HttpCall): Promise<Fields> {
  const { body } = call
  const type = (call.header('content-type') ?? '').split(';', 1)[0]?.trim().toLowerCase() ?? ''
  const isForm = type === 'application/x-www-form-urlencoded' && body[0] !== 0x7b
  if (isForm || body.length === 0) return formFields(body)
  if (!['', 'application/json', 'application/x-www-form-urlencoded'].includes(type)) {
    throw detail(415, `Unsupported media type "${type}" in request.`)
  }
  const value = await parse(call)
  if (isJsonObject(value)) return value
  const text = `Invalid data. Expected a dictionary, but got ${typeName(value)}.`
  throw new KvStoreError(400, { non_field_errors: [text] })
}

function formFields(body: Buffer): Fields {
  const text = body.toString()
  if (text.split('&', FORM_FIELDS_MAX + 1).length > FORM_FIELDS_MAX)
    throw detail(400, `A form may have at most ${FORM_FIELDS_MAX} fields.`)
  return Object.fromEntries(new URLSearchParams(text))
}

async function parse({ frontend, body }: HttpCall): Promise<Json> {
  try {
    return await clientJson(frontend, new TextDecoder('utf-8', { fatal: true }).decode(body))
  } catch (error) {
    if (error instanceof ProblemError && error.code === 'OVERLOADED') throw error
    throw detail(400, `JSON parse error - ${(error as Error).message}`)
  }
}

/** Python's type names, which these clients expect. */
function typeName(value: unknown): string {
  if (Array.isArray(value)) return 'list'
  if (value === null) return 'NoneType'
  if (value instanceof JsonNumber) return /^-?\d+$/.test(value.text) ? 'int' : 'float'
  if (typeof value === 'number') return Number.isInteger(value) ? 'int' : 'float'
  const names: Readonly<Record<string, string>> = { string: 'str', boolean: 'bool', object: 'dict' }
  return names[typeof value] ?? typeof value
}
