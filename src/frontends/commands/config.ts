/**
 * CONFIG: reads the parameters of config-parameters.ts and changes the mutable ones. A CONFIG SET of several parameters
 * is atomic.
 */

import { commandTable, internalCommands } from '../../engine/commands/command-table.ts'
import { must } from '../../lib/assert.ts'
import type { Command } from '../../protocol/commands.ts'
import { globMatches } from '../../protocol/glob.ts'
import { errorReply, isErrorReply, mapReply, OK_REPLY, textReply } from '../../protocol/reply.ts'
import type { FrontendContext } from '../context.ts'
import { authorizeCommand } from '../gate/authorization.ts'
import { blockUntilReply, localCommand, type RedisClient } from '../local-command.ts'
import { type ConfigParameter, configParameters, findParameter } from '../settings/config-parameters.ts'
import { blockUntilShardsConfirm } from './catalog-reply.ts'
import { helpOf } from './help.ts'
import { metered } from './metered.ts'

const row = {
  group: 'server',
  flags: ['admin', 'noscript', 'loading', 'stale'],
  categories: ['@admin', '@slow', '@dangerous'],
}

const FLUSHALL = must(commandTable.get('flushall'), 'FLUSHALL')
const NO_FILE = errorReply('ERR The server is running without a config file')

const get = localCommand('config|get', {
  ...row,
  syntax: 'parameter:string...',
  since: '2.0.0',
  summary: 'Returns the configuration parameters that match the patterns.',
  run: (client, args, frontend) => {
    const patterns = args.map((arg) => Buffer.from(arg.toString('latin1').toLowerCase(), 'latin1'))
    const found = metered((meter) =>
      configParameters.filter(({ name }) => {
        const text = Buffer.from(name)
        return patterns.some((pattern) => globMatches(pattern, text, meter))
      }),
    )
    if (Buffer.isBuffer(found)) return found
    return mapReply(
      found.flatMap((parameter) => [
        textReply(parameter.name),
        textReply(parameter.get(frontend, client.session.shard)),
      ]),
    )
  },
})

interface Change {
  readonly parameter: ConfigParameter
  readonly value: string
}

const set = localCommand('config|set', {
  ...row,
  syntax: '( parameter:string value:string )...',
  since: '2.0.0',
  summary:
    'Changes configuration parameters. Node parameters last until a restart, and cluster-wide parameters are permanent.',
  note: 'Affects only this node, except for the cluster-wide [parameters](#config-parameters). Setting a fixed parameter returns an error with the reason, unless it already has that value. Changing a [cache setting](../guides/cache.md#settings) also requires permission to run `FLUSHALL`.',
  run: (client, args, frontend) => {
    const parsed = parseChanges(args, frontend)
    const changes = Buffer.isBuffer(parsed) ? parsed : authorized(parsed, client, frontend)
    if (Buffer.isBuffer(changes)) return changes
    const command = clusterCommand(client, changes)
    if (command === null) return applyHere(changes, frontend)
    const answer = blockUntilShardsConfirm(client, frontend)
    const done = (reply: Buffer): void => answer(isErrorReply(reply) ? reply : applyHere(changes, frontend))
    if (client.session.shard === undefined) client.ask(command, done)
    else {
      // Settings belong to the meta group.
      const { gate, authSession, clock } = frontend
      gate.ask(
        command,
        gate.executeOptions(authSession, client.principal, clock.monotonicMs()),
        ({ reply }) => done(reply),
      )
    }
    return null
  },
})

const resetStat = localCommand('config|resetstat', {
  ...row,
  since: '2.0.0',
  summary: 'Resets the statistics that INFO reports.',
  run: (_client, _args, frontend) => {
    frontend.stats.reset()
    for (const entry of frontend.commands.byName.values()) {
      entry.stats.reset()
      for (const sub of entry.subcommands?.values() ?? []) sub.stats.reset()
    }
    return OK_REPLY
  },
})

