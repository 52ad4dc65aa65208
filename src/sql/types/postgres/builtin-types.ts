/** PostgreSQL's type identifiers: the OID, name and modifier under which clients know each of our types. */

import { must } from '../../../lib/assert.ts'
import {
  elementOf,
  identityOf,
  isComposite,
  type PlainKind,
  type PlainType,
  type SqlType,
  type TypeVariant,
} from '../sql-type.ts'

export interface BuiltinType {
  readonly oid: number
  /** 0 if there is no array of it. */
  readonly arrayOid: number
  /** As in pg_type. */
  readonly name: string
  /** As format_type() prints it, without modifiers. */
  readonly sqlName: string
  /** The bytes of a value in PostgreSQL, or a negative number if that varies. */
  readonly length: number
  /** The letter of pg_type.typcategory. */
  readonly category: string
  readonly type: SqlType
}

function plain(kind: PlainKind, variant?: TypeVariant): PlainType {
  return variant === undefined ? { kind } : { kind, variant }
}

const ROWS: readonly (readonly [number, number, string, string, number, string, SqlType])[] = [
  [16, 1000, 'bool', 'boolean', 1, 'B', plain('boolean')],
  [17, 1001, 'bytea', 'bytea', -1, 'U', plain('bytes')],
  [18, 1002, 'char', '"char"', 1, 'Z', plain('text', 'char')],
  [19, 1003, 'name', 'name', 64, 'S', plain('text', 'name')],
  [20, 1016, 'int8', 'bigint', 8, 'N', plain('bigint')],
  [21, 1005, 'int2', 'smallint', 2, 'N', plain('smallint')],
  [22, 1006, 'int2vector', 'int2vector', -1, 'A', vector(plain('smallint'), 'int2vector')],
  [23, 1007, 'int4', 'integer', 4, 'N', plain('int')],
  [24, 1008, 'regproc', 'regproc', 4, 'N', plain('oid', 'regproc')],
  [25, 1009, 'text', 'text', -1, 'S', plain('text')],
  [26, 1028, 'oid', 'oid', 4, 'N', plain('oid')],
  [30, 1013, 'oidvector', 'oidvector', -1, 'A', vector(plain('oid'), 'oidvector')],
  [114, 199, 'json', 'json', -1, 'U', plain('json')],
  [194, 0, 'pg_node_tree', 'pg_node_tree', -1, 'Z', plain('text', 'pg_node_tree')],
  [700, 1021, 'float4', 'real', 4, 'N', plain('real')],
  [701, 1022, 'float8', 'double precision', 8, 'N', plain('double')],
  [705, 0, 'unknown', 'unknown', -2, 'X', plain('unknown')],
  [869, 1041, 'inet', 'inet', -1, 'I', plain('inet')],
  [1042, 1014, 'bpchar', 'character', -1, 'S', plain('text', 'bpchar')],
  [1043, 1015, 'varchar', 'character varying', -1, 'S', plain('text', 'varchar')],
  [1082, 1182, 'date', 'date', 4, 'D', plain('date')],
  [1083, 1183, 'time', 'time without time zone', 8, 'D', plain('time')],
  [1114, 1115, 'timestamp', 'timestamp without time zone', 8, 'D', plain('timestamp')],
  [1184, 1185, 'timestamptz', 'timestamp with time zone', 8, 'D', plain('datetime')],
  [1186, 1187, 'interval', 'interval', 16, 'T', plain('interval')],
  [1700, 1231, 'numeric', 'numeric', -1, 'N', plain('numeric')],
  [2202, 2207, 'regprocedure', 'regprocedure', 4, 'N', plain('oid', 'regprocedure')],
  [2205, 2210, 'regclass', 'regclass', 4, 'N', plain('oid', 'regclass')],
  [2206, 2211, 'regtype', 'regtype', 4, 'N', plain('oid', 'regtype')],
  [2249, 2287, 'record', 'record', -1, 'P', { kind: 'record', fields: [] }],
  [2278, 0, 'void', 'void', 4, 'P', plain('void')],
  [2950, 2951, 'uuid', 'uuid', 16, 'U', plain('uuid')],
  [3802, 3807, 'jsonb', 'jsonb', -1, 'U', plain('jsonb')],
  [4072, 4073, 'jsonpath', 'jsonpath', -1, 'U', plain('text', 'jsonpath')],
  [4089, 4090, 'regnamespace', 'regnamespace', 4, 'N', plain('oid', 'regnamespace')],
  [4096, 4097, 'regrole', 'regrole', 4, 'N', plain('oid', 'regrole')],
]

function vector(element: SqlType, variant: 'int2vector' | 'oidvector'): SqlType {
  return { kind: 'array', element, variant }
}

export const builtinTypes: readonly BuiltinType[] = ROWS.map(
  ([oid, arrayOid, name, sqlName, length, category, type]) => {
    return { oid, arrayOid, name, sqlName, length, category, type }
  },
)

/**
 * The type of the extension `vector`. It has the same OID in every database, so that a type needs no schema to be
 * described. No release of PostgreSQL uses the OIDs from 8000 to 9999.
 */
export const VECTOR_TYPE: BuiltinType = {
  oid: 8000,
  arrayOid: 8001,
  name: 'vector',
  sqlName: 'vector',
  length: -1,
  category: 'U',
  type: plain('vector'),
}

export function isVectorOid(oid: number): boolean {
  return oid === VECTOR_TYPE.oid || oid === VECTOR_TYPE.arrayOid
}

