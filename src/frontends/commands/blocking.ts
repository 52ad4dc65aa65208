/**
 * Blocking commands such as BLPOP on RESP connections (see services/blocking/). A client that half-closes counts as
 * disconnected (C16). In other frontends, MULTI and scripts, the same commands answer at once.
 */

import type { BlockingRequest, ParseBlockingRequest } from '../../engine/blocking/blocking-request.ts'
import { hasRelativeIds } from '../../engine/blocking/stream-starts.ts'
import type { CommandRow } from '../../engine/commands/command.ts'
import { commandTable, internalCommands } from '../../engine/commands/command-table.ts'
import { checkCommand } from '../../protocol/check-command.ts'
import type { Command } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { errorCodeReply, isErrorReply } from '../../protocol/reply.ts'
import { arrayElements, bulkOf } from '../../protocol/reply-elements.ts'
import type { FrontendContext } from '../context.ts'
import { type DeferredReply, type LocalCommand, localCommand, type RedisClient } from '../local-command.ts'

const TOO_MANY_KEYS = errorCodeReply('TOO_LARGE', `a client can block on at most ${limits.waitingKeys} keys`)

function blockingCommand(spec: CommandRow, waitsFor: ParseBlockingRequest): LocalCommand {
  const remote = { spec, finish: (reply: Buffer) => reply }
  return {
    ...localCommand(spec.name, { summary: spec.summary, isForConnections: true, remote }),
    spec,
    run: (client, given, frontend) => {
      // Copy the arguments: views would retain whole socket chunks while the client is blocked.
      const args = given.map((arg) => Buffer.from(arg))
      const command = { spec, database: client.database, args }
      const request = checkCommand(command) ?? waitsFor(args)
      if (Buffer.isBuffer(request)) return request
      if (request === null) {
        client.execute(command)
        return null
      }
      if (request.keys.length > limits.waitingKeys) return TOO_MANY_KEYS
      const answer = client.deferReply()
      client.block()
      answer.letPushesPass?.()
      if (request.isTaking || !hasRelativeIds(args.slice(-request.keys.length)))
        begin(client, frontend, command, request, answer)
      else
        fixStarts(client, command, request, (fixed) => {
          if (!Buffer.isBuffer(fixed)) return begin(client, frontend, fixed, request, answer)
          answer.answer(fixed)
          client.unblock()
        })
      return null
    },
  }
}

/** Resolves the end of each stream to a concrete id for XREAD, or yields the error reply. */
function fixStarts(
  client: RedisClient,
  command: Command,
  request: BlockingRequest,
  then: (fixed: Command | Buffer) => void,
): void {
  const { args } = command
  client.ask({ ...command, spec: internalCommands.streamStarts }, (reply) => {
    if (isErrorReply(reply)) return then(reply)
    const ids = (arrayElements(reply) ?? []).map((id) => Buffer.from(bulkOf(id) as Buffer))
    then({ ...command, args: [...args.slice(0, -request.keys.length), ...ids] })
  })
}

function begin(
  client: RedisClient,
  frontend: FrontendContext,
  command: Command,
  request: BlockingRequest,
  answer: DeferredReply,
): void {
  const { session } = client
  const { waiting: blockedClients } = frontend.executor
  client.unblocker = (withError) => blockedClients.unblock(session, withError)
  // A dead client cannot be told from one that has only half-closed.
  client.onHalfClose = () => blockedClients.leave(session)
  // The client may cache the result of XREAD, whether it blocked or not.
  const note = frontend.pushes.tracking.trackReads(client, command, () => {})
  frontend.gate.wait(client, { command, blocking: request }, (reply, sinceMs) => {
    client.unblocker = null
    client.onHalfClose = null
    if (reply === null) {
      client.closeAfterReply()
      answer.drop(sinceMs)
    } else {
      if (!isErrorReply(reply)) note({ reply, error: null })
      answer.answer(reply, undefined, sinceMs)
    }
    client.unblock()
  })
  if (client.hasHalfClosed) client.onHalfClose?.()
}

/** For RESP connections only. */
export const blockingCommands: readonly LocalCommand[] = [...commandTable.values()].flatMap((row) =>
  row.waitsFor === undefined ? [] : [blockingCommand(row, row.waitsFor)],
)
