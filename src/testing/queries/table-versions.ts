/** Table versions for tests, without the thousands of schema changes that would lead to them. */
import { internalCommands } from '../../engine/commands/command-table.ts'
import { replaced } from '../../query/schema/change-schema.ts'
import { encodeSchemaChange } from '../../sql/schema/schema-change.ts'
import type { SqlNode } from './sql-node.ts'

/** Gives every table this schema version. */
export async function setTableVersions(node: SqlNode, version: number): Promise<void> {
  const { executor } = node
  const tables = executor.engine.tables.definitions.tables.map((table) =>
    replaced(table, { ...table, version }),
  )
  const args = [encodeSchemaChange({ namespaces: [], tables })]
  const command = { spec: internalCommands.changeSchema, database: 0, args }
  await new Promise((resolve) => executor.execute(command, node.options(), resolve))
}
