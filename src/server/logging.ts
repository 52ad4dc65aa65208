/**
 * Logging with pino: one JSON object per line, or a readable format on a terminal. Writing never blocks the event loop.
 * The buffer is bounded, so a stalled reader loses lines but does not harm the node. Fields with the names of secrets
 * are redacted before formatting.
 */
import { type Logger as PinoLogger, pino } from 'pino'
import type { LogFields, Logger } from '../lib/logger.ts'
import { prettyLine } from '../lib/pretty-log.ts'

export type NodeLogLevel = 'debug' | 'info' | 'warn' | 'error'

export interface LogOptions {
  readonly level: NodeLogLevel
  readonly format: 'auto' | 'pretty' | 'json'
  /** The node name, added to every line. */
  readonly node: string
  /** The file descriptor to write to; standard output by default. */
  readonly descriptor?: number
  /** Receives the lines instead of the descriptor. It must not block. */
  readonly write?: ((line: string) => void) | undefined
}

export interface NodeLog {
  readonly logger: Logger
  /** May be changed at any time. */
  level: NodeLogLevel
  /**
   * Writes buffered lines synchronously, just before the process exits. process.exit() waits for the threads, and so
   * completes a write in progress. Do not call this if the log is no longer writable: it would retry forever.
   */
  flush(): void
}

/** The most that is buffered for a slow reader; further lines are dropped. */
export const BUFFERED_BYTES_MAX = 8 * 1024 * 1024

const SECRET_FIELDS = ['password', 'clusterSecret', 'secret', 'token', 'authorization']

/** Opens the log. Levels below `level` cost one call and no formatting. */
export function openLog(options: LogOptions): NodeLog {
  const descriptor = options.descriptor ?? 1
  const { write } = options
  const destination = write === undefined ? openDescriptor(descriptor) : { write, flushSync: () => {} }
  const pretty = options.format === 'pretty' || (options.format === 'auto' && isTerminal(descriptor))
  const sink = pretty
    ? { write: (line: string) => void destination.write(prettyLine(line, isTerminal(descriptor))) }
    : destination
  const target = pino(
    {
      level: options.level,
      base: { node: options.node },
      timestamp: pino.stdTimeFunctions.isoTime,
      messageKey: 'message',
      formatters: { level: (label) => ({ level: label }) },
      redact: { paths: SECRET_FIELDS.flatMap((name) => [name, `*.${name}`]), censor: '(secret)' },
      serializers: { error: pino.stdSerializers.err },
    },
    sink,
  )
  return {
    logger: adapt(target),
    get level(): NodeLogLevel {
      return target.level as NodeLogLevel
    },
    set level(level: NodeLogLevel) {
      target.level = level
    },
    flush: () => flushQuietly(destination),
  }
}

function openDescriptor(dest: number): { write(line: string): unknown; flushSync(): void } {
  const destination = pino.destination({ dest, sync: false, minLength: 0, maxLength: BUFFERED_BYTES_MAX })
  // A log that is no longer writable (a closed terminal) must not stop the node.
  destination.on('error', () => {})
  return destination
}

function adapt(target: PinoLogger): Logger {
  return {
    debug: (message: string, fields: LogFields) => target.debug(fields, message),
    info: (message: string, fields: LogFields) => target.info(fields, message),
    warn: (message: string, fields: LogFields) => target.warn(fields, message),
    error: (message: string, fields: LogFields) => target.error(fields, message),
  }
}

/** A destination that has not opened yet has nothing to flush and throws. */
function flushQuietly(destination: { flushSync(): void }): void {
  try {
    destination.flushSync()
  } catch {
    return
  }
}

function isTerminal(descriptor: number): boolean {
  return descriptor === 1 ? process.stdout.isTTY === true : descriptor === 2 && process.stderr.isTTY === true
}
