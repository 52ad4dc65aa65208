/** DDL generation for routines and triggers (F25). The statements are valid under any search path. */

import { must } from '../../lib/assert.ts'
import { POSTGRES } from '../environment.ts'
import { QueryMeter } from '../expression-binder/query-meter.ts'
import { printName } from '../names/print-name.ts'
import { builtInTriggerName } from '../schema/built-in-triggers.ts'
import {
  type Definitions,
  type TableDefinition,
  type TriggerDefinition,
  triggersOf,
} from '../schema/definition.ts'
import { databaseOf } from '../schema/namespace-names.ts'
import {
  type AggregateParts,
  type AggregateSupport,
  ROOT_AUTHOR,
  type RoutineDefinition,
  SERVICE_AUTHOR,
  SERVICE_ROLE,
} from '../schema/objects.ts'
import { inheritedFrom } from '../schema/partitions.ts'
import { pseudoTypeOf } from '../schema/routine-signature.ts'
import { isInput, routineOf } from '../schema/routines.ts'
import { typeByOid } from '../schema/user-types.ts'
import { tableOfView } from '../schema/view-table.ts'
import { roleText } from './access-ddl.ts'
import { qualifyCalls, qualifyCallsInStatements } from './built-in-calls.ts'
import { withCurrentNames } from './current-names.ts'
import { exportStyle } from './deparse/exported-view.ts'
import { printRoutineSource } from './deparse/routine-body.ts'
import { printText } from './expression.ts'
import { DdlPrinter } from './expression-ddl.ts'
import { RoutinePrinter, type RoutineSource } from './routine-text.ts'
import { commentOn } from './table-ddl.ts'
import { triggerText } from './trigger-text.ts'

interface CodeDdl {
  /** It is unique in the namespace, and so includes a routine's input types or a trigger's table. */
  readonly name: string
  readonly statements: readonly string[]
}

const MODE_ACTIONS = {
  origin: 'ENABLE',
  disabled: 'DISABLE',
  replica: 'ENABLE REPLICA',
  always: 'ENABLE ALWAYS',
} as const

function typeText(definitions: Definitions, { namespace }: RoutineDefinition, oid: number): string {
  const printer = new DdlPrinter(definitions, 'postgres', databaseOf(namespace))
  return pseudoTypeOf(oid)?.name ?? printer.type(must(typeByOid(definitions, oid), 'type in a signature'))
}

function inputTexts(definitions: Definitions, routine: RoutineDefinition): string[] {
  return routine.parameters.filter(isInput).map(({ typeOid }) => typeText(definitions, routine, typeOid))
}

/** With the modes, the list cannot be taken for one that includes the outputs of another overload. */
export function routineTarget(definitions: Definitions, routine: RoutineDefinition): string {
  const inputs = inputTexts(definitions, routine).map((input) => `IN ${input}`)
  return `ROUTINE ${new DdlPrinter(definitions, 'postgres').qualified(routine)}(${inputs.join(', ')})`
}

function aggregateOptions(
  definitions: Definitions,
  routine: RoutineDefinition,
  parts: AggregateParts,
): string {
  const { transition, final, typeOid, initial, hasFinalExtra } = parts
  const nameOf = ({ oid = 0, name }: AggregateSupport): string =>
    name === undefined
      ? new DdlPrinter(definitions, 'postgres').qualified(
          must(routineOf(definitions, oid), 'function of an aggregate'),
        )
      : `pg_catalog.${printName(name)}`
  return [
    `SFUNC = ${nameOf(transition)}`,
    `STYPE = ${typeText(definitions, routine, typeOid)}`,
    ...(initial === undefined ? [] : [`INITCOND = ${printText(initial)}`]),
    ...(final === undefined ? [] : [`FINALFUNC = ${nameOf(final)}`]),
    ...(hasFinalExtra ? ['FINALFUNC_EXTRA'] : []),
    ...(routine.parallel === 'unsafe' ? [] : [`PARALLEL = ${routine.parallel}`]),
  ].join(', ')
}

