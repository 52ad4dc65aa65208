/** Type lookup by OID. */

import { typeOfOid } from '../types/postgres/builtin-types.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Definitions } from './definition.ts'

/** The reverse of oidOfType(). */
export function typeByOid(definitions: Definitions, oid: number): SqlType | null {
  const object = definitions.objectByOid(oid)
  if (object?.kind !== 'enum') return typeOfOid(oid)
  const element: SqlType = { kind: 'enum', oid: object.oid, name: object.name, labels: object.labels }
  return oid === object.oid ? element : { kind: 'array', element }
}
