/**
 * PgOutput (D7): turns the events of a stream into the messages of PostgreSQL's output plugin `pgoutput`, in version 1
 * of its protocol. Values are printed with the settings of the session that reads the slot.
 */

import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { objectNames } from '../../sql/expression/catalog-lookup.ts'
import type { ReplicationOption } from '../../sql/parser/replication-commands.ts'
import {
  type ColumnDefinition,
  columnType,
  type Definitions,
  liveColumns,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { encodeTable } from '../../sql/schema/definition-codec.ts'
import { extensionOfType, installedExtension } from '../../sql/schema/extensions.ts'
import { databaseOid, schemaName } from '../../sql/schema/namespace-names.ts'
import { hasGeneratedIdentity, identityIndexOf, type PublishedTable } from '../../sql/schema/publications.ts'
import {
  asPostgresType,
  builtinOf,
  declaredOid,
  namedVariant,
  withNamesForOids,
} from '../../sql/types/postgres/builtin-types.ts'
import { outputText } from '../../sql/types/postgres/text-form.ts'
import { elementOf, identityOf, type SqlType } from '../../sql/types/sql-type.ts'
import type { Tuple } from '../../sql/types/value.ts'
import type { StatementCall } from '../call.ts'
import { declaredModifier } from '../catalogs/type-rows.ts'
import { GatewayContext } from '../gateway-context.ts'
import type { StreamEvent, StreamFilter } from './log-reader.ts'
import { readPgOutputOptions } from './pgoutput-options.ts'
import { ProtocolWriter } from './protocol-writer.ts'

type RowEvent = StreamEvent & { readonly kind: 'insert' | 'update' | 'delete' }

interface SentColumn {
  readonly definition: ColumnDefinition
  /** It is part of the replica identity. */
  readonly isKey: boolean
  /** It differs from the column's type if that has OIDs which are printed as names. */
  readonly printedType: SqlType
}

/** Clients know the types with lower OIDs, except those of extensions. */
const FIRST_ANNOUNCED_OID = 10_000

export class PgOutput {
  /** For the LogReader. */
  readonly filter: StreamFilter
  readonly #call: StatementCall
  readonly #columns = new WeakMap<PublishedTable, readonly SentColumn[]>()
  readonly #asFull = new WeakMap<PublishedTable, PublishedTable>()
  /** By OID: the Type and Relation messages that the client has got last, and the definition that they were about. */
  readonly #announced = new Map<number, Buffer>()
  #checkedEpoch = -1

  /** Throws SqlFailure if the options are invalid. */
  constructor(call: StatementCall, options: readonly ReplicationOption[]) {
    this.#call = call
    this.filter = readPgOutputOptions(options)
  }

  /**
   * Throws SqlFailure if a publication does not exist, because its client would confirm changes that it never got.
   * The slot must be acquired, so that this node is up to date.
   */
  checkPublications(): void {
    const definitions = this.#definitions
    if (definitions.epoch === this.#checkedEpoch) return
    const database = databaseOid(definitions, this.#call.environment.database)
    const missing = new Set(this.filter.publications)
    for (const object of definitions.objects)
      if (object.kind === 'publication' && object.database === database) missing.delete(object.name)
    for (const name of missing) throw new SqlFailure('UNKNOWN_STREAM_PUBLICATION', [name])
    this.#checkedEpoch = definitions.epoch
  }

  /** The event's own message is the last. Those before it describe its tables, and have no position. */
  encode(event: StreamEvent): Buffer[] {
    const messages: Buffer[] = []
    const own = this.#encode(event, messages)
    return [...messages, own.finish()]
  }

  #encode(event: StreamEvent, earlier: Buffer[]): ProtocolWriter {
    const { end, committedMs, xid } = event.transaction
    switch (event.kind) {
      case 'begin':
        return new ProtocolWriter('B')
          .int64(end - 1)
          .time(committedMs)
          .int32(xid)
      case 'commit':
        return new ProtocolWriter('C')
          .int8(0)
          .int64(end - 1)
          .int64(end)
          .time(committedMs)
      case 'message': {
        const out = new ProtocolWriter('M').int8(Number(event.isTransactional)).int64(event.lsn)
        return out.string(event.prefix).sizedBytes(event.content)
      }
      case 'truncate': {
        const out = new ProtocolWriter('T').int32(event.relations.length).int8(event.options)
        for (const relation of event.relations) {
          this.#describe(relation, earlier)
          out.int32(relation.table.oid ?? 0)
        }
        return out
      }
      default:
        return this.#encodeRow(event, earlier)
    }
  }

  /**
   * A table can have lost its replica identity, or have been published, between an update or a delete and its commit.
   * The log has the whole old row then, so the table is sent as FULL for the rest of that epoch.
   */
  #identified({ kind, relation }: RowEvent): PublishedTable {
    const { table } = relation
    const lacksKey = kind !== 'insert' && (identityIds(table).length === 0 || hasGeneratedIdentity(table))
    if (lacksKey && !this.#asFull.has(relation))
      this.#asFull.set(relation, {
        ...relation,
        table: { ...table, tuning: { ...table.tuning, replicaIdentity: 'full' } },
      })
    return this.#asFull.get(relation) ?? relation
  }

  #encodeRow(event: RowEvent, earlier: Buffer[]): ProtocolWriter {
    const { kind, before, after } = event
    const relation = this.#identified(event)
    const { oid = 0, tuning } = relation.table
    const columns = this.#describe(relation, earlier)
    const out = new ProtocolWriter(kind.toUpperCase()).int32(oid)
    const newTexts = after && columns.map((column) => this.#print(column, after))
    if (before !== null) {
      const oldTexts = columns.map((column) => (column.isKey ? this.#print(column, before) : null))
      if (tuning?.replicaIdentity === 'full') writeTuple(out.letter('O'), oldTexts)
      else if (newTexts === null || columns.some(({ isKey }, at) => isKey && oldTexts[at] !== newTexts[at]))
        writeTuple(out.letter('K'), oldTexts)
    }
    if (newTexts !== null) writeTuple(out.letter('N'), newTexts)
    return out
  }

  #print({ definition: { id, type }, printedType }: SentColumn, row: Tuple): string | null {
    const value = row.at(id)
    if (value === null) return null
    const { timeZone, intervalStyle } = this.#call.session
    if (printedType === type) return outputText(value, type, timeZone, intervalStyle)
    const call = { ...this.#call, definitions: this.#definitions }
    const catalogs = must(new GatewayContext(call.host, call).catalogs, 'catalogs of a stream')
    return outputText(objectNames(catalogs, type, value), printedType, timeZone, intervalStyle)
  }

  /**
   * Adds the Type and Relation messages to `messages` if they or the definition have changed. They do not show NOT NULL
   * or defaults, but clients such as Debezium take them as the signal to read those from the catalogs again.
   */
  #describe(relation: PublishedTable, messages: Buffer[]): readonly SentColumn[] {
    const known = this.#columns.get(relation)
    if (known !== undefined) return known
    const { oid = 0, name, tuning } = relation.table
    const columns = sentColumns(relation.table)
    const out = new ProtocolWriter('R').int32(oid).string(relation.schema).string(name)
    out.letter(tuning?.replicaIdentity ?? 'default').int16(columns.length)
    const added: Buffer[] = []
    for (const { definition, isKey } of columns) {
      const type = columnType(definition)
      const typeOid = declaredOid(type)
      out.int8(Number(isKey)).string(definition.name).int32(typeOid).int32(declaredModifier(type))
      if (typeOid < FIRST_ANNOUNCED_OID && extensionOfType(type) === undefined) continue
      const [schema, typeName] = this.#nameOf(definition.type, relation)
      added.push(new ProtocolWriter('Y').int32(typeOid).string(schema).string(typeName).finish())
    }
    added.push(out.finish())
    const all = Buffer.concat([...added, encodeTable(relation.table)])
    if (this.#announced.get(oid)?.equals(all) !== true) messages.push(...added)
    this.#announced.set(oid, all)
    this.#columns.set(relation, columns)
    return columns
  }

  /**
   * The name of a base type, where '' stands for pg_catalog. The log lacks the schema of a type, so this is its present
   * one, or that of the table if the type was dropped.
   */
  #nameOf(given: SqlType, { schema }: PublishedTable): readonly [schema: string, name: string] {
    const definitions = this.#definitions
    const { domain: _, ...bare } = asPostgresType(given)
    const type = bare as SqlType
    const prefix = type.kind === 'array' ? '_' : ''
    const element = elementOf(type)
    const own = identityOf(element) ?? (element.kind === 'enum' ? { ...element, owner: element.oid } : null)
    const name = prefix + must(own ?? builtinOf(element), 'type of a column').name
    const extension = extensionOfType(element)
    if (own === null && extension === undefined) return ['', name]
    const owner =
      own === null
        ? installedExtension(definitions, this.#call.environment.database, extension)
        : (definitions.objectByOid(own.owner) ?? definitions.tableByOid(own.owner))
    return [owner === null ? schema : schemaName(definitions, owner.namespace), name]
  }

  get #definitions(): Definitions {
    return this.#call.host.hosts.tables.definitions
  }
}

/** The ids of the columns of the replica identity, unless that is FULL. */
function identityIds(table: TableDefinition): readonly number[] {
  return identityIndexOf(table)?.columns ?? []
}

function sentColumns(table: TableDefinition): SentColumn[] {
  const keys = identityIds(table)
  return liveColumns(table)
    .filter(({ generated }) => generated === undefined)
    .map((definition) => ({
      definition,
      isKey: table.tuning?.replicaIdentity === 'full' || keys.includes(definition.id),
      printedType: withNamesForOids(definition.type, namedVariant),
    }))
}

function writeTuple(out: ProtocolWriter, texts: readonly (string | null)[]): void {
  out.int16(texts.length)
  for (const text of texts) {
    if (text === null) out.letter('n')
    else out.letter('t').sizedText(text)
  }
}
