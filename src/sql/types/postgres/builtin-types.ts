/** PostgreSQL's type identifiers: the OID, name and modifier under which clients know each of our types. */

import { must } from '../../../lib/assert.ts'
import type { CatalogType } from '../descriptor.ts'
import { descriptors, TYPE_KINDS } from '../descriptors.ts'
import {
  elementOf,
  identityOf,
  isComposite,
  type PlainKind,
  type PlainType,
  type SqlType,
  type TypeVariant,
} from '../sql-type.ts'
import { fieldsOfType, fieldsText } from './interval-fields.ts'

export interface BuiltinType extends CatalogType {
  readonly sqlName: string
  readonly length: number
  readonly extension: string | undefined
  readonly type: SqlType
}

function plain(kind: PlainKind, variant?: TypeVariant): PlainType {
  return variant === undefined ? { kind } : { kind, variant }
}

function described(row: CatalogType, type: SqlType): BuiltinType {
  return { sqlName: row.name, length: -1, ...row, extension: descriptors[type.kind].extension, type }
}

function catalogVector(
  variant: 'int2vector' | 'oidvector',
  oid: number,
  arrayOid: number,
  kind: PlainKind,
): BuiltinType {
  return described(
    { name: variant, oid, arrayOid, category: 'A' },
    { kind: 'array', element: plain(kind), variant },
  )
}

const knownTypes = [
  ...TYPE_KINDS.flatMap((kind) =>
    descriptors[kind].catalog.map((row) => described(row, plain(kind as PlainKind, row.variant))),
  ),
  catalogVector('int2vector', 22, 1006, 'smallint'),
  catalogVector('oidvector', 30, 1013, 'oid'),
  described({ name: 'record', oid: 2249, arrayOid: 2287, category: 'P' }, { kind: 'record', fields: [] }),
].sort((a, b) => a.oid - b.oid)

/** The types of pg_catalog. */
export const builtinTypes: readonly BuiltinType[] = knownTypes.filter(
  ({ extension }) => extension === undefined,
)

/** The types that extensions add, in the order of their OIDs. */
export const extensionTypes: readonly BuiltinType[] = knownTypes.filter(
  ({ extension }) => extension !== undefined,
)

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
  if (first === undefined || (first === 0 && type.kind === 'text')) return -1
  if (type.kind === 'numeric') return ((first << 16) | (second & 0x7ff)) + HEADER
  if (type.kind === 'interval') return ((second || ALL_FIELDS) << 16) | first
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
    case 'interval':
      return {
        ...type,
        modifiers: modifier >> 16 === ALL_FIELDS ? [modifier & 0xffff] : [modifier & 0xffff, modifier >> 16],
      }
    default:
      return descriptors[type.kind].modifiers ? { ...(type as PlainType), modifiers: [modifier] } : type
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
  if (fieldsOfType(type) !== '') return `${sqlName} ${fieldsText(type)}`
  return sqlName.replace(/(?= with)|$/, `(${modifiers.join(',')})`)
}

/** The variant of a reg type whose names are in the catalogs, or of an array of one; otherwise null. */
export function regVariant(type: SqlType): TypeVariant | null {
  if (type.kind === 'array') return regVariant(type.element)
  return type.kind === 'oid' && type.variant !== 'regconfig' ? (type.variant ?? null) : null
}

/** Like regVariant(), but includes regconfig, because only the catalogs know the schema's configurations (F43). */
export function namedVariant(type: SqlType): TypeVariant | null {
  if (type.kind === 'array') return namedVariant(type.element)
  return type.kind === 'oid' ? (type.variant ?? null) : null
}

/** The type in which each part of a reg type is text, also within records. It is `type` itself if there is none. */
export function withNamesForOids(type: SqlType, variantOf = regVariant): SqlType {
  if (type.kind === 'array') {
    const element = withNamesForOids(type.element, variantOf)
    return element === type.element ? type : { kind: 'array', element }
  }
  if (type.kind !== 'record') return variantOf(type) === null ? type : plain('text')
  const fields = type.fields.map((field) => ({ ...field, type: withNamesForOids(field.type, variantOf) }))
  return fields.every((field, at) => field.type === type.fields[at]?.type) ? type : { ...type, fields }
}
