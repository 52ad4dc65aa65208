/**
 * SchemaDraft (P21): the net schema change of an open transaction. It is immutable, so a savepoint keeps a reference.
 * The transaction sees it overlaid on the node's current schema, which other sessions keep changing. Its locks keep
 * them away from all that the draft replaces or depends on.
 */

import { assert, must } from '../../lib/assert.ts'
import { SharedMap } from '../../lib/shared-map.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Definitions, IndexDefinition, TableDefinition } from '../schema/definition.ts'
import { encodeTable } from '../schema/definition-codec.ts'
import { encodeObject } from '../schema/object-codec.ts'
import { oidsOfObject } from '../schema/object-kinds.ts'
import { oidsFrom, oidsOfTable, TABLE_OIDS, withOids } from '../schema/oids.ts'
import { Schema } from '../schema/schema.ts'
import {
  decodeSchemaChange,
  encodeSchemaChange,
  limitFailure,
  type NamespaceReplacement,
  type ObjectReplacement,
  type SchemaChange,
  type TableReplacement,
} from '../schema/schema-change.ts'
import { rebased } from '../schema/schema-commit.ts'
import { exceededLimit } from '../schema/schema-usage.ts'

export interface IdCounts {
  readonly oids: number
  readonly tableIds: number
}

/** Consecutive OIDs and table ids that were reserved through the log. */
export interface IdBlock extends IdCounts {
  readonly firstOid: number
  readonly firstTableId: number
}

const NO_IDS: IdBlock = { firstOid: 0, oids: 0, firstTableId: 0, tableIds: 0 }
/** What each replaced definition and each audit note counts toward the limit, besides its own size. */
const ITEM_BYTES = 256
/** Estimates of memory: for each byte of an encoded definition, and for the maps that each change copies. */
const [DECODED_BYTES, VERSION_BYTES] = [8, 24 * 1024]

/** A list, so that versions share it. */
interface DraftNote {
  readonly note: Buffer
  readonly earlier: DraftNote | null
}

export class SchemaDraft {
  static readonly EMPTY = new SchemaDraft(null)

  /** By name. */
  readonly #namespaces: SharedMap<string, NamespaceReplacement>
  /** By OID. Each `id` and `before` is that of the committed table, and `after` has its final id. */
  readonly #tables: SharedMap<number, TableReplacement>
  readonly #objects: SharedMap<number, ObjectReplacement>
  #notes: DraftNote | null
  #supersededBytes: number
  #bytes: number
  #ids: IdBlock
  #blocks: number
  /** Caches. Only the empty draft has no overlay. */
  #overlay: { readonly base: Definitions; readonly schema: Schema } | null = null
  #inSnapshot: Schema | null = null

  private constructor(from: SchemaDraft | null) {
    this.#namespaces = new SharedMap(from === null ? null : from.#namespaces)
    this.#tables = new SharedMap(from === null ? null : from.#tables)
    this.#objects = new SharedMap(from === null ? null : from.#objects)
    this.#notes = from === null ? null : from.#notes
    this.#supersededBytes = from === null ? 0 : from.#supersededBytes + VERSION_BYTES
    this.#bytes = from === null ? 0 : from.#bytes
    this.#ids = from?.ids ?? NO_IDS
    this.#blocks = from?.blocks ?? 0
  }

  /** The unused part of the current block. */
  get ids(): IdBlock {
    return this.#ids
  }

  /** The number of blocks that it was given. */
  get blocks(): number {
    return this.#blocks
  }

