/**
 * redis.call() and redis.pcall(): run one command from a script. A script may call any engine command except scripts,
 * and the few local commands below. call() raises an error as a table, and pcall() returns that table.
 */

import { type ByteString, fromByteString } from '../../lib/bytes.ts'
import type { LuaArguments } from '../../lua/arguments.ts'
import { REAL_TEXT_COST } from '../../lua/machine.ts'
import { LuaTable } from '../../lua/table.ts'
import type { LuaValue } from '../../lua/values.ts'
import { databaseOf } from '../../protocol/arguments.ts'
import { checkCommand, hasArity } from '../../protocol/check-command.ts'
import { type CommandSpec, shapeOf } from '../../protocol/commands.ts'
import { arrayReply, bulkReply, integerReply, OK_REPLY, PONG_REPLY, textReply } from '../../protocol/reply.ts'
import { keySlot } from '../../protocol/shards.ts'
import { denialText } from '../accounts/acl/denial.ts'
import { REDIS_7_LEVEL, SCRIPT_KEYSLOT_LEVEL } from '../history/versions.ts'
import { foreignShard, notInClusterMode } from '../shards/own-rows.ts'
import { refuseGroups } from '../values/stream/groups.ts'
import { errorTable } from './errors.ts'
import { valueOfReply } from './from-reply.ts'
import { argumentText } from './number-text.ts'
import type { ScriptRun } from './script-run.ts'

/** In units of the cost meter: finding and checking the command, and converting each of its words. */
const CALL_COST = 900
const WORD_COST = 200
/** The heap that a word takes besides its bytes. */
const WORD_BYTES = 128
/** No command has a longer name. */
const NAME_MAX = 64

const NO_COMMAND = 'ERR Please specify at least one argument for this redis lib call'
const NO_WORDS = 'ERR Lua redis lib command arguments must be strings or integers'
const UNKNOWN = 'ERR Unknown Redis command called from script'
const WRONG_COUNT = 'ERR Wrong number of args calling Redis command from script'
const NOT_ALLOWED = 'ERR This Redis command is not allowed from script'
const INVALID_CHECK = 'ERR Invalid command passed to redis.acl_check_cmd()'
const WRONG_CHECK_COUNT = 'ERR Wrong number of args for redis.acl_check_cmd()'
const NOT_LOCAL = 'ERR Script attempted to access a non local key in a cluster node'
const READ_ONLY = 'ERR Write commands are not allowed from read-only scripts.'

/** Connection and node commands, which exist but are not allowed in scripts. */
const REFUSED = new Set(
  (
    'acl auth asking bgrewriteaof bgsave client cluster command config debug discard dump eval eval_ro evalsha ' +
    'evalsha_ro exec failover fcall fcall_ro function hello info keys kvorum lastsave latency memory migrate module ' +
    'monitor multi psubscribe psync punsubscribe quit randomkey readonly readwrite replconf replicaof reset role ' +
    'save scan script shutdown slaveof slowlog ssubscribe subscribe sunsubscribe sync unsubscribe unwatch wait waitaof watch'
  ).split(' '),
)

type LocalCommand = (run: ScriptRun, args: readonly Buffer[]) => Buffer

/** Commands that need only the script's run, and are answered here. */
const LOCAL_COMMANDS: Readonly<
  Record<string, { readonly spec: CommandSpec; readonly answer: LocalCommand }>
> = {
  echo: {
    spec: ownSpec('echo', 'message:string', '@connection'),
    answer: (_run, args) => bulkReply(args[0] as Buffer),
  },
  ping: {
    spec: ownSpec('ping', '[message:string]', '@connection'),
    answer: (_run, args) => (args[0] === undefined ? PONG_REPLY : bulkReply(args[0])),
  },
  select: {
    spec: ownSpec('select', 'index:integer', '@connection'),
    answer: (run, args) => {
      const chosen = databaseOf(args[0] as Buffer)
      if (Buffer.isBuffer(chosen)) return chosen
      if (chosen !== 0 && run.context.sharding.isShard) return notInClusterMode('SELECT')
      run.database = chosen
      return OK_REPLY
    },
  },
  time: {
    spec: ownSpec('time', ''),
    answer: ({ context }) => timeReply(context.wallTime.toWall(context.nowMs)),
  },
}

