/** CREATE and DROP EXTENSION. Only `vector` is stored; the functions of the others are always there (P26). */

import { isAtLeast } from '../../engine/accounts/account.ts'
import { checkTypeNameFree } from '../../sql/ddl/type-names.ts'
import { VECTORS_LEVEL } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { VECTOR_EXTENSION, vectorExtension } from '../../sql/schema/extensions.ts'
import { creationNamespace } from '../../sql/schema/resolver.ts'
import type { RunnerOf } from '../call.ts'
import { messageResult, refusedWith } from '../runtime/outcome.ts'
import { changeObjects, confirmUnchanged } from './objects.ts'

export const createExtension: RunnerOf<'create extension'> = (host, call, statement, done) => {
  const { name, ifNotExists } = statement
  const { definitions, environment } = call
  if (name.name !== VECTOR_EXTENSION) return done(messageResult('The extension is built in'))
  if (vectorExtension(definitions, environment.database) !== null) {
    if (!ifNotExists) throw new SqlFailure('OBJECT_EXISTS', ['extension', name.name], name.at)
    return confirmUnchanged(host, call, `Extension ${name.name} already exists (skipped)`, done)
  }
  if (!isAtLeast(call.actor.role, 'service'))
    throw new SqlFailure('NOT_PERMITTED', ['create extensions'], name.at)
  if (environment.clusterVersion < VECTORS_LEVEL) return done(refusedWith('UPGRADING'))
  const namespace = creationNamespace(call, name).name
  checkTypeNameFree(definitions, namespace, { text: name.name, at: name.at })
  const oid = definitions.nextOid
  const after = { kind: 'extension', oid, namespace, name: name.name, dialect: 'postgres' } as const
  changeObjects(host, call, { objects: [{ oid, after }] }, `Extension ${name.name} created`, done)
}

export const dropExtension: RunnerOf<'drop extension'> = (host, call, statement, done) => {
  const { name, ifExists, isCascade } = statement
  const found = vectorExtension(call.definitions, call.environment.database)
  if (found === null) {
    if (!ifExists) throw new SqlFailure('UNKNOWN_OBJECT', ['extension', name.text], name.at)
    return confirmUnchanged(host, call, `Extension ${name.text} does not exist (skipped)`, done)
  }
  const objects = [{ oid: found.oid, after: null }]
  changeObjects(host, call, { objects }, `Extension ${name.text} dropped`, done, isCascade)
}
