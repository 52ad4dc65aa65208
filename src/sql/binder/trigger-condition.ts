/**
 * Trigger conditions (F1): the WHEN clause, which is stored as text together with what its names meant. In the bound
 * expression, the columns of OLD have their ids, and those of NEW are offset by EXCLUDED_COLUMNS.
 */

import type { Meter } from '../../protocol/cost-meter.ts'
import { sourceOf, withCurrentNames } from '../ddl/source-text.ts'
import { type DdlContext, rowScope } from '../ddl/stored-expression.ts'
import type { SqlEnvironment } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { columnsOf, type Expression } from '../expression/expression.ts'
import { bindCondition } from '../expression-binder/bind.ts'
import { inputsOf, type StatementInputs } from '../expression-binder/inputs.ts'
import { chargeNodes } from '../expression-binder/plan-size.ts'
import type { NameScope } from '../expression-binder/scope.ts'
import { matchName } from '../names/name-match.ts'
import { parseExpressionText } from '../parser/name-text.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import type { CreateTriggerSyntax, WrittenExpression } from '../parser/syntax.ts'
import { walkSyntax } from '../parser/walk.ts'
import { CHARACTER_COST } from '../printer/deparse/bound-text.ts'
import {
  type Definitions,
  liveColumns,
  type TableDefinition,
  type TriggerDefinition,
} from '../schema/definition.ts'
import type { GatewayExpression, SourceReference } from '../schema/definition-parts.ts'
import { databaseOf } from '../schema/namespace-names.ts'
import { typeDependency } from '../schema/needed-objects.ts'
import type { NameResolution } from '../schema/resolver.ts'
import { withoutModifiers } from '../types/postgres/cast-rules.ts'
import { readPostgresText } from '../types/postgres/text-form.ts'
import { elementOf, hasKind } from '../types/sql-type.ts'
import { EXCLUDED_COLUMNS } from '../write-format/write-plan.ts'
import { relationInLiteral } from './relation-literals.ts'
import { TABLE_OID_COLUMN } from './table-columns.ts'

/** It stands for tableoid, which is bound as a constant. No column has this id. */
const SYSTEM_COLUMN = 0

export interface BoundTriggerCondition {
  readonly expression: Expression
  /** It has the values that the expression refers to. */
  readonly inputs: StatementInputs
}

/** Returns null if the trigger has no condition. Throws SqlFailure. */
export function bindTriggerCondition(
  { condition }: Pick<TriggerDefinition, 'condition'>,
  table: TableDefinition,
  { definitions, environment }: Omit<NameResolution, 'namespace'>,
  meter?: Meter,
): BoundTriggerCondition | null {
  if (condition === undefined) return null
  meter?.charge(CHARACTER_COST * condition.source.length)
  const { expression, literals } = parseExpressionText(withCurrentNames(condition, table, definitions))
  const inputs: StatementInputs = {
    ...inputsOf(literals, [], meter, conditionEnvironment(condition, table, environment), definitions),
    // A schema change must fail for an invalid constant, which would otherwise fail every write.
    onLiteral: ({ index }, type) => {
      const literal = literals[index]
      if (literal?.kind === 'text' && !hasKind(type, 'oid'))
        readPostgresText(literal.text, withoutModifiers(type), 'UTC')
    },
  }
  return { expression: bindCondition(expression, triggerScope(table, inputs), 'WHEN'), inputs }
}

/** Its names are qualified, so that the session that fires the trigger cannot change their meaning. */
export function conditionEnvironment(
  { dependsOn }: GatewayExpression,
  { namespace }: TableDefinition,
  session: SqlEnvironment,
): SqlEnvironment {
  return { ...session, dialect: 'postgres', database: databaseOf(namespace), searchPath: [], dependsOn }
}

export function triggerScope(table: TableDefinition, inputs: StatementInputs): NameScope {
  const own = rowScope(table, inputs, 'a trigger WHEN condition')
  const tableOid: Expression = { kind: 'constant', type: TABLE_OID_COLUMN.type, value: table.oid ?? 0 }
  const inRow = (row: string, expression: Expression): Expression =>
    row === 'new' && expression.kind === 'column'
      ? { ...expression, column: expression.column + EXCLUDED_COLUMNS }
      : expression
  return {
    ...own,
    // Unlike the expressions that replicas evaluate, it may call routines.
    inputs,
    column: (row, name, at) => {
      const found = own.column('', name) ?? (name === TABLE_OID_COLUMN.name ? tableOid : null)
      if (found !== null && row === '') throw new SqlFailure('AMBIGUOUS_NAME', ['column reference', name], at)
      return found !== null && isRowName(row) ? inRow(row, found) : null
    },
    row: (row) => {
      if (!isRowName(row)) return null
      const fields = liveColumns(table).map(({ id, name, type }) => ({
        name,
        expression: inRow(row, { kind: 'column', type, column: id }),
      }))
      chargeNodes(inputs, fields.length)
      return { fields, marker: null, isScalar: false, type: own.rowType?.() }
    },
  }
}

function isRowName(name: string): boolean {
  return name === 'old' || name === 'new'
}

