/**
 * Commands as every layer sees them: the specification (one row of the command table), and the encoding used in
 * forwarded runs and log entries. Codes are part of the log format, so a code is never reused for another command.
 *
 * Encoded command:
 *   offset size
 *        0    4  size in bytes of all that follows
 *        4    2  code
 *        6    1  database (logical, 0-15)
 *        7    1  1 if it has an authorization stamp (auth-stamp.ts), else 0
 *        8    4  number of arguments, without the command's name
 *       12    -  the authorization stamp, if there is one, then each argument: u32 length, bytes
 */
import { assert } from '../lib/assert.ts'
import { copyInto, readU16, readU32, viewOf, writeU16, writeU32 } from '../lib/bytes.ts'
import {
  arityOf,
  countedKeyStep,
  type KeyOption,
  keyCountAt,
  keyOptions,
  keyPositions,
  keyWord,
  memberPositions,
  parseSyntax,
} from './command-syntax.ts'

/** Logical databases, 0-15. */
export const DATABASE_COUNT = 16

/** `read` and `write` go through the replica; `local` is answered by the node or connection that received it. */
export type CommandKind = 'read' | 'write' | 'local'

export interface CommandSpec {
  /** Lower case; a subcommand is 'container|sub'. */
  readonly name: string
  /** 1-65535, unique, permanent; 0 for local commands, which are never encoded. */
  readonly code: number
  /** As in Redis: includes the name, and a negative value is a minimum. */
  readonly arity: number
  readonly kind: CommandKind
  /**
   * Redis' flag names as COMMAND INFO shows them, e.g. 'readonly', 'fast', 'denyoom'. 'denyoom' = refused when disks
   * are low.
   */
  readonly flags: readonly string[]
  /** As Redis: position of the first and last key (negative: from the end) and the step; 0 0 0 = none. */
  readonly keys: readonly [first: number, last: number, step: number]
  /** Like `keys`, for the names of fields and members, which have their own rows. */
  readonly members: readonly [first: number, last: number, step: number]
  /** The 0-based index of the argument that gives the number of keys after it; -1 if `keys` has the positions. */
  readonly keyCount: number
  /** The distance between the keys that follow their count. Default: 1. */
  readonly keyStep?: number
  /** The options, if one of them takes a key (command-syntax.ts). If it is repeated, the last one counts. */
  readonly keyOptions?: readonly KeyOption[] | undefined
  /** The keyword that is followed by keys and then by as many other arguments, e.g. 'STREAMS'. */
  readonly keyWord?: string | undefined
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
   * Redis' key spec flags; '' = the default for its kind. 'A, B' means A for the first key and B for the others. 'A if
   * WORD or WORD, else B' means A if one of the words is among the arguments. Of several such
   * conditions, the first that holds counts.
   */
  readonly uses: string
  /** The lowest cluster version (R7) that executes it; 0 for local commands, which no other node sees. */
  readonly level: number
  /** The lowest cluster version that serves it as a standalone read, which no other node sees. Default: `level`. */
  readonly aloneLevel?: number | undefined
}

/** A command as the frontends pass it to execute(). `args` excludes the name. */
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

/** The memory of a buffer, apart from its contents. */
export const BUFFER_BYTES = 96
/** The limit on the number of commands bounds the buffers of shorter ones. */
const FEW_ARGUMENTS = 16

/** The memory that a command takes while it is in flight. A million empty arguments take 100 MB. */
export function commandBytes(command: Command): number {
  return argumentBytes(command) + BUFFER_BYTES * Math.max(0, command.args.length - FEW_ARGUMENTS)
}

/** The number of words in the name (two for a subcommand). Arity and key positions include them. */
export function nameWords(name: string): number {
  return name.includes('|') ? 2 : 1
}

/** The parts of a specification that are derived from the syntax. */
export function shapeOf(
  name: string,
  syntax: string,
): Pick<
  CommandSpec,
  'syntax' | 'arity' | 'keys' | 'members' | 'keyCount' | 'keyStep' | 'keyOptions' | 'keyWord'
> {
  const words = nameWords(name)
  const args = parseSyntax(syntax)
  const options = keyOptions(args)
  const word = keyWord(args)
  return {
    syntax,
    arity: arityOf(words, args),
    keys: keyPositions(words, args),
    members: memberPositions(words, args),
    keyCount: keyCountAt(args),
    keyStep: countedKeyStep(args),
    keyOptions: options.length === 0 ? undefined : options,
    keyWord: word ?? undefined,
  }
}

export interface DecodedCommand {
  readonly code: number
  readonly database: number
  readonly args: readonly Buffer[]
  /**
   * The encoded authorization stamp (auth-stamp.ts). Absent for unaudited commands of root or of the cluster itself.
   */
  readonly authStamp?: Buffer
}

const COMMAND_HEADER_SIZE = 12

export function encodeCommand(
  code: number,
  database: number,
  args: readonly Buffer[],
  authStamp?: Buffer,
): Buffer {
  // The stamp is framed like an argument, but is not counted as one.
  let size = COMMAND_HEADER_SIZE + (authStamp === undefined ? 0 : 4 + authStamp.length)
  for (const arg of args) size += 4 + arg.length
  const out = Buffer.allocUnsafe(size)
  writeU32(out, 0, size - 4)
  writeU16(out, 4, code)
  out[6] = database
  out[7] = authStamp === undefined ? 0 : 1
  writeU32(out, 8, args.length)
  let at = authStamp === undefined ? COMMAND_HEADER_SIZE : writePart(out, COMMAND_HEADER_SIZE, authStamp)
  for (const arg of args) at = writePart(out, at, arg)
  return out
}

/** Returns the offset after the part. */
function writePart(out: Buffer, at: number, part: Buffer): number {
  writeU32(out, at, part.length)
  copyInto(out, at + 4, part)
  return at + 4 + part.length
}

/** The offset after the encoded command at `offset`. */
export function skipCommand(bytes: Buffer, offset: number): number {
  return offset + 4 + readU32(bytes, offset)
}

/** Reads the command at `offset`; arguments are views of `bytes`. Asserts that it lies inside `bytes`. */
export function decodeCommand(bytes: Buffer, offset: number): DecodedCommand {
  const end = skipCommand(bytes, offset)
  assert(end <= bytes.length, () => `Command at ${offset} ends at ${end}, beyond ${bytes.length}`)
  const count = readU32(bytes, offset + 8)
  const args: Buffer[] = new Array(count)
  const hasAuthStamp = bytes[offset + 7] === 1
  let at = offset + COMMAND_HEADER_SIZE
  if (hasAuthStamp) at += 4 + readU32(bytes, at)
  for (let i = 0; i < count; i++) {
    const length = readU32(bytes, at)
    at += 4
    args[i] = viewOf(bytes, at, at + length)
    at += length
  }
  assert(at === end, () => `Command at ${offset} has ${end - at} stray bytes`)
  const code = commandCodeAt(bytes, offset)
  const database = bytes[offset + 6] as number
  if (!hasAuthStamp) return { code, database, args }
  return { code, database, args, authStamp: authStampAt(bytes, offset + COMMAND_HEADER_SIZE) }
}

export function commandCodeAt(bytes: Buffer, offset: number): number {
  return readU16(bytes, offset + 4)
}

function authStampAt(bytes: Buffer, at: number): Buffer {
  return viewOf(bytes, at + 4, at + 4 + readU32(bytes, at))
}