/** As in Valkey, it also answers outside Redis Cluster. */
const KEYSLOT: (typeof LOCAL_COMMANDS)[string] = {
  spec: { ...ownSpec('cluster|keyslot', 'key:string'), categories: ['@slow'] },
  answer: ({ context }, args) => {
    const key = args[0] as Buffer
    context.work.scan(key.length)
    return integerReply(keySlot(key))
  },
}

function ownCommand(
  { context }: ScriptRun,
  words: readonly ByteString[],
): (typeof LOCAL_COMMANDS)[string] | undefined {
  const name = nameOf(words[0])
  if (name === 'cluster' && nameOf(words[1]) === 'keyslot' && context.engineLevel >= SCRIPT_KEYSLOT_LEVEL)
    return KEYSLOT
  return Object.hasOwn(LOCAL_COMMANDS, name) ? LOCAL_COMMANDS[name] : undefined
}

function ownSpec(name: string, syntax: string, ...about: string[]): CommandSpec {
  const categories = [...about, '@fast']
  const texts = { group: 'connection', since: '', summary: '', note: '', uses: '' }
  return { ...shapeOf(name, syntax), ...texts, name, code: 0, kind: 'local', flags: [], categories, level: 0 }
}

export function callCommand(run: ScriptRun, args: LuaArguments, raises: boolean): LuaValue {
  const { machine } = run
  run.legacy?.countCall(args.count)
  const words = wordsOf(run, args)
  const reply = words === null ? NO_WORDS : words.length === 0 ? NO_COMMAND : execute(run, words)
  const value =
    typeof reply === 'string' ? errorTable(machine, reply) : valueOfReply(machine, reply, run.protocol)
  if (raises && value instanceof LuaTable && isError(reply)) throw machine.errorOf(value)
  return value
}

/**
 * redis.acl_check_cmd(): whether the account may run the command, or an error text. The rules for commands that only a
 * frontend knows cannot be evaluated here, so those are reported as allowed only for root.
 */
export function mayCall(run: ScriptRun, args: LuaArguments): boolean | string {
  const { rules, meter } = run.context
  const words = wordsOf(run, args)
  if (words === null) return NO_WORDS
  const name = nameOf(words[0])
  const own = ownCommand(run, words)
  const named = own?.spec ?? run.context.findCommand(name)
  const spec = named ?? findSubcommand(run, words)
  if (spec === null) return REFUSED.has(name) ? rules === null : INVALID_CHECK
  const given = argumentsOf(words, named === null || own === KEYSLOT ? 2 : 1)
  if (!hasArity(spec, given.length)) return WRONG_CHECK_COUNT
  return (rules?.refusal(spec, given, meter) ?? null) === null
}

/** The arguments as the words of a command; null if one is neither a string nor a number. */
function wordsOf({ machine, context }: ScriptRun, { values }: LuaArguments): ByteString[] | null {
  machine.budget.charge(CALL_COST + values.length * WORD_COST)
  const words: ByteString[] = new Array(values.length)
  let bytes = 0
  for (let i = 0; i < values.length; i++) {
    const value = values[i]
    if (typeof value !== 'string' && typeof value !== 'number') return null
    if (typeof value === 'number' && !Number.isSafeInteger(value)) machine.budget.charge(REAL_TEXT_COST)
    const word = typeof value === 'string' ? value : argumentText(value, context.engineLevel)
    words[i] = word
    bytes += word.length
  }
  if (words.length > 0) machine.budget.work(bytes)
  machine.budget.borrow(bytes + words.length * WORD_BYTES)
  return words
}

