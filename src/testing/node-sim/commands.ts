/** Command helpers of the simulated clients: build commands, parse replies and classify their outcomes. */
import { commandTable } from '../../engine/commands/command-table.ts'
import { must } from '../../lib/assert.ts'
import type { Command } from '../../protocol/commands.ts'
import { type ErrorCode, errors } from '../../protocol/errors.ts'
import type { KeyOutput } from '../checkers/linearizability-models.ts'
import { Violation } from './violation.ts'

export function command(name: string, ...words: readonly (string | number)[]): Command {
  const spec = must(commandTable.get(name), `command ${name}`)
  return { spec, database: 0, args: words.map((word) => Buffer.from(String(word), 'latin1')) }
}

/** `none`: certainly had no effect. `unknown`: may have had an effect. */
export type CommandOutcome = 'answer' | 'none' | 'unknown'

/**
 * Classifies a reply by its effect. An error that no simulated client should get is a violation. `isAnswer` accepts the
 * errors that the command itself may return.
 */
export function outcomeOf(
  reply: Buffer,
  error: ErrorCode | null,
  isAnswer: (text: string) => boolean = () => false,
): CommandOutcome {
  if (error !== null) return errors[error].effect === 'none' ? 'none' : 'unknown'
  if (reply[0] !== 0x2d) return 'answer'
  const text = reply.toString('latin1', 1, reply.length - 2)
  if (isAnswer(text)) return 'answer'
  if (text.startsWith('OOM ')) return 'none'
  if (text.startsWith('UNKNOWN ')) return 'unknown'
  if (text === errors.REPLY_NOT_KEPT.resp) return 'unknown'
  throw new Violation(`A command was answered '${text}'`)
}

export type ParsedReply = string | number | null | readonly ParsedReply[]

/** Parses the RESP3 value at the start of `reply`. Maps become alternating names and values. */
export function parseReply(reply: Buffer): ParsedReply {
  return parseAt(reply.toString('latin1'), 0)[0]
}

function parseAt(text: string, at: number): [ParsedReply, number] {
  const end = text.indexOf('\r\n', at)
  const head = text.slice(at + 1, end)
  const next = end + 2
  switch (text[at]) {
    case '$': {
      const length = Number(head)
      return length < 0 ? [null, next] : [text.slice(next, next + length), next + length + 2]
    }
    case '*':
    case '~':
    case '@':
    case '^':
      return parseItems(text, Number(head), next)
    case '%':
    case '&':
      return parseItems(text, 2 * Number(head), next)
    case ':':
      return [Number(head), next]
    default:
      return [head, next]
  }
}

function parseItems(text: string, count: number, start: number): [ParsedReply, number] {
  if (count < 0) return [null, start]
  const items: ParsedReply[] = []
  let at = start
  for (let i = 0; i < count; i++) {
    const [item, next] = parseAt(text, at)
    items.push(item)
    at = next
  }
  return [items, at]
}

/** Converters from replies to the outputs of the models. */
export const asValue = (parsed: ParsedReply): KeyOutput => ({ kind: 'value', value: textOf(parsed) })
export const asNumber = (parsed: ParsedReply): KeyOutput => ({ kind: 'number', number: parsed as number })
export const asFlag = (parsed: ParsedReply): KeyOutput => ({
  kind: 'flag',
  flag: parsed === 1 || parsed === 'OK',
})
export const asDone = (): KeyOutput => ({ kind: 'done' })

/** A unique value: `id` and `size`, then '#' and the padding. Histories hold the part before the '#'. */
export function paddedValue(id: number, size: number): string {
  return `${id}.${size}#${'abcdefghij'[id % 10]?.repeat(size)}`
}

/** The part of a value that histories hold. Corrupt padding is a violation. */
export function withoutPadding(value: string): string {
  const mark = value.indexOf('#')
  if (mark < 0) return value
  const name = value.slice(0, mark)
  const [id = 0, size = 0] = name.split('.').map(Number)
  if (value !== paddedValue(id, size)) throw new Violation(`A value is damaged: ${value.slice(0, 40)}`)
  return name
}

function textOf(parsed: ParsedReply): string | null {
  return parsed === null ? null : withoutPadding(String(parsed))
}
