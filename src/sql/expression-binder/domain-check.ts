/** Domain checks (F10): testing a value against the constraints that its domains have in the statement's schema. */

import { compile } from '../expression/compile.ts'
import type { StatementContext } from '../expression/expression.ts'
import { checkDomainsWith } from '../functions/postgres/domains.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'

/** Checks the value, and its elements and fields. Throws SqlFailure. */
export function checkDomains(value: Value, type: SqlType, context: StatementContext): void {
  checkDomainsWith(compile, value, type, context)
}
