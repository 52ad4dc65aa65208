/** Generators of row-level security. ModelExecution.allows() has its effect on queries and writes. */
import { alterTable } from './alter-table.ts'
import { ddl, type ModeledStatement } from './execution.ts'
import { type ChoiceScope, ENUM_COLUMN, type WeightedGenerators } from './scope.ts'

export const TENANT = 'tenant'

export const CREATE_TENANT = [
  `CREATE ROLE ${TENANT}`,
  `GRANT CONNECT ON DATABASE kvorum TO ${TENANT}`,
  `ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO ${TENANT}`,
].map((sql) => ddl(sql, () => {}))

export const POLICY_STATEMENTS = {
  createPolicy: [2, createPolicy],
  dropPolicy: [2, dropPolicy],
  switchSecurity: [2, switchSecurity],
} satisfies WeightedGenerators

export function createPolicy(scope: ChoiceScope): ModeledStatement {
  const id = scope.fresh('policy')
  const table = scope.table.name
  const { name } = scope.column(ENUM_COLUMN)
  const above = scope.choices.below(7)
  return ddl(`CREATE POLICY ${id} ON ${table} USING (${name} > ${above})`, (execution) => {
    const owner = execution.model.named('table', table).id
    const column = execution.model.named('column', name, owner).id
    execution.put({ kind: 'policy', id, name: id, owner, needs: [column], column, above })
  })
}

function dropPolicy(scope: ChoiceScope): ModeledStatement {
  const { table } = scope
  const { name } = scope.any('policy', table.id)
  return ddl(`DROP POLICY ${name} ON ${table.name}`, (execution) =>
    execution.remove([execution.model.named('policy', name, execution.model.named('table', table.name).id)]),
  )
}

export function switchSecurity(scope: ChoiceScope): ModeledStatement {
  const isEnabled = scope.model.all('security', scope.table.id).length > 0
  return alterTable(scope, {
    sql: `${isEnabled ? 'DISABLE' : 'ENABLE'} ROW LEVEL SECURITY`,
    apply(execution, owner) {
      if (isEnabled) execution.remove(execution.model.all('security', owner))
      else execution.put({ kind: 'security', id: `${owner}.security`, name: '', owner })
    },
  })
}