/** The words after the command's name, which has `nameWords` of them. */
function argumentsOf(words: readonly ByteString[], nameWords: number): Buffer[] {
  const args: Buffer[] = new Array(words.length - nameWords)
  for (let i = nameWords; i < words.length; i++) args[i - nameWords] = fromByteString(words[i] as ByteString)
  return args
}

function findSubcommand({ context }: ScriptRun, words: readonly ByteString[]): CommandSpec | null {
  return context.findCommand(`${nameOf(words[0])}|${nameOf(words[1])}`)
}

function isError(reply: Buffer | string): boolean {
  return typeof reply === 'string' || reply[0] === 0x2d
}

/** Returns the command's reply, or an error text if the script's call itself is invalid. */
function execute(run: ScriptRun, words: readonly ByteString[]): Buffer | string {
  const { findCommand } = run.context
  const named = findCommand(words[0] as ByteString) ?? findCommand(nameOf(words[0]))
  const spec = named ?? findSubcommand(run, words)
  if (spec === null) return executeLocal(run, words)
  const args = argumentsOf(words, named === null ? 2 : 1)
  if (!hasArity(spec, args.length)) return WRONG_COUNT
  const denial = denied(run, spec, args)
  if (denial !== null) return denial
  if (spec.flags.includes('noscript')) return NOT_ALLOWED
  if (spec.kind === 'write' && run.isReadOnly) return READ_ONLY
  if (foreignShard(run.context, spec, args) !== undefined) return NOT_LOCAL
  const refusal = checkCommand({ spec, database: run.database, args })
  return refusal ?? reportCall(run, words, run.execute({ code: spec.code, database: run.database, args }))
}

function executeLocal(run: ScriptRun, words: readonly ByteString[]): Buffer | string {
  const name = nameOf(words[0])
  const own = ownCommand(run, words)
  if (own === undefined) return REFUSED.has(name) ? NOT_ALLOWED : absent(run, words)
  const args = argumentsOf(words, own === KEYSLOT ? 2 : 1)
  if (!hasArity(own.spec, args.length) || args.length > 1) return WRONG_COUNT
  return denied(run, own.spec, args) ?? reportCall(run, words, own.answer(run, args))
}

/** The error text if the script's account may not run the command; otherwise null. */
function denied({ context }: ScriptRun, spec: CommandSpec, args: readonly Buffer[]): string | null {
  const denial = context.rules?.refusal(spec, args, context.meter) ?? null
  return denial === null ? null : `ERR ACL failure in script: ${denialText(denial)}`
}

/** Reports an executed command to MONITOR, as the script wrote it and with the database selected afterwards. */
function reportCall(run: ScriptRun, words: readonly ByteString[], reply: Buffer): Buffer {
  run.context.scripts.called(run.database, words)
  return reply
}

/** The error for a command that does not exist, or not yet at this cluster version. */
function absent(run: ScriptRun, words: readonly ByteString[]): string {
  return refuseGroups(run.context.engineLevel, nameOf(words[0]), nameOf(words[1])) ?? unknown(run, words)
}

/** Scripts can read this text, so it must match that of older binaries in the cluster. */
function unknown({ context }: ScriptRun, [name, sub]: readonly ByteString[]): string {
  if (context.engineLevel < REDIS_7_LEVEL) return UNKNOWN
  const isContainer = sub !== undefined && context.findCommand(`${nameOf(name)}|help`) !== null
  const words = isContainer ? [name, sub] : [name]
  return `${UNKNOWN}: '${words.map((word) => word?.slice(0, NAME_MAX)).join(' ')}'`
}

function nameOf(word: ByteString | undefined): string {
  return word === undefined || word.length > NAME_MAX ? '' : word.toLowerCase()
}

/** Seconds and microseconds. They come from the entry's stamp, so that all nodes agree. */
function timeReply(nowMs: number): Buffer {
  return arrayReply([Math.floor(nowMs / 1000), (nowMs % 1000) * 1000].map((part) => textReply(String(part))))
}
