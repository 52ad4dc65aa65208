/**
 * Who is connected to this node, as the others see it: any client, and one of a RESP connection, which commands change.
 * What pub/sub, tracking and MULTI know of a client they keep themselves (live/, resp/multi.ts).
 */
import type { Consistency, Principal, Session } from '../../api/execute.ts'
import type { Command } from '../../protocol/commands.ts'
import type { Identity } from '../security/identity.ts'

/** RESP, a text protocol (--inline json or plain), or HTTP. */
export type Speech = 'resp' | 'json' | 'plain' | 'http'

export interface ConnectedClient {
  readonly id: number
  readonly speaks: Speech
  /** Who it is; of HTTP who sent the last request. */
  readonly principal: Principal
  /** 'address:port' of the peer and of this end. */
  readonly peer: string
  readonly local: string
  readonly connectedAtMs: number
  /** When it sent something last. */
  readonly lastActiveMs: number
  readonly lastCommand: string
  /** Commands whose replies are not sent; NaN when that is not known here. */
  readonly pendingCommands: number
  /** Bytes that wait for the client. */
  readonly replyBytes: number
  /** Cuts the connection. */
  destroy(): void
}

/** CLIENT REPLY: 'skip' drops the reply of the next command. */
export type ReplyMode = 'on' | 'off' | 'skip'

/** Gives the reply (canonical form) that a command promised; once. */
export interface Answer {
  /**
   * `protocol`: what the client has spoken since the command; left out: as when it was given. `sinceMs`: when the time
   * began that counts for the command; left out: when it was read.
   */
  answer(reply: Buffer, protocol?: 2 | 3, sinceMs?: number): void
  /** Gives none. */
  drop(sinceMs?: number): void
  /** Messages and invalidations do not wait for it. Only for a client that is blocked until it is given. */
  letPushesPass?(): void
}

/** Implemented by resp/connection.ts. */
export interface Client extends ConnectedClient {
  readonly session: Session
  lastActiveMs: number
  protocol: 2 | 3
  database: number
  name: string
  libName: string
  libVersion: string
  lastCommand: string
  /** CLIENT CONSISTENCY: of its reads. */
  readonly consistency: Consistency
  /** CLIENT NO-EVICT and NO-TOUCH; kept to be shown, since nothing is evicted and no read touches a key. */
  noEvict: boolean
  noTouch: boolean
  /** Gets bytes without asking: subscribed to something, or a MONITOR. */
  readonly isListening: boolean
  /** CLIENT UNBLOCK ends the command that waits; null when none does that can be ended. */
  unblocker: ((withError: boolean) => void) | null
  /** It will send nothing more: it has ended its half of the connection, or died. */
  readonly hasHungUp: boolean
  /** Called when it does so; null: what it asked for is answered all the same (R15). */
  onHangUp: (() => void) | null

  /** It is somebody else from now on. */
  authenticate(who: Identity): void
  setReplyMode(mode: ReplyMode): void
  setConsistency(consistency: Consistency): void
  /** To be called when what others keep of it has changed: a transaction, subscriptions, tracking, a pause. */
  review(): void
  /** Sends bytes of its own protocol that answer nothing; a client that does not take them is closed. */
  push(bytes: Buffer): void
  /** Sends a read or write through the cluster; its reply takes the next place in the order. */
  execute(command: Command): void
  /** The same, and hands the reply to `then` instead of the client. */
  ask(command: Command, then: (reply: Buffer) => void): void
  /** Takes the next place in the order of replies for one that comes later. */
  promise(): Answer
  /** Calls `run`, a local command's, and hands its reply to `then` instead of the client, at once or later. */
  capture(run: () => Buffer | null, then: (reply: Buffer) => void): void
  /** Commands behind this one are not looked at until unblock(). */
  block(): void
  unblock(): void
  /** Closes once everything before and this command's reply is sent; commands behind it are not looked at. */
  closeAfterReply(): void
}
