/** Stored expressions: defaults, checks and computed values as definitions hold them, with constants folded. */

import { SqlFailure } from '../errors/failure.ts'
import { evaluateOnce } from '../expression/compile.ts'
import type { EvalFrame, Expression, StatementContext } from '../expression/expression.ts'
import { bind, bindCondition } from '../expression-binder/bind.ts'
import { sequenceConstant } from '../expression-binder/bind-sequence-call.ts'
import { castTo, coerce, resolveUnknown } from '../expression-binder/coerce.ts'
import {
  evaluateHoisted,
  hasCall,
  hoist,
  isFrozen,
  rewriteExpression,
  usesStatementContext,
} from '../expression-binder/hoist.ts'
import type { StatementInputs } from '../expression-binder/inputs.ts'
import { inIntervalStyle } from '../expression-binder/interval-style.ts'
import { namedType } from '../expression-binder/named-type.ts'
import {
  type Binder,
  emptyScope,
  type NameScope,
  type SubquerySyntax,
  tableScope,
} from '../expression-binder/scope.ts'
import { inSessionZone, usesSessionZone } from '../expression-binder/session-zone.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { functionOf } from '../functions/function-table.ts'
import { STATEMENT_TIMESTAMP } from '../functions/postgres/connection.ts'
import { SEQUENCE } from '../functions/postgres/sequence-numbers.ts'
import { TRANSACTION_TIMESTAMP } from '../functions/postgres/times.ts'
import type { WrittenExpression } from '../parser/syntax.ts'
import { typesNamedIn } from '../parser/walk.ts'
import { SEQ_COLUMN, type StoredExpression, type TableDefinition } from '../schema/definition.ts'
import { enumOf, typeDependency } from '../schema/needed-objects.ts'
import type { SequenceDefinition } from '../schema/objects.ts'
import { LONG_KINDS } from '../types/descriptors.ts'
import { CLOCK_WORDS } from '../types/postgres/time-input.ts'
import { isTemporal } from '../types/postgres/time-values.ts'
import { hasKind, hasPart, isComposite, type SqlType, withoutDomain } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { sourceOf } from './source-text.ts'

/** The context of a DDL statement. `context` is charged for constant folding, which cannot yield and is limited. */
export interface DdlContext {
  readonly inputs: StatementInputs
  readonly context: StatementContext
  /** F10: the check of a domain reaches replicas only if a column has that domain. */
  readonly isDomainCheck?: boolean
}

/** Returns null for DEFAULT NULL, which is the same as no default. */
export function storedDefault(
  written: WrittenExpression,
  type: SqlType,
  ddl: DdlContext,
): StoredExpression | null {
  const { expression: syntax } = written
  const scope = { ...emptyScope(withoutRoutines(ddl.inputs, 'DEFAULT')), subquery: refuseSubquery('DEFAULT') }
  const isPostgres = ddl.inputs.environment.dialect === 'postgres'
  const bound = bind(syntax, isPostgres ? { ...scope, column: refuseColumn } : scope)
  const stored = keep(coerce(bound, type, 'assignment', syntax.at, ddl.inputs), written, null, ddl, 'DEFAULT')
  return stored.expression.kind === 'value' && stored.values[0] === null ? null : stored
}

function refuseColumn(_table: string, _name: string, at?: number): never {
  throw new SqlFailure(
    'NOT_SUPPORTED',
    ['a column in DEFAULT', 'use single quotes for a string, or a generated column'],
    at,
  )
}

/** The default of a SERIAL or identity column. */
export function sequenceDefault({ oid }: SequenceDefinition, type: SqlType): StoredExpression {
  const next: Expression = {
    kind: 'call',
    type: { kind: 'bigint' },
    function: SEQUENCE.next,
    args: [sequenceConstant(oid)],
  }
  const expression = type.kind === 'bigint' ? next : castTo(next, type, -1, FUNCTION.assignmentCast)
  return { expression, values: [], dependsOn: [{ oid, column: 0 }] }
}

