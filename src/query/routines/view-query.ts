/**
 * The query of a materialized view as stored code (F12). It runs as a SECURITY DEFINER function of its author would,
 * so it gains nothing from whoever refreshes the view, and cannot change that session's role or settings.
 */

import type { Pauses } from '../../sql/expression/pauses.ts'
import type { ResolvedRoutine } from '../../sql/expression/routine-access.ts'
import { printName } from '../../sql/names/print-name.ts'
import { NO_TABLES, plainSelect, queryOf } from '../../sql/parser/queries.ts'
import type { InsertSyntax } from '../../sql/parser/query-syntax.ts'
import type { Definitions, MaterializedView } from '../../sql/schema/definition.ts'
import { schemaName } from '../../sql/schema/namespace-names.ts'
import { declaredOid } from '../../sql/types/postgres/builtin-types.ts'
import type { ExecutableStatement, TransactionCall } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import { insertOf } from '../schema/table-as.ts'
import { RoutineInvoker, type RoutineLanguage } from './invoker.ts'
import { runForStatement } from './statement-routine.ts'

const ROW_COUNT = { kind: 'bigint' } as const

/** Inserts the rows of the view's query, and returns their number. */
export function insertQueryRows(call: TransactionCall, view: MaterializedView): Pauses<number> {
  const statement = refreshStatement(call.definitions, view)
  const insert: RoutineLanguage = function* (run) {
    return (yield* run.execute(statement, 0)).count
  }
  const { nowMs } = new GatewayContext(call.host, call)
  const invoker = new RoutineInvoker(call, nowMs, insert)
  return runForStatement(call, () => invoker.invoke(routineOf(view), [])) as Pauses<number>
}

/** INSERT INTO view SELECT * FROM view, with the marks by which the binder reads the query and allows the write. */
function refreshStatement(definitions: Definitions, view: MaterializedView): ExecutableStatement {
  const table = { namespace: schemaName(definitions, view.namespace), name: view.name, at: -1 }
  const text = `SELECT * FROM ${printName(table.namespace)}.${printName(table.name)}`
  const from = { kind: 'table', table, alias: '', columns: [], isRefresh: true, at: -1 } as const
  const source = queryOf(NO_TABLES, plainSelect([{ kind: 'star', table: '', at: -1 }], from, -1), -1)
  const statement: InsertSyntax = { ...insertOf(table, source), isRefresh: true }
  return { statement, text, literals: [], parameters: 0, values: [], isInternal: true }
}

function routineOf({ namespace, name, materialized }: MaterializedView): ResolvedRoutine {
  return {
    argumentTypes: [],
    resultType: ROW_COUNT,
    isRefresh: true,
    definition: {
      ...{ kind: 'routine', oid: 0, namespace, name, dialect: 'postgres' },
      ...{ isProcedure: false, parameters: [], typeOid: declaredOid(ROW_COUNT), returnsSet: false },
      ...{ language: 'sql', body: '', bodyForm: 'string', dependsOn: [], settings: [] },
      ...{
        volatility: 'volatile',
        isStrict: false,
        isSecurityDefiner: true,
        author: materialized.query.author,
      },
      ...{ isLeakproof: false, parallel: 'unsafe', cost: 0, rows: 0 },
    },
  }
}