const rewrite = localCommand('config|rewrite', {
  ...row,
  since: '2.8.0',
  summary: 'Saves the changes made with CONFIG SET to the configuration file of this node.',
  note: 'Writes only the parameters that `CONFIG SET` changed on this node. Comments are preserved.',
  run: (client, _args, frontend) => {
    if (frontend.config.configFile === '') return NO_FILE
    const done = blockUntilReply(client)
    frontend.rewriteConfig(changedValues(frontend)).then(
      () => done(OK_REPLY),
      (error: Error) => done(errorReply(`ERR Rewriting config file: ${error.message}`)),
    )
    return null
  },
})

export const config = localCommand('config', {
  ...row,
  since: '2.0.0',
  flags: [],
  categories: ['@slow'],
  summary: 'A container for configuration commands.',
  subcommands: [get, set, resetStat, rewrite, helpOf('config', '5.0.0')],
})

/** Returns the validated changes, or the error reply. */
function parseChanges(args: readonly Buffer[], frontend: FrontendContext): Change[] | Buffer {
  if (args.length % 2 === 1) return errorReply("ERR wrong number of arguments for 'config|set' command")
  const changes: Change[] = []
  for (let i = 0; i < args.length; i += 2) {
    const name = (args[i] as Buffer).toString('latin1')
    const value = (args[i + 1] as Buffer).toString('latin1')
    const parameter = findParameter(name)
    if (parameter === null) {
      return errorReply(`ERR Unknown option or number of arguments for CONFIG SET - '${name}'`)
    }
    const isDouble = changes.some((change) => change.parameter === parameter)
    const why = isDouble ? 'duplicate parameter' : refusal(parameter, value, frontend)
    if (why !== null)
      return errorReply(`ERR CONFIG SET failed (possibly related to argument '${name}') - ${why}`)
    changes.push({ parameter, value })
  }
  return changes
}

/**
 * A limit deletes or refuses the keys of all users, so changing it requires the privilege to delete them all. Other
 * users may only repeat its current value, which is then left out.
 */
function authorized(changes: Change[], client: RedisClient, frontend: FrontendContext): Change[] | Buffer {
  if (authorizeCommand(client.principal, FLUSHALL, []) === null) return changes
  const isLimit = ({ parameter: { change } }: Change): boolean =>
    change.kind === 'cluster' && change.isCacheSetting === true
  const isSame = ({ parameter: { change, get }, value }: Change): boolean =>
    change.kind === 'cluster' && change.canonical(value) === get(frontend)
  const denied = changes.find((change) => isLimit(change) && !isSame(change))
  if (denied === undefined) return changes.filter((change) => !isLimit(change))
  return errorReply(
    `NOPERM User ${client.principal.name} may not change '${denied.parameter.name}': it can delete the keys of all users, so it requires permission to run 'flushall'`,
  )
}

function refusal({ change }: ConfigParameter, value: string, frontend: FrontendContext): string | null {
  if (change.kind !== 'refused') return change.check(value)
  return change.isAlready(frontend, value) ? null : (change.literal ?? `can't be changed: ${change.why}`)
}

/** Returns one command that sets all cluster-wide parameters, or null if there are none. */
function clusterCommand({ database }: RedisClient, changes: readonly Change[]): Command | null {
  const args = changes.flatMap(({ parameter: { change }, value }) =>
    change.kind === 'cluster'
      ? [Buffer.from(change.setting), Buffer.from(change.canonical(value), 'latin1')]
      : [],
  )
  if (args.length === 0) return null
  return { spec: internalCommands.settings, database, args }
}

function applyHere(changes: readonly Change[], frontend: FrontendContext): Buffer {
  for (const { parameter, value } of changes) {
    if (parameter.change.kind === 'here') parameter.change.apply(frontend, value)
    if (parameter.change.kind !== 'refused') frontend.changedParameters.add(parameter.name)
  }
  return OK_REPLY
}

/** The changed values, by their key in the configuration file. */
function changedValues(frontend: FrontendContext): Map<string, string | number> {
  const values = new Map<string, string | number>()
  for (const name of frontend.changedParameters) {
    const { change, get } = must(findParameter(name), name)
    if (change.kind === 'here' && change.flag !== null)
      values.set(change.flag.replaceAll('-', '_'), change.setting(frontend))
    if (change.kind === 'cluster' && change.isCacheSetting)
      values.set(name.replaceAll('-', '_'), get(frontend))
  }
  return values
}
