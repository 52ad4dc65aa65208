/**
 * What a command is to every layer: its specification (one row of a table) and its encoded form inside forwarded
 * runs and log entries. Codes are part of the log format: a code is never given to another command.
 *
 * Encoded command:
 *   offset size
 *        0    4  size in bytes of all that follows
 *        4    2  code
 *        6    1  database (logical, 0-15)
 *        7    1  1: with a warrant (warrant.ts), else 0
 *        8    4  number of arguments, without the command's name
 *       12    -  the warrant, if there is one, then each argument: u32 length, bytes
 */
import { assert } from '../lib/assert.ts'
import { copyInto, readU16, readU32, writeU16, writeU32 } from '../lib/bytes.ts'
import {
  arityOf,
  type KeyOption,
  keyCountAt,
  keyOptions,
  keyPlaces,
  keyWord,
  memberPlaces,
  parseSyntax,
} from './command-syntax.ts'

/** Logical databases, 0-15. */
export const DATABASE_COUNT = 16

/** `read` and `write` go through the replica; `local` is answered by the node or connection that got it. */
export type CommandKind = 'read' | 'write' | 'local'

export interface CommandSpec {
  /** Lower case; a subcommand is 'container|sub'. */
  readonly name: string
  /** 1-65535, unique, permanent; 0 for local commands, which are never encoded. */
  readonly code: number
  /** As Redis: with the name; negative = at least. */
  readonly arity: number
  readonly kind: CommandKind
  /**
   * Redis' flag names as COMMAND INFO shows them, e.g. 'readonly', 'fast', 'denyoom'. 'denyoom' = refused when disks
   * are low.
   */
  readonly flags: readonly string[]
  /** As Redis: position of the first and last key (negative: from the end) and the step; 0 0 0 = none. */
  readonly keys: readonly [first: number, last: number, step: number]
  /** The same for names of fields and members, which lead to rows of their own. */
  readonly members: readonly [first: number, last: number, step: number]
  /** Which argument, from 0, says how many keys follow it; -1 when the places are those of `keys`. */
  readonly keyCount: number
  /** Its options, where one of them names a key, of several the last; left out: none does (command-syntax.ts). */
  readonly keyOptions?: readonly KeyOption[]
  /** The word behind which keys stand, and as many other arguments behind them: 'STREAMS'. */
  readonly keyWord?: string
  /** ACL categories, with '@', and the documentation group, e.g. 'string'. */
  readonly categories: readonly string[]
  readonly group: string
  readonly since: string
  readonly summary: string
  /** Its arguments (command-syntax.ts); '' = none. */
  readonly syntax: string
  /** How it differs from Redis where a user could notice; '' = the same bytes. */
  readonly note: string
  /**
   * What it does with its keys, in Redis' words; '' = as others of its kind. 'A, B': A with the first key and B with
   * the others; 'A if WORD or WORD, else B': A when one of the words is among its arguments.
   */
  readonly uses: string
  /** The engine level (R7) from which on it is executed; 0 for local commands, which no other node sees. */
  readonly level: number
  /** From this level on a node answers a read that comes by itself: no other node sees it. Default: `level`. */
  readonly aloneLevel?: number
}

/** A command as the doors hand it to execute(). `args` excludes the name. */
export interface Command {
  readonly spec: CommandSpec
  readonly database: number
  readonly args: readonly Buffer[]
}

/** Bytes of all arguments together. */
export function argumentBytes({ args }: Command): number {
  let bytes = 0
  for (const arg of args) bytes += arg.length
  return bytes
}

/** The number of words in the name (two for a subcommand). Arity and key positions include them. */
export function nameWords(name: string): number {
  return name.includes('|') ? 2 : 1
}

