/** The Logger interface: structured log lines with levels. The server uses pino; tests use a silent logger. */

/** Structured fields of a log line. They may not use the names that every line already has. */
export type LogFields = Readonly<Record<string, unknown>> & {
  /** The kind of line, in snake_case. Tools match on it, so it stays the same when the message is reworded. */
  readonly event: string
} & {
  readonly [name in 'level' | 'time' | 'node' | 'message']?: never
}

export interface Logger {
  debug(message: string, fields: LogFields): void
  info(message: string, fields: LogFields): void
  warn(message: string, fields: LogFields): void
  error(message: string, fields: LogFields): void
}

export const silentLogger: Logger = {
  debug() {},
  info() {},
  warn() {},
  error() {},
}
