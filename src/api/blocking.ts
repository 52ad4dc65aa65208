/**
 * The API for blocking commands (C14), whose clients wait until a key has something for them. A client blocks in one
 * command at a time, so its session identifies it.
 */
import type { BlockingRequest } from '../engine/blocking/blocking-request.ts'
import type { Command } from '../protocol/commands.ts'
import type { Principal, Session } from './execute.ts'

export interface BlockedCommand {
  /** The non-blocking form. It replies at once with what it took or read, or with null. */
  readonly command: Command
  readonly blocking: BlockingRequest
  readonly session: Session
  readonly principal: Principal
  /** The error reply if the client is no longer authorized. Checked each time the command is submitted. */
  readonly refusal: () => Buffer | null
}

/**
 * Called exactly once, possibly within begin(). A null reply means that no truthful reply exists and the connection
 * must close. `sinceMs` is when the answered command was submitted or the wait ended; the time before that does not
 * count as latency.
 */
export type BlockedDone = (reply: Buffer | null, sinceMs: number) => void

export interface BlockingApi {
  /** The number of blocked clients. */
  readonly count: number
  /** Counts the distinct keys that they wait for, and those among them for which a client is in XREADGROUP. */
  countKeys(): { readonly all: number; readonly ofGroups: number }
  begin(request: BlockedCommand, done: BlockedDone): void
  /** CLIENT UNBLOCK: ends the wait as a timeout or with an error. */
  unblock(session: Session, withError: boolean): void
  /** The client has disconnected: nothing more is popped for it, and elements in flight are put back (C16). */
  leave(session: Session): void
  /** CLIENT PAUSE: serves no blocked client, or only those that read. Null ends the pause. */
  hold(what: 'all' | 'write' | null): void
  /** Unblocks all clients at shutdown. `done` is called when all commands in flight have settled. */
  close(done: () => void): void
}
