/**
 * redis.call() and redis.pcall(): one command of a script. Scripts may call what the engine executes, except scripts,
 * and the few commands below that need nothing but the run. An error is raised, or with pcall given, as a table.
 */

import type { Arguments } from '../../lua/arguments.ts'
import { LuaTable } from '../../lua/table.ts'
import type { LuaValue } from '../../lua/values.ts'
import type { CommandSpec } from '../../protocol/commands.ts'
import { arrayReply, bulkReply, NULL_REPLY, OK_REPLY, PONG_REPLY, textReply } from '../../protocol/reply.ts'
import { denialText } from '../accounts/acl/denial.ts'
import { databaseOf } from '../commands/arguments.ts'
import { checkCommand, hasArity } from '../commands/check-command.ts'
import { shapeOf } from '../commands/command.ts'
import { ORDERS_LEVEL, SCRIPT_SEEDS_LEVEL } from '../level.ts'
import { refuseGroups } from '../values/stream/groups.ts'
import { errorTable } from './errors.ts'
import { valueOfReply } from './from-reply.ts'
import { argumentText } from './number-text.ts'
import type { ScriptRun } from './script-run.ts'

/** What a call counts for besides its bytes: about its time, in steps of the language. */
const CALL_STEPS = 250
/** What each of its words counts for: most commands of many words do something for each. */
const WORD_STEPS = 25
/** No command has a longer name. */
const NAME_MAX = 64

const NO_COMMAND = 'ERR Please specify at least one argument for this redis lib call'
const NO_WORDS = 'ERR Lua redis lib command arguments must be strings or integers'
const UNKNOWN = 'ERR Unknown Redis command called from script'
const WRONG_COUNT = 'ERR Wrong number of args calling Redis command from script'
const NOT_ALLOWED = 'ERR This Redis command is not allowed from script'
const READ_ONLY = 'ERR Write commands are not allowed from read-only scripts.'

/** Commands of connections and nodes: known, and refused. */
const REFUSED = new Set(
  (
    'acl auth asking bgrewriteaof bgsave client cluster command config debug discard dump eval eval_ro evalsha ' +
    'evalsha_ro exec failover fcall fcall_ro function hello info keys kvorum lastsave latency memory migrate module ' +
    'monitor multi psubscribe psync punsubscribe quit randomkey readonly readwrite replconf replicaof reset role ' +
    'save scan script shutdown slaveof slowlog ssubscribe subscribe sunsubscribe sync unsubscribe unwatch wait waitaof watch'
  ).split(' '),
)

type Own = (run: ScriptRun, args: readonly Buffer[]) => Buffer

/** Answered here. */
const OWN: Readonly<Record<string, { readonly spec: CommandSpec; readonly answer: Own }>> = {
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
      run.database = chosen
      return OK_REPLY
    },
  },
  time: {
    spec: ownSpec('time', ''),
    answer: ({ context }) => timeReply(context.wallTime.toWall(context.nowMs)),
  },
}

function ownSpec(name: string, syntax: string, ...about: string[]): CommandSpec {
  const categories = [...about, '@fast']
  const texts = { group: 'connection', since: '', summary: '', note: '', uses: '' }
  return { ...shapeOf(name, syntax), ...texts, name, code: 0, kind: 'local', flags: [], categories, level: 0 }
}

export function callCommand(run: ScriptRun, args: Arguments, raises: boolean): LuaValue {
  const { machine } = run
  run.spendOnCall(CALL_STEPS + args.count * WORD_STEPS)
  const words = args.values.map((value) => wordOf(value, run.context.engineLevel))
  const reply = isComplete(words) ? execute(run, words) : words.length === 0 ? NO_COMMAND : NO_WORDS
  const value = typeof reply === 'string' ? errorTable(reply) : valueOfReply(machine, reply, run.protocol)
  if (raises && value instanceof LuaTable && isError(reply)) throw machine.errorOf(value)
  return value
}

function isError(reply: Buffer | string): boolean {
  return typeof reply === 'string' || reply[0] === 0x2d
}

