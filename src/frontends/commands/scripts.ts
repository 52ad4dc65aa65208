/**
 * EVAL and its like on RESP connections: a script that looks at what PUBLISH gives is told how many subscribers of this
 * node get it. The numbers must be in the log with the script (protocol/receivers.ts). Where few channels have
 * subscribers, it brings them all along. Else for which channels is known when it has run: it runs once to tell, and
 * again with the numbers, and what follows waits. Scripts that do not look at it, and all of them while nobody is
 * subscribed here, are executed as they are. While somebody uses MONITOR, what follows a script waits for it, so that
 * its commands are shown in their place.
 */
import { commandTable, internalCommands } from '../../engine/commands/command-table.ts'
import { mayUseReceivers } from '../../engine/scripts/compiled.ts'
import { transactionCommand } from '../../engine/transactions/transaction-command.ts'
import { must } from '../../lib/assert.ts'
import { checkCommand } from '../../protocol/check-command.ts'
import type { Command } from '../../protocol/commands.ts'
import { encodeReceivers, parseChannelKey, wantedChannels } from '../../protocol/receivers.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import { arrayElements } from '../../protocol/reply-elements.ts'
import type { WatchedKey } from '../../protocol/transaction.ts'
import { type Client, type LocalCommand, localCommand } from '../client.ts'
import type { Door } from '../door.ts'
import type { CommandEntry } from '../registry/commands.ts'

/**
 * A script may choose a channel by what an earlier PUBLISH gave, by chance or by the time. Beyond this it is told 0:
 * each attempt costs every node what the script costs.
 */
const ATTEMPTS = 3
/** A node of the cluster is older: there scripts are told 0. */
const UPGRADING = errorCodeReply('UPGRADING')

/** Whether scripts among `commands` need more than to be executed. */
export function needsCare(door: Door, commands: readonly Command[]): boolean {
  return door.live.monitors.size > 0 || needsReceivers(door, commands)
}

/** Whether scripts among `commands` may have to know this node's subscribers. */
function needsReceivers({ live }: Door, commands: readonly Command[]): boolean {
  return !live.pubsub.subscriptions.isEmpty && commands.some(mayUseReceivers)
}

/** Executes a transaction with scripts; `then` gets EXEC's reply. What follows must wait for it. */
export function askTransaction(
  client: Client,
  door: Door,
  watched: readonly WatchedKey[],
  commands: readonly Command[],
  then: (reply: Buffer) => void,
): void {
  if (!needsReceivers(door, commands)) client.ask(transactionCommand(watched, commands), then)
  else askTold(client, door.live.pubsub.countAll(), door, watched, commands, then)
}

/** `all`: the subscribers of every channel that has some, if these are few. Else what follows must wait. */
function askTold(
  client: Client,
  all: ReadonlyMap<string, number> | null,
  door: Door,
  watched: readonly WatchedKey[],
  commands: readonly Command[],
  then: (reply: Buffer) => void,
): void {
  const counts = new Map(all)
  const attempt = (left: number): void => {
    const args = encodeReceivers({ isWhole: all !== null || left === 0, counts })
    const receivers = { spec: internalCommands.receivers, database: 0, args }
    client.ask(transactionCommand(watched, [receivers, ...commands]), (reply) => {
      if (reply.equals(UPGRADING)) return client.ask(transactionCommand(watched, commands), then)
      const wanted = wantedChannels(reply)
      if (wanted === null || client.session.closed) return then(reply)
      for (const key of wanted) {
        const { channel, isSharded } = parseChannelKey(key)
        counts.set(key, door.live.pubsub.countReceivers(channel, isSharded, wanted.length))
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
    run: (client, args, door) => {
      const command = { spec, database: client.database, args: [...args] }
      const refusal = checkCommand(command)
      if (refusal !== null) return refusal
      const mustTell = needsReceivers(door, [command])
      if (!mustTell && door.live.monitors.size === 0) {
        client.execute(command)
        return null
      }
      const answer = client.promise()
      const all = mustTell ? door.live.pubsub.countAll() : null
      const mustWait = all === null || door.live.monitors.size > 0
      if (mustWait) client.block()
      const done = (reply: Buffer): void => {
        answer.answer(reply)
        if (mustWait) client.unblock()
      }
      if (!mustTell) client.ask(command, done)
      else askTold(client, all, door, [], [command], (reply) => done(arrayElements(reply)?.[0] ?? reply))
      return null
    },
  }
}

/** For connections alone: other doors execute scripts as they are. */
export const scriptCommands: readonly LocalCommand[] = ['eval', 'evalsha', 'eval_ro', 'evalsha_ro'].map(
  running,
)

const scripts = new Set(scriptCommands.map(({ spec }) => spec))

/** Executed as any command of the cluster, unless needsCare() says otherwise. */
export function isScript({ spec }: CommandEntry): boolean {
  return scripts.has(spec)
}
