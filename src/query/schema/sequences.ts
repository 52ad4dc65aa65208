/** CREATE and ALTER SEQUENCE. */

import { columnOfRelation } from '../../sql/ddl/columns.ts'
import { isRelationName } from '../../sql/ddl/default-names.ts'
import { alteredSequence, newSequence, withResolvedType } from '../../sql/ddl/sequences.ts'
import { movedRelation } from '../../sql/ddl/set-schema.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { SequenceOptions } from '../../sql/parser/object-syntax.ts'
import type { SequenceDefinition } from '../../sql/schema/objects.ts'
import { creationNamespace, lookUpRelation } from '../../sql/schema/resolver.ts'
import { type RunnerOf, type StatementCall, tableOf } from '../call.ts'
import { changeObjects, checkNotIdentity, confirmUnchanged, sequenceNamed, skipRelation } from './objects.ts'

export const createSequence: RunnerOf<'create sequence'> = (call, { name, ifNotExists, settings }) => {
  const { definitions } = call
  const namespace = creationNamespace(call, name).name
  if (isRelationName(definitions, namespace, name.name)) {
    if (!ifNotExists) throw new SqlFailure('NAME_TAKEN', [name.name], name.at)
    return skipRelation(call, namespace, name.name)
  }
  const made = newSequence(
    { oid: definitions.nextOid, namespace, name: name.name },
    withResolvedType(settings, call),
  )
  const objects = [{ oid: made.oid, after: withOwner(call, made, settings) }]
  return changeObjects(call, { objects }, `Sequence ${name.name} created`)
}

export const alterSequence: RunnerOf<'alter sequence'> = (call, { name, ifExists, change }) => {
  if (ifExists && lookUpRelation(call, name) === null)
    return confirmUnchanged(call, `Sequence ${name.name} does not exist (skipped)`)
  const sequence = sequenceNamed(call, name)
  let after: SequenceDefinition
  if (change.kind === 'rename') {
    const { text, at } = change.to
    if (isRelationName(call.definitions, sequence.namespace, text))
      throw new SqlFailure('NAME_TAKEN', [text], at)
    after = { ...sequence, name: text }
  } else if (change.kind === 'options') {
    const counter = call.tables.sequences.counterOf(sequence)
    const altered = alteredSequence(sequence, withResolvedType(change.options, call), counter)
    after = withOwner(call, altered, change.options)
  } else if (sequence.owner === undefined) after = movedRelation(call, sequence, change.to)
  else throw notSupported('moving an owned sequence into another schema', 'move its table', name.at)
  return changeObjects(call, { objects: [{ oid: after.oid, after }] }, `Sequence ${name.name} altered`)
}

function withOwner(
  call: StatementCall,
  sequence: SequenceDefinition,
  { owner, name }: SequenceOptions,
): SequenceDefinition {
  if (name !== undefined)
    throw new SqlFailure('CONFLICTING_CLAUSES', ['invalid sequence option SEQUENCE NAME'], name.at)
  if (owner === undefined) return sequence
  checkNotIdentity(call.definitions, sequence, 'NOT_SUPPORTED')
  const { owner: _old, ...unowned } = sequence
  if (owner === null) return unowned
  const table = tableOf(call, owner.table)
  if (table.namespace !== sequence.namespace) throw new SqlFailure('SEQUENCE_OWNER', [], owner.table.at)
  const column = columnOfRelation(table, owner.column, 'postgres')
  return { ...unowned, owner: { oid: table.oid ?? 0, column: column.id } }
}
