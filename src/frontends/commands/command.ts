/** COMMAND: describes the commands to clients, from the same table that executes them. */

import { SYNTAX_ERROR } from '../../protocol/arguments.ts'
import { hasArity } from '../../protocol/check-command.ts'
import { hasKeys, type KeySpec, keySpecs, keysWithFlags } from '../../protocol/command-keys.ts'
import { type CommandArgument, parseSyntax } from '../../protocol/command-syntax.ts'
import type { CommandSpec } from '../../protocol/commands.ts'
import type { CostMeter } from '../../protocol/cost-meter.ts'
import { globMatches } from '../../protocol/glob.ts'
import {
  arrayReply,
  bulkReply,
  errorReply,
  integerReply,
  mapReply,
  NULL_REPLY,
  setReply,
  simpleReply,
  textReply,
} from '../../protocol/reply.ts'
import type { FrontendContext } from '../context.ts'
import { localCommand } from '../local-command.ts'
import { type CommandEntry, type Commands, supportedSubcommands } from '../registry/commands.ts'
import { tipsOf } from './command-tips.ts'
import { helpOf } from './help.ts'
import { metered } from './metered.ts'

const row = { group: 'server', flags: ['loading', 'stale'], categories: ['@slow', '@connection'] }

const count = localCommand('command|count', {
  ...row,
  since: '2.8.13',
  summary: 'Returns the number of commands.',
  run: (_client, _args, frontend) => integerReply(frontend.commands.supported.length),
})

const info = localCommand('command|info', {
  ...row,
  syntax: '[command-name:string]...',
  since: '2.8.13',
  summary: 'Returns information about the given commands, or about all commands.',
  run: (_client, args, frontend) =>
    args.length === 0 ? allCommands(frontend) : infoOf(args, frontend.commands),
})

const docs = localCommand('command|docs', {
  ...row,
  syntax: '[command-name:string]...',
  since: '7.0.0',
  summary: 'Returns the documentation of the given commands, or of all commands.',
  run: (_client, args, frontend) => {
    const all =
      args.length === 0 ? frontend.commands.supported : args.map((name) => find(frontend.commands, name))
    const known = all.filter((entry) => entry !== null)
    return mapReply(known.flatMap((entry) => [textReply(entry.spec.name), docsReply(entry)]))
  },
})

const list = localCommand('command|list', {
  ...row,
  syntax: '[FILTERBY ( MODULE module-name:string | ACLCAT category:string | PATTERN pattern:pattern )]',
  since: '7.0.0',
  summary: 'Lists command names.',
  run: (_client, args, frontend) => {
    const words = args.map((arg) => arg.toString('latin1').toLowerCase())
    const filter = listFilter(words)
    if (filter === null) return SYNTAX_ERROR
    const specs = frontend.commands.supported.flatMap(withSubcommands)
    return metered((meter) =>
      arrayReply(specs.filter((spec) => filter(spec, meter)).map((spec) => textReply(spec.name))),
    )
  },
})

const getKeys = localCommand('command|getkeys', {
  ...row,
  syntax: 'command:string [arg:string]...',
  since: '2.8.13',
  summary: 'Extracts the key names from a command.',
  run: (_client, args, frontend) => {
    const found = keysOf(args, frontend)
    return Buffer.isBuffer(found) ? found : arrayReply(found.map(({ key }) => bulkReply(key)))
  },
})

const getKeysAndFlags = localCommand('command|getkeysandflags', {
  ...row,
  syntax: 'command:string [arg:string]...',
  since: '7.0.0',
  summary: 'Extracts the key names and their access flags from a command.',
  run: (_client, args, frontend) => {
    const found = keysOf(args, frontend)
    if (Buffer.isBuffer(found)) return found
    return arrayReply(
      found.map(({ key, flags }) => arrayReply([bulkReply(key), setReply(flags.map(simpleReply))])),
    )
  },
})

const NO_KEYS = errorReply('ERR The command has no key arguments')

type KeyUse = ReturnType<typeof keysWithFlags>[number]

/** Returns the keys of the command in `words`, or the error reply. */
function keysOf(words: readonly Buffer[], frontend: FrontendContext): KeyUse[] | Buffer {
  const entry = find(frontend.commands, words[0] as Buffer)
  if (entry === null) return errorReply('ERR Invalid command specified')
  const sub = entry.subcommands?.get((words[1]?.toString('latin1') ?? '').toLowerCase())
  const spec = (sub ?? entry).spec
  const args = words.slice(sub === undefined ? 1 : 2)
  if (!hasKeys(spec)) return NO_KEYS
  if (!hasArity(spec, args.length)) return errorReply('ERR Invalid number of arguments specified for command')
  return keysWithFlags(spec, args)
}

