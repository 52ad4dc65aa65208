/** CREATE, ALTER and DROP EXTENSION (F22). Any account may run a CREATE or DROP that has nothing to do. */

import { isAtLeast } from '../../engine/accounts/account.ts'
import { checkExtensionNamesFree } from '../../sql/ddl/extension-names.ts'
import { checkTypeNameFree } from '../../sql/ddl/type-names.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Name } from '../../sql/parser/query-syntax.ts'
import { maskOf } from '../../sql/privileges/securable.ts'
import {
  EXTENSIONS,
  type ExtensionName,
  installedExtension,
  isLaterExtensionType,
  isOptionalExtension,
  isStoredExtension,
  typeOfExtension,
  typesOfExtension,
} from '../../sql/schema/extensions.ts'
import { PG_CATALOG } from '../../sql/schema/namespace-names.ts'
import type { ExtensionDefinition } from '../../sql/schema/objects.ts'
import { creationNamespace, type NameResolution } from '../../sql/schema/resolver.ts'
import { usesGrantsIn } from '../authorization.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import { allows, isService } from '../privileges/holders.ts'
import { message, refusal } from '../runtime/outcome.ts'
import { changeObjects, confirmUnchanged } from './objects.ts'

export const createExtension: RunnerOf<'create extension'> = (call, statement) => {
  const { name, ifNotExists } = statement
  const { definitions, environment } = call
  if (
    !isStoredExtension(name.name) ||
    (isOptionalExtension(name.name) && !mayInstall(call, name.name, name.namespace))
  )
    return message('The extension is built in')
  if (extensionNamed(call, name.name) !== null) {
    if (!ifNotExists) throw new SqlFailure('OBJECT_EXISTS', ['extension', name.name], name.at)
    return confirmUnchanged(call, `Extension ${name.name} already exists (skipped)`)
  }
  if (!isAtLeast(call.actor.role, 'service') && !usesGrantsIn(call.actor, environment))
    throw new SqlFailure('NOT_PERMITTED', ['create extensions'], name.at)
  if (environment.clusterVersion < EXTENSIONS[name.name].level) throw refusal('UPGRADING')
  const namespace = creationNamespace(call, name).name
  checkNamesFree(call, namespace, { text: name.name, at: name.at })
  const oid = definitions.nextOid
  const after = { kind: 'extension', oid, namespace, name: name.name, dialect: 'postgres' } as const
  return changeObjects(call, { objects: [{ oid, after }] }, `Extension ${name.name} created`)
}

export const alterExtension: RunnerOf<'alter extension'> = (call, { name, schema }) => {
  const found = extensionNamed(call, name.text)
  if (found === null)
    return isOptionalExtension(name.text)
      ? confirmUnchanged(call, 'The extension is built in')
      : refuseMissing(name)
  const namespace =
    schema && creationNamespace(call, { namespace: schema.text, name: name.text, at: schema.at }).name
  if (namespace === null || namespace === found.namespace)
    return confirmUnchanged(call, `Extension ${name.text} is unchanged`)
  // Views and routines name such a type in their texts.
  if (typeOfExtension(found) !== null) throw notSupported('moving an extension that has a type', '', name.at)
  checkNamesFree(call, namespace, name)
  const objects = [{ oid: found.oid, after: { ...found, namespace } }]
  return changeObjects(call, { objects }, `Extension ${name.text} moved`)
}

export const dropExtension: RunnerOf<'drop extension'> = (call, statement) => {
  const { names, ifExists, isCascade } = statement
  const found = new Set(
    names.flatMap(
      (name) =>
        extensionNamed(call, name.text) ??
        (ifExists || isOptionalExtension(name.text) ? [] : refuseMissing(name)),
    ),
  )
  const shown = names.map(({ text }) => text).join(', ')
  if (found.size === 0) return confirmUnchanged(call, `Extension ${shown} does not exist (skipped)`)
  if (!isAtLeast(call.actor.role, 'dba') && !usesGrantsIn(call.actor, call.environment))
    throw new SqlFailure('NOT_PERMITTED', ['drop extensions'], statement.at)
  const objects = Array.from(found, ({ oid }) => ({ oid, after: null }))
  return changeObjects(call, { objects }, `Extension ${shown} dropped`, isCascade)
}

function mayInstall({ actor, environment }: StatementCall, name: ExtensionName, schema: string): boolean {
  return (
    schema !== PG_CATALOG &&
    environment.clusterVersion >= EXTENSIONS[name].level &&
    allows(
      actor,
      isService,
      (privileges) => (privileges.onDatabase(environment.database) & maskOf('create')) !== 0,
    )
  )
}

function extensionNamed(
  { definitions, environment }: NameResolution,
  name: string,
): ExtensionDefinition | null {
  return isStoredExtension(name) ? installedExtension(definitions, environment.database, name) : null
}

function refuseMissing({ text, at }: Name): never {
  throw new SqlFailure('UNKNOWN_OBJECT', ['extension', text], at)
}

function checkNamesFree({ definitions }: NameResolution, namespace: string, name: Name): void {
  for (const text of new Set([name.text, ...typesOfExtension(name.text).map((type) => type.name)]))
    if (!isLaterExtensionType(text)) checkTypeNameFree(definitions, namespace, { text, at: name.at })
  checkExtensionNamesFree(definitions, namespace, name.text)
}
