/** PostgreSQL's binary form of values, which clients may choose for each parameter and result column. */

import { SqlFailure } from '../../errors/failure.ts'
import { descriptors } from '../descriptors.ts'
import type { ArrayType, RowType, SqlType } from '../sql-type.ts'
import type { Value } from '../value.ts'
import { anonymousInput, checkElements } from './array-text.ts'
import { int32 } from './binary-fields.ts'
import { asPostgresType, declaredOid, oidOfType, postgresTypeText } from './builtin-types.ts'
import { textOfUtf8 } from './bytes-input.ts'
import { postgresText } from './text-form.ts'

/** `value` must not be NULL. */
export function postgresBinary(value: Value, type: SqlType): Buffer {
  if (type.kind === 'array') return arrayBytes(value as readonly Value[], type)
  if (type.kind === 'record') return recordBytes(value as readonly Value[], type)
  if (type.kind === 'embedding')
    return postgresBinary(Array.from(value as Float32Array), asPostgresType(type))
  return (
    descriptors[type.kind].binary?.(value as NonNullable<Value>, type) ??
    Buffer.from(postgresText(value, type, 'UTC'))
  )
}

function itemBytes(value: Value, type: SqlType): Buffer[] {
  if (value === null) return [int32(-1)]
  const bytes = postgresBinary(value, type)
  return [int32(bytes.length), bytes]
}

function arrayBytes(items: readonly Value[], { element, variant }: ArrayType): Buffer {
  const dimension =
    items.length === 0 && variant === undefined ? [] : [items.length, variant === undefined ? 1 : 0]
  const header = [dimension.length / 2, items.includes(null) ? 1 : 0, oidOfType(element), ...dimension]
  return Buffer.concat([...header.map(int32), ...items.flatMap((item) => itemBytes(item, element))])
}

function recordBytes(values: readonly Value[], { fields }: RowType): Buffer {
  const parts = fields.flatMap(({ type }, at) => [
    int32(declaredOid(type)),
    ...itemBytes(values[at] ?? null, type),
  ])
  return Buffer.concat([int32(fields.length), ...parts])
}

/** Throws SqlFailure if `bytes` are not a value of the type. The result does not share their memory. */
export function readPostgresBinary(bytes: Buffer, given: SqlType): Value {
  const type = asPostgresType(given)
  if (type.kind === 'record') return readBinaryRecord(bytes, type)
  if (type.kind === 'array')
    return splitBinaryArray(bytes, type).map((item) => item && readPostgresBinary(item, type.element))
  const { readBinary, readText } = descriptors[type.kind]
  return readBinary === undefined
    ? readText(textOfUtf8(bytes), type, 'UTC')
    : (readBinary(bytes, type) ?? invalid(type))
}

function readBinaryRecord(bytes: Buffer, record: RowType): Value {
  if (record.named === undefined) throw anonymousInput()
  if (bytes.length < 4 || bytes.readInt32BE() !== record.fields.length) invalid(record)
  let at = 4
  const values = record.fields.map(({ type }) => {
    if (at + 8 > bytes.length) invalid(record)
    const [oid, length] = [bytes.readUInt32BE(at), bytes.readInt32BE(at + 4)]
    at += 8 + Math.max(length, 0)
    if (length < -1 || at > bytes.length || (oid !== declaredOid(type) && oid !== oidOfType(type)))
      invalid(record)
    return length === -1 ? null : readPostgresBinary(bytes.subarray(at - length, at), type)
  })
  return at === bytes.length ? values : invalid(record)
}

function invalid(type: SqlType): never {
  throw new SqlFailure('INVALID_BINARY', [postgresTypeText(type)])
}

/** Views of the elements. */
export function splitBinaryArray(bytes: Buffer, type: ArrayType): (Buffer | null)[] {
  let at = 0
  const next = (): number => {
    at += 4
    return at <= bytes.length ? bytes.readInt32BE(at - 4) : invalid(type)
  }
  const [dimensions, , oid] = [next(), next(), next() >>> 0]
  if (dimensions > 1) throw new SqlFailure('NOT_SUPPORTED', ['a multidimensional array', 'use jsonb'])
  if (oid !== oidOfType(type.element))
    throw new SqlFailure('WRONG_ELEMENT_TYPE', [`${oid}`, postgresTypeText(type.element)])
  const [count, first] = dimensions === 0 ? [0, 1] : [next(), next()]
  if (dimensions < 0 || count < 0) invalid(type)
  if (count > 0 && first !== (type.variant === undefined ? 1 : 0))
    throw new SqlFailure('NOT_SUPPORTED', ['an array whose first index is not 1', ''])
  checkElements(count)
  const items: (Buffer | null)[] = []
  while (items.length < count) {
    const length = next()
    if (length < -1 || at + length > bytes.length) invalid(type)
    items.push(length === -1 ? null : bytes.subarray(at, at + length))
    at += Math.max(length, 0)
  }
  return at === bytes.length ? items : invalid(type)
}
