/**
 * The names of the schema's text search configurations in casts (F43). The cast to regconfig is frozen, and knows only
 * the built-in ones. A database that has no others is not affected by this file.
 */

import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import type { SqlEnvironment } from '../environment.ts'
import type { Expression } from '../expression/expression.ts'
import { storedConfigNamed } from '../functions/postgres/text-search/find-config.ts'
import type { Definitions } from '../schema/definition.ts'
import { searchConfigsOf } from '../schema/search-configs.ts'
import { namedVariant, withNamesForOids } from '../types/postgres/builtin-types.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'

/** The part of a statement's inputs that matters here. Some callers of coerce() have no statement. */
interface Inputs {
  readonly environment: SqlEnvironment
  readonly definitions?: Definitions | null
}

interface LiteralInputs extends Inputs {
  readonly literals: number
  readonly values: readonly Value[]
  readonly assumptions: {
    push(assumption: { index: number; probe: (value: Value) => Value; found: Value }): void
  }
  readonly uses: { userTypes?: true }
}

function hasStoredConfigs({ definitions, environment }: Inputs): boolean {
  return definitions != null && searchConfigsOf({ definitions, environment }).length > 0
}

/** The literals of a view follow the parameters of its statement. */
function isLiteralIn(expression: Expression, inputs: Inputs): inputs is LiteralInputs {
  if (expression.kind !== 'value' || !('literals' in inputs)) return false
  return inputs.environment.dependsOn !== undefined || expression.index < (inputs.literals as number)
}

const positions = new WeakMap<Expression, number>()

/** The tokens of the literals in an expression that storedConfigIn() has replaced, with their OIDs. */
export function configReferences(
  expression: Expression,
): readonly { readonly at: number; readonly oid: number }[] {
  if (expression.kind === 'call') return expression.args.flatMap(configReferences)
  const at = positions.get(expression)
  return at === undefined || expression.kind !== 'constant' ? [] : [{ at, oid: expression.value as number }]
}

/** A literal that names such a configuration becomes its OID, so an index can use it. Null for anything else. */
export function storedConfigIn(
  expression: Expression,
  type: SqlType,
  inputs: Inputs | undefined,
): Expression | null {
  if (type.kind !== 'oid' || type.variant !== 'regconfig' || expression.kind !== 'value') return null
  if (inputs === undefined || !isLiteralIn(expression, inputs) || !hasStoredConfigs(inputs)) return null
  const { definitions, environment, uses } = inputs
  const text = inputs.values[expression.index] ?? null
  // The plan is valid only for this name.
  inputs.assumptions.push({ index: expression.index, probe: (value) => value, found: text })
  const found =
    typeof text === 'string' && definitions
      ? storedConfigNamed({ definitions, environment }, text)
      : undefined
  if (found === undefined) return null
  uses.userTypes = true
  const constant: Expression = { kind: 'constant', type, value: found.oid }
  positions.set(constant, expression.at ?? -1)
  return constant
}

/** The type in which a value is printed: each part that only the catalogs can name is text. */
export function printedType(type: SqlType, inputs: Inputs | undefined): SqlType {
  const named = withNamesForOids(type, namedVariant)
  if (named === type) return type
  const hasNames = inputs && inputs.environment.clusterVersion >= RELEASE_19_LEVEL && hasStoredConfigs(inputs)
  return hasNames ? named : withNamesForOids(type)
}

/** Whether a cast from or to regconfig must ask the catalogs. */
export function needsConfigLookup(
  expression: Expression,
  type: SqlType,
  inputs: Inputs | undefined,
): boolean {
  if (inputs === undefined) return false
  if (namedVariant(type) !== 'regconfig' && namedVariant(expression.type) !== 'regconfig') return false
  const isConstant = expression.kind === 'constant' && expression.value === null
  return hasStoredConfigs(inputs) && !isConstant && !(type.kind === 'oid' && isLiteralIn(expression, inputs))
}
