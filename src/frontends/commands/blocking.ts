/**
 * Blocking commands such as BLPOP on RESP connections (see services/blocking/). A client that half-closes counts as
 * disconnected (C16). In other frontends, MULTI and scripts, the same commands answer at once.
 */

import { isOpen } from '../../engine/blocking/stream-starts.ts'
import type { Wish, WishOf } from '../../engine/blocking/wish.ts'
import type { CommandRow } from '../../engine/commands/command.ts'
import { commandTable, internalCommands } from '../../engine/commands/command-table.ts'
import { checkCommand } from '../../protocol/check-command.ts'
import type { Command } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { errorCodeReply, isErrorReply } from '../../protocol/reply.ts'
import { arrayElements, bulkOf } from '../../protocol/reply-elements.ts'
import { type Answer, type Client, type LocalCommand, localCommand } from '../client.ts'
import type { Door } from '../door.ts'

const TOO_MANY_KEYS = errorCodeReply('TOO_LARGE', `a client waits for ${limits.waitingKeys} keys at most`)

function waiting(spec: CommandRow, waitsFor: WishOf): LocalCommand {
  const remote = { spec, finish: (reply: Buffer) => reply }
  return {
    ...localCommand(spec.name, { summary: spec.summary, isForConnections: true, remote }),
    spec,
    run: (client, given, door) => {
      // Copy the arguments: views would retain whole socket chunks while the client is blocked.
      const args = given.map((arg) => Buffer.from(arg))
      const command = { spec, database: client.database, args }
      const wish = checkCommand(command) ?? waitsFor(args)
      if (Buffer.isBuffer(wish)) return wish
      if (wish === null) {
        client.execute(command)
        return null
      }
      if (wish.keys.length > limits.waitingKeys) return TOO_MANY_KEYS
      const answer = client.promise()
      client.block()
      answer.letPushesPass?.()
      if (wish.isTaking || !isOpen(args.slice(-wish.keys.length))) begin(client, door, command, wish, answer)
      else
        fixStarts(client, command, wish, (fixed) => {
          if (!Buffer.isBuffer(fixed)) return begin(client, door, fixed, wish, answer)
          answer.answer(fixed)
          client.unblock()
        })
      return null
    },
  }
}

/** Resolves the end of each stream to a concrete id for XREAD, or yields the error reply. */
function fixStarts(
  client: Client,
  command: Command,
  wish: Wish,
  then: (fixed: Command | Buffer) => void,
): void {
  const { args } = command
  client.ask({ ...command, spec: internalCommands.streamStarts }, (reply) => {
    if (isErrorReply(reply)) return then(reply)
    const ids = (arrayElements(reply) ?? []).map((id) => Buffer.from(bulkOf(id) as Buffer))
    then({ ...command, args: [...args.slice(0, -wish.keys.length), ...ids] })
  })
}

function begin(client: Client, door: Door, command: Command, wish: Wish, answer: Answer): void {
  const { session } = client
  const { waiting: room } = door.executor
  client.unblocker = (withError) => room.unblock(session, withError)
  // A dead client cannot be told from one that has only half-closed.
  client.onHangUp = () => room.leave(session)
  // The client may cache the result of XREAD, whether it blocked or not.
  const note = door.live.tracking.noting(client, command, () => {})
  door.gate.wait(client, { command, wish }, (reply, sinceMs) => {
    client.unblocker = null
    client.onHangUp = null
    if (reply === null) {
      client.closeAfterReply()
      answer.drop(sinceMs)
    } else {
      if (!isErrorReply(reply)) note({ reply, error: null })
      answer.answer(reply, undefined, sinceMs)
    }
    client.unblock()
  })
  if (client.hasHungUp) client.onHangUp?.()
}

/** For RESP connections only. */
export const blockingCommands: readonly LocalCommand[] = [...commandTable.values()].flatMap((row) =>
  row.waitsFor === undefined ? [] : [waiting(row, row.waitsFor)],
)
