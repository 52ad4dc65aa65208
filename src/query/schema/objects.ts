/** DROP SEQUENCE and DROP TYPE, and what all statements about sequences and types share. */

import type { StatementResult } from '../../api/sql.ts'
import { findRelation } from '../../sql/binder/find-table.ts'
import { withDependents } from '../../sql/ddl/dependencies.ts'
import { domainNamed, userTypeNamed } from '../../sql/ddl/type-names.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { lookUpType } from '../../sql/expression-binder/named-type.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { typeOfExtension } from '../../sql/schema/extensions.ts'
import { isIdentitySequence } from '../../sql/schema/object-users.ts'
import type { SequenceDefinition } from '../../sql/schema/objects.ts'
import { lookUpRelation } from '../../sql/schema/resolver.ts'
import type { SchemaChange } from '../../sql/schema/schema-change.ts'
import { visibleVersion } from '../../sql/schema/temporary.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import { message } from '../runtime/outcome.ts'
import { changeSchema, confirmSchema } from './change-schema.ts'

export function changeObjects(
  call: StatementCall,
  change: Partial<Pick<SchemaChange, 'tables' | 'objects'>>,
  text: string,
  isCascade = false,
): Pauses<StatementResult> {
  return changeSchema(call, withDependents(call.definitions, change, isCascade), message(text))
}

/** Reports that there is nothing to do, once the schema is known to be the newest. */
export function confirmUnchanged(call: StatementCall, text: string): Pauses<StatementResult> {
  return confirmSchema(call, visibleVersion, message(text))
}

export function sequenceNamed(call: StatementCall, name: QualifiedName): SequenceDefinition {
  const found = findRelation(call, name)
  if (found.kind === 'sequence') return found
  throw new SqlFailure('WRONG_OBJECT_KIND', [found.name, 'a sequence', ''], name.at)
}

/** The sequence of an identity column is part of that column. */
export function checkNotIdentity(
  definitions: Definitions,
  { oid, name, owner }: SequenceDefinition,
  code: 'NOT_SUPPORTED' | 'OBJECT_REQUIRED',
): void {
  const table = definitions.tableByOid(owner?.oid ?? 0)
  const column = table?.columns.find(({ id }) => id === owner?.column)
  if (column === undefined || !isIdentitySequence(oid, column)) return
  if (code === 'NOT_SUPPORTED') throw notSupported('changing the owner of an identity sequence')
  throw new SqlFailure(code, [`sequence ${name}`, `column ${column.name} of table ${table?.name}`])
}

export const dropObjects: RunnerOf<'drop sequence' | 'drop type' | 'drop domain'> = (call, statement) => {
  const { kind, names, ifExists, isCascade } = statement
  const oids = new Set<number>()
  for (const name of names) {
    if (kind !== 'drop sequence') {
      if (!ifExists || lookUpType(name, call) !== null)
        oids.add((kind === 'drop type' ? userTypeNamed(call, name, true) : domainNamed(call, name)).oid)
    } else if (!ifExists || lookUpRelation(call, name) !== null) {
      const found = sequenceNamed(call, name)
      checkNotIdentity(call.definitions, found, 'OBJECT_REQUIRED')
      oids.add(found.oid)
    }
  }
  const text = `Dropped ${oids.size} ${kind.slice('drop '.length)}(s)`
  if (oids.size === 0) return confirmUnchanged(call, text)
  const objects = [...oids].map((oid) => ({ oid, after: null }))
  return changeObjects(call, { objects }, text, isCascade)
}

/**
 * Answers IF NOT EXISTS for a relation whose name is taken. Types and extensions share the names of relations, but do
 * not make the statement unnecessary. Throws SqlFailure.
 */
export function skipRelation(call: StatementCall, namespace: string, name: string): Pauses<StatementResult> {
  const member = call.definitions.member(namespace, name, call.environment.dialect)
  if (member?.kind === 'extension' && typeOfExtension(member) === null)
    throw notSupported(
      `a relation with the name of the extension ${name}`,
      'move the extension with ALTER EXTENSION … SET SCHEMA',
    )
  if (member?.kind === 'extension' || member?.kind === 'enum' || member?.kind === 'domain')
    throw new SqlFailure('OBJECT_EXISTS', ['type', name])
  return confirmUnchanged(call, `Relation ${name} already exists (skipped)`)
}
