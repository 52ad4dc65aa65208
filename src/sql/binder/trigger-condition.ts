/**
 * Trigger conditions (F1): the WHEN clause, which is stored as text together with what its names meant. In the bound
 * expression, the columns of OLD have their ids, and those of NEW are offset by EXCLUDED_COLUMNS.
 */

import type { Meter } from '../../protocol/cost-meter.ts'
import { gatewayText, needsSession } from '../ddl/gateway-text.ts'
import { type DdlContext, rowScope } from '../ddl/stored-expression.ts'
import { SqlFailure } from '../errors/failure.ts'
import { columnsOf, type Expression } from '../expression/expression.ts'
import { bindCondition } from '../expression-binder/bind.ts'
import type { StatementInputs } from '../expression-binder/inputs.ts'
import { chargeNodes } from '../expression-binder/plan-size.ts'
import type { NameScope } from '../expression-binder/scope.ts'
import { matchName } from '../names/name-match.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import type { CreateTriggerSyntax, WrittenExpression } from '../parser/syntax.ts'
import { walkSyntax } from '../parser/walk.ts'
import { withCurrentNames } from '../printer/current-names.ts'
import {
  type Definitions,
  liveColumns,
  type TableDefinition,
  type TriggerDefinition,
} from '../schema/definition.ts'
import type { GatewayExpression, SourceReference } from '../schema/definition-parts.ts'
import type { NameResolution } from '../schema/resolver.ts'
import { EXCLUDED_COLUMNS } from '../write-format/write-plan.ts'
import { parseStoredText, storedEnvironment } from './gateway-expression.ts'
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
  const own = storedEnvironment(condition, table.namespace, environment)
  const { syntax, inputs } = parseStoredText(
    withCurrentNames(condition, table, definitions),
    definitions,
    own,
    meter,
  )
  return { expression: bindCondition(syntax, triggerScope(table, inputs), 'WHEN'), inputs }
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
  const { expression: syntax } = written
  const found = columnReferences(syntax, table)
  const systemColumns: number[] = []
  const own: StatementInputs = {
    ...given,
    uses: {},
    onBound: (part, { kind }) => {
      if (part.kind === 'column' && part.name === TABLE_OID_COLUMN.name && kind === 'constant')
        systemColumns.push(SYSTEM_COLUMN + (part.table === 'new' ? EXCLUDED_COLUMNS : 0))
    },
  }
  const bindWith = (inputs: StatementInputs): Expression =>
    bindCondition(syntax, triggerScope(table, inputs), 'WHEN')
  const bound = bindWith(own)
  const problem = rowProblem(trigger, [...columnsOf(bound), ...systemColumns], table)
  if (problem !== null) throw new SqlFailure('INVALID_DEFINITION', [problem], syntax.at)
  if (needsSession(own) || own.uses.sequences)
    throw new SqlFailure(
      'NOT_SUPPORTED',
      ['this function in a trigger WHEN condition', 'call it in the trigger function'],
      syntax.at,
    )
  const stored = gatewayText(written, bindWith, table, own, context.clock, found)
  const columns = [...new Set(found.flatMap(({ column }) => column ?? []))]
  const dependsOn = [...columns.map((column) => ({ oid: table.oid ?? 0, column })), ...stored.dependsOn]
  const condition = { ...stored, dependsOn }
  // A condition that needs this session must fail now, rather than in every write.
  bindTriggerCondition({ condition }, table, { definitions, environment: given.environment })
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
