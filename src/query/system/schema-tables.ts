/** KalamDB-compatible system tables that list namespaces, tables, columns and topics, excluding the system's own. */

import { must } from '../../lib/assert.ts'
import { viewText } from '../../sql/binder/view-inputs.ts'
import { currentSource } from '../../sql/ddl/source-text.ts'
import { columnTypeText, defaultText, optionsText } from '../../sql/printer/describe.ts'
import { DdlPrinter } from '../../sql/printer/expression-ddl.ts'
import { nextValueAt, SchemaDdl } from '../../sql/printer/object-ddl.ts'
import { type Definitions, liveColumns, type TableDefinition } from '../../sql/schema/definition.ts'
import type { SequenceDefinition, TopicSource, ViewDefinition } from '../../sql/schema/objects.ts'
import { topicName, topicsOf } from '../../sql/schema/topics.ts'
import type { QueryHost } from '../host.ts'
import { type SystemRow, type SystemRows, timestampOf } from './system-row.ts'

export const schemaTables = {
  *namespaces({ host, definitions }) {
    for (const { name, createdMs, options } of definitions.namespaces) {
      yield {
        namespace_id: name,
        name,
        created_at: timestampOf(host, createdMs),
        options: Object.keys(options).length === 0 ? null : JSON.stringify(options),
        table_count: definitions.tablesOf(name).length,
      }
    }
  },

  *tables({ host, definitions }) {
    for (const table of definitions.tables) yield { ...tableRow(host, table), is_latest: true }
    for (const view of definitions.objects) if (view.kind === 'view') yield viewRow(host, definitions, view)
  },

  /** One row for each version. */
  *schemas({ host, definitions }) {
    for (const { id, version } of definitions.tables) {
      for (const table of definitions.versionsOf(id)) {
        const all = columnRows(table, definitions).map(
          ({ namespace_id, table_name, version: _, ...column }) => column,
        )
        yield { ...tableRow(host, table), is_latest: table.version === version, columns: JSON.stringify(all) }
      }
    }
  },

  *columns({ definitions }) {
    for (const table of definitions.tables) yield* columnRows(table, definitions)
  },

  *topics({ host, definitions }) {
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
  },

  /** The SQL that recreates each object. `set_counter` is the statement that restores the counter of a sequence. */
  *definitions({ host, definitions }) {
    const ddl = new SchemaDdl(definitions)
    const counterColumns = (sequence: SequenceDefinition): SystemRow => {
      const counter = host.group.state.tables.sequences.counterOf(sequence)
      return {
        next_value: `${nextValueAt(sequence, counter)}`,
        set_counter: ddl.setCounter(sequence, counter),
      }
    }
    let ordinal = 0
    for (const object of ddl.objects()) {
      const sequence = definitions.objectByOid(object.oid)
      yield {
        ordinal: ++ordinal,
        oid: object.oid,
        object_type: object.kind,
        namespace_id: object.namespace,
        object_name: object.name,
        dialect: object.dialect,
        database_name: object.database,
        statements: JSON.stringify(object.statements),
        depends_on: JSON.stringify(object.dependsOn),
        is_classic: object.isClassic,
        warning: object.warning || null,
        ...(sequence?.kind === 'sequence' && counterColumns(sequence)),
      }
    }
  },
} as const satisfies Readonly<Record<string, SystemRows>>

/** A view has no history, so it shows the time of its namespace. */
function viewRow(host: QueryHost, definitions: Definitions, view: ViewDefinition): SystemRow {
  const time = timestampOf(host, definitions.namespace(view.namespace)?.createdMs ?? 0)
  return {
    ...namesOf(view),
    table_type: 'view',
    created_at: time,
    updated_at: time,
    schema_version: 1,
    version: 1,
    is_latest: true,
    options: JSON.stringify({ DIALECT: view.queryDialect, QUERY: viewText(definitions, view) }),
  }
}

function namesOf({ namespace, name, comment }: TableDefinition | ViewDefinition): SystemRow {
  const names = { table_id: `${namespace}:${name}`, table_name: name, namespace_id: namespace }
  return { ...names, table_comment: comment ?? null, comment: comment ?? null }
}

function tableRow(host: QueryHost, table: TableDefinition): SystemRow {
  const { kind, version, options } = table
  return {
    ...namesOf(table),
    table_type: kind,
    created_at: timestampOf(host, table.createdMs),
    schema_version: version,
    updated_at: timestampOf(host, table.updatedMs),
    access_level: kind === 'shared' ? options.accessLevel : null,
    storage_id: options.storage,
    use_user_storage: false,
    version,
    options: optionsText(table),
  }
}

function columnRows(table: TableDefinition, definitions: Definitions): SystemRow[] {
  const { namespace, name, version, primaryKey } = table
  return liveColumns(table).map((column, index) => {
    const inKey = primaryKey.indexOf(column.id)
    return {
      namespace_id: namespace,
      table_name: name,
      version,
      column_id: column.id,
      column_name: column.name,
      ...(column.comment !== undefined && { comment: column.comment }),
      data_type: columnTypeText(column),
      default_value: defaultText(column, table, definitions),
      ordinal: index + 1,
      nullable: column.isNullable,
      primary_key: inKey >= 0,
      primary_key_pos: inKey >= 0 ? inKey + 1 : null,
    }
  })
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
