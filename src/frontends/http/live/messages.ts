/**
 * Live query messages in KalamDB's format: compact JSON with rows as objects. The body of a change is encoded once for
 * all subscribers; only the header with the subscription id differs.
 */
import type { LiveBatch, LiveChange, LiveRow, LiveShape } from '../../../api/live.ts'
import { jsonCell } from '../../../sql/types/kalam-json.ts'
import type { Value } from '../../../sql/types/value.ts'
import { schemaJson } from '../sql/json-rows.ts'

const SEQ = '_seq'
const DELETED = '_deleted'
/** Identifies a row without a primary key by the `_seq` that it had. */
const ROW_ID = '_row_id'
/** The key of this format in a change's cache of encoded bodies. */
const BODY = 'kalam'

/** '"id":' for each column. */
const names = new WeakMap<LiveShape, readonly string[]>()

/** The subscription id field, which follows the type in every message. */
export function nameOf(subscription: string): string {
  return `"subscription_id":${JSON.stringify(subscription)}`
}

/** `checkpoint` is null while initial rows are pending. Clients take `last_seq_id` as their resume position. */
export function ackMessage(name: string, shape: LiveShape, total: number, checkpoint: number | null): string {
  const control = controlJson(0, checkpoint === null, checkpoint === null ? 'loading' : 'ready', checkpoint)
  const schema = schemaJson(shape.columns, shape.dialect)
  // Clients of the previous release refuse a subscription in `postgres` without this confirmation.
  const dialect = shape.dialect === 'postgres' ? ',"dialect":"postgres"' : ''
  return `{"type":"subscription_ack",${name},"total_rows":${total},${control},"schema":${schema}${dialect}}`
}

export function batchMessage(
  name: string,
  shape: LiveShape,
  rows: readonly LiveRow[],
  batch: LiveBatch,
): string {
  const { number, isLast, seq } = batch
  const status = isLast ? 'ready' : number === 0 ? 'loading' : 'loading_batch'
  const json = rows.map((row) => rowJson(shape, row)).join(',')
  return `{"type":"initial_data_batch",${name},"rows":[${json}],${controlJson(number, !isLast, status, seq)}}`
}

/** The header of each change. Pass `shape` if the columns differ from those last announced. */
export function changeHead(name: string, shape: LiveShape | null = null): Buffer {
  const schema = shape === null ? '' : `"schema":${schemaJson(shape.columns, shape.dialect)},`
  return Buffer.from(`{"type":"change",${name},${schema}`)
}

export function changeBody(change: LiveChange): Buffer {
  const known = change.bodies.get(BODY)
  if (known !== undefined) return known
  const body = Buffer.from(`"change_type":"${change.kind}",${changedJson(change)}}`)
  change.bodies.set(BODY, body)
  return body
}

export function errorMessage(name: string, code: string, message: string): string {
  return `{"type":"error",${name},"code":"${code}","message":${JSON.stringify(message)},"effect":"none"}`
}

function controlJson(number: number, hasMore: boolean, status: string, seq: number | null): string {
  const last = seq === null ? '' : `,"last_seq_id":${seq}`
  return `"batch_control":{"batch_num":${number},"has_more":${hasMore},"status":"${status}"${last}}`
}

function changedJson({ kind, shape, key, before, after, seq }: LiveChange): string {
  if (kind === 'delete') return `"old_values":[${goneJson(shape, before ?? keyRow(shape, key), seq)}]`
  const rows = `"rows":[${rowJson(shape, after as LiveRow)}]`
  if (kind === 'insert') return rows
  // Old values are unknown for changes made while the client was disconnected.
  return `${rows},"old_values":[${before === null ? '' : changesJson(shape, before, after as LiveRow)}]`
}

function namesOf(shape: LiveShape): readonly string[] {
  const known = names.get(shape)
  if (known !== undefined) return known
  const made = shape.columns.map(({ name }) => `${JSON.stringify(name)}:`)
  names.set(shape, made)
  return made
}

function rowJson(shape: LiveShape, row: LiveRow): string {
  const before = namesOf(shape)
  let text = '{'
  for (const [at, { type }] of shape.columns.entries()) {
    text += `${at === 0 ? '' : ','}${before[at]}${jsonCell(row[at] as Value, type, shape.dialect)}`
  }
  return `${text}}`
}

/** The old values of the key, `_seq` and the changed columns. */
function changesJson(shape: LiveShape, before: LiveRow, after: LiveRow): string {
  const { columns, keyAt, seqAt } = shape
  const cells = columns.flatMap(({ type }, at) => {
    const cell = jsonCell(before[at] as Value, type, shape.dialect)
    const isIncluded =
      at === seqAt || keyAt.includes(at) || cell !== jsonCell(after[at] as Value, type, shape.dialect)
    return isIncluded ? [`${namesOf(shape)[at]}${cell}`] : []
  })
  return `{${cells.join(',')}}`
}

/**
 * The known columns of a deleted row. It carries the `_seq` of the deletion, not of the row, because clients drop
 * messages whose `_seq` they have passed.
 */
function goneJson(shape: LiveShape, row: LiveRow, seq: number | null): string {
  const cells = shape.columns.flatMap(({ name, type }, at) => {
    const isIncluded = row[at] !== undefined && at !== shape.seqAt && name !== DELETED
    return isIncluded ? [`${namesOf(shape)[at]}${jsonCell(row[at] as Value, type, shape.dialect)}`] : []
  })
  if (shape.keyAt.includes(shape.seqAt)) cells.push(`"${ROW_ID}":"${row[shape.seqAt]}"`)
  return `{${[...cells, `"${SEQ}":${seq === null ? null : `"${seq}"`}`, `"${DELETED}":true`].join(',')}}`
}

/** A row of which only the key is known: the rest is undefined. */
function keyRow({ keyAt }: LiveShape, key: LiveRow): LiveRow {
  const row: Value[] = []
  for (const [index, at] of keyAt.entries()) row[at] = key[index] as Value
  return row
}
