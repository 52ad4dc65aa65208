/** Text settings: what reading and printing a value depend on, apart from its type. */

import type { IntervalStyle } from '../../environment.ts'

/** What 'now' and 'today' refer to. */
export interface SessionClock {
  /** The time of the transaction, and the session's zone. */
  readClock(): { readonly micros: number; readonly timeZone: string }
}

export interface InputSettings {
  /** Replicas accept only what cluster version 12 did, and know neither named zones nor the session (Q2). */
  readonly isReplicated?: boolean | undefined
  /** It decides whether an array may have several dimensions. */
  readonly clusterVersion?: number | undefined
  readonly intervalStyle?: IntervalStyle | undefined
  /** Without it, 'now' and 'today' are refused. */
  readonly clock?: SessionClock | undefined
}

export interface TextSettings extends InputSettings {
  readonly timeZone: string
}
