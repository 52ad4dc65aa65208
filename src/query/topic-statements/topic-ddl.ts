/** CREATE, ALTER, CLEAR and DROP TOPIC. Each is one schema change, so it can also be part of a transaction. */

import type { StatementResult } from '../../api/sql.ts'
import { limits } from '../../protocol/limits.ts'
import { storedComputation } from '../../sql/ddl/stored-expression.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { OptionSyntax, TopicChange, TopicSourceName } from '../../sql/parser/syntax.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { encodeObject } from '../../sql/schema/object-codec.ts'
import {
  PAYLOAD_MODES,
  type PayloadMode,
  type TopicDefinition,
  type TopicSource,
} from '../../sql/schema/objects.ts'
import { creationNamespace, searchedName } from '../../sql/schema/resolver.ts'
import { schemaLimit } from '../../sql/schema/schema-change.ts'
import { findTopic, lookUpTopic, routesOf, topicName } from '../../sql/schema/topics.ts'
import { type RunnerOf, type StatementCall, tableOf } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { ddlContext, requireIdle } from '../schema/change-schema.ts'
import { changeObjects, confirmUnchanged } from '../schema/objects.ts'

type Retention = Pick<TopicDefinition, 'retentionSeconds' | 'retentionBytes'>

/** KalamDB's defaults. */
const DEFAULT_RETENTION: Retention = { retentionSeconds: 7 * 24 * 60 * 60, retentionBytes: 2 ** 30 }

const RETENTION_FIELDS: ReadonlyMap<string, keyof Retention> = new Map([
  ['retention_seconds', 'retentionSeconds'],
  ['retention_max_bytes', 'retentionBytes'],
])

export const createTopic: RunnerOf<'create topic'> = (call, statement) => {
  const { name, ifNotExists, partitions, options, at } = statement
  const namespace = creationNamespace(call, name).name
  const known = call.definitions.topic(namespace, name.name)
  if (known !== null) {
    if (!ifNotExists) throw new SqlFailure('TOPIC_EXISTS', [topicName(known)], name.at)
    return confirmUnchanged(call, `Topic ${topicName(known)} already exists (IF NOT EXISTS)`)
  }
  checkPartitions(partitions, at)
  const createdMs = nowMs(call.host)
  const topic: TopicDefinition = {
    kind: 'topic',
    oid: call.definitions.nextOid,
    namespace,
    name: name.name,
    dialect: call.environment.dialect,
    partitions,
    ...DEFAULT_RETENTION,
    sources: [],
    clears: 0,
    createdMs,
    updatedMs: createdMs,
  }
  const message = `Created topic '${topicName(topic)}' with ${partitions} partition(s)`
  const objects = [{ oid: topic.oid, after: withRetention(topic, options) }]
  return changeObjects(call, { objects }, message)
}

export const alterTopic: RunnerOf<'alter topic'> = (call, { name, change, at }) => {
  const topic = findTopic(call, name)
  switch (change.kind) {
    case 'add source':
      return addSource(call, topic, change)
    case 'drop source': {
      const table = sourceTable(call, topic, change)
      const sources = topic.sources.filter((each) => each.table !== table.oid || each.op !== change.op)
      const source = sourceText(table, change)
      if (sources.length === topic.sources.length)
        throw new SqlFailure('UNKNOWN_TOPIC_SOURCE', [topicName(topic), source], change.table.at)
      const message = `Dropped source ${source} from topic '${topicName(topic)}'`
      return replaceTopic(call, { ...topic, sources }, message)
    }
    case 'set retention': {
      if (change.options.length === 0)
        throw invalidOption('ALTER TOPIC SET RETENTION requires at least one retention option', at)
      const after = withRetention(topic, change.options)
      const [seconds, bytes] = [after.retentionSeconds, after.retentionBytes].map((limit) =>
        limit === undefined ? 'None' : `Some(${limit})`,
      )
      const summary = `retention_seconds=${seconds}, retention_max_bytes=${bytes}`
      return replaceTopic(call, after, `Updated retention for topic '${topicName(topic)}': ${summary}`)
    }
    case 'clear retention': {
      const { retentionSeconds: _seconds, retentionBytes: _bytes, ...after } = topic
      return replaceTopic(call, after, `Cleared retention for topic '${topicName(topic)}'`)
    }
  }
}

export const clearTopic: RunnerOf<'clear topic'> = (call, { name }) => {
  const topic = findTopic(call, name)
  const after = { ...topic, clears: topic.clears + 1 }
  return replaceTopic(call, after, `Cleared topic '${topicName(topic)}'`)
}

export const dropTopic: RunnerOf<'drop topic'> = (call, { name, ifExists }) => {
  if (ifExists && lookUpTopic(call, name) === null) {
    const message = `Topic '${searchedName(call, name)}.${name.name}' does not exist (skipped)`
    return confirmUnchanged(call, message)
  }
  const topic = findTopic(call, name)
  const objects = [{ oid: topic.oid, after: null }]
  return changeObjects(call, { objects }, `Dropped topic '${topicName(topic)}'`)
}

