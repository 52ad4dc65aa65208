/**
 * BLPOP, BRPOP, BLMOVE, BRPOPLPUSH and BLMPOP. The engine never blocks: it pops an element or replies null at once, as
 * in MULTI and scripts. The client's node does the waiting (C14).
 */
import { REPLY_TOO_LARGE, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { arrayReply, bulkReply, NULL_ARRAY_REPLY, NULL_REPLY } from '../../../protocol/reply.ts'
import { parseTimeout } from '../../../protocol/timeouts.ts'
import type { BlockingRequest, ParseBlockingRequest, TakenFrom } from '../../blocking/blocking-request.ts'
import { command } from '../../commands/command.ts'
import { parseEnd, parseMultiplePop } from '../../commands/multiple-pop.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import { RecordType } from '../../keyspace/records.ts'
import { ENDS, type ListEnd, openList } from './elements.ts'
import { moveElement } from './move.ts'
import { popElements, popFirst } from './pop.ts'

type Execute = (context: CommandContext, args: readonly Buffer[]) => Buffer

function blockingRequestFor(
  keys: readonly Buffer[],
  timeout: Buffer,
  takenFrom: TakenFrom,
): BlockingRequest | Buffer {
  const timeoutMs = parseTimeout(timeout)
  if (Buffer.isBuffer(timeoutMs)) return timeoutMs
  return { keys, type: RecordType.list, isTaking: true, takenFrom, timeoutMs }
}

/** BLPOP or BRPOP key... timeout. */
function popping(end: ListEnd): { execute: Execute; waitsFor: ParseBlockingRequest } {
  const waitsFor = (args: readonly Buffer[]) =>
    blockingRequestFor(args.slice(0, -1), args.at(-1) as Buffer, end)
  const execute: Execute = (context, args) => {
    const request = waitsFor(args)
    if (Buffer.isBuffer(request)) return request
    for (const key of request.keys) {
      const list = openList(context, key)
      if (Buffer.isBuffer(list)) return list
      if (list === null) continue
      const elements = popElements(context, list, end, 1)
      if (elements === null) return REPLY_TOO_LARGE
      return arrayReply([bulkReply(key), bulkReply(elements[0] as Buffer)])
    }
    return NULL_ARRAY_REPLY
  }
  return { execute, waitsFor }
}

interface Move {
  readonly ends: { readonly from: ListEnd; readonly to: ListEnd } | null
  readonly timeout: Buffer
}

/** BLMOVE source destination LEFT|RIGHT LEFT|RIGHT timeout, and BRPOPLPUSH source destination timeout. */
function moving(parse: (words: readonly Buffer[]) => Move): {
  execute: Execute
  waitsFor: ParseBlockingRequest
} {
  const waitsFor = ([source, _destination, ...words]: readonly Buffer[]): BlockingRequest | Buffer => {
    const { ends, timeout } = parse(words)
    return ends === null ? SYNTAX_ERROR : blockingRequestFor([source as Buffer], timeout, 'nowhere')
  }
  const execute: Execute = (context, args) => {
    const request = waitsFor(args)
    if (Buffer.isBuffer(request)) return request
    const [source, destination, ...words] = args as [Buffer, Buffer, ...Buffer[]]
    const { ends } = parse(words)
    if (ends === null) return SYNTAX_ERROR
    return moveElement(context, source, destination, ends.from, ends.to) ?? NULL_REPLY
  }
  return { execute, waitsFor }
}

function parseBlmove([first, second, timeout]: readonly Buffer[]): Move {
  const from = parseEnd(first as Buffer, ENDS)
  const to = parseEnd(second as Buffer, ENDS)
  return { ends: from === undefined || to === undefined ? null : { from, to }, timeout: timeout as Buffer }
}

function parseBrpoplpush([timeout]: readonly Buffer[]): Move {
  return { ends: { from: 'RIGHT', to: 'LEFT' }, timeout: timeout as Buffer }
}

/** BLMPOP timeout numkeys key... LEFT|RIGHT [COUNT count]. */
function waitsForMany([timeout, ...words]: readonly Buffer[]): BlockingRequest | Buffer {
  const pop = parseMultiplePop(words, ENDS)
  return Buffer.isBuffer(pop) ? pop : blockingRequestFor(pop.keys, timeout as Buffer, pop.end)
}

function blmpop(context: CommandContext, args: readonly Buffer[]): Buffer {
  const request = waitsForMany(args)
  if (Buffer.isBuffer(request)) return request
  const pop = parseMultiplePop(args.slice(1), ENDS)
  return Buffer.isBuffer(pop) ? pop : (popFirst(context, pop) ?? NULL_ARRAY_REPLY)
}

const row = {
  group: 'list',
  level: ORDERS_LEVEL,
  categories: ['@write', '@list', '@slow', '@blocking'],
} as const
const taking = {
  ...row,
  does: 'write',
  flags: ['write', 'blocking'],
  uses: 'RW access delete',
  note: 'Can block on at most 1,024 keys.',
} as const
const passing = {
  ...row,
  does: 'grow',
  flags: ['write', 'denyoom', 'blocking'],
  uses: 'RW access delete, RW insert',
} as const

export const blockingCommands = [
  command(540, 'blpop', {
    ...taking,
    ...popping('LEFT'),
    syntax: 'key:key... timeout:double',
    since: '2.0.0',
    summary: 'Removes and returns the first element of a list. Blocks until one is available.',
  }),
  command(541, 'brpop', {
    ...taking,
    ...popping('RIGHT'),
    syntax: 'key:key... timeout:double',
    since: '2.0.0',
    summary: 'Removes and returns the last element of a list. Blocks until one is available.',
  }),
  command(542, 'blmove', {
    ...passing,
    ...moving(parseBlmove),
    syntax: 'source:key destination:key ( LEFT | RIGHT ) ( LEFT | RIGHT ) timeout:double',
    since: '6.2.0',
    summary: 'Pops an element from one list and pushes it to another. Blocks until one is available.',
  }),
  command(543, 'brpoplpush', {
    ...passing,
    ...moving(parseBrpoplpush),
    syntax: 'source:key destination:key timeout:double',
    since: '2.2.0',
    summary: 'Moves the last element of one list to the head of another. Blocks until one is available.',
  }),
  command(544, 'blmpop', {
    ...taking,
    syntax: 'timeout:double numkeys:integer key:key... ( LEFT | RIGHT ) [COUNT count:integer]',
    since: '7.0.0',
    summary: 'Removes and returns elements from the first non-empty list. Blocks until one is available.',
    execute: blmpop,
    waitsFor: waitsForMany,
  }),
]