export const command = localCommand('command', {
  ...row,
  arity: -1,
  since: '2.8.13',
  summary: 'Returns information about all commands.',
  note: 'Lists only supported commands.',
  run: (_client, _args, frontend) => allCommands(frontend),
  subcommands: [count, info, docs, list, getKeys, getKeysAndFlags, helpOf('command', '5.0.0', '@connection')],
})

function find(commands: Commands, name: Buffer): CommandEntry | null {
  const entry = commands.find(name.toString('latin1'))
  return (entry?.local?.refusal ?? null) === null ? entry : null
}

function allCommands(frontend: FrontendContext): Buffer {
  return arrayReply(frontend.commands.supported.map(infoReply))
}

function infoOf(names: readonly Buffer[], commands: Commands): Buffer {
  return arrayReply(
    names.map((name) => {
      const entry = find(commands, name)
      return entry === null ? NULL_REPLY : infoReply(entry)
    }),
  )
}

/** Name, arity, flags, keys, categories, tips, key specifications and subcommands, as in Redis 7. */
function infoReply(entry: CommandEntry): Buffer {
  const { spec } = entry
  const [first, last, step] = spec.keys
  const subs = supportedSubcommands(entry)
  return arrayReply([
    textReply(spec.name),
    integerReply(spec.arity),
    setReply(spec.flags.map(simpleReply)),
    integerReply(first),
    integerReply(last),
    integerReply(step),
    setReply(spec.categories.map(simpleReply)),
    setReply(tipsOf(spec.name).map(textReply)),
    setReply(keySpecs(spec).map(keySpecReply)),
    // Redis sends an empty list as a set.
    subs.length === 0 ? setReply([]) : arrayReply(subs.map(infoReply)),
  ])
}

function keySpecReply({ flags, begin, from = 1, find }: KeySpec): Buffer {
  return mapReply([
    textReply('flags'),
    setReply(flags.map(simpleReply)),
    textReply('begin_search'),
    searchReply(begin, from),
    textReply('find_keys'),
    specPart(...find),
  ])
}

function searchReply(begin: KeySpec['begin'], from: number): Buffer {
  if (begin === null) return specPart('unknown', {})
  if (typeof begin === 'number') return specPart('index', { index: begin })
  return specPart('keyword', { keyword: begin, startfrom: from })
}

function specPart(type: string, values: Readonly<Record<string, number | string>>): Buffer {
  const fields = Object.entries(values).flatMap(([name, value]) => {
    return [textReply(name), typeof value === 'string' ? textReply(value) : integerReply(value)]
  })
  return mapReply([textReply('type'), textReply(type), textReply('spec'), mapReply(fields)])
}

function docsReply(entry: CommandEntry): Buffer {
  const { spec } = entry
  const facts = [
    textReply('summary'),
    textReply(spec.summary),
    textReply('since'),
    textReply(spec.since),
    textReply('group'),
    textReply(spec.group),
  ]
  if (spec.syntax !== '') {
    facts.push(textReply('arguments'), arrayReply(parseSyntax(spec.syntax).map(argumentReply)))
  }
  if (entry.subcommands !== null) {
    const subs = supportedSubcommands(entry)
    facts.push(
      textReply('subcommands'),
      mapReply(subs.flatMap((sub) => [textReply(sub.spec.name), docsReply(sub)])),
    )
  }
  return mapReply(facts)
}

function argumentReply(argument: CommandArgument): Buffer {
  const { name, type, token, isOptional, isMultiple, parts } = argument
  const shownType = type === 'channel' ? 'string' : type
  const facts = [textReply('name'), textReply(name), textReply('type'), textReply(shownType)]
  if (parts.length === 0 && type !== 'pure-token') facts.push(textReply('display_text'), textReply(name))
  if (type === 'key') facts.push(textReply('key_spec_index'), integerReply(0))
  if (token !== null) facts.push(textReply('token'), textReply(token))
  const flags = [...(isOptional ? ['optional'] : []), ...(isMultiple ? ['multiple'] : [])]
  if (flags.length > 0) facts.push(textReply('flags'), setReply(flags.map(simpleReply)))
  if (parts.length > 0) facts.push(textReply('arguments'), arrayReply(parts.map(argumentReply)))
  return mapReply(facts)
}

function withSubcommands(entry: CommandEntry): CommandSpec[] {
  return [entry, ...supportedSubcommands(entry)].map(({ spec }) => spec)
}

/** Returns null on a syntax error. */
function listFilter(words: readonly string[]): ((spec: CommandSpec, meter: CostMeter) => boolean) | null {
  if (words.length === 0) return () => true
  const [filterBy, kind, value] = words
  if (words.length !== 3 || filterBy !== 'filterby' || value === undefined) return null
  if (kind === 'aclcat') return (spec) => spec.categories.includes(`@${value}`)
  const pattern = Buffer.from(value, 'latin1')
  if (kind === 'pattern') return (spec, meter) => globMatches(pattern, Buffer.from(spec.name), meter)
  return kind === 'module' ? () => false : null
}
