/** CONSUME, ACK, RESET CONSUMER GROUP and DROP CONSUMER GROUP, with KalamDB's columns. */

import { StatementFailure } from '../../api/command-error.ts'
import type { ResultColumn } from '../../api/sql.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import { findTopic } from '../../sql/schema/topics.ts'
import { Consumption, NO_ROOM, type PolledBatch, rangeOf } from '../../topics/consumption.ts'
import type { RunnerOf, StatementCall, StatementKind, SyntaxOf } from '../call.ts'
import { wait } from '../runtime/driver.ts'
import { message } from '../runtime/outcome.ts'
import { answerOf, type ColumnSpec, columnsOf } from '../system/small-answer.ts'
import { topicRequest } from '../waits.ts'

const POSITION = { topic: 'text', group_id: 'text', partition: 'int' } as const

const COLUMNS = {
  consume: {
    topic_id: 'text',
    partition_id: 'int',
    offset: 'bigint',
    key: 'text?',
    payload: 'bytes',
    timestamp_ms: 'bigint',
    user_id: 'text?',
    op: 'text',
  },
  ack: { ...POSITION, committed_offset: 'bigint' },
  'reset consumer group': { ...POSITION, next_offset: 'bigint' },
} as const satisfies { readonly [K in StatementKind]?: ColumnSpec }

/** For a PostgreSQL client that wants a statement described without running it. */
export function consumerColumns({ kind }: SyntaxOf<keyof typeof COLUMNS>): ResultColumn[] {
  return columnsOf(COLUMNS[kind])
}

function open(call: StatementCall, name: QualifiedName): Consumption {
  return new Consumption(call.host, findTopic(call, name), call)
}

export const consume: RunnerOf<'consume'> = function* (call, statement) {
  const consumption = open(call, statement.topic)
  const request = { ...statement, consumer: 0 }
  const batch = yield* topicRequest<PolledBatch>((done) => consumption.consume(request, done))
  const { topic, partition, messages } = batch
  const columns = columnsOf(COLUMNS.consume)
  const sink = call.rows(columns)
  const fits = messages.every(({ offset, key, payload, timestampMs, user, op }) =>
    Number.isFinite(sink.add([topic, partition, offset, key, payload, timestampMs, user, op])),
  )
  if (fits) return { kind: 'rows', columns, sink, count: messages.length }
  yield* wait((done) => consumption.abandon(request, partition, rangeOf(batch), done))
  throw new StatementFailure(NO_ROOM)
}

export const acknowledge: RunnerOf<'ack'> = function* (call, statement) {
  const { topic, group, partition } = statement
  const consumption = open(call, topic)
  const committed = yield* topicRequest<number>((done) =>
    consumption.move('ack', { ...statement, consumer: 0 }, done),
  )
  return answerOf(call, COLUMNS.ack, [[consumption.name, group, partition, committed]])
}

export const resetConsumerGroup: RunnerOf<'reset consumer group'> = function* (call, statement) {
  const { kind, topic, group, partition, offset } = statement
  const consumption = open(call, topic)
  yield* topicRequest<number>((done) => consumption.move('reset', { ...statement, consumer: 0 }, done))
  return answerOf(call, COLUMNS[kind], [[consumption.name, group, partition, offset]])
}

export const dropConsumerGroup: RunnerOf<'drop consumer group'> = function* (call, statement) {
  const { topic, group, ifExists } = statement
  const consumption = open(call, topic)
  const partitions = yield* topicRequest<number>((done) =>
    consumption.inAllPartitions('drop', group, 0, done),
  )
  if (partitions > 0) return message(`Dropped consumer group '${group}'`)
  const failure = new SqlFailure('GROUP_NOT_FOUND', [group])
  if (ifExists) return message(failure.message)
  throw failure
}
