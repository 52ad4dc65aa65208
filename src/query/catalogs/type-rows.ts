/** The rows of pg_type and pg_enum. */

import { isTable } from '../../sql/schema/definition.ts'
import { PG_CATALOG } from '../../sql/schema/namespace-names.ts'
import { TABLE_OIDS } from '../../sql/schema/oids.ts'
import { builtinOf, builtinTypes, oidOfType } from '../../sql/types/postgres/builtin-types.ts'
import { isPreferred } from '../../sql/types/postgres/cast-rules.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { SystemRow } from '../system/system-row.ts'
import { type CatalogObjects, ROOT_OID } from './objects.ts'

export const COLLATIONS = { default: 100, C: 950, POSIX: 951 } as const
/** The input functions by which clients recognize kinds of types. */
const PROCEDURES = new Map([
  ['array_in', 750],
  ['record_in', 2290],
  ['enum_in', 3506],
])
const ENUM_LENGTH = 4
const CHAR_OID = 18

export function procedureOid(name: string): number | undefined {
  return PROCEDURES.get(name)
}

export function procedureName(oid: number): string | undefined {
  return [...PROCEDURES].find((procedure) => procedure[1] === oid)?.[0]
}

export function collationOf(type: SqlType): number {
  if (type.kind === 'array') return collationOf(type.element)
  if (type.kind !== 'text' || type.variant === 'char') return 0
  return type.variant === 'name' ? COLLATIONS.C : COLLATIONS.default
}

export function typeLength(type: SqlType): number {
  return builtinOf(type)?.length ?? (type.kind === 'enum' ? ENUM_LENGTH : -1)
}

/** The row of a type, and that of its array type if it has one. */
function* withArray(row: SystemRow): Generator<SystemRow> {
  const common = { typowner: ROOT_OID, typisdefined: true, typdelim: ',', typtypmod: -1 }
  yield { ...common, typbyval: [1, 2, 4, 8].includes(row.typlen as number), ...row }
  if (!row.typarray) return
  const { typarray: oid, oid: typelem = 0, typnamespace = 0, typcollation = 0 } = row
  const array = { typlen: -1, typcategory: 'A', typinput: procedureOid('array_in') ?? 0 }
  const typtype = row.typtype === 'p' ? 'p' : 'b'
  yield { ...common, ...array, oid, typname: `_${row.typname}`, typnamespace, typtype, typelem, typcollation }
}

export function* typeRows(objects: CatalogObjects): Generator<SystemRow> {
  for (const { oid, arrayOid, name, length, category, type } of builtinTypes) {
    yield* withArray({
      oid,
      typname: name,
      typnamespace: objects.namespaceOid(PG_CATALOG),
      typlen: length,
      typtype: category === 'P' || category === 'X' ? 'p' : 'b',
      typcategory: category,
      typispreferred: isPreferred(type),
      typelem: type.kind === 'array' ? oidOfType(type.element) : name === 'name' ? CHAR_OID : 0,
      typarray: arrayOid,
      typcollation: collationOf(type),
    })
  }
  for (const member of objects.members()) {
    const { oid = 0, name: typname } = member
    const named = { typname, typnamespace: objects.namespaceOid(member.namespace) }
    if (member.kind === 'enum') {
      const kind = { typtype: 'e', typcategory: 'E', typinput: procedureOid('enum_in') ?? 0 }
      yield* withArray({ ...named, ...kind, oid, typlen: ENUM_LENGTH, typarray: oid + 1 })
    } else if (isTable(member) && member.kind !== 'system') {
      const kind = { typtype: 'c', typcategory: 'C', typinput: procedureOid('record_in') ?? 0 }
      yield* withArray({ ...named, ...kind, oid: oid + TABLE_OIDS.rowType, typlen: -1, typrelid: oid })
    }
  }
}

export function* enumRows(objects: CatalogObjects): Generator<SystemRow> {
  for (const member of objects.members()) {
    if (member.kind !== 'enum') continue
    for (const [at, { label }] of member.labels.entries())
      yield { enumtypid: member.oid, enumsortorder: at + 1, enumlabel: label }
  }
}
