/** Stored expressions: defaults, checks and computed values as definitions hold them, with constants folded. */

import { must } from '../../lib/assert.ts'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { columnAt } from '../binder/column-numbers.ts'
import { bindGateway, bindStored, withoutDraws } from '../binder/gateway-expression.ts'
import { SqlFailure } from '../errors/failure.ts'
import { evaluateOnce } from '../expression/compile.ts'
import {
  columnsOf,
  type EvalFrame,
  type Expression,
  type StatementContext,
} from '../expression/expression.ts'
import { bind, bindCondition } from '../expression-binder/bind.ts'
import { sequenceConstant } from '../expression-binder/bind-sequence-call.ts'
import { castTo, coerce, resolveUnknown } from '../expression-binder/coerce.ts'
import { configReferences } from '../expression-binder/config-names.ts'
import {
  evaluateHoisted,
  hasCall,
  hoist,
  isFrozen,
  isLiteral,
  isVolatile,
  maySuspend,
  rewriteExpression,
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
import { CASTS, FUNCTION } from '../functions/function-numbers.ts'
import { functionOf } from '../functions/function-table.ts'
import { STATEMENT_TIMESTAMP, STORED_STATEMENT_TIMESTAMP } from '../functions/postgres/connection.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import { SEQUENCE } from '../functions/postgres/sequence-numbers.ts'
import { TRANSACTION_TIMESTAMP } from '../functions/postgres/times.ts'
import type { WrittenExpression } from '../parser/syntax.ts'
import { typesNamedIn } from '../parser/walk.ts'
import { markedAuthor } from '../printer/author-marks.ts'
import { defaultCollation } from '../schema/collations.ts'
import { liveColumns, SEQ_COLUMN, type StoredExpression, type TableDefinition } from '../schema/definition.ts'
import { isGateway, type StoredGatewayExpression } from '../schema/gateway-expressions.ts'
import { collationDependencies, typeDependency } from '../schema/needed-objects.ts'
import { ROOT_AUTHOR, SERVICE_AUTHOR, type SequenceDefinition } from '../schema/objects.ts'
import { LONG_KINDS } from '../types/descriptors.ts'
import { CLOCK_WORDS } from '../types/postgres/time-input.ts'
import { isTemporal } from '../types/postgres/time-values.ts'
import {
  hasKind,
  hasPart,
  holdsInstants,
  isComposite,
  partsOf,
  type SqlType,
  withoutDomain,
} from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { gatewayText, needsSession } from './gateway-text.ts'
import { sourceOf } from './source-text.ts'

/** The context of a DDL statement. `context` is charged for constant folding, which cannot yield and is limited. */
export interface DdlContext {
  readonly inputs: StatementInputs
  readonly context: StatementContext
  readonly isDomainCheck?: boolean
  /** F26: returns who writes the statement. Without it, that is root or a service. Throws SqlFailure. */
  readonly author?: () => number
}

/** Returns null for DEFAULT NULL, which is the same as no default. `isOfColumn` excludes domains and views. */
export function storedDefault(
  written: WrittenExpression,
  type: SqlType,
  ddl: DdlContext,
  isOfColumn = false,
): StoredExpression | null {
  const { expression: syntax } = written
  const own = { ...ddl.inputs, uses: {} }
  const isPostgres = ddl.inputs.environment.dialect === 'postgres'
  const bindWith = (inputs: StatementInputs): Expression => {
    const scope = { ...emptyScope(inputs), subquery: refuseSubquery('DEFAULT') }
    const value = bind(syntax, isPostgres ? { ...scope, column: refuseColumn } : scope)
    return coerce(value, type, 'assignment', syntax.at, inputs)
  }
  const bound = bindWith(own)
  const stored = keep(
    { written, bound, own, bindWith, table: null, what: 'DEFAULT' },
    ddl,
    isOfColumn ? [type] : [],
  )
  if (
    !isFrozen(stored.expression) ||
    (!isOfColumn && hasPart(type, isComposite)) ||
    (mayKeepText(written, ddl) && (hasZonedConstant(bindWith, ddl.inputs) || hasStyledConstant(bound)))
  )
    return keepText({ written, bound, own, bindWith, table: null, what: 'DEFAULT', isMutable: true }, ddl)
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
  const own = { ...ddl.inputs, uses: {} }
  const bound = bindWith(own)
  const isMutable =
    isMutableCall(bound, own) ||
    dependsOnZone(bindWith, ddl.inputs) ||
    (mayKeepText(written, ddl) && (hasZonedConstant(bindWith, ddl.inputs) || printsInterval(bound)))
  if (!isMutable || mayKeepText(written, ddl)) {
    const stored = keep({ written, bound, own, bindWith, table, what: 'CHECK' }, ddl)
    // F10: only text can follow the fields of a domain's base type.
    const hasFields = ddl.isDomainCheck && table.columns.some(({ type }) => hasPart(type, isComposite))
    if (!isMutable && !hasFields && isFrozen(stored.expression)) return stored
    return keepText({ written, bound, own, bindWith, table, what: 'CHECK', isMutable }, ddl)
  }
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
  const own = { ...ddl.inputs, uses: {} }
  const bound = bindWith(own)
  const stored = isMutableCall(bound, own)
    ? null
    : keep({ written, bound, own, bindWith, table, what: `the ${what}` }, ddl)
  if (stored === null || dependsOnZone(bindWith, ddl.inputs) || usesLabels(stored.expression)) {
    if (type === undefined || !mayKeepText(written, ddl)) throw notImmutable(what, syntax.at)
    // As in PostgreSQL, only the expression must be immutable. Its cast to the column's type follows the session.
    storedComputation(written, table, ddl, what)
    return keepText({ written, bound, own, bindWith, table, what: `the ${what}`, isMutable: true }, ddl)
  }
  if (isFrozen(stored.expression)) return stored
  if (what === 'topic filter') throw notFrozen(`the ${what}`, syntax.at)
  // The text is bound again in UTC, so it cannot keep a conversion in its author's zone.
  if (hasZonedConstant(bindWith, ddl.inputs)) throw notImmutable(what, syntax.at)
  return keepText({ written, bound, own, bindWith, table, what: `the ${what}`, isMutable: false }, ddl)
}

/** Whether new types of its columns have made an immutable expression depend on the session or on an enum's labels. */
export function hasBecomeMutable(stored: StoredGatewayExpression, inputs: StatementInputs): boolean {
  const { expression } = bindGateway(stored, inputs)
  const zoned = bindGateway(asMutable(stored), inOtherZone(inputs)).expression
  // Constants are already folded, so only their values show that they were converted in a zone.
  const usesZone = instantsIn(expression) !== instantsIn(zoned) || convertsInZone(zoned)
  return hasMutableBuiltIn(expression) || usesLabels(expression) || usesZone
}

/** Only a mutable expression is bound with the session's settings. */
export function asMutable(stored: StoredGatewayExpression): StoredGatewayExpression {
  return { ...stored, gateway: { ...stored.gateway, isMutable: true } }
}

function instantsIn(expression: Expression): string {
  if (expression.kind === 'call') return expression.args.map(instantsIn).join('')
  return expression.kind === 'constant' && holdsInstants(expression.type) ? `${expression.value} ` : ''
}

export function notImmutable(what: string, at: number): SqlFailure {
  return new SqlFailure('INVALID_DEFINITION', [`functions in ${what} must be marked IMMUTABLE`], at)
}

function isMutableCall(bound: Expression, inputs: StatementInputs): boolean {
  return (
    [...(inputs.uses.routines ?? [])].some(({ volatility }) => volatility !== 'immutable') ||
    hasMutableBuiltIn(bound)
  )
}

function hasMutableBuiltIn(bound: Expression): boolean {
  return hasCall(bound, (call) => !['always', 'subquery'].includes(functionOf(call.function).stability))
}

function mayKeepText({ text }: WrittenExpression, { inputs: { environment } }: DdlContext): boolean {
  return text !== '' && environment.dialect === 'postgres'
}

function notFrozen(what: string, at: number): SqlFailure {
  const hint = 'its result may differ between nodes; supply the value in the statement instead'
  return new SqlFailure('NOT_SUPPORTED', [`this function in ${what}`, hint], at)
}

interface NewGatewayExpression {
  readonly written: WrittenExpression
  readonly bound: Expression
  /** The inputs that it was bound with. They list only its own uses. */
  readonly own: StatementInputs
  readonly bindWith: (inputs: StatementInputs) => Expression
  /** Null for a default. */
  readonly table: TableDefinition | null
  readonly what: string
  readonly isMutable: boolean
}

/** F15: the stored form of an expression that replicas cannot evaluate. Throws SqlFailure. */
function keepText(
  { written, bound, own, bindWith, table, what, isMutable }: NewGatewayExpression,
  ddl: DdlContext,
): StoredExpression {
  const { at } = written.expression
  if (!mayKeepText(written, ddl)) throw notFrozen(what, at)
  const draws: Expression[] = []
  const rest = table === null ? withoutDraws(bound, draws) : bound
  if (needsSession(own) || hasCall(rest, (call) => Object.values<number>(SEQUENCE).includes(call.function)))
    throw new SqlFailure('NOT_SUPPORTED', [`this function in ${what}`, 'call it in a stored function'], at)
  // The text would not follow a change of the type's fields.
  if (hasCall(bound, ({ routine, type }) => routine !== undefined && hasPart(type, isComposite)))
    throw new SqlFailure('NOT_SUPPORTED', [`a composite type in ${what}`, ''], at)
  const text = gatewayText(written, bindWith, table, own, ddl.context.clock)
  const used = new Set(text.references.map(({ column }) => column))
  const args =
    table?.columns.flatMap(({ id, type }) => (used.has(id) ? columnAt(withoutDomain(type), id) : [])) ?? draws
  const writer = ddl.author?.() ?? (ddl.inputs.environment.isAdministrator ? ROOT_AUTHOR : SERVICE_AUTHOR)
  const author = markedAuthor(written.text, writer, must(ddl.inputs.definitions, 'schema of a definition'))
  const collation = defaultCollation(ddl.inputs)
  const stored: StoredExpression = {
    ...text,
    expression: { kind: 'call', type: withoutDomain(bound.type), function: FUNCTION.gatewayExpression, args },
    values: [],
    gateway: { author, isMutable, ...(collation && { collation }) },
    ...versionOf(ddl.inputs),
  }
  // An expression that needs this session must fail now, rather than in every write.
  bindStored(stored, ddl.inputs)
  return stored
}

function dependsOnZone(bindWith: (inputs: StatementInputs) => Expression, inputs: StatementInputs): boolean {
  return usesSessionZone(hoist(bindWith(inOtherZone(inputs)), []))
}

/** Whether folding would fix a conversion in the author's zone. */
function hasZonedConstant(
  bindWith: (inputs: StatementInputs) => Expression,
  inputs: StatementInputs,
): boolean {
  const constants: Expression[] = []
  hoist(bindWith(inOtherZone(inputs)), constants)
  return constants.some(convertsInZone)
}

/** Whether its result depends on IntervalStyle. */
function printsInterval(expression: Expression): boolean {
  return hasCall(
    inIntervalStyle(expression, 'iso_8601'),
    (call) => call.function === CONTAINER.styledIntervals,
  )
}

/** Whether folding would fix the text of an interval. */
function hasStyledConstant(bound: Expression): boolean {
  const constants: Expression[] = []
  hoist(inIntervalStyle(bound, 'postgres'), constants)
  return constants.some(printsInterval)
}

/** Like usesSessionZone(), but ignores NULLs, and untyped literals, which are read in their author's zone. */
function convertsInZone(expression: Expression): boolean {
  return usesSessionZone(
    rewriteExpression(expression, (part) =>
      isNullLiteral(part) ||
      (part.kind === 'call' && part.args[0]?.type.kind === 'unknown' && isLiteral(part))
        ? { kind: 'constant', type: part.type, value: null }
        : null,
    ),
  )
}

/** NULL, with any number of casts. */
function isNullLiteral(expression: Expression | undefined): boolean {
  if (expression?.kind === 'call') return CASTS.has(expression.function) && isNullLiteral(expression.args[0])
  return expression?.kind === 'constant' && expression.value === null
}

/** In UTC the binder leaves some conversions out, so the tests for them bind the expression in another zone. */
function inOtherZone(inputs: StatementInputs): StatementInputs {
  const { environment } = inputs
  return environment.dialect === 'classic'
    ? inputs
    : { ...inputs, environment: { ...environment, timeZone: 'UTC+1' } }
}

/** Whether it converts between an enum and its labels. Labels can be renamed and added. */
function usesLabels(expression: Expression): boolean {
  if (expression.kind !== 'call') return false
  const { type, args } = expression
  const enums = enumsIn(type)
  const given = args.map((arg) => enumsIn(arg.type)).filter((each) => each !== '')
  const converts =
    enums === ''
      ? given.length > 0 && LONG_KINDS.has(type.kind) && expression.function !== CONTAINER.field
      : given.length === 0 || (CASTS.has(expression.function) && given[0] !== enums)
  return (converts && expression.routine === undefined) || args.some(usesLabels)
}

/** The enums among a type and its parts, with their positions; '' if there are none. */
function enumsIn(type: SqlType): string {
  return partsOf(type)
    .flatMap((part, at) => (part.kind === 'enum' ? `${at}:${part.oid}` : []))
    .join()
}

/** The table's own columns, without the system columns. */
export function rowScope(table: TableDefinition, inputs: StatementInputs, clause: string): NameScope {
  const scope = tableScope(table, '', inputs)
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

function refuseSubquery(clause: string): (binder: Binder, syntax: SubquerySyntax) => never {
  return (_binder, { at }) => {
    throw new SqlFailure('NOT_SUPPORTED', [`a subquery in ${clause}`, `${clause} cannot read other rows`], at)
  }
}

/** The value that existing rows get from the default of a new column. Undefined if each row must evaluate it. */
export function valueForExistingRows(
  stored: StoredExpression,
  { inputs, context }: DdlContext,
): Value | undefined {
  const { expression, values } = isGateway(stored) ? bindStored(stored, inputs) : stored
  if (isVolatile(expression) || maySuspend(expression) || columnsOf(expression).size > 0) return undefined
  const { timeZone, intervalStyle } = inputs.environment
  return evaluateOnce(inSessionZone(inIntervalStyle(expression, intervalStyle), timeZone), {
    values,
    context,
  })
}

/** The fields of the composite types in `columnTypes` cannot change, so the stored form may keep them (F10). */
function keep(
  { written, bound: expression, own, bindWith, table, what }: Omit<NewGatewayExpression, 'isMutable'>,
  { inputs, context, isDomainCheck }: DdlContext,
  columnTypes = table === null || isDomainCheck ? [] : liveColumns(table).map(({ type }) => type),
): StoredExpression {
  const fixed = new Set(
    columnTypes.flatMap(partsOf).flatMap((part) => (isComposite(part) ? part.named.oid : [])),
  )
  const mayChange = (part: SqlType): boolean => isComposite(part) && !fixed.has(part.named.oid)
  const composite = typesNamedIn(written.expression).find(
    (name) => inputs.environment.dialect === 'postgres' && hasPart(namedType(name, inputs), mayChange),
  )
  if (composite !== undefined)
    throw new SqlFailure('NOT_SUPPORTED', [`a composite type in ${what}`, ''], composite.at)
  const taken: Expression[] = []
  // A session with other settings converts a default when it plans its write.
  const kept = inSessionZone(
    hoist(inIntervalStyle(withStoredTime(expression, inputs), 'postgres'), taken),
    'UTC',
  )
  // Domains that test each other could recurse without end.
  if (
    isDomainCheck &&
    hasCall(kept, (call) =>
      [FUNCTION.domainCheck, FUNCTION.waitingDomainCheck].some((each) => each === call.function),
    )
  )
    throw new SqlFailure(
      'NOT_SUPPORTED',
      [`a cast to a domain in ${what}`, 'cast to its base type'],
      written.expression.at,
    )
  for (const constant of taken) refuseLateClock(constant, { values: inputs.values, context })
  const stored = { expression: kept, values: evaluateHoisted(taken, { values: inputs.values, context }) }
  const configs = new Set(configReferences(expression).map(({ oid }) => oid))
  const dependsOn = [...objectsIn(expression, configs)].map((oid) => ({ oid, column: 0 }))
  // Its text must follow the renaming of a composite type or a field.
  const { source, references } =
    fixed.size > 0 && mayKeepText(written, { inputs, context }) && hasComposite(expression)
      ? gatewayText(written, bindWith, table, own, context.clock)
      : sourceOf(written, expression, table, inputs, context.clock)
  return {
    ...stored,
    ...(source !== undefined && { source }),
    ...(references && { references }),
    ...(dependsOn.length > 0 && { dependsOn }),
    ...versionOf(inputs),
  }
}

function versionOf({ environment: { clusterVersion } }: StatementInputs): { clusterVersion?: number } {
  return clusterVersion >= RELEASE_19_LEVEL ? { clusterVersion } : {}
}

function hasComposite(part: Expression): boolean {
  return hasPart(part.type, isComposite) || (part.kind === 'call' && part.args.some(hasComposite))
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

/** Before cluster version 19, replicas know only the time of the transaction. */
function withStoredTime(expression: Expression, { environment }: StatementInputs): Expression {
  const time =
    environment.clusterVersion < RELEASE_19_LEVEL ? TRANSACTION_TIMESTAMP : STORED_STATEMENT_TIMESTAMP
  return rewriteExpression(expression, (part) =>
    part.kind === 'call' && part.function === STATEMENT_TIMESTAMP ? { ...part, function: time } : null,
  )
}

/** Collects the OIDs of enums and sequences. */
function objectsIn(expression: Expression, found: Set<number>): Set<number> {
  if (typeDependency(expression.type) !== 0) found.add(typeDependency(expression.type))
  for (const { oid } of collationDependencies(expression.derived?.collation)) found.add(oid)
  if (expression.kind !== 'call') return found
  const [first] = expression.args
  if (expression.function === SEQUENCE.next && first?.kind === 'constant') found.add(first.value as number)
  for (const arg of expression.args) objectsIn(arg, found)
  return found
}