/** Checks the condition of a new trigger, and returns its stored form. Throws SqlFailure. */
export function defineTriggerCondition(
  trigger: CreateTriggerSyntax,
  written: WrittenExpression,
  table: TableDefinition,
  definitions: Definitions,
  { inputs: given, context }: DdlContext,
): GatewayExpression {
  const { expression: syntax, text } = written
  const resolution = { definitions, environment: given.environment, namespace: table.namespace }
  const found = columnReferences(syntax, table)
  const types = new Set<number>()
  const systemColumns: number[] = []
  const inputs: StatementInputs = {
    ...given,
    onBound: (part, { kind, type }) => {
      if (part.kind === 'column' && part.name === TABLE_OID_COLUMN.name && kind === 'constant')
        systemColumns.push(SYSTEM_COLUMN + (part.table === 'new' ? EXCLUDED_COLUMNS : 0))
      types.add(typeDependency(type))
      // sourceOf() knows only the types that a column can have.
      const named = type.domain === undefined ? elementOf(type) : null
      if (part.kind === 'cast' && named?.kind === 'record' && named.named?.name === part.type.name)
        found.push({ at: part.type.at, oid: named.named.owner })
    },
    onRoutine: ({ at }, { definition }) => found.push({ at, oid: definition.oid }),
    onLiteral: ({ index, at = -1 }, type) => {
      const literal = given.values[index]
      if (typeof literal !== 'string') return
      if (type.kind !== 'oid' || type.variant !== 'regclass') return
      const relation = relationInLiteral(resolution, literal)
      if (relation?.oid !== undefined && relation.kind !== 'system') found.push({ at, oid: relation.oid })
    },
  }
  const bound = bindCondition(syntax, triggerScope(table, inputs), 'WHEN')
  const problem = rowProblem(trigger, [...columnsOf(bound), ...systemColumns], table)
  if (problem !== null) throw new SqlFailure('INVALID_DEFINITION', [problem], syntax.at)
  const isTemporary = ({ oid }: SourceReference): boolean =>
    oid !== undefined && (definitions.objectByOid(oid) ?? definitions.tableByOid(oid)) === null
  const { sequences, advisoryLocks, notifications, changesSettings, backends } = inputs.uses
  if (sequences || advisoryLocks || notifications || changesSettings || backends || found.some(isTemporary))
    throw new SqlFailure(
      'NOT_SUPPORTED',
      ['this function in a trigger WHEN condition', 'call it in the trigger function'],
      syntax.at,
    )
  const { source = text, references = [] } = sourceOf(written, bound, null, given, context.clock)
  const first = syntax.at - parseExpressionText(text).expression.at
  const columns = new Set(found.flatMap(({ column }) => column ?? []))
  const objects = new Set([...types, ...found.map(({ oid = 0 }) => oid)])
  for (const oid of [0, table.oid ?? 0]) objects.delete(oid)
  const condition = {
    source,
    references: [...references, ...found.map((each) => ({ ...each, at: each.at - first }))],
    dependsOn: [
      ...[...columns].map((column) => ({ oid: table.oid ?? 0, column })),
      ...[...objects].map((oid) => ({ oid, column: 0 })),
    ],
  }
  // A condition that needs this session must fail now, rather than in every write.
  bindTriggerCondition({ condition }, table, resolution)
  return condition
}

/** The last token of each NEW.c and (NEW).c. A whole row has whatever columns the table has when it fires. */
function columnReferences(root: ExpressionSyntax, table: TableDefinition): SourceReference[] {
  const columns = liveColumns(table)
  const found: SourceReference[] = []
  const add = (name: string, at: number): void => {
    const column = matchName(columns, name, 'postgres')?.id
    if (column !== undefined) found.push({ at, column })
  }
  walkSyntax(root, null, (node) => {
    const syntax = node as ExpressionSyntax
    if (syntax.kind === 'parameter') throw new SqlFailure('NO_PARAMETER', [`$${syntax.number}`], syntax.at)
    if (syntax.kind === 'column' && syntax.namespace !== undefined)
      throw new SqlFailure('UNKNOWN_SOURCE', [syntax.table], syntax.at)
    if (syntax.kind === 'column' && isRowName(syntax.table)) add(syntax.name, syntax.at + 2)
    if (syntax.kind === 'field' && syntax.name !== null && isWholeRow(syntax.operand))
      add(syntax.name, syntax.at + 1)
    return null
  })
  return found
}

function isWholeRow(syntax: ExpressionSyntax): boolean {
  return syntax.kind === 'star' || (syntax.kind === 'column' && syntax.table === '' && isRowName(syntax.name))
}

/** Why a trigger cannot use these columns; null if it can. Throws SqlFailure where PostgreSQL gives 0A000. */
function rowProblem(
  { level, timing, events }: CreateTriggerSyntax,
  used: readonly number[],
  table: TableDefinition,
): string | null {
  const cannot = (kind: string, what: string): string =>
    `${kind} trigger's WHEN condition cannot reference ${what}`
  const ofNew = used.filter((column) => column >= EXCLUDED_COLUMNS)
  if (level === 'statement' && used.length > 0) return cannot('statement', 'column values')
  if (events.includes('insert') && ofNew.length < used.length) return cannot('INSERT', 'OLD values')
  if (events.includes('delete') && ofNew.length > 0) return cannot('DELETE', 'NEW values')
  if (timing === 'before' && ofNew.includes(SYSTEM_COLUMN + EXCLUDED_COLUMNS))
    throw new SqlFailure('NOT_SUPPORTED', ['NEW.tableoid in the WHEN condition of a BEFORE trigger', ''])
  const usesGenerated = table.columns.some(
    ({ id, generated }) => generated && ofNew.includes(id + EXCLUDED_COLUMNS),
  )
  return timing === 'before' && usesGenerated ? cannot('BEFORE', 'NEW generated columns') : null
}
