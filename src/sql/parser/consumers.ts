/** Grammar of the statements that read topics and manage consumer groups, in KalamDB's syntax. */

import type { QualifiedName } from '../names/object-name.ts'
import type { StartPosition } from '../schema/topics.ts'
import { INTEGER, TEXT } from './lexer.ts'
import type { TokenReader } from './token-reader.ts'

interface GroupTarget {
  readonly topic: QualifiedName
  readonly group: string
}

interface GroupOffset extends GroupTarget {
  readonly partition: number
  readonly offset: number
}

export type ConsumerSyntax = { readonly at: number } & (
  | {
      readonly kind: 'consume'
      readonly topic: QualifiedName
      readonly group: string | null
      readonly partition: number
      readonly start: StartPosition
      readonly limit: number | null
      readonly claimSeconds: number | null
    }
  | (GroupOffset & { readonly kind: 'ack' })
  | (GroupOffset & { readonly kind: 'reset consumer group' })
  | (GroupTarget & { readonly kind: 'drop consumer group'; readonly ifExists: boolean })
)

const TOPIC = 'a topic name'

/** Returns null, and consumes nothing, if the next statement is not one of these. */
export function parseConsumerStatement(reader: TokenReader): ConsumerSyntax | null {
  const { at } = reader
  if (reader.take('consume')) return parseConsume(reader, at)
  if (reader.take('ack')) return parseAck(reader, at)
  if (reader.peek() !== 'consumer') return null
  if (reader.takeAll('reset consumer group')) {
    const target = { ...parseGroupOn(reader), partition: parsePartition(reader) }
    reader.expect('to')
    return { kind: 'reset consumer group', ...target, offset: reader.integer('an offset'), at }
  }
  if (!reader.takeAll('drop consumer group')) return null
  const ifExists = reader.takeAll('if exists')
  return { kind: 'drop consumer group', ...parseGroupOn(reader), ifExists, at }
}

/** CONSUME FROM t [GROUP 'g'] [PARTITION p] [FROM position] [LIMIT n] [CLAIM FOR n SECONDS] */
function parseConsume(reader: TokenReader, at: number): ConsumerSyntax {
  reader.expect('from')
  const topic = reader.qualified(TOPIC)
  const group = reader.take('group') ? parseGroup(reader) : null
  const partition = parsePartition(reader)
  const start = reader.take('from') ? parseStart(reader) : 'latest'
  const limit = reader.take('limit') ? reader.integer('a number of messages') : null
  const claimSeconds = reader.takeAll('claim for') ? reader.integer('a number of seconds') : null
  if (claimSeconds !== null) reader.expectOne(['seconds', 'second'])
  return { kind: 'consume', topic, group, partition, start, limit, claimSeconds, at }
}

/** ACK t GROUP 'g' [PARTITION p] UPTO OFFSET n */
function parseAck(reader: TokenReader, at: number): ConsumerSyntax {
  const topic = reader.qualified(TOPIC)
  reader.expect('group')
  const group = parseGroup(reader)
  const partition = parsePartition(reader)
  reader.expect('upto')
  reader.expect('offset')
  return { kind: 'ack', topic, group, partition, offset: reader.integer('an offset'), at }
}

function parseGroupOn(reader: TokenReader): GroupTarget {
  const group = parseGroup(reader)
  reader.expect('on')
  return { group, topic: reader.qualified(TOPIC) }
}

function parseGroup(reader: TokenReader): string {
  return reader.kind === TEXT ? reader.quoted() : reader.name('a group name').text
}

function parsePartition(reader: TokenReader): number {
  return reader.take('partition') ? reader.integer('a partition number') : 0
}

function parseStart(reader: TokenReader): StartPosition {
  if (reader.kind === INTEGER) return reader.integer('an offset')
  return reader.expectOne(['earliest', 'latest']) as StartPosition
}
