/** A subscription over a streaming NDJSON response. It is read only as fast as its messages are consumed. */
import { brokenLink, KvorumError, refusalOf } from './error.ts'
import type { Link } from './link.ts'
import type { Scope } from './scope.ts'
import { authorizationOf } from './settings.ts'
import { checkMessage } from './subscription.ts'

/** Nodes send a heartbeat every 15 s, so a connection that is silent for this long is dead. */
const SILENCE_MS = 40_000

/** Ends only by throwing. */
export async function* lineStream(
  link: Link,
  address: string,
  path: string,
  scope: Scope,
): AsyncGenerator<unknown> {
  const headers = { accept: 'application/x-ndjson', ...(await authorizationOf(link.settings, scope.signal)) }
  const heard = <T>(answer: Promise<T>): Promise<T> =>
    answer.finally(scope.abortAfter(SILENCE_MS, () => new Error('it is silent')))
  try {
    const response = await heard(link.fetch(address + path, { headers, signal: scope.signal }))
    if (!response.ok || response.body === null) throw await refusalOf(response)
    const reader = response.body.getReader()
    const decoder = new TextDecoder()
    let begun = ''
    for (let read = await heard(reader.read()); !read.done; read = await heard(reader.read())) {
      const lines = decoder.decode(read.value, { stream: true }).split('\n')
      lines[0] = begun + lines[0]
      begun = lines.pop() as string
      for (const line of lines) {
        if (line === '') continue
        const message = JSON.parse(line)
        checkMessage(message)
        yield message
      }
    }
    throw new Error('it has ended the stream')
  } catch (error) {
    throw error instanceof KvorumError ? error : brokenLink(address, error)
  }
}
