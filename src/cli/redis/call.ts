/** Implementation of `kvorum -- CMD …`: sends one command and prints its reply. The exit status classifies errors. */

import { candidateOf, type TargetOptions, withConnection } from '../../remote/target.ts'
import { note } from '../exit.ts'
import { isJsonOutput } from '../output/json.ts'
import { awaitReplies, isBlocking, isStreaming } from './blocking.ts'
import { routeTo } from './raw-connection.ts'
import { showReply } from './show-reply.ts'

export async function runCall(
  target: TargetOptions,
  words: readonly string[],
  isTimeGiven: boolean,
): Promise<void> {
  const [name = '', ...args] = words
  // Use RESP2 like redis-cli. JSON benefits from RESP3's types, but in RESP3 UNSUBSCRIBE has no reply.
  const protocol = isJsonOutput() && !/unsubscribe$/i.test(name) ? 3 : 2
  const isEndless = isStreaming(words) || (isBlocking(words) && !isTimeGiven)
  const found = await withConnection(target, async (connection) => {
    if (isEndless) return candidateOf(connection, target)
    if (protocol === 2) await connection.command('HELLO', protocol)
    showReply(await connection.command(name, ...args), words)
    return null
  })
  if (found === null) return
  if (isStreaming(words) && process.stdout.isTTY) note('Reading messages (press Ctrl-C to stop)')
  await awaitReplies(routeTo(found, target, { protocol }), words)
}
