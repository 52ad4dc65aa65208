/** Entry sources (Q22): what a bulk build must know of an index method. */

import { checkedTokens } from '../../engine/write-plans/gin-entries.ts'
import { entryValuesOf, hasHolder } from '../../engine/write-plans/index-entries.ts'
import { type IndexShape, shapeOf } from '../../engine/write-plans/table-shape.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Meter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { retainValue } from '../../sql/executor/pipeline/retained-values.ts'
import type { SortDirection } from '../../sql/executor/pipeline/row-order.ts'
import { ASCENDING } from '../../sql/executor/spill/external-sort.ts'
import type { SortRow } from '../../sql/executor/spill/sorted-runs.ts'
import { encodeDirected } from '../../sql/rows/directed-key.ts'
import { checkKeySize } from '../../sql/rows/key-codec.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { isGinIndex } from '../../sql/schema/index-keys.ts'
import { extentOf, type Tuple, type Value } from '../../sql/types/value.ts'

/**
 * It passes *groups* to the sort: a value for each of `directions`, and then the primary keys of rows that have them.
 */
export interface EntrySource {
  readonly directions: readonly SortDirection[]
  /** Returns false, or throws SqlFailure, to leave the row to the replicas. */
  add(row: Tuple, key: ByteString, meter: Meter): boolean
  /** Passes on the groups that it has kept back. */
  flush(): void
  /** Whether it has kept back so much that flush() is due. */
  readonly isFull: boolean
  /** What follows the index's prefix in the group's entries. It may throw SqlFailure. */
  columnsOf(group: SortRow): ByteString
  /** Whether no other row may have these values. */
  isUnique(group: SortRow): boolean
}

type AddGroup = (group: SortRow) => void

export function entrySource(table: TableDefinition, index: IndexShape, emit: AddGroup): EntrySource {
  return isGinIndex(index.definition) ? new GinSource(table, index, emit) : btreeSource(index, emit)
}

/** Values compare faster than their encodings, and have the same order (Q3). */
function btreeSource(index: IndexShape, emit: AddGroup): EntrySource {
  const { types, definition } = index
  const { keys } = definition
  const width = types.length
  return {
    directions: types.map((_type, at) => ({
      isDescending: keys?.[at]?.isDescending === true,
      nullsFirst: keys?.[at]?.isNullsFirst === true,
    })),
    add: (row, key, meter) => {
      const values = entryValuesOf(index, row, meter)
      if (values === null) return true
      const group = new Array<Value>(width + 1)
      for (let at = 0; at < width; at++) {
        if (extentOf(values[at] as Value) > limits.sqlKeyBytes) return false
        group[at] = retainValue(values[at] as Value)
      }
      group[width] = key
      emit(group)
      return true
    },
    flush: () => {},
    isFull: false,
    columnsOf: (group) => checkKeySize(encodeDirected(types, keys, group.slice(0, width))),
    isUnique: (group) => hasHolder(definition, group),
  }
}

/** The memory for the lists of tokens, of which each list and each key in it take about this much. */
const [LISTS_BYTES, LIST_BYTES, KEY_BYTES] = [4 * 1024 * 1024, 400, 12]
/** A list ends at this many keys, or at this many bytes of them. */
const [LIST_KEYS, LIST_KEY_BYTES] = [256, 16 * 1024]

/** Most tokens occur in many rows, so it sorts lists of keys instead of single entries. */
class GinSource implements EntrySource {
  readonly directions = [ASCENDING]
  readonly #keyspace: TableKeyspace
  /** F19: a row's tokens are limited in all GIN indexes together. */
  readonly #indexes: readonly IndexShape[]
  readonly #prefix: ByteString
  readonly #emit: AddGroup
  readonly #lists = new Map<ByteString, ByteString[]>()
  #bytes = 0

  constructor(table: TableDefinition, index: IndexShape, emit: AddGroup) {
    this.#keyspace = TableKeyspace.of(table, '')
    this.#indexes = shapeOf(table).gins
    this.#prefix = this.#keyspace.index(index.definition.id)
    this.#emit = emit
  }

  get isFull(): boolean {
    return this.#bytes >= LISTS_BYTES
  }

  add(row: Tuple, key: ByteString, meter: Meter): boolean {
    this.#bytes += key.length
    for (const entry of checkedTokens(this.#keyspace, this.#indexes, row, key, meter).entries) {
      if (!entry.startsWith(this.#prefix)) continue
      const token = entry.slice(this.#prefix.length, entry.length - key.length)
      const list = this.#lists.get(token)
      this.#bytes += list === undefined ? LIST_BYTES + key.length : KEY_BYTES
      if (list === undefined) this.#lists.set(token, [token, key])
      else if (list.push(key) > LIST_KEYS || list.length * key.length > LIST_KEY_BYTES) {
        this.#emit(list)
        this.#lists.delete(token)
      }
    }
    return true
  }

  flush(): void {
    for (const list of this.#lists.values()) this.#emit(list)
    this.#lists.clear()
    this.#bytes = 0
  }

  columnsOf([token]: SortRow): ByteString {
    return token as ByteString
  }

  isUnique(): boolean {
    return false
  }
}
