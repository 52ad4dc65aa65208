/**
 * What doors ask of a node for clients that wait until a key has something for them (C14). A client waits in one
 * command at a time, so it is known by its session.
 */
import type { Wish } from '../engine/blocking/wish.ts'
import type { Command } from '../protocol/commands.ts'
import type { Principal, Session } from './execute.ts'

export interface WaitRequest {
  /** Answers at once: with what it took or read, or null. */
  readonly command: Command
  readonly wish: Wish
  readonly session: Session
  readonly principal: Principal
  /** The error reply when the client may not have it any more: asked whenever the command is given. */
  readonly refusal: () => Buffer | null
}

/**
 * Called exactly once, maybe within begin(). Null: nothing can be said truthfully, and the connection is to close.
 * `sinceMs`: when the command was given that is answered so, or waiting ended: the time before that counts for nobody.
 */
export type WaitDone = (reply: Buffer | null, sinceMs: number) => void

export interface Waiting {
  /** Clients that wait. */
  readonly count: number
  begin(request: WaitRequest, done: WaitDone): void
  /** CLIENT UNBLOCK: as if its time were over, or with an error. */
  unblock(session: Session, withError: boolean): void
  /** The client is gone: nothing is taken for it any more, and what is under way goes back (C16). */
  leave(session: Session): void
  /** CLIENT PAUSE: nothing is given to anybody meanwhile, or only what is read. Null: it is over. */
  hold(what: 'all' | 'write' | null): void
  /** This node leaves: nobody waits here any more. `done` when all that was under way is settled. */
  close(done: () => void): void
}
