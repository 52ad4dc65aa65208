/**
 * Completion callbacks for HTTP responses. When a connection dies, Node.js notifies only the response being sent.
 * Pipelined responses queued after it get no event, and would leak what they hold.
 */
import type { Socket } from 'node:net'

type Run = () => void

/** A response that is not completely sent yet, such as a ServerResponse. */
export interface PendingResponse {
  readonly req: { readonly socket: Socket }
  once(event: 'close', listener: Run): unknown
}

const runsOf = new WeakMap<PendingResponse, Run[]>()
const responsesOf = new WeakMap<Socket, Set<Run>>()

/** Calls `run` once, when the response has been sent or its connection has closed. */
export function onResponseEnd(response: PendingResponse, run: Run): void {
  if (response.req.socket.closed) return run()
  const runs = runsOf.get(response)
  if (runs === undefined) watch(response, [run])
  else runs.push(run)
}

/** One listener per response, however many callbacks it has. */
function watch(response: PendingResponse, runs: Run[]): void {
  const { socket } = response.req
  const responses = responsesOf.get(socket) ?? watched(socket)
  const finish = (): void => {
    if (!responses.delete(finish)) return
    runsOf.delete(response)
    for (const run of runs) run()
  }
  runsOf.set(response, runs)
  responses.add(finish)
  response.once('close', finish)
}

/** One listener per connection, however many responses it has. */
function watched(socket: Socket): Set<Run> {
  const responses = new Set<Run>()
  responsesOf.set(socket, responses)
  socket.once('close', () => {
    for (const finish of responses) finish()
  })
  return responses
}
