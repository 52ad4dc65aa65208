/** Binding of a function in FROM, which becomes a lateral subquery that expands one row. */

import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { binderOf } from '../expression-binder/bind.ts'
import { bindBuiltInCall } from '../expression-binder/bind-call.ts'
import { fieldAt } from '../expression-binder/bind-containers.ts'
import {
  type BoundRoutineCall,
  bindRoutineCall,
  routineRows,
  routineValue,
  withResultType,
} from '../expression-binder/bind-routine-call.ts'
import { bindSetCall, declaredColumn, valuesCall } from '../expression-binder/bind-set-call.ts'
import { resolveUnknown } from '../expression-binder/coerce.ts'
import { chargeNodes } from '../expression-binder/plan-size.ts'
import type { Binder, NameScope, SubquerySyntax, WholeRow } from '../expression-binder/scope.ts'
import { bindJsonTable } from '../expression-binder/sql-json-queries.ts'
import { REPLICATION_FUNCTIONS } from '../functions/postgres/replication.ts'
import type { SetCall, SetColumn } from '../functions/set-function.ts'
import { setFunctionsNamed } from '../functions/set-returning.ts'
import type { SourceCallSyntax, SourceSyntax } from '../parser/query-syntax.ts'
import { isPolymorphic } from '../schema/routine-signature.ts'
import { isOutput } from '../schema/routines.ts'
import { isSameType } from '../types/compatibility.ts'
import { isAnyRecord } from '../types/postgres/cast-rules.ts'
import { isComposite, type RowType } from '../types/sql-type.ts'
import { type BoundQuery, blockOver, type NumberedCall } from './bound-query.ts'
import { columnAt, columnNumber } from './column-numbers.ts'
import { type FunctionColumn, knownColumns } from './function-columns.ts'
import type { StatementBinding } from './statement.ts'

type FunctionSyntax = Extract<SourceSyntax, { readonly kind: 'function' }>

export interface FunctionQuery {
  readonly query: BoundQuery
  /** The function returns one value for each row, so its alias stands for that value. */
  readonly isScalar: boolean
  /** The composite type whose fields are its columns. */
  readonly named: RowType['named']
  readonly known: readonly FunctionColumn[]
}

interface SourceCall {
  readonly call: SetCall
  /** The name of its only column, if the function has one for it. */
  readonly outputName: string
}

/** `scope` has the names that the arguments can refer to. */
export function bindFunction(
  syntax: FunctionSyntax,
  scope: NameScope,
  statement: StatementBinding,
): FunctionQuery {
  const { alias, hasOrdinality, at } = syntax
  const first = statement.relations
  const found = syntax.calls.flatMap((one) => callsOf(one, scope))
  const calls = found.map(({ call }) => ({ ...call, relation: statement.newRelation() }))
  const isProcedure = syntax.calls.some(({ call }) => call.isProcedure)
  const known: FunctionColumn[] = []
  let width = 0
  const items = calls.flatMap((call, i) => {
    // The alias of a function names its column too, unless the function has a name for it.
    const name = found[i]?.outputName || (calls.length === 1 && alias) || call.name
    const columns = isProcedure && returnsScalar(call) ? [] : columnsOf(call, name)
    chargeNodes(scope.inputs, columns.length)
    const result = {
      type: call.callee.columns.length === 1 ? call.columns[0]?.type : undefined,
      columns: columns.map((column) => ({ name: column.name, index: width++ })),
    }
    if (result.type && isComposite(result.type)) statement.context.observer?.wholeRow(columns)
    known.push(...knownColumns(syntax, i, result, statement.context))
    return columns
  })
  const ordinality = hasOrdinality ? columnNumber(statement.newRelation(), 0) : null
  if (ordinality !== null) {
    known.push({ name: 'ordinality', index: width })
    items.push({ name: 'ordinality', expression: columnAt({ kind: 'bigint' }, ordinality) })
  }
  const type = calls.length === 1 && !hasOrdinality ? calls[0]?.columns[0]?.type : undefined
  const oneRow = { kind: 'values', relation: statement.newRelation(), rows: [[]] } as const
  const block = { ...blockOver(oneRow, items), expansions: [{ calls, ordinality }] }
  return {
    query: statement.complete(block, first, at),
    known,
    isScalar: items.length === 1 && calls.every(returnsScalar),
    named: type?.kind === 'record' && calls[0]?.callee.columns.length === 1 ? type.named : undefined,
  }
}

function returnsScalar({ callee, columns }: SetCall): boolean {
  return callee.columns.length === 1 && columns[0]?.type.kind !== 'record'
}

