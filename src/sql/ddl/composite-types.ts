/** Composite types (F10): their attributes, as CREATE TYPE and ALTER TYPE define them. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import { namedType } from '../expression-binder/named-type.ts'
import { ofRelation } from '../names/qualifiers.ts'
import type { AttributeChange, AttributeSyntax } from '../parser/object-syntax.ts'
import type { Name } from '../parser/query-syntax.ts'
import type { CompositeAttribute, CompositeDefinition } from '../schema/objects.ts'
import type { NameResolution } from '../schema/resolver.ts'
import { definedType, typeReference } from '../schema/user-types.ts'
import { postgresTypeText } from '../types/postgres/builtin-types.ts'
import { hasPart, isComposite, type SqlType } from '../types/sql-type.ts'
import { isPseudoType } from './columns.ts'

/** Throws SqlFailure. */
export function withAttributes(
  type: CompositeDefinition,
  changes: readonly AttributeChange[],
  resolution: NameResolution,
): CompositeDefinition {
  let { columns, lastId } = type
  for (const change of changes) {
    if (change.kind === 'add') lastId++
    columns = changedColumns({ ...type, columns, lastId }, change, resolution)
    if (Math.max(columns.length, changes.length) > limits.sqlColumns)
      throw new SqlFailure('SCHEMA_LIMIT', ['attributes in a type', `${limits.sqlColumns}`, 'sqlColumns'])
  }
  const after = { ...type, columns, lastId }
  // This refuses a type that is too large.
  definedType(after, resolution.definitions)
  return after
}

function changedColumns(
  owner: CompositeDefinition,
  change: AttributeChange,
  resolution: NameResolution,
): readonly CompositeAttribute[] {
  const { columns } = owner
  const unused = ({ text, at }: Name): string => {
    if (columns.some(({ name }) => name === text)) throw new SqlFailure('DUPLICATE_COLUMN', [text], at)
    return text
  }
  if (change.kind === 'add')
    return [
      ...columns,
      { id: owner.lastId, name: unused(change.name), type: attributeType(owner, change, resolution) },
    ]
  const column = columns.find(({ name }) => name === change.name.text)
  if (change.kind === 'drop' && (column !== undefined || change.ifExists))
    return columns.filter((each) => each !== column)
  if (column === undefined || change.kind === 'drop')
    throw new SqlFailure(
      'COLUMN_NOT_FOUND',
      [change.name.text, change.kind === 'rename' ? '' : ofRelation(owner)],
      change.name.at,
    )
  const part =
    change.kind === 'rename'
      ? { name: unused(change.to) }
      : { type: attributeType(owner, change, resolution) }
  return columns.with(columns.indexOf(column), { ...column, ...part })
}

function attributeType(
  owner: CompositeDefinition,
  { name, type: syntax }: AttributeSyntax,
  resolution: NameResolution,
): SqlType {
  const type = namedType(syntax, resolution)
  const invalid = (text: string): SqlFailure => new SqlFailure('INVALID_TYPE_DEFINITION', [text], syntax.at)
  if (isPseudoType(type)) throw invalid(`column "${name.text}" has pseudo-type ${postgresTypeText(type)}`)
  if (hasPart(type, (part) => isComposite(part) && part.named.oid === owner.oid))
    throw invalid(`composite type ${owner.name} cannot be made a member of itself`)
  return typeReference(type)
}
