/** Binding of gateway expressions (F1, F15) from their stored text. Each schema caches the results. */

import { must } from '../../lib/assert.ts'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import type { Meter } from '../../protocol/cost-meter.ts'
import { isSameEnvironment, POSTGRES, type SqlEnvironment } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { compile, evaluateOnce } from '../expression/compile.ts'
import type { Evaluate, Expression } from '../expression/expression.ts'
import { immutableContext } from '../expression/row-context.ts'
import { bind } from '../expression-binder/bind.ts'
import { coerce } from '../expression-binder/coerce.ts'
import { hoist, rewriteExpression } from '../expression-binder/hoist.ts'
import { inputsOf, type StatementInputs } from '../expression-binder/inputs.ts'
import { emptyScope } from '../expression-binder/scope.ts'
import { SEQUENCE } from '../functions/postgres/sequence-numbers.ts'
import { parseExpressionText } from '../parser/name-text.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import { withCurrentNames } from '../printer/current-names.ts'
import { CHARACTER_COST } from '../printer/deparse/bound-text.ts'
import { BYTEWISE_DEFAULT } from '../schema/collations.ts'
import type { Definitions } from '../schema/definition.ts'
import type { GatewayExpression, StoredExpression } from '../schema/definition-parts.ts'
import { isGateway, type StoredGatewayExpression } from '../schema/gateway-expressions.ts'
import { DEFAULT_NAMESPACE, databaseOf } from '../schema/namespace-names.ts'
import { ROOT_AUTHOR } from '../schema/objects.ts'
import { currentType } from '../schema/user-types.ts'
import { withoutModifiers } from '../types/postgres/cast-rules.ts'
import { readPostgresText } from '../types/postgres/text-form.ts'
import { hasKind, type SqlType } from '../types/sql-type.ts'
import { columnAt } from './column-numbers.ts'
import { onEveryPart, typeAtPath } from './part-conditions.ts'

/** Its constants are folded. In a default, column n stands for the result of the nth call of nextval(). */
export interface BoundStoredExpression extends Pick<StoredExpression, 'expression' | 'values'> {
  readonly evaluate: Evaluate
  readonly environment: SqlEnvironment
}

const cache = new WeakMap<Definitions, WeakMap<StoredExpression, BoundStoredExpression>>()

/** Its names are qualified, so that the session that evaluates it cannot change their meaning. */
export function storedEnvironment(
  { dependsOn }: GatewayExpression,
  namespace: string,
  session: SqlEnvironment,
): SqlEnvironment {
  return { ...session, dialect: 'postgres', database: databaseOf(namespace), searchPath: [], dependsOn }
}

export function parseStoredText(
  text: string,
  definitions: Definitions,
  environment: SqlEnvironment,
  meter?: Meter,
): { readonly syntax: ExpressionSyntax; readonly inputs: StatementInputs } {
  meter?.charge(CHARACTER_COST * text.length)
  const { expression, literals } = parseExpressionText(text)
  const inputs: StatementInputs = {
    ...inputsOf(literals, [], meter, environment, definitions),
    // A schema change must fail for an invalid constant, which would otherwise fail every write.
    onLiteral: ({ index }, type) => {
      const literal = literals[index]
      if (literal?.kind === 'text' && !hasKind(type, 'oid'))
        readPostgresText(literal.text, withoutModifiers(type), 'UTC')
    },
  }
  return { syntax: expression, inputs }
}

export type BindingSurroundings = Pick<StatementInputs, 'definitions' | 'environment'> & {
  readonly meter?: Meter
}

export function writtenVersionOf({ clusterVersion }: StoredExpression): number {
  return clusterVersion ?? RELEASE_19_LEVEL - 1
}

/** Accepts frozen expressions too. Throws SqlFailure. */
export function bindStored(stored: StoredExpression, around: BindingSurroundings): BoundStoredExpression {
  const { environment } = around
  const definitions = must(around.definitions, 'schema of a stored expression')
  const known = cache.get(definitions) ?? new WeakMap<StoredExpression, BoundStoredExpression>()
  const last = known.get(stored)
  if (last && (!stored.gateway?.isMutable || isSameEnvironment(last.environment, environment))) return last
  const { expression, values } = isGateway(stored)
    ? bindGateway(stored, around, currentType(stored.expression.type, definitions))
    : stored
  const bound = { expression, values, evaluate: compile(expression), environment }
  cache.set(definitions, known.set(stored, bound))
  return bound
}

