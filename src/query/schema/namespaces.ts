/** CREATE, ALTER and DROP NAMESPACE. */

import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Name } from '../../sql/parser/query-syntax.ts'
import type { NamespaceDefinition } from '../../sql/schema/definition.ts'
import { checkNamespaceName } from '../../sql/schema/names.ts'
import { namespaceOptions } from '../../sql/schema/options.ts'
import { systemNamespaces } from '../../sql/schema/system-tables.ts'
import type { StatementCall } from '../host.ts'
import { changeSchema, confirmSchema, messageResult, type SchemaRunner } from './runner.ts'
import { dropTables } from './tables.ts'

export const createNamespace: SchemaRunner<'create namespace'> = (host, call, statement, done) => {
  const { name, ifNotExists } = statement
  const known = call.catalogue.namespace(name.text)
  const created = messageResult(`Namespace '${known?.name ?? name.text}' created successfully`)
  if (known !== null && ifNotExists) {
    return confirmSchema(host, call, (catalogue) => catalogue.namespace(name.text), created, done)
  }
  if (!systemNamespaces.has(name.text.toLowerCase()) && known !== null) {
    throw new SqlFailure('NAMESPACE_EXISTS', [known.name], name.at)
  }
  checkNamespaceName(name)
  const after = { name: name.text, revision: 1, createdMs: 0, ...namespaceOptions({}, statement.options) }
  changeSchema(host, call, { namespaces: [{ name: name.text, before: 0, after }] }, done, () => done(created))
}

export const alterNamespace: SchemaRunner<'alter namespace'> = (host, call, { name, options }, done) => {
  const known = alterableNamespace(call, name)
  const after = { ...known, revision: known.revision + 1, ...namespaceOptions(known.options, options) }
  const change = { name: known.name, before: known.revision, after }
  const altered = messageResult(`Namespace '${known.name}' altered successfully`)
  changeSchema(host, call, { namespaces: [change] }, done, () => done(altered))
}

/** CASCADE also drops its tables. */
export const dropNamespace: SchemaRunner<'drop namespace'> = (host, call, statement, done) => {
  const { name, ifExists, isCascade } = statement
  const { catalogue } = call
  if (ifExists && catalogue.namespace(name.text) === null) {
    const missing = messageResult(`Namespace '${name.text}' does not exist`)
    return confirmSchema(host, call, (newest) => newest.namespace(name.text), missing, done)
  }
  const known = alterableNamespace(call, name)
  if (known.name === 'default') {
    throw new SqlFailure(
      'INVALID_NAME',
      ["Namespace 'default' cannot be dropped. Use DROP TABLE to remove its tables."],
      name.at,
    )
  }
  const tables = catalogue.tablesOf(known.name)
  if (tables.length > 0 && !isCascade) {
    throw new SqlFailure('NAMESPACE_NOT_EMPTY', [known.name, `${tables.length}`], name.at)
  }
  const change = { name: known.name, before: known.revision, after: null }
  const dropped = messageResult(`Namespace '${known.name}' dropped successfully`)
  dropTables(host, call, tables, [change], done, () => done(dropped))
}

/** Throws SqlFailure if the namespace is missing or reserved. */
function alterableNamespace({ catalogue }: StatementCall, { text, at }: Name): NamespaceDefinition {
  const known = catalogue.namespace(text)
  if (known === null) throw new SqlFailure('NAMESPACE_NOT_FOUND', [text], at)
  if (!systemNamespaces.has(known.name)) return known
  throw new SqlFailure('INVALID_NAME', [`Namespace '${known.name}' is reserved and cannot be changed`], at)
}