/** A record is expanded into its fields. */
function columnsOf(call: NumberedCall, scalarName: string): WholeRow['fields'] {
  const columns = call.columns.map(({ name, type }, i) => ({
    name,
    expression: columnAt(type, columnNumber(call.relation, i)),
  }))
  const value = columns[0]?.expression
  if (value === undefined || call.callee.columns.length !== 1) return columns
  if (value.type.kind !== 'record') return [{ name: scalarName, expression: value }]
  return value.type.fields.map(({ name }, i) => ({ name, expression: fieldAt(value, i) }))
}

/** UNNEST(a, b) is two calls that run side by side. A scalar function returns one row. */
function callsOf(syntax: SourceCallSyntax, scope: NameScope): readonly SourceCall[] {
  const { call: written } = syntax
  const { name, args, at } = written
  const binder = binderOf(written.isProcedure === true ? { ...scope, subquery: refuseSubquery } : scope)
  if (written.json?.tableColumns !== undefined) {
    definedColumns(syntax, false, scope)
    return [{ call: bindJsonTable(binder, written), outputName: '' }]
  }
  const found = bindRoutineCall(binder, written)
  if (found.routine !== null) return [routineSource(found, syntax, scope)]
  let calls: readonly SetCall[]
  if (setFunctionsNamed(name, scope.inputs.environment.dialect).length === 0) {
    const value = bindBuiltInCall(binder, written, found.args)
    scope.inputs.onBound?.(written, value)
    const call = valuesCall(name, [resolveUnknown(value)], at)
    // These have output parameters, so their records need no column definition list.
    if (REPLICATION_FUNCTIONS.has(name) && definedColumns(syntax, false, scope).length === 0)
      return [{ call, outputName: '' }]
    calls = [call]
  } else if (name === 'unnest' && args.length > 1)
    calls = args.map((arg, i) => bindSetCall(binder, { name, args: [arg], at }, found.args?.slice(i, i + 1)))
  else calls = [bindSetCall(binder, written, found.args)]
  return calls.map((call) => ({
    call: withDefinitions(call, syntax, scope),
    outputName: call.callee.columns[0] ?? '',
  }))
}

function refuseSubquery(_binder: Binder, { at }: SubquerySyntax): never {
  throw new SqlFailure('NOT_SUPPORTED', ['a subquery in an argument of CALL', ''], at)
}

function routineSource(found: BoundRoutineCall, syntax: SourceCallSyntax, scope: NameScope): SourceCall {
  const { name, at } = syntax.call
  const { definition, resultType } = found.routine
  const isAnonymous =
    resultType.kind === 'record' && resultType.named === undefined && isPolymorphic(definition.typeOid)
  const fields = definedColumns(syntax, isAnonymous || isAnyRecord(resultType), scope)
  const typed = fields.length === 0 ? found : withResultType(found, { kind: 'record', fields })
  return {
    call: definition.returnsSet
      ? { ...routineRows(typed), name }
      : valuesCall(name, [routineValue(typed)], at),
    outputName: definition.parameters.find(isOutput)?.name ?? '',
  }
}

const POPULATING = /^jsonb?_populate_record(?:set)?$/

/** If its first argument is NULL::record, such a function takes its fields from the column definition list. */
function populating(call: SetCall, type: RowType): SetCall {
  const args = call.args.map((arg, i): Expression => (i === 0 ? { ...arg, type } : arg))
  return { ...call, args, columns: [{ name: call.name, type, length: 0 }] }
}

function withDefinitions(call: SetCall, syntax: SourceCallSyntax, scope: NameScope): SetCall {
  const [first, second] = call.columns
  const isAnonymous = second === undefined && first?.type.kind === 'record' && first.type.named === undefined
  const columns = definedColumns(syntax, first === undefined || isAnonymous, scope)
  if (first === undefined) return { ...call, columns }
  if (!isAnonymous) return call
  const type = { kind: 'record', fields: columns } as const
  if (isAnyRecord(first.type) && POPULATING.test(call.name)) return populating(call, type)
  if (isSameType(type, first.type)) return { ...call, columns: [{ ...first, type }] }
  throw new SqlFailure(
    'CALL_TYPES',
    ['function return row and query-specified return row do not match'],
    call.at,
  )
}

/** Binds the column definition list, AS x (a INT, b TEXT). */
function definedColumns(
  { call, definitions }: SourceCallSyntax,
  isNeeded: boolean,
  { inputs }: NameScope,
): readonly SetColumn[] {
  if (isNeeded !== definitions.length > 0)
    throw new SqlFailure('COLUMN_DEFINITIONS', [isNeeded ? 'required' : 'not allowed', call.name], call.at)
  const seen = new Set<string>()
  return definitions.map(({ name: { text, at }, type }) => {
    if (seen.has(text)) throw new SqlFailure('DEFINITION_REPEATED', [text], at)
    seen.add(text)
    return declaredColumn(text, type, inputs)
  })
}
