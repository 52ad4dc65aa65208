/** CREATE and DROP COLLATION (D18). */

import { must } from '../../lib/assert.ts'
import { localeOfCollation } from '../../sql/ddl/locales.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import {
  COLLATION_OIDS,
  collationNamed,
  collationsOf,
  definedCollation,
  lookUpCollation,
} from '../../sql/schema/collations.ts'
import { creationNamespace, isTemporaryTarget } from '../../sql/schema/resolver.ts'
import type { RunnerOf } from '../call.ts'
import { changeObjects, confirmUnchanged } from './objects.ts'

export const createCollation: RunnerOf<'create collation'> = (
  call,
  { name, ifNotExists, source, options },
) => {
  if (isTemporaryTarget(call, name)) throw notSupported('a temporary collation', '', name.at)
  const namespace = creationNamespace(call, name).name
  const copied = source && must(collationNamed(call, source), 'collation')
  if (copied?.oid === COLLATION_OIDS.default)
    throw new SqlFailure('INVALID_DEFINITION', ['collation "default" cannot be copied'])
  const locale = copied?.locale ?? localeOfCollation(options)
  if (collationsOf(call).some((each) => each.namespace === namespace && each.name === name.name)) {
    if (ifNotExists) return confirmUnchanged(call, `Collation ${name.name} already exists (skipped)`)
    throw new SqlFailure('COLLATION_EXISTS', [name.name])
  }
  const oid = call.definitions.nextOid
  const after = { kind: 'collation', oid, namespace, name: name.name, dialect: 'postgres', locale } as const
  return changeObjects(call, { objects: [{ oid, after }] }, `Collation ${name.name} created`)
}

export const dropCollation: RunnerOf<'drop collation'> = (call, { names, ifExists, isCascade }) => {
  const existing = names.filter((name) => !ifExists || lookUpCollation(call, name) !== undefined)
  const oids = new Set(existing.map((name) => definedCollation(call, name).oid))
  if (oids.size === 0) return confirmUnchanged(call, `Collation ${names[0]?.name} does not exist (skipped)`)
  const objects = Array.from(oids, (oid) => ({ oid, after: null }))
  return changeObjects(call, { objects }, `Dropped ${oids.size} collation(s)`, isCascade)
}
