/** Grammar of CREATE, ALTER and DROP TRIGGER, which the `postgres` dialect adds. */

import { SqlFailure } from '../errors/failure.ts'
import type { QualifiedName } from '../names/object-name.ts'
import { TRIGGER_EVENTS, type TriggerEvent } from '../schema/definition-parts.ts'
import { SERVICE_ROLE } from '../schema/objects.ts'
import { parseTiming } from './foreign-keys.ts'
import { parseWritten } from './indexes.ts'
import { INTEGER, NUMBER, TEXT } from './lexer.ts'
import type { Name } from './query-syntax.ts'
import type { CreateTriggerSyntax, StatementSyntax, TableChange } from './syntax.ts'
import { parseCascade } from './tables.ts'
import type { TokenReader } from './token-reader.ts'

/** Returns null if another statement follows. */
export function parseTriggerStatement(reader: TokenReader): StatementSyntax | null {
  const { at } = reader
  if (reader.dialect !== 'postgres') return null
  const isReplace = reader.takeAll('create or replace trigger')
  if (isReplace || reader.takeAll('create trigger')) return parseCreateTrigger(reader, isReplace, at)
  if (reader.takeAll('create constraint trigger')) return parseCreateTrigger(reader, false, at, true)
  if (reader.takeAll('create or replace constraint trigger'))
    reader.unsupported('CREATE OR REPLACE CONSTRAINT TRIGGER', 'drop the trigger first')
  if (reader.takeAll('alter trigger')) {
    const target = parseTriggerName(reader)
    if (reader.is('depends') || reader.is('no')) reader.unsupported('ALTER TRIGGER … DEPENDS ON EXTENSION')
    if (reader.takeAll(`owner to ${SERVICE_ROLE}`)) return { kind: 'alter trigger', ...target, to: null, at }
    reader.expect('rename')
    reader.expect('to')
    return { kind: 'alter trigger', ...target, to: reader.name('a trigger name'), at }
  }
  if (!reader.takeAll('drop trigger')) return null
  const ifExists = reader.takeAll('if exists')
  const target = parseTriggerName(reader)
  // Nothing can depend on a trigger.
  parseCascade(reader)
  return { kind: 'drop trigger', ...target, ifExists, at }
}

/** name ON table */
export function parseTriggerName(reader: TokenReader): {
  readonly name: Name
  readonly table: QualifiedName
} {
  const name = reader.name('a trigger name')
  reader.expect('on')
  return { name, table: reader.qualified() }
}

const MODES = [
  ['disable', 'disabled'],
  ['enable', 'origin'],
  ['enable replica', 'replica'],
  ['enable always', 'always'],
] as const

/** The actions ENABLE and DISABLE TRIGGER of ALTER TABLE. Returns null if another action follows. */
export function parseTriggerMode(reader: TokenReader): TableChange | null {
  const { at } = reader
  const [, mode] = MODES.find(([words]) => reader.takeAll(`${words} trigger`)) ?? []
  if (mode === undefined) return null
  const groups = mode === 'origin' || mode === 'disabled' ? (['all', 'user'] as const) : []
  const target = groups.find((word) => reader.take(word)) ?? reader.name('a trigger name')
  return { kind: 'trigger mode', target, mode, at }
}

function parseCreateTrigger(
  reader: TokenReader,
  isReplace: boolean,
  at: number,
  isConstraint = false,
): CreateTriggerSyntax {
  const name = reader.name('a trigger name')
  if (isConstraint && !reader.is('after')) reader.fail('AFTER is expected')
  const timing = reader.takeAll('instead of')
    ? 'instead'
    : (reader.expectOne(['before', 'after']) as 'before' | 'after')
  const events = parseEvents(reader)
  reader.expect('on')
  const table = reader.qualified()
  const clauses = isConstraint ? parseConstraintClauses(reader) : parseTransitionTables(reader)
  const hasLevel = reader.takeAll('for each') || reader.take('for')
  const level = hasLevel && reader.expectOne(['row', 'statement']) === 'row' ? 'row' : 'statement'
  let condition: CreateTriggerSyntax['condition'] = null
  if (reader.take('when')) {
    reader.expect('(')
    condition = parseWritten(reader)
    reader.expect(')')
  }
  const { text, starts, ends } = reader.tokens
  const marks = text.slice(ends[reader.at - 1], starts[reader.at])
  reader.expect('execute')
  reader.expectOne(['function', 'procedure'])
  const routine = reader.qualified('a function name')
  const args = parseArguments(reader)
  return {
    kind: 'create trigger',
    isReplace,
    marks,
    name,
    timing,
    ...events,
    table,
    level,
    condition,
    routine,
    args,
    ...clauses,
    at,
  }
}

function parseConstraintClauses(reader: TokenReader): Pick<CreateTriggerSyntax, 'constraintTiming'> {
  if (reader.is('from')) reader.unsupported('FROM in a constraint trigger', 'leave it out')
  const constraintTiming = parseTiming(reader) ?? 'immediate'
  if (!reader.is('for') || reader.peek() !== 'each' || reader.peek(2) !== 'row')
    reader.fail('FOR EACH ROW is expected')
  return { constraintTiming }
}

function parseTransitionTables(reader: TokenReader): Pick<CreateTriggerSyntax, 'oldTable' | 'newTable'> {
  const names: { oldTable?: string; newTable?: string } = {}
  if (!reader.take('referencing')) return names
  do {
    const { at } = reader
    const version = reader.expectOne(['old', 'new']) as 'old' | 'new'
    if (reader.is('row')) reader.unsupported('naming a row in REFERENCING', 'use OLD TABLE or NEW TABLE')
    reader.expect('table')
    reader.take('as')
    if (names[`${version}Table`] !== undefined)
      throw new SqlFailure(
        'INVALID_DEFINITION',
        [`${version.toUpperCase()} TABLE cannot be specified multiple times`],
        at,
      )
    names[`${version}Table`] = reader.name('a table name').text
  } while (reader.is('old') || reader.is('new'))
  return names
}

function parseEvents(reader: TokenReader): Pick<CreateTriggerSyntax, 'events' | 'columns'> {
  const written = new Set<string>()
  const columns: Name[] = []
  do {
    if (written.has(reader.word)) reader.fail('duplicate trigger events specified')
    const event = reader.expectOne(TRIGGER_EVENTS) as TriggerEvent
    written.add(event)
    if (event !== 'update' || !reader.take('of')) continue
    do columns.push(reader.name('a column name'))
    while (reader.take(','))
  } while (reader.take('or'))
  return { events: TRIGGER_EVENTS.filter((event) => written.has(event)), columns }
}

function parseArguments(reader: TokenReader): string[] {
  const args: string[] = []
  reader.expect('(')
  if (reader.take(')')) return args
  do args.push(parseArgument(reader))
  while (reader.take(','))
  reader.expect(')')
  return args
}

/** Numbers and names become strings. */
function parseArgument(reader: TokenReader): string {
  const { kind, at } = reader
  if (kind === TEXT) return reader.quoted()
  if (kind !== INTEGER && kind !== NUMBER) return reader.anyName('a string').text
  const text = reader.tokens.slice(at)
  reader.advance()
  return kind === INTEGER && Number(text) < 2 ** 31 ? `${Number(text)}` : text
}
