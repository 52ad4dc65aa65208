/** CONSUME, ACK, RESET CONSUMER GROUP and DROP CONSUMER GROUP, with KalamDB's columns. */

import type { ResultColumn } from '../../api/sql.ts'
import type { TopicDone } from '../../api/topics.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import { findTopic } from '../../sql/schema/topics.ts'
import { Consumption, NO_ROOM, rangeOf } from '../../topics/consumption.ts'
import type { CallbackRunnerOf, StatementCall, StatementKind, SyntaxOf } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { failed, messageResult, type StatementCallback, type StatementOutcome } from '../runtime/outcome.ts'
import { answerOfCallback, type ColumnSpec, columnsOf } from '../system/small-answer.ts'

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

function open(host: QueryHost, call: StatementCall, name: QualifiedName): Consumption {
  return new Consumption(host, findTopic(call, name), call)
}

function answering<T>(done: StatementCallback, outcomeOf: (value: T) => StatementOutcome): TopicDone<T> {
  return (result) =>
    done(result.error === null ? outcomeOf(result.value) : { kind: 'error', error: result.error })
}

export const consume: CallbackRunnerOf<'consume'> = (host, call, statement, done) => {
  const consumption = open(host, call, statement.topic)
  const request = { ...statement, consumer: 0 }
  consumption.consume(request, (result) => {
    if (result.error !== null) return done({ kind: 'error', error: result.error })
    const { topic, partition, messages } = result.value
    const columns = columnsOf(COLUMNS.consume)
    const sink = call.rows(columns)
    const fits = messages.every(({ offset, key, payload, timestampMs, user, op }) =>
      Number.isFinite(sink.add([topic, partition, offset, key, payload, timestampMs, user, op])),
    )
    if (fits) return done({ kind: 'result', result: { kind: 'rows', columns, sink, count: messages.length } })
    consumption.abandon(request, partition, rangeOf(result.value), () =>
      done({ kind: 'error', error: NO_ROOM }),
    )
  })
}

export const acknowledge: CallbackRunnerOf<'ack'> = (host, call, statement, done) => {
  const consumption = open(host, call, statement.topic)
  const onMoved = answering(done, (committed: number) =>
    answerOfCallback(call, COLUMNS.ack, [
      [consumption.name, statement.group, statement.partition, committed],
    ]),
  )
  consumption.move('ack', { ...statement, consumer: 0 }, onMoved)
}

export const resetConsumerGroup: CallbackRunnerOf<'reset consumer group'> = (host, call, statement, done) => {
  const { kind, topic, group, partition, offset } = statement
  const consumption = open(host, call, topic)
  const onMoved = answering(done, () =>
    answerOfCallback(call, COLUMNS[kind], [[consumption.name, group, partition, offset]]),
  )
  consumption.move('reset', { ...statement, consumer: 0 }, onMoved)
}

export const dropConsumerGroup: CallbackRunnerOf<'drop consumer group'> = (
  host,
  call,
  { topic, group, ifExists },
  done,
) => {
  const onDropped = answering(done, (partitions: number) => {
    if (partitions > 0) return messageResult(`Dropped consumer group '${group}'`)
    const failure = new SqlFailure('GROUP_NOT_FOUND', [group])
    return ifExists ? messageResult(failure.message) : failed(failure)
  })
  open(host, call, topic).inAllPartitions('drop', group, 0, onDropped)
}
