/**
 * Which user keys a command names, and which physical keys it will read (R2: what to fetch before it runs).
 */
import type { ByteString } from '../../lib/bytes.ts'
import { toByteString } from '../../lib/bytes.ts'
import type { KeyOption, KeyPlaces } from '../../protocol/command-syntax.ts'
import type { CommandSpec, DecodedCommand } from '../../protocol/commands.ts'
import { decodeKv } from '../../protocol/kv.ts'
import { decodeOnce } from '../../protocol/once.ts'
import { decodeInner, decodeWatched } from '../../protocol/transaction.ts'
import { decodeWarrant } from '../../protocol/warrant.ts'
import { accountKey } from '../accounts/account.ts'
import { auditKeys } from '../accounts/audit-log.ts'
import type { CommandContext } from '../context.ts'
import { rowsAhead } from '../keyspace/collections/ahead.ts'
import { decodeDueKey } from '../keyspace/expiry-index.ts'
import { recordPrefix } from '../keyspace/keys.ts'
import { programKeys } from '../write-plans/program-keys.ts'
import { optionWord } from './arguments.ts'
import { nameWords } from './check-command.ts'
import { findCommandRow, internalCommands } from './command-table.ts'
import { parseInteger } from './integers.ts'

const KV_CODES: readonly number[] = [
  internalCommands.kv.code,
  internalCommands.kvPut.code,
  internalCommands.kvLeased.code,
  internalCommands.kvRead.code,
]
/** Of programs of SQL. */
export const PROGRAM_CODES: readonly number[] = [
  internalCommands.changeRows.code,
  internalCommands.deleteRows.code,
]

/** The keys among `args`, which exclude the command's name. */
export function commandKeys(spec: CommandSpec, args: readonly Buffer[]): Buffer[] {
  const { name, keys, keyCount, keyOptions, keyWord } = spec
  if (keyWord !== undefined) return keysBehind(keyWord, args)
  const placed = argumentsAt(keys, name, args)
  if (keyOptions !== undefined) return [...placed, ...optionalKeys(spec, keyOptions, args)]
  return keyCount < 0 ? placed : [...placed, ...countedKeys(args, keyCount)]
}

/** The key that an option names, of several the last one. Read as the command reads it: access rules judge by it. */
function optionalKeys(
  { name, arity }: CommandSpec,
  options: readonly KeyOption[],
  args: readonly Buffer[],
): Buffer[] {
  let found: Buffer | undefined
  for (let i = Math.abs(arity) - nameWords(name); i < args.length; i++) {
    const word = optionWord(args[i] as Buffer)
    const option = options.find((one) => one.word === word)
    if (option?.isKey) found = args[i + 1] ?? found
    i += option?.size ?? 0
  }
  return found === undefined ? [] : [found]
}

function argumentsAt([first, last, step]: KeyPlaces, name: string, args: readonly Buffer[]): Buffer[] {
  const found: Buffer[] = []
  if (first === 0) return found
  const words = nameWords(name)
  const end = last < 0 ? args.length + last : last - words
  for (let i = first - words; i <= end && i < args.length; i += step) found.push(args[i] as Buffer)
  return found
}

/** Half of the arguments behind the word. */
function keysBehind(word: string, args: readonly Buffer[]): Buffer[] {
  const at = args.findIndex((arg) => optionWord(arg) === word)
  return at < 0 ? [] : args.slice(at + 1, at + 1 + Math.floor((args.length - at - 1) / 2))
}

/** As many as the argument at `place` says, behind it. */
function countedKeys(args: readonly Buffer[], place: number): Buffer[] {
  const count = parseInteger(args[place] ?? Buffer.alloc(0))
  const first = place + 1
  if (typeof count !== 'number' || count <= 0 || count > args.length - first) return []
  return args.slice(first, first + count)
}

/** Physical keys that `command` reads, as far as it tells without running. */
export function declaredKeys(state: DeclaringState, command: DecodedCommand): ByteString[] {
  const found = command.warrant === undefined ? [] : warrantKeys(command.warrant)
  declareInto(found, state, command)
  return found
}

function warrantKeys(bytes: Buffer): ByteString[] {
  const { account, note } = decodeWarrant(bytes)
  return [...(account === '' ? [] : [accountKey(account)]), ...(note.length === 0 ? [] : auditKeys(note))]
}

/** One by one: a command may name more than a call can be given. */
function addAll(found: ByteString[], keys: readonly ByteString[]): void {
  for (const key of keys) found.push(key)
}

/** What the names of rows depend on. */
export type DeclaringState = Pick<
  CommandContext,
  'databases' | 'idempotency' | 'rows' | 'collections' | 'tables'
>

function declareInto(
  found: ByteString[],
  state: DeclaringState,
  { code, database, args }: DecodedCommand,
): void {
  const { databases } = state
  if (code === internalCommands.exec.code || code === internalCommands.execRead.code) {
    for (const watched of decodeWatched(args)) {
      found.push(databases.prefixOf(watched.database) + toByteString(watched.key))
    }
    for (const command of decodeInner(args)) declareInto(found, state, command)
  } else if (code === internalCommands.expire.code) {
    for (const arg of args) {
      const due = decodeDueKey(arg)
      if (databases.logicalOf(due.physicalDatabase) < 0) continue
      found.push(recordPrefix(due.physicalDatabase) + toByteString(due.key))
    }
  } else if (PROGRAM_CODES.includes(code)) {
    addAll(found, programKeys(state, args))
  } else if (KV_CODES.includes(code)) {
    declareKv(found, state, database, args)
  } else if (code === internalCommands.once.code) {
    const { idempotency, command } = decodeOnce(args)
    found.push(...state.idempotency.declared(idempotency))
    declareInto(found, state, command)
  } else {
    const row = findCommandRow(code)
    if (row === null) return
    const prefix = databases.prefixOf(database)
    const keys = commandKeys(row, args).map((key) => prefix + toByteString(key))
    addAll(found, keys)
    const [key] = keys
    const names = argumentsAt(row.members, row.name, args)
    if (key === undefined) return
    const isTaking = row.group === 'list' && row.kind === 'write' && !row.flags.includes('denyoom')
    addAll(found, rowsAhead(state, databases.idOf(database), key, names, isTaking))
  }
}

function declareKv(
  found: ByteString[],
  { databases, idempotency }: DeclaringState,
  database: number,
  args: readonly Buffer[],
): void {
  const request = decodeKv(args)
  const prefix = databases.prefixOf(database)
  for (const { key } of [...request.compares, ...request.then, ...request.otherwise]) {
    found.push(prefix + toByteString(key))
  }
  if (request.idempotency !== null) found.push(...idempotency.declared(request.idempotency))
}
