/** Reply output: redis-cli style on a terminal, raw bytes in a pipe, or the JSON of /v1/command. */
import { isUtf8 } from 'node:buffer'
import type { Argument } from '../../client/connection.ts'
import type { Reply } from '../../client/reply.ts'
import { bareReply, formatReply } from '../../remote/format-reply.ts'
import { print, printBytes, printResult } from '../exit.ts'
import { isJsonOutput } from '../output/json.ts'

/** Commands that reply with multi-line text, which redis-cli also prints unquoted. */
const PAGES =
  /^(info|lolwut|client (list|info)|(memory|latency) doctor|cluster (info|nodes)|kvorum status)\b/i
const LINE_END = Buffer.from('\n')

/** `words` is the command that the reply belongs to. */
export function showReply(reply: Reply, words: readonly Argument[]): void {
  if (isJsonOutput()) printResult(replyJson(reply))
  else if (!process.stdout.isTTY) printBytes(rawReply(reply))
  else if (reply.kind === 'bulk' && PAGES.test(words.slice(0, 2).join(' ')))
    print(reply.bytes.toString().replaceAll('\r\n', '\n').trimEnd())
  else print(formatReply(reply))
}

function rawReply(reply: Reply): Buffer {
  if (reply.kind === 'bulk') return reply.bytes
  const items = reply.kind === 'map' ? reply.pairs.flat() : 'items' in reply ? reply.items : null
  if (items === null) return Buffer.from(bareReply(reply))
  return Buffer.concat(items.flatMap((item) => [LINE_END, rawReply(item)]).slice(1))
}

export function replyJson(reply: Reply): { readonly type: string; readonly result: unknown } {
  return { type: reply.kind === 'bulk' ? 'string' : reply.kind, result: resultOf(reply) }
}

function resultOf(reply: Reply): unknown {
  switch (reply.kind) {
    case 'null':
      return null
    case 'status':
      return reply.text
    case 'error':
      return { error: reply.text }
    case 'integer':
      return typeof reply.value === 'bigint' ? String(reply.value) : reply.value
    case 'double':
      return Number.isFinite(reply.value) ? reply.value : reply.text
    case 'boolean':
      return reply.value
    case 'bulk':
      return isUtf8(reply.bytes) ? reply.bytes.toString() : { base64: reply.bytes.toString('base64') }
    case 'map': {
      const pairs = reply.pairs.map(([name, value]) => [resultOf(name), resultOf(value)])
      return pairs.every(([name]) => typeof name === 'string') ? Object.fromEntries(pairs) : pairs
    }
    default:
      return reply.items.map(resultOf)
  }
}