const knownTypes = [...builtinTypes, VECTOR_TYPE]

function keyOf(type: SqlType): string {
  return ('variant' in type ? type.variant : undefined) ?? type.kind
}

const byKey = new Map(knownTypes.map((builtin) => [keyOf(builtin.type), builtin]))
const byOid = new Map(
  knownTypes.flatMap(({ oid, arrayOid, type }): [number, SqlType][] => {
    const array: [number, SqlType] = [arrayOid, { kind: 'array', element: type }]
    return arrayOid === 0 ? [[oid, type]] : [[oid, type], array]
  }),
)

/** The PostgreSQL type as which a type of the classic dialect appears. Other types are returned unchanged. */
export function asPostgresType(type: SqlType): SqlType {
  switch (type.kind) {
    case 'decimal':
      return { kind: 'numeric', modifiers: [type.precision, type.scale] }
    // FLOAT is kept with the precision of a double.
    case 'float':
      return plain('double')
    case 'file':
      return plain('json')
    case 'embedding':
      return { kind: 'array', element: plain('real') }
    default:
      return type
  }
}

/** Null for arrays and enums. */
export function builtinOf(type: SqlType): BuiltinType | null {
  return byKey.get(keyOf(asPostgresType(type))) ?? null
}

/** The OID in catalogs and signatures, where a domain has its own. */
export function declaredOid(type: SqlType): number {
  return type.domain?.oid ?? elementOf(type).domain?.arrayOid ?? oidOfType(type)
}

function isCatalogVector({ variant }: { readonly variant?: string }): boolean {
  return variant === 'int2vector' || variant === 'oidvector'
}

/** The OID by which a client decodes a value. For a domain, it is that of the base type. */
export function oidOfType(given: SqlType): number {
  const type = asPostgresType(given)
  if (isComposite(type)) return type.named.oid
  if (type.kind === 'enum') return type.oid
  if (type.kind !== 'array' || isCatalogVector(type)) return must(builtinOf(type), 'built-in type').oid
  const { element } = type
  if (isComposite(element)) return element.named.arrayOid
  return element.kind === 'enum' ? element.oid + 1 : must(builtinOf(element), 'element type').arrayOid
}

/** A built-in type or an array of one; null for any other OID. */
export function typeOfOid(oid: number): SqlType | null {
  return byOid.get(oid) ?? null
}

/** PostgreSQL adds the size of a value's length word to the modifiers of strings and numbers. */
const HEADER = 4
/** The upper half of an interval's modifier when all its fields are allowed. */
const ALL_FIELDS = 0x7fff

/** The number in pg_attribute.atttypmod and in a row description; -1 if the type has no modifier. */
export function modifierOf(given: SqlType): number {
  const type = asPostgresType(given)
  if (type.kind === 'array') return modifierOf(type.element)
  const [first, second = 0] = 'modifiers' in type ? (type.modifiers ?? []) : []
  if (first === undefined) return -1
  if (type.kind === 'numeric') return ((first << 16) | (second & 0x7ff)) + HEADER
  if (type.kind === 'interval') return (ALL_FIELDS << 16) | first
  return type.kind === 'text' ? first + HEADER : first
}

/** The reverse of modifierOf(). */
export function withModifier(type: SqlType, modifier: number): SqlType {
  if (modifier < 0) return type
  switch (type.kind) {
    case 'array':
      return { ...type, element: withModifier(type.element, modifier) }
    case 'numeric':
      return {
        ...type,
        modifiers: [(modifier - HEADER) >> 16, (((modifier - HEADER) & 0x7ff) ^ 1024) - 1024],
      }
    case 'text':
      return type.variant === 'varchar' || type.variant === 'bpchar'
        ? { ...type, modifiers: [modifier - HEADER] }
        : type
    case 'time':
    case 'timestamp':
    case 'datetime':
    case 'interval':
    case 'vector':
      return { ...type, modifiers: [modifier & 0xffff] }
    default:
      return type
  }
}

/** The type as PostgreSQL prints it in errors and in format_type(). */
export function postgresTypeText(given: SqlType): string {
  const identity = identityOf(given)
  if (identity !== undefined) return identity.name
  const type = asPostgresType(given)
  if (type.kind === 'enum') return type.name
  if (type.kind === 'array' && !isCatalogVector(type)) return `${postgresTypeText(type.element)}[]`
  const { sqlName } = must(builtinOf(type), 'built-in type')
  const modifiers = 'modifiers' in type ? (type.modifiers ?? []) : []
  if (modifiers.length === 0) return sqlName
  return sqlName.replace(/(?= with)|$/, `(${modifiers.join(',')})`)
}

/** The variant of a reg type such as regclass, or of an array of one; otherwise null. */
export function regVariant(type: SqlType): TypeVariant | null {
  if (type.kind === 'array') return regVariant(type.element)
  return type.kind === 'oid' ? (type.variant ?? null) : null
}

/** The type in which each part of a reg type is text, also within records. It is `type` itself if there is none. */
export function withNamesForOids(type: SqlType): SqlType {
  if (type.kind === 'array') {
    const element = withNamesForOids(type.element)
    return element === type.element ? type : { kind: 'array', element }
  }
  if (type.kind !== 'record') return regVariant(type) === null ? type : plain('text')
  const fields = type.fields.map((field) => ({ ...field, type: withNamesForOids(field.type) }))
  return fields.every((field, at) => field.type === type.fields[at]?.type) ? type : { ...type, fields }
}
