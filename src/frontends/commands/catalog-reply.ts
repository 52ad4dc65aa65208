/** Replies of Redis commands that change accounts, token keys or cluster-wide settings. */

import { errorCodeReply, isErrorReply } from '../../protocol/reply.ts'
import type { FrontendContext } from '../context.ts'
import { blockUntilReply, type RedisClient } from '../local-command.ts'

/** M9: like blockUntilReply(), but a successful reply waits until all shards have the change. */
export function blockUntilShardsConfirm(
  client: RedisClient,
  { executor, gate, clock }: FrontendContext,
): (reply: Buffer) => void {
  const answer = blockUntilReply(client)
  return (reply) => {
    if (isErrorReply(reply)) return answer(reply)
    const options = gate.executeOptions(client.session, client.principal, clock.monotonicMs())
    executor.awaitShards(options, (behind) =>
      answer(behind === null ? reply : errorCodeReply('SHARD_BEHIND', behind)),
    )
  }
}
