/**
 * Command index: looks up client commands and their subcommands by name, both the executor's reads and writes and the
 * local commands. A local command overrides an executor command of the same name (SCAN keeps its cursors here). The
 * type parameter D is the FrontendContext, which owns this index and so cannot be imported here.
 */

import type { AclCommandKind } from '../engine/accounts/acl/command-rules.ts'
import { assert } from '../lib/assert.ts'
import type { Command, CommandSpec } from '../protocol/commands.ts'
import type { RedisClient } from './connection/client.ts'
import { NameTable } from './resp/names.ts'
import { CommandDurations, CommandStats } from './stats/command-stats.ts'
import type { LoopClock } from './stats/loop-clock.ts'
import type { SlowCommands } from './stats/slow-commands.ts'

const NO_KEYS = [0, 0, 0] as const

export interface LocalCommandOf<D> {
  readonly spec: CommandSpec
  /**
   * Returns the reply in canonical form, or null if it comes through client.execute() or client.promise(). `args`
   * excludes the names of the command and the subcommand.
   */
  readonly run: (client: RedisClient, args: readonly Buffer[], frontend: D) => Buffer | null
  /** Inside MULTI, the command is queued for EXEC, runs at once, or is rejected. */
  readonly inTransaction: 'queue' | 'now' | 'refuse'
  /** May be called before the client has authenticated, and whatever its ACL rules are. */
  readonly isOpen: boolean
  readonly subcommands: readonly LocalCommandOf<D>[]
  /** The error reply of an unsupported command, which is hidden from command lists; otherwise null. */
  readonly refusal: Buffer | null
  /** Applies to RESP connections only. Other frontends run the executor's command of the same name. */
  readonly isForConnections: boolean
  /** The executor command that stands for this one in a transaction, if it uses the replicated state. */
  readonly remote: RemotePartOf<D> | null
  /** For commands that need a read barrier: EXEC performs one, then calls this instead of run(). */
  readonly runAtRead: ((client: RedisClient, args: readonly Buffer[], frontend: D) => Buffer) | null
}

export interface RemotePartOf<D> {
  readonly spec: CommandSpec
  /** Converts the client's arguments to the executor's at submission. By default they are the same. */
  readonly prepare?: (
    client: RedisClient,
    args: readonly Buffer[],
    frontend: D,
    database: number,
  ) => readonly Buffer[]
  /** Converts the executor's reply to the client's, as soon as it arrives. */
  readonly finish: (reply: Buffer, client: RedisClient, command: Command, frontend: D) => Buffer
}

export interface CommandEntryOf<D> {
  readonly spec: CommandSpec
  /** null for a command that goes through execute(). */
  readonly local: LocalCommandOf<D> | null
  /** By lower-case name; null when the command is no container. */
  readonly subcommands: ReadonlyMap<string, CommandEntryOf<D>> | null
  readonly stats: CommandStats
}

export class CommandIndex<D> {
  /** Top-level commands by lower-case name. */
  readonly byName: ReadonlyMap<string, CommandEntryOf<D>>
  /** The lookup table for RESP connections, which override some of the executor's commands. */
  readonly names: NameTable<CommandEntryOf<D>>
  readonly durations = new CommandDurations()

  /** `loopClock` times the commands. */
  constructor(
    specs: Iterable<CommandSpec>,
    local: readonly LocalCommandOf<D>[],
    loopClock: LoopClock,
    slow: SlowCommands,
  ) {
    const statsOf = (spec: CommandSpec): CommandStats =>
      new CommandStats(spec, this.durations.of(spec.kind), loopClock, slow)
    const byName = new Map<string, CommandEntryOf<D>>()
    for (const command of local) {
      assert(!byName.has(command.spec.name), () => `Local command ${command.spec.name} is registered twice`)
      byName.set(command.spec.name, localEntry(command, statsOf))
    }
    const onConnections = new Map<string, CommandEntryOf<D>>()
    for (const entry of remoteEntries(specs, statsOf)) {
      const { name } = entry.spec
      const local = byName.get(name) ?? null
      const isForConnections = local?.local?.isForConnections === true
      if (isForConnections) onConnections.set(name, { ...entry, local: local.local })
      byName.set(name, isForConnections ? entry : merged(local, entry))
    }
    this.byName = byName
    this.names = new NameTable(new Map([...byName, ...onConnections]))
  }

