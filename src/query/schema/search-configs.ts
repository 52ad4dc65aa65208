/** CREATE, ALTER and DROP TEXT SEARCH CONFIGURATION (F43). */

import {
  changedMappings,
  initialMappings,
  searchConfigIfExists,
  searchConfigNamed,
} from '../../sql/ddl/search-configs.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import type { SearchConfigDefinition } from '../../sql/schema/objects.ts'
import { creationNamespace, isTemporaryTarget } from '../../sql/schema/resolver.ts'
import { searchConfigIn } from '../../sql/schema/search-configs.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import { changeObjects, confirmUnchanged } from './objects.ts'

const NOUN = 'Text search configuration'

export const createSearchConfig: RunnerOf<'create search config'> = (call, { name, option, source }) => {
  const { definitions } = call
  const namespace = namespaceFor(call, name)
  const mappings = initialMappings(call, option, source)
  if (searchConfigIn(definitions, namespace, name.name))
    throw new SqlFailure('SEARCH_CONFIG_EXISTS', [name.name], name.at)
  const oid = definitions.nextOid
  const after = {
    kind: 'search config',
    oid,
    namespace,
    name: name.name,
    dialect: 'postgres',
    mappings,
  } as const
  return changeObjects(call, { objects: [{ oid, after }] }, `${NOUN} ${name.name} created`)
}

export const alterSearchConfig: RunnerOf<'alter search config'> = (call, { name, change }) => {
  const old = searchConfigNamed(call, name)
  let after: SearchConfigDefinition
  if ('tokens' in change) after = { ...old, mappings: changedMappings(call, old, change) }
  else {
    const { text, at } = change.to
    after =
      change.kind === 'rename'
        ? { ...old, name: text }
        : { ...old, namespace: namespaceFor(call, { namespace: text, name: old.name, at }) }
    const other = searchConfigIn(call.definitions, after.namespace, after.name)
    if (other !== undefined && (other !== old || change.kind === 'rename'))
      throw new SqlFailure('OBJECT_EXISTS', [NOUN.toLowerCase(), after.name], at)
  }
  return changeObjects(call, { objects: [{ oid: old.oid, after }] }, `${NOUN} ${old.name} altered`)
}

export const dropSearchConfig: RunnerOf<'drop search config'> = (call, { names, ifExists, isCascade }) => {
  const oids = new Set(
    names.flatMap((name) => (ifExists ? searchConfigIfExists : searchConfigNamed)(call, name)?.oid ?? []),
  )
  if (oids.size === 0) return confirmUnchanged(call, `${NOUN} ${names[0]?.name} does not exist (skipped)`)
  const objects = Array.from(oids, (oid) => ({ oid, after: null }))
  return changeObjects(call, { objects }, `Dropped ${oids.size} text search configuration(s)`, isCascade)
}

function namespaceFor(call: StatementCall, name: QualifiedName): string {
  if (isTemporaryTarget(call, name)) throw notSupported('a temporary text search configuration', '', name.at)
  return creationNamespace(call, name).name
}