export function routineDdl(definitions: Definitions, routine: RoutineDefinition): CodeDdl {
  const name = new DdlPrinter(definitions, 'postgres').qualified(routine)
  const type = (oid: number): string => typeText(definitions, routine, oid)
  const target = routineTarget(definitions, routine)
  const source = (stored: RoutineSource): string => {
    const reader = { definitions, environment: POSTGRES }
    const text = printRoutineSource(
      routine,
      stored,
      reader,
      new QueryMeter(),
      exportStyle(definitions, routine.namespace),
    )
    return (stored.typeOid === undefined ? qualifyCallsInStatements : qualifyCalls)(
      text,
      definitions,
      routine.namespace,
    )
  }
  const printer = new RoutinePrinter(routine, { name, type, source })
  const create = atomically([
    // The body may name objects that are created later, or that no longer exist.
    'SET LOCAL check_function_bodies = off',
    routine.aggregate
      ? `CREATE AGGREGATE ${name}(${printer.arguments()}) (${aggregateOptions(definitions, routine, routine.aggregate)})`
      : printer.definition('CREATE').trimEnd(),
    // F26: without this statement, the routine would get the privileges of whoever restores it.
    ...(routine.author === ROOT_AUTHOR
      ? []
      : [`ALTER ${target} OWNER TO ${roleText(definitions, routine.author)}`]),
  ])
  return {
    name: `${routine.name}(${inputTexts(definitions, routine).join(', ')})`,
    statements: [create, ...commentOn(target, routine.comment)],
  }
}

/** An inherited trigger is created with the parent's, so it may need no statements. */
export function triggerDdl(
  definitions: Definitions,
  table: TableDefinition,
  trigger: TriggerDefinition,
): CodeDdl {
  const { name, mode, condition, comment } = trigger
  const printer = new DdlPrinter(definitions, 'postgres')
  const [own, target] = [`TRIGGER ${printName(name)}`, printer.qualified(table)]
  const setMode = `ALTER TABLE ${target} ${MODE_ACTIONS[mode]} ${own}`
  const inherited = inheritedFrom(definitions, table, trigger)
  if (inherited !== undefined)
    return {
      name: `${name} on ${table.name}`,
      statements: [
        ...(mode === inherited.mode ? [] : [setMode]),
        ...commentOn(`${own} ON ${target}`, comment),
      ],
    }
  const create = triggerText(
    trigger,
    table,
    {
      table: target,
      routine:
        builtInTriggerName(trigger.routine) ??
        printer.qualified(must(routineOf(definitions, trigger.routine), 'function of a trigger')),
      condition:
        condition === undefined
          ? null
          : qualifyCalls(withCurrentNames(condition, table, definitions), definitions, table.namespace),
    },
    trigger.author === SERVICE_AUTHOR ? undefined : definitions,
  )
  return {
    name: `${name} on ${table.name}`,
    statements: [
      atomically([
        create,
        ...(mode === 'origin' ? [] : [setMode]),
        ...ownerOf(`${own} ON ${target}`, trigger.author),
      ]),
      ...commentOn(`${own} ON ${target}`, comment),
    ],
  }
}

/** F26: without this statement, the code of a service would get the privileges of whoever restores it. */
export function ownerOf(target: string, author: number | undefined): string[] {
  return author === SERVICE_AUTHOR ? [`ALTER ${target} OWNER TO ${SERVICE_ROLE}`] : []
}

/**
 * Code must never run with another owner or mode than it had, not even between two statements of a restore. A
 * statement can be an earlier result of this function, or end in a comment.
 */
export function atomically(statements: readonly string[]): string {
  if (statements.length === 1) return statements.join()
  const parts = statements.map((text) => /^BEGIN;\n(.*);\nCOMMIT$/s.exec(text)?.[1] ?? text)
  const ended = parts.map((text) => (text.includes('--', text.lastIndexOf('\n')) ? `${text}\n` : text))
  return ['BEGIN', ...ended, 'COMMIT'].join(';\n')
}

/** The triggers that need statements. An inherited one follows that of its parent, which creates it. */
export function triggersToCreate(
  definitions: Definitions,
): readonly (readonly [TableDefinition, TriggerDefinition])[] {
  const views = definitions.objects.flatMap((each) => (each.kind === 'view' ? tableOfView(each) : []))
  const all = [...definitions.tables, ...views].flatMap((table) =>
    triggersOf(table).map((trigger) => [table, trigger] as const),
  )
  return [
    ...all.filter(([, { isInherited }]) => !isInherited),
    ...all.filter(
      ([table, trigger]) =>
        trigger.isInherited && triggerDdl(definitions, table, trigger).statements.length > 0,
    ),
  ]
}