  /** The top-level commands, excluding the unsupported ones. */
  get supported(): CommandEntryOf<D>[] {
    return [...this.byName.values()].filter((entry) => (entry.local?.refusal ?? null) === null)
  }

  /** The commands and subcommands that have been called. */
  get called(): CommandEntryOf<D>[] {
    return [...this.byName.values()]
      .flatMap((entry) => [entry, ...(entry.subcommands?.values() ?? [])])
      .filter(({ stats }) => stats.calls + stats.rejected > 0)
  }

  /** Looks up 'get' or 'config|get', ignoring case. Returns null for an unknown name. */
  find(name: string): CommandEntryOf<D> | null {
    const [container, sub, ...others] = name.toLowerCase().split('|') as [string, ...string[]]
    const entry = others.length === 0 ? (this.byName.get(container) ?? null) : null
    return sub === undefined ? entry : (entry?.subcommands?.get(sub) ?? null)
  }

  /** Classifies a command name for ACL rules. */
  readonly kindOf = (name: string): AclCommandKind | null => {
    const entry = this.find(name)
    if (entry === null) return null
    if (entry.local !== null && entry.local.refusal !== null) return 'absent'
    return entry.subcommands === null ? 'command' : 'container'
  }
}

/** The local command wins, with the subcommands of both. */
function merged<D>(local: CommandEntryOf<D> | null, remote: CommandEntryOf<D>): CommandEntryOf<D> {
  if (local === null) return remote
  if (local.subcommands === null || remote.subcommands === null) return local
  return { ...local, subcommands: new Map([...remote.subcommands, ...local.subcommands]) }
}

type StatsOf = (spec: CommandSpec) => CommandStats

function localEntry<D>(command: LocalCommandOf<D>, statsOf: StatsOf): CommandEntryOf<D> {
  const { spec } = command
  const subcommands = new Map(
    command.subcommands.map((sub) => [subName(sub.spec), localEntry(sub, statsOf)] as const),
  )
  return {
    spec,
    local: command,
    subcommands: subcommands.size > 0 ? subcommands : null,
    stats: statsOf(spec),
  }
}

/** Groups 'container|sub' commands under their container, which is created if missing. */
function remoteEntries<D>(specs: Iterable<CommandSpec>, statsOf: StatsOf): CommandEntryOf<D>[] {
  const tops = new Map<string, CommandSpec>()
  const subs = new Map<string, Map<string, CommandEntryOf<D>>>()
  for (const spec of specs) {
    const bar = spec.name.indexOf('|')
    if (bar < 0) {
      tops.set(spec.name, spec)
      continue
    }
    const container = spec.name.slice(0, bar)
    if (!tops.has(container)) tops.set(container, containerSpec(container, spec))
    const siblings = subs.get(container) ?? new Map<string, CommandEntryOf<D>>()
    siblings.set(subName(spec), { spec, local: null, subcommands: null, stats: statsOf(spec) })
    subs.set(container, siblings)
  }
  return [...tops.values()].map((spec) => {
    return { spec, local: null, subcommands: subs.get(spec.name) ?? null, stats: statsOf(spec) }
  })
}

function containerSpec(name: string, sub: CommandSpec): CommandSpec {
  const summary = `A container for ${name.toUpperCase()} commands.`
  const none = { keys: NO_KEYS, members: NO_KEYS, keyCount: -1, syntax: '', note: '', uses: '' }
  return { ...sub, ...none, name, code: 0, arity: -2, flags: [], categories: ['@slow'], summary }
}

/** The subcommands, excluding the unsupported ones. */
export function supportedSubcommands<D>({ subcommands }: CommandEntryOf<D>): CommandEntryOf<D>[] {
  return [...(subcommands?.values() ?? [])].filter((entry) => (entry.local?.refusal ?? null) === null)
}

function subName(spec: CommandSpec): string {
  return spec.name.slice(spec.name.indexOf('|') + 1)
}
