/**
 * The protocol between the console's SQL editor and its node. The session is a WebSocket whose binary messages carry
 * PostgreSQL's protocol from after the login, and whose text messages are an EditorControl as JSON.
 */

export const EDITOR_SESSION_PATH = '/console/sql'
export const EDITOR_OUTLINE_PATH = '/console/outline'

/** The ParameterStatus before each RowDescription: the names of its types, as a JSON array. */
export const EDITOR_TYPES = 'kvorum_column_types'
/** The ParameterStatus before each ReadyForQuery: `on` if a new session would differ from this one, or `off`. */
export const EDITOR_STATE = 'kvorum_session_state'

export interface EditorControl {
  /** Cancels the running statement, like a CancelRequest. */
  readonly cancel?: { readonly processId: number; readonly secret: number }
  /** A new look ticket. It shows that the login is still being renewed, which the socket's cookie cannot. */
  readonly ticket?: string
}

/** What the parser knows about a statement before it runs. */
export interface StatementOutline {
  /** Its offsets in the text, in UTF-16 units. */
  readonly start: number
  readonly end: number
  /** The kind of its syntax tree, such as `select` or `drop table`. */
  readonly kind: string
  /** The names of what it drops, truncates, deletes from, or updates without a condition. */
  readonly destroys: readonly string[]
  /** The name in PREPARE or EXECUTE. What a PREPARE `destroys` is destroyed only by that EXECUTE. */
  readonly prepared?: string
}

/** A text that does not parse has no statements. Its `position` counts characters from 1. */
export interface TextOutline {
  readonly statements: readonly StatementOutline[]
  readonly error?: {
    readonly code: string
    readonly message: string
    readonly hint?: string | undefined
    readonly position?: number | undefined
  }
}
