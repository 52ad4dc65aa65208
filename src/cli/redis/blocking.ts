/** Blocking and streaming commands, whose replies have no time limit. */
import { type Argument, ConnectionError, encodeWords } from '../../client/connection.ts'
import { ReplyError } from '../../client/reply.ts'
import { formatServerUrl } from '../../client/url.ts'
import { drained } from '../output/backpressure.ts'
import { type ConnectionRoute, RawConnection } from './raw-connection.ts'
import { showReply } from './show-reply.ts'

const STREAMS = /^([ps]?subscribe|monitor)$/i
const BLOCKS = /^(b[lr]pop|brpoplpush|blmove|b[lz]mpop|bzpop(min|max))$/i
const MAY_BLOCK = /^xread(group)?$/i

export function isStreaming([name]: readonly Argument[]): boolean {
  return STREAMS.test(String(name))
}

export function isBlocking([name, ...args]: readonly Argument[]): boolean {
  if (MAY_BLOCK.test(String(name))) return args.some((word) => /^block$/i.test(String(word)))
  return BLOCKS.test(String(name))
}

/**
 * Runs one command on a separate connection and prints its replies until `signal` aborts. A blocking command has one
 * reply; this throws if that command may have consumed an element that was not printed.
 */
export async function awaitReplies(
  route: ConnectionRoute,
  words: readonly Argument[],
  signal?: AbortSignal,
): Promise<void> {
  const wire = await RawConnection.open(route)
  const { socket } = wire
  const isStream = isStreaming(words)
  const done = new Promise<Error | null>((resolve) => {
    const stop = (): void =>
      resolve(
        isStream
          ? null
          : new ConnectionError('closed', 'Stopped waiting; the command may have taken effect', true),
      )
    if (signal?.aborted) return resolve(null)
    signal?.addEventListener('abort', stop, { once: true })
    wire.onReply = (reply) => {
      if (reply.kind === 'error') return resolve(new ReplyError(reply.text))
      showReply(reply, words)
      if (!isStream) return resolve(null)
      if (!process.stdout.writableNeedDrain || socket.isPaused()) return
      socket.pause()
      drained().then(() => socket.resume(), resolve)
    }
    socket.write(encodeWords(words))
  })
  const lost = wire.ended.then(
    ({ message }) =>
      new ConnectionError(
        'lost',
        `Lost the connection to ${formatServerUrl(route.server)}: ${message}`,
        !isStream,
      ),
  )
  const failure = await Promise.race([done, lost])
  socket.destroy()
  if (failure !== null) throw failure
}
