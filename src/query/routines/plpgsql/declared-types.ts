/** The resolution of the types in the declarations of PL/pgSQL. */

import { SqlFailure } from '../../../sql/errors/failure.ts'
import { withReleasedCase } from '../../../sql/expression-binder/collation.ts'
import { lookUpType, namedType, visibleBuiltin } from '../../../sql/expression-binder/named-type.ts'
import type { QualifiedName } from '../../../sql/names/object-name.ts'
import type { PlProgram, PlType } from '../../../sql/plpgsql/syntax.ts'
import { isTable, type NamespaceMember } from '../../../sql/schema/definition.ts'
import { lookUpRelation } from '../../../sql/schema/resolver.ts'
import { definedType, rowIdentityOf } from '../../../sql/schema/user-types.ts'
import { missingType } from '../../../sql/types/postgres/type-names.ts'
import type { RowType, SqlType } from '../../../sql/types/sql-type.ts'
import { declaredCollation, withCollation } from '../../../sql/types/sql-type.ts'
import type { TypeSyntax } from '../../../sql/types/type-syntax.ts'
import { mayUseType } from '../../privileges/object-access.ts'
import { type BindingScope, type Bindings, bindingsOf, countBinding } from './bindings.ts'

type SchemaType = Extract<PlType, { kind: 'named' | 'relation' }>

/** Throws SqlFailure. */
export function resolveDeclaredType(type: SchemaType, bindings: Bindings): SqlType {
  let found = bindings.types.get(type)
  if (found !== undefined) return found
  found =
    type.kind === 'named'
      ? typeNamed(type.syntax, bindings)
      : typeInRelation(type.name, type.column, bindings)
  countBinding()
  bindings.types.set(type, found)
  return found
}

/** The check when a routine is created. Throws SqlFailure. */
export function checkDeclaredTypes({ declaredTypes }: PlProgram, scope: BindingScope): void {
  const bindings = bindingsOf(scope)
  for (const type of declaredTypes)
    if (type.kind === 'named' || type.kind === 'relation') resolveDeclaredType(type, bindings)
}

function typeNamed(syntax: TypeSyntax, bindings: Bindings): SqlType {
  if (visibleBuiltin(syntax, bindings) !== null) {
    const type = namedType(syntax, bindings)
    const collation = declaredCollation(type)
    return collation === undefined ? type : withCollation(type, withReleasedCase(collation, bindings))
  }
  const owner = lookUpType(syntax, bindings)?.member
  if (owner !== undefined && isHidden(owner, bindings)) throw missingType(syntax)
  // A catalog has no named row type, but a variable can hold its rows.
  const row =
    owner === undefined && !syntax.isArray ? rowTypeNamed({ namespace: '', ...syntax }, bindings) : null
  return row ?? namedType(syntax, bindings)
}

function typeInRelation(name: QualifiedName, column: string | null, bindings: Bindings): SqlType {
  const row = rowTypeNamed(name, bindings)
  if (row === null) throw new SqlFailure('UNKNOWN_ROW_SOURCE', [name.name])
  if (column === null) return row
  const field = row.fields.find((each) => each.name === column)
  if (field === undefined) throw new SqlFailure('UNKNOWN_COLUMN', [`${name.name}.${column}`, ''])
  return field.type
}

function rowTypeNamed(name: QualifiedName, bindings: Bindings): RowType | null {
  const { definitions } = bindings
  const member = lookUpRelation(bindings, name) ?? lookUpType(name, bindings)?.member
  if (member?.kind === 'composite') return definedType(member, definitions) as RowType
  if (member === undefined || !(isTable(member) || member.kind === 'view') || isHidden(member, bindings))
    return null
  const row = definedType(member, definitions) as RowType
  return rowIdentityOf(member) === undefined ? { kind: 'record', fields: row.fields } : row
}

/** Q12: the name of a hidden table must fail like an unknown one. */
function isHidden(member: NamespaceMember, { actor, definitions }: Bindings): boolean {
  return !mayUseType(actor, definitions, member)
}
