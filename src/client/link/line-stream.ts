/** A subscription over a streaming NDJSON response. It is read only as fast as its messages are consumed. */
import { KvorumError, networkError, refusalOf } from './error.ts'
import type { Link } from './link.ts'
import type { Scope } from './scope.ts'
import { authorizationOf } from './settings.ts'
import { checkMessage } from './subscription.ts'

/** Nodes send a heartbeat every 15 s, so a connection that is silent for this long is dead. */
const IDLE_TIMEOUT_MS = 40_000

/** Ends only by throwing. */
export async function* lineStream(
  link: Link,
  address: string,
  path: string,
  scope: Scope,
): AsyncGenerator<unknown> {
  const headers = { accept: 'application/x-ndjson', ...(await authorizationOf(link.settings, scope.signal)) }
  const withIdleTimeout = <T>(answer: Promise<T>): Promise<T> =>
    answer.finally(scope.abortAfter(IDLE_TIMEOUT_MS, () => new Error('it is silent')))
  try {
    const response = await withIdleTimeout(link.fetch(address + path, { headers, signal: scope.signal }))
    if (!response.ok || response.body === null) throw await refusalOf(response)
    const reader = response.body.getReader()
    const decoder = new TextDecoder()
    let partial = ''
    for (
      let read = await withIdleTimeout(reader.read());
      !read.done;
      read = await withIdleTimeout(reader.read())
    ) {
      const lines = decoder.decode(read.value, { stream: true }).split('\n')
      lines[0] = partial + lines[0]
      partial = lines.pop() as string
      for (const line of lines) {
        if (line === '') continue
        const message = JSON.parse(line)
        checkMessage(message)
        yield message
      }
    }
    throw new Error('it has ended the stream')
  } catch (error) {
    throw error instanceof KvorumError ? error : networkError(address, error)
  }
}