/** With `type`, the result is assigned to that. Throws SqlFailure. */
export function bindGateway(
  stored: StoredGatewayExpression,
  around: BindingSurroundings,
  type?: SqlType,
): StoredExpression {
  return bindText(stored, around, {}, (bound, inputs) =>
    folded(withoutDraws(type ? coerce(bound, type, 'assignment', -1, inputs) : bound), inputs),
  )
}

/** The types of each untyped literal, by its index. It has one for each use, such as two before BETWEEN. */
export function literalTypes(
  stored: StoredGatewayExpression,
  around: BindingSurroundings,
): ReadonlyMap<number, readonly SqlType[]> {
  const types = new Map<number, SqlType[]>()
  const onLiteral: StatementInputs['onLiteral'] = ({ index }, type) => {
    const uses = types.get(index) ?? []
    uses.push(withoutModifiers(type))
    types.set(index, uses)
  }
  return bindText(stored, around, { onLiteral }, () => types)
}

function bindText<Result>(
  stored: StoredGatewayExpression,
  around: BindingSurroundings,
  listeners: Pick<StatementInputs, 'onLiteral'>,
  finish: (bound: Expression, inputs: StatementInputs) => Result,
): Result {
  const { author, isMutable, collation, path = [] } = stored.gateway
  const definitions = must(around.definitions, 'schema of a stored expression')
  const columns = stored.expression.args.flatMap((arg) =>
    arg.kind === 'column'
      ? { id: arg.column, name: `c${arg.column}`, arg: { ...arg, type: currentType(arg.type, definitions) } }
      : [],
  )
  // The objects that it names are in its own database. If there are none, any database will do.
  const [object] = stored.dependsOn.flatMap(
    ({ oid }) => definitions.objectByOid(oid) ?? definitions.tableByOid(oid) ?? [],
  )
  // Rows were checked and indexed by the meaning that the text had when it was written.
  const clusterVersion = Math.min(around.environment.clusterVersion, writtenVersionOf(stored))
  const environment = storedEnvironment(stored, object?.namespace ?? DEFAULT_NAMESPACE, {
    ...(isMutable ? around.environment : POSTGRES),
    clusterVersion,
    collation: collation ?? (clusterVersion >= RELEASE_19_LEVEL ? BYTEWISE_DEFAULT : undefined),
  })
  const text = withCurrentNames(stored, { columns }, definitions)
  try {
    const parsed = parseStoredText(text, definitions, environment, around.meter)
    const inputs = { ...parsed.inputs, ...listeners, authors: author === ROOT_AUTHOR ? undefined : [author] }
    const bound = bind(parsed.syntax, {
      ...emptyScope(inputs),
      hasClock: true,
      column: (_table, name) => {
        const arg = columns.find((column) => column.name === name)?.arg
        return arg === undefined ? null : { ...arg, type: typeAtPath(arg.type, path) }
      },
    })
    const [first] = columns
    return finish(first ? onEveryPart(bound, first.id, first.arg.type, path) : bound, inputs)
  } catch (error) {
    // Its position would not be one in the statement.
    throw error instanceof SqlFailure ? new SqlFailure(error.code, error.values) : error
  }
}

/** Replaces the calls of nextval() by columns, and appends them to `draws`. */
export function withoutDraws(expression: Expression, draws: Expression[] = []): Expression {
  return rewriteExpression(expression, (part) =>
    part.kind === 'call' && part.function === SEQUENCE.next && part.args[0]?.kind === 'constant'
      ? columnAt(part.type, draws.push(part) - 1)
      : null,
  )
}

function folded(bound: Expression, { values, meter, environment }: StatementInputs): StoredExpression {
  const taken: Expression[] = []
  const expression = rewriteExpression(hoist(bound, taken), (part) => {
    const constant = part.kind === 'value' ? taken[part.index] : undefined
    if (constant === undefined) return null
    try {
      const context = { ...immutableContext(meter), clusterVersion: environment.clusterVersion }
      const value = evaluateOnce(constant, { values, context })
      return { kind: 'constant', type: part.type, value }
    } catch (error) {
      // Some constants, such as a cast to a domain, need a statement.
      if (error instanceof SqlFailure && error.code === 'NOT_SUPPORTED') return constant
      throw error
    }
  })
  return { expression, values }
}
