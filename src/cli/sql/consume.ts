/** `kalam-cli --consume` and `\consume`: print the messages of a topic, one on each line. */

import { refusalIn } from '../../client/link/error.ts'
import {
  type ConsumeOptions,
  TopicConsumer,
  type TopicMessage,
  type TopicTransport,
} from '../../client/topics/consumer.ts'
import { CliError, usageError } from '../../remote/cli-error.ts'
import { exitStatusOf } from '../../remote/sql/response.ts'
import { visibleLines, visibleText } from '../../remote/text-width.ts'
import { note, print } from '../exit.ts'
import type { SqlSession } from './session.ts'

export interface ConsumeFlags {
  readonly topic: string
  readonly group?: string | undefined
  readonly from?: string | undefined
  readonly partition?: string | undefined
  /** The number of messages after which it ends. */
  readonly limit?: string | undefined
  /** It ends after this many seconds without a message. */
  readonly timeout?: string | undefined
}

const FLAGS = ['group', 'from', 'partition', 'limit', 'timeout']
const BATCH_SIZE = 100

/** Parses the argument of `\consume`. */
export function consumeFlagsOf(argument: string): ConsumeFlags {
  const [topic = '', ...words] = argument.split(/\s+/)
  const usage = `\\consume topic ${FLAGS.map((flag) => `[--${flag} value]`).join(' ')}`
  if (topic === '') throw usageError('\\consume requires a topic', usage)
  const flags: Record<string, string> = {}
  for (let at = 0; at < words.length; at += 2) {
    const [name, value] = [FLAGS.find((flag) => words[at] === `--${flag}`), words[at + 1]]
    if (name === undefined || value === undefined) throw usageError(`Invalid option '${words[at]}'`, usage)
    flags[name] = value
  }
  return { ...flags, topic }
}

/** In a group, the messages that were printed are acknowledged. */
export async function consumeTopic(session: SqlSession, flags: ConsumeFlags, isJson: boolean): Promise<void> {
  let left = numberOf('the limit', flags.limit) ?? Number.POSITIVE_INFINITY
  if (left === 0) return
  const { namespace } = session
  const topic = flags.topic.includes('.') ? flags.topic : `${namespace}.${flags.topic}`
  const consumer = new TopicConsumer(transportOf(session), topic, optionsOf(flags, left), (json) => json)
  const interrupted = new AbortController()
  const interrupt = (): void => {
    interrupted.abort()
    session.cancel()
  }
  process.once('SIGINT', interrupt)
  try {
    for await (const message of consumer.run(interrupted.signal)) {
      if (message.skipped > 0) note(`${message.skipped} messages were removed before they could be read`)
      print(isJson ? jsonLine(message) : textLine(message))
      if (--left === 0) return await message.ack()
    }
  } finally {
    process.off('SIGINT', interrupt)
  }
}

function transportOf(session: SqlSession): TopicTransport {
  return async (route, body, waitMs) => {
    const path = `/v1/api/topics/${route}`
    const { status, text } = await session.poll(path, JSON.stringify(body), waitMs)
    if (status === 200) return JSON.parse(text)
    const error = refusalIn(session.host + path, status, text)
    if (error.retryable) throw error
    throw new CliError(exitStatusOf(status, error.outcome), `${error.code}: ${visibleText(error.message)}`)
  }
}

function optionsOf(
  { group, from = 'latest', partition, timeout }: ConsumeFlags,
  limit: number,
): ConsumeOptions {
  const position = from.toLowerCase()
  const idleSeconds = numberOf('the timeout', timeout) ?? 0
  return {
    group,
    from: position === 'earliest' || position === 'latest' ? position : numberOf('--from', from),
    partition: numberOf('--partition', partition),
    batchSize: Math.min(limit, BATCH_SIZE),
    idleTimeoutMs: idleSeconds === 0 ? undefined : 1_000 * idleSeconds,
  }
}

function numberOf(what: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  if (/^\d{1,15}$/.test(text)) return Number(text)
  throw usageError(`Invalid value '${text}' for ${what}`)
}

function textLine({ time, partition, offset, op, payload }: TopicMessage<string>): string {
  return visibleText(`[${time.toISOString()}] ${partition}:${offset} ${op.toUpperCase()} ${payload}`)
}

/** The payload is passed on as it came, so its numbers keep all their digits. */
function jsonLine({ partition, offset, op, key, user, time, payload }: TopicMessage<string>): string {
  const head = JSON.stringify({
    partition_id: partition,
    offset,
    op,
    key,
    user,
    timestamp_ms: time.getTime(),
  })
  const line = `${head.slice(0, -1)},"payload":${payload}}`
  return process.stdout.isTTY ? visibleLines(line) : line
}
