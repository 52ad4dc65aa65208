/** Domain checks (F10): testing a value against the constraints that its domains have in the statement's schema. */

import { compile } from '../expression/compile.ts'
import type { StatementContext } from '../expression/expression.ts'
import { checkDomainsWith } from '../functions/postgres/domains.ts'
import type { SetFunction } from '../functions/set-function.ts'
import { hasDomain, type SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'

/** Checks the value, and its elements and fields. Throws SqlFailure. */
export function checkDomains(value: Value, type: SqlType, context: StatementContext): void {
  checkDomainsWith(compile, value, type, context)
}

/** For a function that makes its rows from JSON, and so must check the domains of its columns. */
export function withDomainChecks(callee: SetFunction): SetFunction {
  return {
    ...callee,
    *rows(args, call, spend, context, keep) {
      const type: SqlType = { kind: 'record', fields: call.columns }
      const isChecked = hasDomain(type)
      for (const row of callee.rows(args, call, spend, context, keep)) {
        if (isChecked) {
          context.beginRow?.()
          checkDomains(row, type, context)
        }
        yield row
      }
    },
  }
}