export function storedCheck(
  written: WrittenExpression,
  table: TableDefinition,
  ddl: DdlContext,
): StoredExpression {
  const { expression: syntax } = written
  const bindWith = (inputs: StatementInputs): Expression =>
    bindCondition(syntax, rowScope(table, inputs, 'CHECK'), 'CHECK')
  const bound = bindWith(ddl.inputs)
  const stored = usesStatementContext(bound) ? null : keep(bound, written, table, ddl, 'CHECK')
  if (stored !== null && !dependsOnZone(bindWith, ddl.inputs)) return stored
  const hint = 'a CHECK constraint must always give the same result for the same row'
  throw new SqlFailure(
    'NOT_SUPPORTED',
    ['a function that depends on the time, the session or random numbers in CHECK', hint],
    syntax.at,
  )
}

/** An expression whose results are stored, in a column or an index, so nothing but the row may affect them. */
export function storedComputation(
  written: WrittenExpression,
  table: TableDefinition,
  ddl: DdlContext,
  what: 'generation expression' | 'index expression' | 'index predicate' | 'topic filter',
  type?: SqlType,
): StoredExpression {
  const { expression: syntax } = written
  const bindWith = (inputs: StatementInputs): Expression => {
    const scope = rowScope(table, inputs, what)
    const bound =
      what === 'index predicate' || what === 'topic filter'
        ? bindCondition(syntax, scope, 'WHERE')
        : bind(syntax, scope)
    return type === undefined ? resolveUnknown(bound) : coerce(bound, type, 'assignment', syntax.at, inputs)
  }
  const typed = bindWith(ddl.inputs)
  const stored = usesStatementContext(typed) ? null : keep(typed, written, table, ddl, `the ${what}`)
  if (stored !== null && !dependsOnZone(bindWith, ddl.inputs) && !usesLabels(stored.expression)) return stored
  throw new SqlFailure('INVALID_DEFINITION', [`functions in ${what} must be marked IMMUTABLE`], syntax.at)
}

/** In UTC the binder leaves some conversions out, so the test binds the expression in another zone. */
function dependsOnZone(bindWith: (inputs: StatementInputs) => Expression, inputs: StatementInputs): boolean {
  const given = inputs.environment
  const environment = given.dialect === 'classic' ? given : { ...given, timeZone: 'UTC+1' }
  return usesSessionZone(hoist(bindWith({ ...inputs, environment }), []))
}

/** Whether it converts between an enum and its labels. Labels can be renamed and added. */
function usesLabels(expression: Expression): boolean {
  if (expression.kind !== 'call') return false
  const { type, args } = expression
  const isFromEnum = args.some((arg) => enumOf(arg.type) !== 0)
  const converts = enumOf(type) === 0 ? isFromEnum && LONG_KINDS.has(type.kind) : !isFromEnum
  return converts || args.some(usesLabels)
}

/** The table's own columns, without the system columns. */
export function rowScope(table: TableDefinition, inputs: StatementInputs, clause: string): NameScope {
  const scope = tableScope(table, '', withoutRoutines(inputs, clause))
  return {
    ...scope,
    subquery: refuseSubquery(clause),
    refuseRow: (name) => {
      if (name === table.name)
        throw new SqlFailure('NOT_SUPPORTED', [`a whole row in ${clause}`, 'name its columns'])
    },
    column: (...name) => {
      const found = scope.column(...name)
      if (found === null || (found.kind === 'column' && found.column >= SEQ_COLUMN)) return null
      // The expression must outlive a change of the column from its domain to the base type.
      return found.type.domain === undefined ? found : { ...found, type: withoutDomain(found.type) }
    },
  }
}

/** Replicas evaluate stored expressions, and only the gateway node runs routines. */
function withoutRoutines(inputs: StatementInputs, clause: string): StatementInputs {
  return {
    ...inputs,
    onRoutine: ({ at }) => {
      throw new SqlFailure(
        'NOT_SUPPORTED',
        [`a stored function in ${clause}`, 'call it in a trigger instead'],
        at,
      )
    },
  }
}

