/** Views for tests, in the form in which the releases before cluster version 17 stored them. */
import assert from 'node:assert/strict'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { encodeSchemaChange } from '../../sql/schema/schema-change.ts'
import type { SqlNode } from './sql-node.ts'

/** Removes what the view has recorded in order to follow changes of its tables and types. */
export async function storeWithoutReferences(node: SqlNode, name: string): Promise<void> {
  const { executor } = node
  const { definitions } = executor.engine.tables
  const view = definitions.member('default', name)
  assert.equal(view?.kind, 'view')
  const { references: _references, functionRows: _rows, hasComposites: _composites, ...rest } = view
  const sources = view.sources.map(({ hasCurrentRow: _follows, ...source }) => source)
  const objects = [{ oid: view.oid, after: { ...rest, sources } }]
  const args = [encodeSchemaChange({ namespaces: [], tables: [], objects, epoch: definitions.epoch })]
  const command = { spec: internalCommands.changeSchema, database: 0, args }
  await new Promise((resolve) => executor.execute(command, node.options(), resolve))
}
