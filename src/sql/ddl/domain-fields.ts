/** Domains over composite types (F10). Their checks refer to fields by position, so they change with the type. */

import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { fieldAt } from '../expression-binder/bind-containers.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import type { Definitions } from '../schema/definition.ts'
import type { DomainDefinition } from '../schema/objects.ts'
import { currentType } from '../schema/user-types.ts'
import { isIdenticalType } from '../types/compatibility.ts'
import { hasPart, isComposite, type RowType, type SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { declaredType } from './dependencies.ts'

const NULL_TESTS: readonly number[] = [CONTAINER.hasNoNulls, CONTAINER.hasOnlyNulls]

/**
 * Returns null if the domain can stay as it is. `isPending` means that a background job completes the change, so the
 * checks cannot change at the same time. Throws SqlFailure.
 */
export function withCurrentFields(
  domain: DomainDefinition,
  before: Definitions,
  after: Definitions,
  isPending: boolean,
): DomainDefinition | null {
  const isChanged = (type: SqlType): boolean =>
    hasPart(
      type,
      (part) => isComposite(part) && !isIdenticalType(currentType(part, before), currentType(part, after)),
    )
  if ((domain.checks.length === 0 && domain.default === undefined) || !isChanged(domain.base)) return null
  const refuse = (): never => {
    const hint = `drop the checks and the default of the domain ${domain.name} first`
    throw new SqlFailure('NOT_SUPPORTED', ['this change of the base type of a domain', hint])
  }
  if (isPending || domain.default !== undefined) refuse()
  const follow = (part: Expression, values: readonly Value[]): Expression => {
    if (part.kind === 'column') return { ...part, type: currentType(part.type, after) }
    if (part.kind !== 'call') return isChanged(part.type) ? refuse() : part
    const args = part.args.map((arg) => follow(arg, values))
    if (NULL_TESTS.includes(part.function) || ![part, ...part.args].some(({ type }) => isChanged(type)))
      return { ...part, args }
    const [record, position] = args
    if (part.function !== CONTAINER.field || record?.type.kind !== 'record') return refuse()
    const index =
      position?.kind === 'value'
        ? values[position.index]
        : position?.kind === 'constant'
          ? position.value
          : refuse()
    const old = ((part.args[0] as Expression).type as RowType).fields[Number(index)] ?? refuse()
    const found = record.type.fields.findIndex(
      ({ name, type }) => name === old.name && declaredType(type) === declaredType(old.type),
    )
    return found === -1 ? refuse() : fieldAt(record, found)
  }
  const checks = domain.checks.map(({ condition, ...check }) => ({
    ...check,
    condition: { ...condition, expression: follow(condition.expression, condition.values) },
  }))
  return { ...domain, checks }
}
