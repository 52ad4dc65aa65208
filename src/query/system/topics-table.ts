/** The rows of `system.topics`. */

import { must } from '../../lib/assert.ts'
import { currentSource } from '../../sql/ddl/source-text.ts'
import { DdlPrinter } from '../../sql/printer/expression-ddl.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import type { TopicSource } from '../../sql/schema/objects.ts'
import { topicName, topicsOf } from '../../sql/schema/topics.ts'
import type { QueryHost } from '../host.ts'
import { type SystemRow, timestampOf } from './system-row.ts'

export function* topicRows(host: QueryHost, definitions: Definitions): Generator<SystemRow> {
  for (const topic of topicsOf(definitions)) {
    yield {
      topic_id: topicName(topic),
      name: topicName(topic),
      partitions: topic.partitions,
      retention_seconds: topic.retentionSeconds ?? null,
      retention_max_bytes: topic.retentionBytes ?? null,
      routes: JSON.stringify(topic.sources.map((source) => routeOf(definitions, source))),
      created_at: timestampOf(host, topic.createdMs),
      updated_at: timestampOf(host, topic.updatedMs),
    }
  }
}

function routeOf(definitions: Definitions, { table: oid, op, payload, filter }: TopicSource): object {
  const table = must(definitions.tableByOid(oid), 'source table of a topic')
  const text =
    filter?.source === undefined
      ? filter && new DdlPrinter(definitions, 'classic').expression(filter, table)
      : // Programs may compare this text, so it keeps its spaces around names.
        currentSource(filter, table, definitions, false)
  return {
    table_id: `${table.namespace}.${table.name}`,
    op: capitalized(op),
    payload_mode: capitalized(payload),
    filter_expr: text ?? null,
    partition_key_expr: null,
  }
}

function capitalized(word: string): string {
  return word.charAt(0).toUpperCase() + word.slice(1)
}