/** The reply, or the text of an error that is the script's, not the command's. */
function execute(run: ScriptRun, words: readonly Buffer[]): Buffer | string {
  run.machine.work(words.reduce((sum, word) => sum + word.length, 0))
  const name = nameOf(words[0])
  const own = Object.hasOwn(OWN, name) ? OWN[name] : undefined
  if (own !== undefined) {
    const { spec, answer } = own
    const args = words.slice(1)
    if (!hasArity(spec, args.length) || args.length > 1) return WRONG_COUNT
    return denied(run, spec, args) ?? shown(run, words, answer(run, args))
  }
  const { context } = run
  const whole = context.findCommand(name)
  const spec = whole ?? context.findCommand(`${name}|${nameOf(words[1])}`)
  if (spec === null) return REFUSED.has(name) ? NOT_ALLOWED : absent(run, words)
  const args = words.slice(whole === null ? 2 : 1)
  if (!hasArity(spec, args.length)) return WRONG_COUNT
  const denial = denied(run, spec, args)
  if (denial !== null) return denial
  if (spec.flags.includes('noscript')) return NOT_ALLOWED
  if (spec.kind === 'write' && run.isReadOnly) return READ_ONLY
  const refusal = checkCommand({ spec, database: run.database, args })
  return refusal ?? shown(run, words, counted(run, spec, args))
}

/** The error when the account that runs the script may not give the command. */
function denied({ context }: ScriptRun, spec: CommandSpec, args: readonly Buffer[]): string | null {
  const denial = context.rules?.refusal(spec, args) ?? null
  return denial === null ? null : `ERR ACL failure in script: ${denialText(denial)}`
}

/** The command has run: MONITOR shows it as the script wrote it, in the database where it left the script. */
function shown(run: ScriptRun, words: readonly Buffer[], reply: Buffer): Buffer {
  run.context.scripts.called(run.database, words)
  return reply
}

/** A command that is refused by name, from the level on that has its type, or an unknown one. */
function absent(run: ScriptRun, words: readonly Buffer[]): string {
  const isKnown = run.context.engineLevel >= ORDERS_LEVEL
  return (isKnown ? refuseGroups(nameOf(words[0]), nameOf(words[1])) : null) ?? unknown(run, words)
}

/** Scripts can read this text, so older programs in the cluster must give the same. */
function unknown({ context }: ScriptRun, [name, sub]: readonly Buffer[]): string {
  if (context.engineLevel < SCRIPT_SEEDS_LEVEL) return UNKNOWN
  const isContainer = sub !== undefined && context.findCommand(`${nameOf(name)}|help`) !== null
  const words = isContainer ? [name, sub] : [name]
  return `${UNKNOWN}: '${words.map((word) => word?.toString('latin1', 0, NAME_MAX)).join(' ')}'`
}

/** Counts what the command did that neither its words nor its reply show. */
function counted(run: ScriptRun, spec: CommandSpec, args: readonly Buffer[]): Buffer {
  const { context, machine } = run
  const before = context.scannedBytes
  const lookups = context.work.legacy?.visited ?? 0
  const reply = inner(run, spec, args)
  machine.work(context.scannedBytes - before)
  // One takes about as long as a step.
  machine.spend((context.work.legacy?.visited ?? 0) - lookups)
  return reply
}

/** What the engine throws is kept for the end of the run: until then nothing was there to be found. */
function inner(run: ScriptRun, spec: CommandSpec, args: readonly Buffer[]): Buffer {
  const { context } = run
  run.startCommand()
  const own = { spec: context.spec, database: context.database }
  context.effects.isScripted = true
  try {
    return context.runInner({ code: spec.code, database: run.database, args })
  } catch (error) {
    run.interruption ??= error
    return NULL_REPLY
  } finally {
    context.spec = own.spec
    context.database = own.database
    context.effects.isScripted = false
  }
}

function wordOf(value: LuaValue, engineLevel: number): Buffer | null {
  if (typeof value === 'string') return Buffer.from(value, 'latin1')
  if (typeof value === 'number') return Buffer.from(argumentText(value, engineLevel))
  return null
}

function isComplete(words: readonly (Buffer | null)[]): words is Buffer[] {
  return words.length > 0 && !words.includes(null)
}

function nameOf(word: Buffer | undefined): string {
  return word === undefined || word.length > NAME_MAX ? '' : word.toString('latin1').toLowerCase()
}

/** Seconds and microseconds: of the entry's stamp, so that all nodes agree. */
function timeReply(nowMs: number): Buffer {
  return arrayReply([Math.floor(nowMs / 1000), (nowMs % 1000) * 1000].map((part) => textReply(String(part))))
}
