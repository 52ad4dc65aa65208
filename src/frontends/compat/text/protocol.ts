/**
 * The interface between a text protocol and its connection. A protocol only answers lines. It sees no socket and
 * validates no values; the commands that it builds do that.
 */
import type { Consistency, ExecuteResult, NodeStatus, Principal } from '../../../api/execute.ts'
import type { Command } from '../../../protocol/commands.ts'
import type { ErrorCode } from '../../../protocol/errors.ts'
import type { FrontendContext } from '../../context.ts'
import type { Identity } from '../../security/identity.ts'

/** A cluster command, and a function that turns its result into a reply or a follow-up request. */
export interface TextRequest {
  readonly command: Command
  readonly consistency: Consistency
  readonly answer: (result: ExecuteResult) => string | Buffer | TextRequest
}

/** Replies are passed without a line terminator, and are sent in the order of these calls. */
export interface TextClient {
  readonly frontend: FrontendContext
  readonly peer: string
  readonly principal: Principal
  /** Changes the client's identity. */
  authenticate(who: Identity): void
  reply(text: string): void
  run(request: TextRequest): void
  /** After all earlier replies, `source` writes a reply of any length. Later commands wait. */
  stream(source: (out: TextStream) => void): void
  /** The node's status, cached for this iteration, with addresses that this client can connect to. */
  status(): NodeStatus
  /** Closes after all earlier replies are sent. Later lines are ignored. */
  closeAfterReplies(): void
}

export interface TextStream {
  readonly client: TextClient
  /** Writes raw bytes. Calls `then` when there is room for more, but never after a disconnect. */
  write(bytes: string, then: () => void): void
  end(): void
  /** Answers with an error instead. Allowed only if nothing was written. */
  fail(code: ErrorCode): void
  /** Aborts an incomplete reply by destroying the connection. */
  cut(): void
  /** Calls `run` if the client disconnects before the end. */
  whenGone(run: () => void): void
}

export interface TextProtocol {
  /** The value of --inline. */
  readonly name: 'json' | 'plain'
  /** Clients treat each socket read as one reply, so replies must be sent separately. */
  readonly repliesApart: boolean
  /** Answers a line. `isWhole` is false for a last line without LF, which may be truncated. */
  line(client: TextClient, line: Buffer, isWhole: boolean): void
  /** Formats an error. `text` replaces the code's default message. */
  failure(code: ErrorCode, text?: string): string
}

/** The text of an error reply without its prefix ('-MASTERDOWN no leader ...'). */
export function errorText(reply: Buffer): string {
  const line = reply.toString('utf8', 1, reply.length - 2)
  return line.slice(line.indexOf(' ') + 1)
}

/** The bytes of a bulk string reply; null for the null string. */
export function bulkBytes(reply: Buffer): Buffer | null {
  if (reply[1] === 0x2d) return null
  return reply.subarray(reply.indexOf(0x0a) + 1, reply.length - 2)
}
