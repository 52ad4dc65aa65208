/** Descriptors of character strings, byte strings and JSON. */

import { REFCURSOR_LEVEL } from '../../../engine/history/versions.ts'
import { limits } from '../../../protocol/limits.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { TypeDescriptor } from '../descriptor.ts'
import { checkJson, JSONB_TAG, Jsonb, readJsonb } from '../jsonb.ts'
import { checkNoNul, readBytea, textOfUtf8 } from '../postgres/bytes-input.ts'
import { afterCharacters, padded, readString, withoutPadding } from '../postgres/scalar-text.ts'
import type { PlainType } from '../sql-type.ts'
import { checkParameter } from '../type-syntax.ts'

/** The first byte of the binary forms of jsonb and jsonpath. */
const VERSION = '\x01'

/** Characters that JSON must escape, and lone surrogates. */
const UNUSUAL = /["\\\p{Cc}\p{Surrogate}]/u

export function jsonString(value: string): string {
  return UNUSUAL.test(value) ? JSON.stringify(value) : `"${value}"`
}

/** CHAR(n) is stored without its padding. */
export function stringText(value: string, type: PlainType): string {
  return type.variant === 'bpchar' ? padded(value, type.modifiers?.[0] ?? 0) : value
}

function readVersioned<V>(given: Buffer, read: (input: string) => V): V | null {
  return given[0] === VERSION.charCodeAt(0) ? read(textOfUtf8(given.subarray(1))) : null
}

const STRING = { row: 'text', key: 'text', parquet: 'text', text: String } as const

export const text: TypeDescriptor<string, PlainType> = {
  ...STRING,
  number: 7,
  catalog: [
    { name: 'text', oid: 25, arrayOid: 1009, category: 'S' },
    {
      name: 'varchar',
      variant: 'varchar',
      sqlName: 'character varying',
      oid: 1043,
      arrayOid: 1015,
      category: 'S',
    },
    { name: 'bpchar', variant: 'bpchar', sqlName: 'character', oid: 1042, arrayOid: 1014, category: 'S' },
    { name: 'name', variant: 'name', oid: 19, arrayOid: 1003, length: 64, category: 'S' },
    { name: 'char', variant: 'char', sqlName: '"char"', oid: 18, arrayOid: 1002, length: 1, category: 'Z' },
    { name: 'pg_node_tree', variant: 'pg_node_tree', oid: 194, arrayOid: 0, category: 'Z' },
    {
      name: 'jsonpath',
      variant: 'jsonpath',
      oid: 4072,
      arrayOid: 4073,
      category: 'U',
    },
    {
      name: 'refcursor',
      variant: 'refcursor',
      oid: 1790,
      arrayOid: 2201,
      category: 'U',
      level: REFCURSOR_LEVEL,
    },
  ],
  classic: {
    dataType: 'Text',
    names: ['text', 'varchar', 'char', 'string', 'character', 'character varying', 'bpchar', 'name'],
  },
  isLong: true,
  isPreferred: true,
  text: stringText,
  readText(input, { variant }, _timeZone, settings) {
    if (variant === 'char' && !settings?.isReplicated && /^\\[0-3][0-7]{2}$/.test(input))
      return readString(String.fromCharCode(Number.parseInt(input.slice(1), 8)).replace('\0', ''), 'char')
    return readString(checkNoNul(input), variant)
  },
  binary(value, type) {
    if (type.variant === 'char' && value === '') return Buffer.of(0)
    return Buffer.from(type.variant === 'jsonpath' ? VERSION + value : stringText(value, type))
  },
  readBinary(given, { variant }) {
    const read = (input: string): string => readString(checkNoNul(input), variant)
    if (variant === 'jsonpath') return readVersioned(given, read)
    if (variant === 'char' && given.length !== 1) return null
    return variant === 'char' && given[0] === 0 ? '' : read(textOfUtf8(given))
  },
  classicText: String,
  json: (value, type) => jsonString(stringText(value, type)),
  modifiers({ parameters: [length = 0], at }, name) {
    if (name !== 'varchar' && name !== 'bpchar') throw new SqlFailure('MODIFIER_NOT_ALLOWED', [name], at)
    checkParameter(`length for type ${name}`, length, 1, limits.sqlTextLength, at)
    return [length]
  },
  fit(value, { variant, modifiers }, isExplicit) {
    const length = modifiers?.[0] ?? 0
    if (value.length <= length) return value
    const { end } = afterCharacters(value, length)
    if (isExplicit || withoutPadding(value).length <= end) return readString(value.slice(0, end), variant)
    const name = text.catalog.find((row) => row.variant === variant)?.sqlName ?? 'text'
    throw new SqlFailure('TOO_LONG_FOR_TYPE', [`${name}(${length})`])
  },
}

export const unknown: TypeDescriptor<string> = {
  ...STRING,
  number: 17,
  catalog: [{ name: 'unknown', oid: 705, arrayOid: 0, length: -2, category: 'X' }],
  classic: { dataType: 'Text', names: [] },
  readText: String,
  json: jsonString,
}

/** Its only value is the empty string. */
export const voidType: TypeDescriptor<string> = {
  ...STRING,
  number: 25,
  lacks: 'comparisons',
  catalog: [{ name: 'void', oid: 2278, arrayOid: 0, length: 4, category: 'P' }],
  readText: () => '',
}

export const bytes: TypeDescriptor<Buffer> = {
  number: 9,
  catalog: [{ name: 'bytea', oid: 17, arrayOid: 1001, category: 'U' }],
  classic: { dataType: 'Bytes', names: ['bytes', 'blob', 'bytea', 'binary', 'varbinary'] },
  row: 'bytes',
  key: 'bytes',
  parquet: 'bytes',
  isLong: true,
  text: (value) => `\\x${value.toString('hex')}`,
  readText: readBytea,
  binary: (value) => value,
  readBinary: (given) => Buffer.from(given),
  json: (value) => `[${value.join(',')}]`,
}

export const json: TypeDescriptor<string> = {
  ...STRING,
  number: 8,
  lacks: 'comparisons',
  catalog: [{ name: 'json', oid: 114, arrayOid: 199, category: 'U' }],
  classic: { dataType: 'Json', names: ['json', 'jsonb'] },
  isLong: true,
  castsTo: { jsonb: 'assignment' },
  readText: checkJson,
}

export const file: TypeDescriptor<string> = {
  ...json,
  number: 15,
  catalog: [],
  classic: { dataType: 'File', names: ['file'] },
}

export const jsonb: TypeDescriptor<Jsonb> = {
  number: 22,
  lacks: 'min and max',
  catalog: [{ name: 'jsonb', oid: 3802, arrayOid: 3807, category: 'U' }],
  row: 'tagged',
  key: 'object',
  isLong: true,
  castsTo: {
    json: 'assignment',
    boolean: 'explicit',
    smallint: 'explicit',
    int: 'explicit',
    bigint: 'explicit',
    numeric: 'explicit',
    real: 'explicit',
    double: 'explicit',
  },
  object: { tag: JSONB_TAG, read: (reader) => new Jsonb(reader.text()) },
  text: String,
  readText: readJsonb,
  binary: (value) => Buffer.from(`${VERSION}${value}`),
  readBinary: (given) => readVersioned(given, readJsonb),
}
