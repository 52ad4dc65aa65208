/**
 * Temporary namespaces (F11): how they are named, and which of them a session can see. The name alone tells that
 * a namespace is temporary. It always includes the database, which `classic` cannot write, and `postgres` reserves the
 * prefix `pg_`, so no other namespace can have such a name.
 */

import type { SqlEnvironment } from '../environment.ts'
import type { Definitions, NamespaceDefinition } from './definition.ts'
import { canonicalDatabase, databasePrefix, schemaName } from './namespace-names.ts'

/** The alias by which a session names its own temporary schema. */
export const PG_TEMP = 'pg_temp'

const TEMPORARY_NAME = /^[^.]*\.pg_temp_\d+$/

export function temporaryNamespaceName(database: string, schema: string): string {
  return databasePrefix(canonicalDatabase(database)) + schema
}

export function isTemporaryNamespace(name: string): boolean {
  return TEMPORARY_NAME.test(name)
}

export function isTemporaryObject({ namespace }: { readonly namespace: string }): boolean {
  return isTemporaryNamespace(namespace)
}

/** The schema in a printed name. Only its own session prints a temporary object, so the alias will do. */
export function printedSchema(definitions: Definitions, namespace: string): string {
  return isTemporaryNamespace(namespace) ? PG_TEMP : schemaName(definitions, namespace)
}

/** Whether it is the temporary namespace of another session. */
export function isOtherTemporary({ temporary }: SqlEnvironment, namespace: string): boolean {
  return isTemporaryNamespace(namespace) && namespace !== temporary?.namespace
}

interface SessionScope {
  readonly definitions: Definitions
  readonly environment: SqlEnvironment
}

/** The session's temporary namespace, if it exists. */
export function ownTemporary({ definitions, environment }: SessionScope): NamespaceDefinition | null {
  const { temporary } = environment
  return temporary === undefined ? null : definitions.namespace(temporary.namespace, 'postgres')
}

const sessionVersions = new WeakMap<object, WeakMap<object, object>>()

/**
 * Identifies the part of the schema that a session can name. The temporary objects of other sessions do not affect it,
 * so whatever a session derives from the schema stays valid for as long as this is the same.
 */
export function visibleVersion({ definitions, environment: { temporary } }: SessionScope): object {
  const { permanentVersion } = definitions
  if (temporary === undefined) return permanentVersion
  const own = definitions.versionOf(temporary.namespace) ?? temporary
  const versions = sessionVersions.get(permanentVersion) ?? new WeakMap<object, object>()
  const version = versions.get(own) ?? {}
  sessionVersions.set(permanentVersion, versions.set(own, version))
  return version
}

export function temporaryNamespacesOf({ namespaces }: Definitions): readonly NamespaceDefinition[] {
  return namespaces.filter(({ name }) => isTemporaryNamespace(name))
}
