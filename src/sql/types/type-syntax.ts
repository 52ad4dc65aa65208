/** The name of a type as it is written, before it is looked up. */

import { SqlFailure } from '../errors/failure.ts'
import type { QualifiedName } from '../names/object-name.ts'
import type { SqlType } from './sql-type.ts'

/** A type as written: VARCHAR(30), DOUBLE PRECISION (as 'double precision'), INT[]. */
export interface TypeSyntax {
  readonly name: string
  /** In `postgres`: the schema, if the name is qualified. */
  readonly namespace?: string
  /** In `postgres`: the name is quoted or qualified, so it is not a key word such as INTEGER or CHAR. */
  readonly isExact?: boolean
  readonly parameters: readonly number[]
  /** Of an interval, such as `day to second`. */
  readonly fields?: string
  readonly isArray: boolean
  /** How many pairs of brackets are written, if there are several. */
  readonly dimensions?: number
  /** Set if the type was not written, but is that of a result column: CREATE TABLE AS. */
  readonly resolved?: SqlType
  /** In stored text: the definition of the type that it means, whatever its name is now. */
  readonly oid?: number
  /** The COLLATE clause of a column, domain, attribute or variable. */
  readonly collation?: QualifiedName
  readonly at: number
}

export function checkParameter(what: string, value: number, min: number, max: number, at: number): void {
  if (value >= min && value <= max) return
  throw new SqlFailure('INVALID_TYPE_PARAMETER', [what, `${value}`, `${min}`, `${max}`], at)
}
