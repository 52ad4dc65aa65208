/**
 * Commands that an operator leaves out of a replay because they crash the applier (R21), and their descriptions. A
 * description names commands, keys and tables. It never contains other arguments, which may be values or passwords.
 */
import {
  findCommandRow,
  internalCommands,
  KV_CODES,
  WRITE_PLAN_CODES,
} from '../../engine/commands/command-table.ts'
import { decodeHeld } from '../../engine/locks/lock-codec.ts'
import type { Engine } from '../../engine/types.ts'
import { codedError } from '../../lib/coded-error.ts'
import { decodeAuthStamp } from '../../protocol/auth-stamp.ts'
import { CommandCursor } from '../../protocol/command-cursor.ts'
import { commandKeys } from '../../protocol/command-keys.ts'
import type { DecodedCommand } from '../../protocol/commands.ts'
import { type Entry, EntryKind } from '../../protocol/entry.ts'
import { decodeKv } from '../../protocol/kv.ts'
import { decodeOnce } from '../../protocol/once.ts'
import { decodeStamp } from '../../protocol/runs.ts'
import { decodeInner } from '../../protocol/transaction.ts'
import { type LogPosition, positionText } from '../../replica/apply-trace.ts'
import { decodeTemplate } from '../../sql/write-format/codec.ts'
import {
  readCommittedTable,
  readFinalInsert,
  SECTIONS,
  sectionReader,
} from '../../sql/write-format/commit-request.ts'

const ITEMS_SHOWN = 5
const KEY_BYTES_SHOWN = 64

export interface SkippedCommand extends LogPosition {
  /** The wall-clock time of its entry. */
  readonly timeMs: number
  /** '' for root and for the cluster's own commands. */
  readonly user: string
  readonly database: number
  readonly bytes: number
  /** Not escaped: keys may contain any character. */
  readonly description: string
}

/** Whether one of `skips` names the position, or its whole entry. */
export function isSkipped(skips: readonly LogPosition[], index: number, command: number): boolean {
  return skips.some((skip) => skip.index === index && (skip.command === 0 || skip.command === command))
}

/** The commands of `entry` that `skips` name. */
export function skippedIn(entry: Entry, skips: readonly LogPosition[], engine: Engine): SkippedCommand[] {
  const found: SkippedCommand[] = []
  if (entry.kind !== EntryKind.commands) return found
  for (const cursor = new CommandCursor(entry); cursor.hasCommand(); cursor.next())
    if (isSkipped(skips, entry.index, cursor.number)) found.push(skippedAt(cursor, engine))
  return found
}

export function skippedAt(cursor: CommandCursor, engine: Engine): SkippedCommand {
  const command = cursor.decode()
  return {
    index: cursor.index,
    command: cursor.number,
    timeMs: engine.wallTime.toWall(decodeStamp(cursor.payload)),
    user: command.authStamp === undefined ? '' : decodeAuthStamp(command.authStamp).account,
    database: command.database,
    bytes: command.args.reduce((sum, arg) => sum + arg.length, 0),
    description: describe(command, engine),
  }
}

/** NO_COMMAND if one of `skips` matches nothing in `found`: it is probably mistyped. */
export function unmatchedError(skips: readonly LogPosition[], found: readonly LogPosition[]): Error | null {
  const unmatched = skips.find(
    (skip) => !found.some(({ index, command }) => isSkipped([skip], index, command)),
  )
  if (unmatched === undefined) return null
  return codedError('NO_COMMAND', `The log to replay has no command at ${positionText(unmatched)}`)
}

function describe(command: DecodedCommand, engine: Engine): string {
  const name = findCommandRow(command.code)?.name.replace('|', ' ').toUpperCase() ?? `code ${command.code}`
  try {
    return describeArguments(name, command, engine)
  } catch {
    // Malformed arguments may be the very reason why it crashes.
    return name
  }
}

function describeArguments(name: string, { code, args }: DecodedCommand, engine: Engine): string {
  const { once, held, exec, commit } = internalCommands
  if (code === once.code) return describe(decodeOnce(args).command, engine)
  if (code === held.code) return describe(decodeHeld(args).inner, engine)
  if (code === exec.code)
    return `MULTI (${listed(decodeInner(args), (inner) => describe(inner, engine), '; ')})`
  if (WRITE_PLAN_CODES.includes(code)) {
    const templates = args.filter((_, at) => at % 2 === 1)
    return `SQL ${listed(templates, (template) => statementText(template, engine), '; ')}`
  }
  if (code === commit.code)
    return `SQL COMMIT (${listed(
      args.slice(1).flatMap((section) => changesOf(section, engine)),
      (text) => text,
      '; ',
    )})`
  if (KV_CODES.includes(code)) {
    const { then, otherwise } = decodeKv(args)
    return `HTTP write on ${listed([...then, ...otherwise], ({ key }) => keyText(key))}`
  }
  const row = findCommandRow(code)
  const keys = row === null ? [] : commandKeys(row, args)
  return keys.length === 0 ? name : `${name} on ${listed(keys, keyText)}`
}

function statementText(bytes: Buffer, engine: Engine): string {
  const template = decodeTemplate(bytes)
  const id = template.kind === 'insert' ? template.table : template.target.table
  return `${template.kind.toUpperCase()} on ${tableText(id, engine)}`
}

function changesOf(section: Buffer, engine: Engine): string[] {
  if (section[0] === SECTIONS.schema) return ['schema changes']
  if (section[0] === SECTIONS.finalInsert)
    return [statementText(readFinalInsert(sectionReader(section))[1] as Buffer, engine)]
  if (section[0] !== SECTIONS.rows) return []
  const { table, rows } = readCommittedTable(sectionReader(section))
  return [`${rows.length} row(s) of ${tableText(table, engine)}`]
}

function tableText(id: number, { tables }: Engine): string {
  const table = tables.definitions.tableById(id)
  return table === null ? `table ${id}` : `${table.namespace}.${table.name}`
}

function keyText(key: Buffer): string {
  return `"${key.toString('utf8', 0, KEY_BYTES_SHOWN)}${key.length > KEY_BYTES_SHOWN ? '…' : ''}"`
}

function listed<T>(items: readonly T[], text: (item: T) => string, separator = ', '): string {
  const shown = items.slice(0, ITEMS_SHOWN).map(text).join(separator)
  return items.length > ITEMS_SHOWN ? `${shown} and ${items.length - ITEMS_SHOWN} more` : shown
}