  /** The audit notes of its statements. */
  get notes(): readonly Buffer[] {
    const notes: Buffer[] = []
    for (let at = this.#notes; at !== null; at = at.earlier) notes.push(at.note)
    return notes.reverse()
  }

  get heldBytes(): number {
    return this.isEmpty ? 0 : VERSION_BYTES + DECODED_BYTES * this.#bytes
  }

  /** The memory of all that was ever replaced. Earlier versions of the draft may still hold it. */
  get supersededBytes(): number {
    return this.#supersededBytes
  }

  get isEmpty(): boolean {
    return this.#bytes === 0
  }

  get change(): Required<Omit<SchemaChange, 'epoch' | 'recorded'>> {
    return {
      namespaces: [...this.#namespaces.values()],
      tables: [...this.#tables.values()],
      objects: [...this.#objects.values()],
    }
  }

  /** The net change of the table with this OID. */
  replacementOf(oid: number): TableReplacement | undefined {
    return this.#tables.get(oid)
  }

  replacesObject(oid: number): boolean {
    return this.#objects.get(oid) !== undefined
  }

  /**
   * The schema that the transaction sees. If the draft no longer fits, because its locks were lost or a pending change
   * has taken one of its names, the last overlay stays. The commit then fails.
   */
  over(base: Definitions): Schema {
    const last = this.#overlay
    if (last === null) return schemaOf(base)
    if (last.base === base) return last.schema
    const schema = this.#hidesChanges(last.base, base)
      ? last.schema.withEpochsOf(base)
      : this.#overlaid(base, this.change)
    this.#overlay = { base, schema: schema ?? last.schema }
    return this.#overlay.schema
  }

  /**
   * Whether `base` differs only by listing the indexes that this draft is building (P22). That happens once for each
   * index, so overlaying the whole draft again would make a transaction with many of them quadratic.
   */
  #hidesChanges(earlier: Definitions, base: Definitions): boolean {
    const { namespaces, tables, objects } = schemaOf(base).differenceFrom(schemaOf(earlier))
    const isHidden = (table: TableDefinition | null): boolean => {
      const own = this.#tables.get(table?.oid ?? 0)
      if (table === null || own?.id !== table.id || own.before !== table.version) return false
      return table.indexes.every(({ id }) => own.after?.indexes.some((index) => index.id === id))
    }
    return (
      this.#ids.firstOid !== 0 &&
      namespaces.length + objects.length === 0 &&
      tables.every(({ id, after }) => isHidden(earlier.tableById(id)) && isHidden(after))
    )
  }

  /**
   * Like over(), for the snapshot of a transaction (P17). Null if the draft does not fit. The snapshot lacks the
   * entries that were built since it was taken, so its queries must not use those indexes.
   */
  overSnapshot(base: Definitions, rowCounts: ReadonlyMap<number, number>): Definitions | null {
    if (this.isEmpty) return base
    const withoutBuilds = (replacement: TableReplacement): TableReplacement => {
      const { id, before, after } = replacement
      const old = base.tableById(id)
      if (old === null || after === null) return replacement
      // An index that is listed as dropped in the same version was built before the snapshot.
      const isKnown = (index: IndexDefinition): boolean =>
        old.indexes.some((other) =>
          old.version === before ? other.id === index.id : other.oid === index.oid && other.state === 'ready',
        )
      // Without rows there is nothing to miss, but the snapshot may have entries of an older index with the same id.
      const isEmpty = (index: IndexDefinition): boolean =>
        !rowCounts.get(id) && old.indexes.every((other) => other.id !== index.id)
      const indexes = after.indexes.map(
        (index): IndexDefinition =>
          index.state !== 'ready' || after.id !== id || isEmpty(index) || isKnown(index)
            ? index
            : { ...index, state: 'filling', isAfterSnapshot: true },
      )
      return { ...replacement, before: old.version, after: { ...after, indexes } }
    }
    this.#inSnapshot ??= this.#overlaid(base, {
      ...this.change,
      tables: this.change.tables.map(withoutBuilds),
    })
    return this.#inSnapshot
  }

  #overlaid(base: Definitions, change: SchemaChange): Schema | null {
    return schemaOf(base).overlaid(rebased(change, base), this.#ids.firstOid || base.nextOid)
  }

  /** From now on, new objects are numbered from `block`. */
  withBlock(base: Definitions, block: IdBlock): SchemaDraft {
    const next = new SchemaDraft(this)
    const schema = this.over(base).overlaid({ namespaces: [], tables: [] }, block.firstOid)
    next.#ids = block
    next.#blocks++
    next.#overlay = { base, schema: must(schema, 'schema of a transaction') }
    return next
  }

  /**
   * Adds a change that was planned with `over(base)`. If the block is too small, it returns what the change needs
   * instead, and the statement must be planned again with a new block. Throws SqlFailure.
   */
  with(
    base: Definitions,
    planned: SchemaChange,
    note: Buffer | undefined,
    nowMs: number,
  ): SchemaDraft | IdCounts {
    const current = this.over(base)
    const { change, used } = numbered(planned, current, this.#ids, nowMs)
    // Planning numbers objects consecutively, so it cannot have left the block without using its end.
    const needed = { oids: used.oids + TABLE_OIDS.count, tableIds: used.tableIds }
    if (!hasRoom(this.#ids, needed)) return needed
    const next = new SchemaDraft(this)
    next.#ids = remainder(this.#ids, used)
    const schema = current.overlaid(change, next.#ids.firstOid)
    if (schema === null) throw new SqlFailure('SCHEMA_CONFLICT')
    const limit = exceededLimit(schema.usage, current.usage)
    if (limit !== null) throw limitFailure(limit, current)
    next.#overlay = { base, schema }
    next.#merge(change, current, base)
    if (note !== undefined) next.#notes = { note, earlier: this.#notes }
    next.#bytes += ITEM_BYTES + (note?.length ?? 0)
    if (next.#bytes <= limits.sqlTransactionSchemaBytes) return next
    throw new SqlFailure('TOO_MUCH_DDL', [`${limits.sqlTransactionSchemaBytes}`])
  }

  /** P23: replaces `table` with `after`, whose id has been reserved and has no records yet. */
  withCopy(base: Definitions, table: TableDefinition, after: TableDefinition): SchemaDraft {
    const current = this.over(base)
    const copy = { id: table.id, before: table.version, after, isEmptied: true, isEmpty: false }
    const next = new SchemaDraft(this)
    const schema = current.overlaid({ namespaces: [], tables: [copy] }, current.nextOid)
    next.#overlay = { base, schema: must(schema, 'schema of a transaction') }
    next.#merge({ namespaces: [], tables: [copy] }, current, base)
    // F23: a large write copies every partition, so overlaying the whole draft again for each would be quadratic.
    const seen = this.#inSnapshot
    const before = seen?.tableById(table.id)?.version
    if (seen !== null && before !== undefined)
      next.#inSnapshot = seen.overlaid({ namespaces: [], tables: [{ ...copy, before }] }, seen.nextOid)
    return next
  }

  /** What the transaction has both created and dropped leaves no trace. */
  #merge({ namespaces, tables, objects = [] }: SchemaChange, current: Definitions, base: Definitions): void {
    for (const { name, before: own, after } of namespaces) {
      const before = this.#namespaces.get(name)?.before ?? own
      const net = before === 0 && after === null ? null : { name, before, after }
      this.#put(this.#namespaces, name, net, () => limits.sqlCommentBytes)
    }
    for (const replacement of tables) {
      const { after } = replacement
      const oid = must((after ?? current.tableById(replacement.id))?.oid, 'OID of a table')
      const earlier = this.#tables.get(oid)
      const { id, before } = earlier ?? replacement
      const isEmptied = id !== 0 && after !== null && after.id !== id
      const truncation = isEmptied ? (replacement.truncation ?? earlier?.truncation) : undefined
      const merged = {
        id,
        before,
        after,
        isEmptied,
        isEmpty: false,
        ...(truncation !== undefined && { truncation }),
      }
      const net = id === 0 && after === null ? null : merged
      this.#put(this.#tables, oid, net, (each) => (each.after ? encodeTable(each.after).length : 0))
    }
    for (const { oid, after } of objects) {
      const net = after === null && base.objectByOid(oid) === null ? null : { oid, after }
      this.#put(this.#objects, oid, net, (each) => (each.after ? encodeObject(each.after).length : 0))
    }
  }

  #put<Key extends string | number, Item>(
    items: SharedMap<Key, Item>,
    key: Key,
    item: Item | null,
    sizeOf: (item: Item) => number,
  ): void {
    const old = items.get(key)
    const oldBytes = old === undefined ? 0 : ITEM_BYTES + sizeOf(old)
    this.#bytes -= oldBytes
    this.#supersededBytes += DECODED_BYTES * oldBytes
    if (item === null) return items.delete(key)
    this.#bytes += ITEM_BYTES + sizeOf(item)
    items.set(key, item)
  }
}

/** The schema as it would be with one table replaced. Null if its new name is taken. */
export function withTable(definitions: Definitions, replacement: TableReplacement): Definitions | null {
  return withChange(definitions, { tables: [replacement] })
}

/** The same for any change that creates no table. */
export function withChange(definitions: Definitions, change: Partial<SchemaChange>): Definitions | null {
  return schemaOf(definitions).overlaid({ namespaces: [], tables: [], ...change }, definitions.nextOid)
}

function schemaOf(definitions: Definitions): Schema {
  assert(definitions instanceof Schema, 'Only a schema can be overlaid')
  return definitions
}

export function hasRoom(block: IdCounts, needed: IdCounts): boolean {
  return block.oids >= needed.oids && block.tableIds >= needed.tableIds
}

function remainder(block: IdBlock, { oids, tableIds }: IdCounts): IdBlock {
  return {
    firstOid: block.firstOid + oids,
    oids: block.oids - oids,
    firstTableId: block.firstTableId + tableIds,
    tableIds: block.tableIds - tableIds,
  }
}

/** Gives the new definitions the ids and OIDs that a change outside a transaction gets at apply. */
function numbered(
  { namespaces, tables, objects = [] }: SchemaChange,
  current: Definitions,
  { firstOid, oids, firstTableId }: IdBlock,
  nowMs: number,
): { readonly change: SchemaChange; readonly used: IdCounts } {
  const planned = [
    ...tables.flatMap(({ after }) => (after === null ? [] : oidsOfTable(after))),
    ...objects.flatMap(({ oid, after }) => (after === null ? oid : oidsOfObject(after))),
  ].filter((oid) => oid < firstOid + oids)
  const take = oidsFrom(planned.reduce((free, oid) => Math.max(free, oid + 1), firstOid))
  let tableIds = 0
  const complete = ({ id, isEmptied }: TableReplacement, after: TableDefinition): TableDefinition => {
    const old = current.tableById(id)
    const own = { id: old === null || isEmptied ? firstTableId + tableIds++ : id, updatedMs: nowMs }
    return withOids({ ...after, ...own, createdMs: old?.createdMs ?? nowMs }, old, take)
  }
  const change = {
    namespaces: namespaces.map(({ after, ...rest }) => ({
      ...rest,
      after: after && { ...after, oid: after.oid ?? take(1), createdMs: after.createdMs || nowMs },
    })),
    tables: tables.map((each) => ({ ...each, after: each.after && complete(each, each.after) })),
    objects,
  }
  // The names and texts of a plan are substrings, which would keep their whole message in memory.
  const { epoch: _, ...copy } = decodeSchemaChange(encodeSchemaChange({ ...change, epoch: 0 }))
  return { change: copy, used: { oids: take(0) - firstOid, tableIds } }
}