function* addSource(
  call: StatementCall,
  topic: TopicDefinition,
  change: Extract<TopicChange, { readonly kind: 'add source' }>,
): Pauses<StatementResult> {
  const { op, filter, options } = change
  const table = sourceTable(call, topic, change)
  if (table.partitioning !== undefined)
    throw notSupported('a partitioned table as the source of a topic', 'add each partition')
  // A pending change may drop or retype a column of the filter.
  yield* requireIdle(call, [table])
  const ddl = ddlContext(call, table)
  const source: TopicSource = {
    table: table.oid ?? 0,
    op,
    payload: payloadMode(options),
    ...(filter && { filter: storedComputation(filter, table, ddl, 'topic filter') }),
  }
  const [name, text] = [topicName(topic), sourceText(table, change)]
  const known = topic.sources.find((each) => each.table === table.oid && each.op === op)
  if (known !== undefined) {
    if (!isSameSource(topic, known, source)) throw new SqlFailure('TOPIC_SOURCE_DIFFERS', [name, text])
    return yield* confirmUnchanged(call, `Route for ${text} already exists in topic '${name}'`)
  }
  // The commit would publish the earlier changes too, and cannot publish staged rows at all (P23).
  if (call.transaction?.state.writeSet.has(table.id)) {
    const hint = 'add the source first, or in a transaction of its own'
    throw notSupported('ADD SOURCE in a transaction that has changed the table', hint)
  }
  if (
    routesOf(call.definitions, table).filter((route) => route.source.op === op).length >= limits.tableTopics
  )
    throw schemaLimit('topics for one operation on a table', 'tableTopics')
  const after = { ...topic, sources: [...topic.sources, source] }
  return yield* replaceTopic(call, after, `Added source ${text} to topic '${name}'`)
}

/** As in KalamDB, `classic` looks for an unqualified table in the namespace of the topic. */
function sourceTable(
  call: StatementCall,
  { namespace }: TopicDefinition,
  { table }: TopicSourceName,
): TableDefinition {
  return tableOf({ ...call, namespace }, table)
}

function sourceText({ namespace, name }: TableDefinition, { op }: TopicSourceName): string {
  return `${namespace}.${name} ON ${op.charAt(0).toUpperCase()}${op.slice(1)}`
}

/** Compares what the filters compute, not how they were written. */
function isSameSource(topic: TopicDefinition, a: TopicSource, b: TopicSource): boolean {
  const encode = ({ filter, ...source }: TopicSource): Buffer => {
    const plain = filter && { filter: { expression: filter.expression, values: filter.values } }
    return encodeObject({ ...topic, sources: [{ ...source, ...plain }] })
  }
  return encode(a).equals(encode(b))
}

function replaceTopic(call: StatementCall, topic: TopicDefinition, message: string): Pauses<StatementResult> {
  const after = { ...topic, updatedMs: nowMs(call.host) }
  return changeObjects(call, { objects: [{ oid: topic.oid, after }] }, message)
}

function nowMs({ group }: QueryHost): number {
  return Math.floor(group.logTimeMs())
}

function invalidOption(text: string, at: number): SqlFailure {
  return new SqlFailure('INVALID_TOPIC_OPTION', [text], at)
}

function checkPartitions(partitions: number, at: number): void {
  if (partitions < 1) throw invalidOption('Topic partitions must be greater than 0', at)
  if (partitions > limits.topicPartitions)
    throw invalidOption(`A topic may have ${limits.topicPartitions} partitions (limit topicPartitions)`, at)
}

/** An option that is omitted keeps its value, and NULL removes the limit. */
function withRetention(topic: TopicDefinition, options: readonly OptionSyntax[]): TopicDefinition {
  const changed = { ...topic }
  for (const { name, value, at } of options) {
    const field = RETENTION_FIELDS.get(name)
    if (field === undefined)
      throw invalidOption(
        `Unknown topic option '${name}'. Expected retention_seconds or retention_max_bytes`,
        at,
      )
    const number = /^\d+$/.test(value) ? Number(value) : 0
    if (value.toLowerCase() === 'null') delete changed[field]
    else if (number < 1) throw invalidOption(`${name} must be greater than 0 or NULL`, at)
    else changed[field] = Math.min(number, Number.MAX_SAFE_INTEGER)
  }
  return changed
}

function payloadMode(options: readonly OptionSyntax[]): PayloadMode {
  let mode: PayloadMode | undefined = 'full'
  for (const { name, value, at } of options) {
    if (name !== 'payload') throw invalidOption(`Unknown source option '${name}'. Expected payload`, at)
    mode = PAYLOAD_MODES.find((each) => each === value.toLowerCase())
    if (mode === undefined)
      throw invalidOption(`Invalid payload mode '${value}'. Expected 'key', 'full' or 'diff'`, at)
  }
  return mode
}
