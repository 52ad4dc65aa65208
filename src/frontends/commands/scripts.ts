/**
 * EVAL and related commands on RESP connections. A script that uses the result of PUBLISH gets the number of
 * subscribers on this node, so the counts must be in the log with the script (protocol/receivers.ts). If few channels
 * have subscribers, the command carries all counts. Otherwise the script runs once to report its channels and again
 * with their counts, while later commands wait. Scripts that ignore the result, and all scripts while this node has no
 * subscribers, run unchanged. While MONITOR is in use, later commands wait for a script so that its calls are shown in
 * order.
 */
import { commandTable, internalCommands } from '../../engine/commands/command-table.ts'
import { mayUseReceivers } from '../../engine/scripts/compiled.ts'
import { transactionCommand } from '../../engine/transactions/transaction-command.ts'
import { must } from '../../lib/assert.ts'
import { checkCommand } from '../../protocol/check-command.ts'
import type { Command } from '../../protocol/commands.ts'
import { encodeReceivers, missingChannels, parseChannelKey } from '../../protocol/receivers.ts'
import { arrayElements } from '../../protocol/reply-elements.ts'
import type { WatchedKey } from '../../protocol/transaction.ts'
import type { FrontendContext } from '../context.ts'
import { type LocalCommand, localCommand, type RedisClient } from '../local-command.ts'
import type { CommandEntry } from '../registry/commands.ts'

/**
 * A script may choose a channel by an earlier PUBLISH result, at random or by the time. After this many attempts,
 * missing counts are 0, because each attempt runs the script on every node.
 */
const ATTEMPTS = 3

/** Whether scripts among `commands` need receiver counts or ordering for MONITOR. */
export function needsScriptHandling(frontend: FrontendContext, commands: readonly Command[]): boolean {
  return frontend.pushes.monitors.size > 0 || needsReceivers(frontend, commands)
}

/** Whether scripts among `commands` may need this node's subscriber counts. */
function needsReceivers({ pushes }: FrontendContext, commands: readonly Command[]): boolean {
  return !pushes.pubsub.subscriptions.isEmpty && commands.some(mayUseReceivers)
}

/** Executes a transaction with scripts; `then` gets EXEC's reply. Later commands must wait for it. */
export function askTransaction(
  client: RedisClient,
  frontend: FrontendContext,
  watched: readonly WatchedKey[],
  commands: readonly Command[],
  then: (reply: Buffer) => void,
): void {
  if (!needsReceivers(frontend, commands)) client.ask(transactionCommand(watched, commands), then)
  else askWithReceivers(client, frontend.pushes.pubsub.countAll(client), frontend, watched, commands, then)
}

/** `all` has the counts of all subscribed channels, if they are few. If it is null, later commands must wait. */
function askWithReceivers(
  client: RedisClient,
  all: ReadonlyMap<string, number> | null,
  frontend: FrontendContext,
  watched: readonly WatchedKey[],
  commands: readonly Command[],
  then: (reply: Buffer) => void,
): void {
  const counts = new Map(all)
  const attempt = (left: number): void => {
    const args = encodeReceivers({ isWhole: all !== null || left === 0, counts })
    const receivers = { spec: internalCommands.receivers, database: 0, args }
    client.ask(transactionCommand(watched, [receivers, ...commands]), (reply) => {
      const channels = missingChannels(reply)
      if (channels === null || client.session.closed) return then(reply)
      for (const key of channels) {
        const { channel, isSharded } = parseChannelKey(key)
        counts.set(
          key,
          frontend.pushes.pubsub.countReceivers(channel, isSharded, channels.length, client.session.shard),
        )
      }
      attempt(left - 1)
    })
  }
  attempt(ATTEMPTS)
}

function running(name: string): LocalCommand {
  const spec = must(commandTable.get(name), name)
  const remote = { spec, finish: (reply: Buffer) => reply }
  return {
    ...localCommand(name, { summary: spec.summary, isForConnections: true, remote }),
    spec,
    run: (client, args, frontend) => {
      const command = { spec, database: client.database, args: [...args] }
      const refusal = checkCommand(command)
      if (refusal !== null) return refusal
      const needsCounts = needsReceivers(frontend, [command])
      if (!needsCounts && frontend.pushes.monitors.size === 0) {
        client.execute(command)
        return null
      }
      const answer = client.deferReply()
      const all = needsCounts ? frontend.pushes.pubsub.countAll(client) : null
      const mustWait = all === null || frontend.pushes.monitors.size > 0
      if (mustWait) client.block()
      const done = (reply: Buffer): void => {
        answer.answer(reply)
        if (mustWait) client.unblock()
      }
      if (!needsCounts) client.ask(command, done)
      else
        askWithReceivers(client, all, frontend, [], [command], (reply) =>
          done(arrayElements(reply)?.[0] ?? reply),
        )
      return null
    },
  }
}

/** For RESP connections only. Other frontends execute scripts unchanged. */
export const scriptCommands: readonly LocalCommand[] = [
  'eval',
  'evalsha',
  'eval_ro',
  'evalsha_ro',
  'fcall',
  'fcall_ro',
].map(running)

const scripts = new Set(scriptCommands.map(({ spec }) => spec))

/** A script executes like any other command unless needsScriptHandling() is true. */
export function isScript({ spec }: CommandEntry): boolean {
  return scripts.has(spec)
}