function refuseSubquery(clause: string): (binder: Binder, syntax: SubquerySyntax) => never {
  return (_binder, { at }) => {
    throw new SqlFailure('NOT_SUPPORTED', [`a subquery in ${clause}`, `${clause} cannot read other rows`], at)
  }
}

/** The value that existing rows get from the default of a new column, which must not be volatile. */
export function valueForExistingRows(
  { expression, values }: StoredExpression,
  { inputs, context }: DdlContext,
): Value {
  const { timeZone, intervalStyle } = inputs.environment
  return evaluateOnce(inSessionZone(inIntervalStyle(expression, intervalStyle), timeZone), {
    values,
    context,
  })
}

function keep(
  expression: Expression,
  written: WrittenExpression,
  table: TableDefinition | null,
  { inputs, context, isDomainCheck }: DdlContext,
  what: string,
): StoredExpression {
  // The stored form would keep the fields that the type has today.
  const composite = typesNamedIn(written.expression).find(
    (name) => inputs.environment.dialect === 'postgres' && hasPart(namedType(name, inputs), isComposite),
  )
  if (composite !== undefined)
    throw new SqlFailure('NOT_SUPPORTED', [`a composite type in ${what}`, ''], composite.at)
  const taken: Expression[] = []
  // A session with other settings converts a default when it plans its write.
  const kept = inSessionZone(
    hoist(inIntervalStyle(withTransactionTime(expression), 'postgres'), taken),
    'UTC',
  )
  // Domains that test each other could recurse without end.
  if (hasCall(kept, (call) => call.function === FUNCTION.domainCheck))
    throw new SqlFailure(
      'NOT_SUPPORTED',
      [`a cast to a domain in ${what}`, 'cast to its base type'],
      written.expression.at,
    )
  if (!isDomainCheck && !isFrozen(kept)) {
    const hint = 'its result may differ between nodes; supply the value in the statement instead'
    throw new SqlFailure('NOT_SUPPORTED', [`this function in ${what}`, hint], written.expression.at)
  }
  for (const constant of taken) refuseLateClock(constant, { values: inputs.values, context })
  const stored = { expression: kept, values: evaluateHoisted(taken, { values: inputs.values, context }) }
  const dependsOn = [...objectsIn(expression, new Set())].map((oid) => ({ oid, column: 0 }))
  return {
    ...stored,
    ...sourceOf(written, expression, table, inputs, context.clock),
    ...(dependsOn.length > 0 && { dependsOn }),
  }
}

/** Unlike the literal 'now', 'now'::text::timestamp means the time of each use, so it must not be folded. */
function refuseLateClock(constant: Expression, frame: EvalFrame): void {
  if (constant.kind !== 'call') return
  for (const arg of constant.args) refuseLateClock(arg, frame)
  const [operand] = constant.args
  if (
    operand === undefined ||
    !hasKind(operand.type, 'text') ||
    !/cast|^date$/.test(functionOf(constant.function).name)
  )
    return
  if (isTemporal(constant.type) && CLOCK_WORDS.test(String(evaluateOnce(operand, frame))))
    throw new SqlFailure(
      'NOT_SUPPORTED',
      ["converting the text 'now' or 'today' in a definition", 'use now() or CURRENT_DATE'],
      constant.at,
    )
}

/** Replicas know only the time of the transaction. */
function withTransactionTime(expression: Expression): Expression {
  return rewriteExpression(expression, (part) =>
    part.kind === 'call' && part.function === STATEMENT_TIMESTAMP
      ? { ...part, function: TRANSACTION_TIMESTAMP }
      : null,
  )
}

/** Collects the OIDs of enums and sequences. */
function objectsIn(expression: Expression, found: Set<number>): Set<number> {
  if (typeDependency(expression.type) !== 0) found.add(typeDependency(expression.type))
  if (expression.kind !== 'call') return found
  const [first] = expression.args
  if (expression.function === SEQUENCE.next && first?.kind === 'constant') found.add(first.value as number)
  for (const arg of expression.args) objectsIn(arg, found)
  return found
}
