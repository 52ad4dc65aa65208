/** Adapter that runs the console's own statements on an in-process node. */
import type { Principal } from '../../api/execute.ts'
import type { CellValue, RunText } from '../../console/model/catalog.ts'
import type { RowList, SqlNode } from '../queries/sql-node.ts'

export function textRunnerOn(node: SqlNode, principal: Principal): RunText {
  return async ({ sql, params }) => {
    const { results, error } = await node.answer(sql, params, { principal }, { dialect: 'postgres' })
    if (error !== null) throw error.kind === 'sql' ? error.failure : new Error(error.code)
    const [result] = results
    const output = result?.kind === 'changed' ? result.returned : result
    return output && 'sink' in output ? ((output.sink as RowList).rows as CellValue[][]) : []
  }
}
