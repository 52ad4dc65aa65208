/** XDELEX and XACKDEL: delete stream entries under a reference policy, and report the outcome for each id. */
import { optionWord, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import { errorReply, integerReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { REFERENCE_POLICIES_LEVEL } from '../../history/versions.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import { deleteEntries } from './change.ts'
import { openStream } from './entries.ts'
import { StreamGroups } from './groups/stream-groups.ts'
import { INVALID_ID, parseId } from './ids.ts'
import {
  findReferences,
  isReferencePolicy,
  lastReadByAll,
  POLICY_SYNTAX,
  type ReferencePolicy,
  releaseReferences,
} from './references.ts'

const INVALID_COUNT = errorReply('ERR Number of IDs must be a positive integer')
const TOO_FEW_IDS = errorReply('ERR The `numids` parameter must match the number of arguments')
const NO_IDS = errorReply('ERR IDS option is required')

/** The outcomes for one id. */
const NOT_FOUND = integerReply(-1)
const DELETED = integerReply(1)
const STILL_REFERENCED = integerReply(2)

interface DeleteOptions {
  readonly policy: ReferencePolicy
  readonly words: readonly Buffer[]
}

/** XDELEX key [policy] IDS numids id... */
function xdelex(context: CommandContext, args: readonly Buffer[]): Buffer {
  const stream = openStream(context, args[0] as Buffer)
  if (Buffer.isBuffer(stream)) return stream
  const options = parseOptions(args, 1)
  if (Buffer.isBuffer(options)) return options
  if (stream === null) return outcomesReply(context, options.words, () => NOT_FOUND)
  const ids = parseIds(context, options.words)
  if (ids === null) return INVALID_ID
  const distinct = [...ids.distinct.values()]
  const kept = applyPolicy(context, stream, options.policy, distinct)
  const deleted = new Set(
    deleteEntries(
      context,
      stream,
      distinct.filter((id) => !kept.has(id)),
    ),
  )
  return outcomesReply(context, ids.given, (id) => {
    if (kept.has(id)) return STILL_REFERENCED
    return deleted.delete(id) ? DELETED : NOT_FOUND
  })
}

/** XACKDEL key group [policy] IDS numids id...: only the ids that are pending in the group count as found. */
function xackdel(context: CommandContext, args: readonly Buffer[]): Buffer {
  const stream = openStream(context, args[0] as Buffer)
  if (Buffer.isBuffer(stream)) return stream
  const options = parseOptions(args, 2)
  if (Buffer.isBuffer(options)) return options
  const group = stream && new StreamGroups(context, stream.head).find(args[1] as Buffer)
  if (stream === null || group === null) return outcomesReply(context, options.words, () => NOT_FOUND)
  const ids = parseIds(context, options.words)
  if (ids === null) return INVALID_ID
  const distinct = [...ids.distinct.values()]
  const found = group.find(distinct)
  const pending = distinct.filter((_id, i) => found[i] !== null)
  if (pending.length === 0) return outcomesReply(context, options.words, () => NOT_FOUND)
  releaseReferences(context.rows, [{ group, entries: found.filter((entry) => entry !== null) }])
  const kept = applyPolicy(context, stream, options.policy, pending)
  deleteEntries(
    context,
    stream,
    pending.filter((id) => !kept.has(id)),
  )
  const acknowledged = new Set(pending)
  return outcomesReply(context, ids.given, (id) => {
    if (!acknowledged.delete(id)) return NOT_FOUND
    return kept.has(id) ? STILL_REFERENCED : DELETED
  })
}

/** Returns those of the distinct `ids` that must not be deleted. It does not matter whether the stream has them. */
function applyPolicy(
  context: CommandContext,
  { head }: Collection,
  policy: ReferencePolicy,
  ids: readonly Buffer[],
): Set<Buffer> {
  if (policy === 'KEEPREF') return new Set()
  const { rows, work } = context
  const groups = new StreamGroups(context, head).all()
  const references = findReferences(rows, groups, (group) =>
    group.find(ids).filter((entry) => entry !== null),
  )
  if (policy === 'DELREF') {
    releaseReferences(rows, references)
    return new Set()
  }
  const pending = new Set(references.flatMap(({ entries }) => entries.map(({ id }) => work.keyOf(id))))
  const lastRead = lastReadByAll(groups)
  return new Set(ids.filter((id) => id.compare(lastRead) > 0 || pending.has(work.keyOf(id))))
}

/** As in Redis, the policy may follow the ids, and the last of several lists of ids counts. */
function parseOptions(args: readonly Buffer[], first: number): DeleteOptions | Buffer {
  let policy: ReferencePolicy | null = null
  let words: readonly Buffer[] | null = null
  for (let at = first; at < args.length; at++) {
    const word = optionWord(args[at] as Buffer)
    if (policy === null && isReferencePolicy(word)) policy = word
    else if (word === 'IDS' && at + 1 < args.length) {
      const count = parseInteger(args[++at] as Buffer)
      if (count === null || count < 1) return INVALID_COUNT
      if (count >= args.length - at) return TOO_FEW_IDS
      words = args.slice(at + 1, at + 1 + Number(count))
      at += words.length
    } else return SYNTAX_ERROR
  }
  return words === null ? NO_IDS : { policy: policy ?? 'KEEPREF', words }
}

/** Equal ids become the same object, so that a Set can hold them. Returns null if an id is invalid. */
function parseIds(
  { work }: CommandContext,
  words: readonly Buffer[],
): { given: Buffer[]; distinct: Map<string, Buffer> } | null {
  const given: Buffer[] = []
  const distinct = new Map<string, Buffer>()
  work.objects(5 * words.length)
  for (const word of words) {
    const parsed = parseId(word)
    if (parsed === null) return null
    const name = work.keyOf(parsed)
    const id = distinct.get(name) ?? parsed
    distinct.set(name, id)
    given.push(id)
  }
  return { given, distinct }
}

function outcomesReply(
  { work }: CommandContext,
  ids: readonly Buffer[],
  outcomeOf: (id: Buffer) => Buffer,
): Buffer {
  const reply = work.replyWriter(NOT_FOUND.length * (ids.length + 2))
  reply.header('*', ids.length)
  for (const id of ids) reply.reply(outcomeOf(id))
  return reply.finish()
}

const row = {
  group: 'stream',
  does: 'write',
  isFast: true,
  since: '8.2.0',
  level: REFERENCE_POLICIES_LEVEL,
} as const
const OPTIONS_SYNTAX = `${POLICY_SYNTAX} IDS ( numids:integer id:string... )`

export const policyCommands = [
  command(823, 'xdelex', {
    ...row,
    syntax: `key:key ${OPTIONS_SYNTAX}`,
    uses: 'RW delete',
    summary: 'Removes entries from a stream, with a policy for the consumer groups that refer to them.',
    execute: xdelex,
  }),
  command(824, 'xackdel', {
    ...row,
    syntax: `key:key group:string ${OPTIONS_SYNTAX}`,
    uses: 'RW update delete',
    summary: 'Acknowledges pending entries of a consumer group, and removes them from the stream.',
    execute: xackdel,
  }),
]
