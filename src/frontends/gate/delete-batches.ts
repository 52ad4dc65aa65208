/**
 * Batched DEL (C13). DEL is never rejected, but one command cannot delete a million keys within the cost limit. A DEL
 * of more than `limits.atomicDeleteKeys` keys is therefore sent as several commands, in session order.
 */
import type { ExecuteDone, ExecuteResult } from '../../api/execute.ts'
import { delCommands } from '../../engine/values/any/keys.ts'
import type { Command } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { errorCodeReply, integerReply, isErrorReply } from '../../protocol/reply.ts'

const BATCH_KEYS = 20_000
const PARTLY_DELETED: ExecuteResult = {
  reply: errorCodeReply('UNKNOWN_OUTCOME', 'some of the keys may have been deleted; retry the command'),
  error: 'UNKNOWN_OUTCOME',
}

export function needsBatches({ spec, args }: Command): boolean {
  return args.length > limits.atomicDeleteKeys && delCommands.some(({ code }) => code === spec.code)
}

export function deleteInBatches(
  command: Command,
  execute: (batch: Command, done: ExecuteDone) => void,
  done: ExecuteDone,
): void {
  const results: ExecuteResult[] = []
  const count = Math.ceil(command.args.length / BATCH_KEYS)
  for (let batch = 0; batch < count; batch++) {
    const args = command.args.slice(batch * BATCH_KEYS, (batch + 1) * BATCH_KEYS)
    execute({ ...command, args }, (result) => {
      if (results.push(result) === count) done(combined(results))
    })
  }
}

function combined(results: readonly ExecuteResult[]): ExecuteResult {
  const failure = results.find(({ reply }) => isErrorReply(reply))
  if (failure === undefined) {
    const deleted = results.reduce((sum, { reply }) => sum + Number(reply.toString('latin1', 1)), 0)
    return { reply: integerReply(deleted), error: null }
  }
  return results.every(({ reply }) => reply.equals(failure.reply)) ? failure : PARTLY_DELETED
}
