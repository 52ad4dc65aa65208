/** The rows of `system.topics`. */

import { must } from '../../lib/assert.ts'
import { currentSource } from '../../sql/ddl/source-text.ts'
import { DdlPrinter } from '../../sql/printer/expression-ddl.ts'
import type { Catalogue } from '../../sql/schema/definition.ts'
import type { TopicSource } from '../../sql/schema/objects.ts'
import { topicName, topicsOf } from '../../sql/schema/topics.ts'
import type { QueryHost } from '../host.ts'
import { type SystemRow, timestampOf } from '../system/system-row.ts'

export function* topicRows(host: QueryHost, catalogue: Catalogue): Generator<SystemRow> {
  for (const topic of topicsOf(catalogue)) {
    yield {
      topic_id: topicName(topic),
      name: topicName(topic),
      partitions: topic.partitions,
      retention_seconds: topic.retentionSeconds ?? null,
      retention_max_bytes: topic.retentionBytes ?? null,
      routes: JSON.stringify(topic.sources.map((source) => routeOf(catalogue, source))),
      created_at: timestampOf(host, topic.createdMs),
      updated_at: timestampOf(host, topic.updatedMs),
    }
  }
}

function routeOf(catalogue: Catalogue, { table: oid, op, payload, filter }: TopicSource): object {
  const table = must(catalogue.tableByOid(oid), 'source table of a topic')
  const text =
    filter?.source === undefined
      ? filter && new DdlPrinter(catalogue, 'classic').expression(filter, table)
      : currentSource(filter, table, catalogue)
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