/** The parts of a specification that are derived from the syntax. */
export function shapeOf(
  name: string,
  syntax: string,
): Pick<CommandSpec, 'syntax' | 'arity' | 'keys' | 'members' | 'keyCount' | 'keyOptions' | 'keyWord'> {
  const words = nameWords(name)
  const args = parseSyntax(syntax)
  const options = keyOptions(args)
  const word = keyWord(args)
  return {
    syntax,
    arity: arityOf(words, args),
    keys: keyPlaces(words, args),
    members: memberPlaces(words, args),
    keyCount: keyCountAt(args),
    ...(options.length === 0 ? {} : { keyOptions: options }),
    ...(word === null ? {} : { keyWord: word }),
  }
}

export interface DecodedCommand {
  readonly code: number
  readonly database: number
  readonly args: readonly Buffer[]
  /** Encoded (warrant.ts). None: root or the cluster itself gave it, and nobody wants a record of it. */
  readonly warrant?: Buffer
}

const COMMAND_HEADER_SIZE = 12

function encodedCommandSize(args: readonly Buffer[]): number {
  let size = COMMAND_HEADER_SIZE
  for (const arg of args) size += 4 + arg.length
  return size
}

/** Writes the command at `offset`; returns the offset behind it. The caller made room by encodedCommandSize. */
function encodeCommandInto(
  out: Buffer,
  offset: number,
  code: number,
  database: number,
  args: readonly Buffer[],
): number {
  let at = offset + COMMAND_HEADER_SIZE
  for (const arg of args) {
    writeU32(out, at, arg.length)
    copyInto(out, at + 4, arg)
    at += 4 + arg.length
  }
  writeU32(out, offset, at - offset - 4)
  writeU16(out, offset + 4, code)
  out[offset + 6] = database
  out[offset + 7] = 0
  writeU32(out, offset + 8, args.length)
  return at
}

export function encodeCommand(code: number, database: number, args: readonly Buffer[]): Buffer {
  const out = Buffer.allocUnsafe(encodedCommandSize(args))
  encodeCommandInto(out, 0, code, database, args)
  return out
}

/** The encoded command with a warrant, beside which it had none. */
export function withWarrant(command: Buffer, warrant: Buffer): Buffer {
  const size = Buffer.allocUnsafe(4)
  writeU32(size, 0, warrant.length)
  const header = Buffer.from(command.subarray(0, COMMAND_HEADER_SIZE))
  writeU32(header, 0, readU32(header, 0) + size.length + warrant.length)
  header[7] = 1
  return Buffer.concat([header, size, warrant, command.subarray(COMMAND_HEADER_SIZE)])
}

/** The offset behind the encoded command at `offset`. */
export function skipCommand(bytes: Buffer, offset: number): number {
  return offset + 4 + readU32(bytes, offset)
}

/** Reads the command at `offset`; arguments are views of `bytes`. Asserts that it lies inside `bytes`. */
export function decodeCommand(bytes: Buffer, offset: number): DecodedCommand {
  const end = skipCommand(bytes, offset)
  assert(end <= bytes.length, () => `Command at ${offset} ends at ${end}, beyond ${bytes.length}`)
  const count = readU32(bytes, offset + 8)
  const args: Buffer[] = new Array(count)
  const hasWarrant = bytes[offset + 7] === 1
  let at = offset + COMMAND_HEADER_SIZE
  if (hasWarrant) at += 4 + readU32(bytes, at)
  for (let i = 0; i < count; i++) {
    const length = readU32(bytes, at)
    at += 4
    args[i] = bytes.subarray(at, at + length)
    at += length
  }
  assert(at === end, () => `Command at ${offset} has ${end - at} stray bytes`)
  const command = { code: readU16(bytes, offset + 4), database: bytes[offset + 6] as number, args }
  return hasWarrant ? { ...command, warrant: warrantAt(bytes, offset + COMMAND_HEADER_SIZE) } : command
}

function warrantAt(bytes: Buffer, at: number): Buffer {
  return bytes.subarray(at + 4, at + 4 + readU32(bytes, at))
}
