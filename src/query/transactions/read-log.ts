/** ReadLog (P17): the keys and ranges that a serializable transaction has read, which its commit validates. */

import type { ByteString } from '../../lib/bytes.ts'
import { MAX_READ_RANGES } from '../../sql/planner/costs.ts'
import { type StorageKeyRange, tableAt, tableRange } from '../../sql/rows/storage-keys.ts'
import type { TableReads } from '../../sql/write-format/commit-request.ts'
import type { ReadableState } from '../scans/keyspace-guard.ts'

/** Beyond this total or MAX_READ_RANGES, the table with the most key bytes counts as read completely. */
const KEY_BYTES_MAX = 1024 * 1024
const RANGE_BYTES = 120

interface LoggedTable {
  /** The end of each range, by its start. Null stands for the whole table. */
  ranges: Map<ByteString, ByteString> | null
  keyBytes: number
}

export class ReadLog {
  readonly #tables = new Map<number, LoggedTable>()
  #ranges = 0
  #keyBytes = 0

  get heldBytes(): number {
    return RANGE_BYTES * (this.#ranges + this.#tables.size) + this.#keyBytes
  }

  /** A view of `state` that logs its reads. */
  watch(state: ReadableState): ReadableState {
    return {
      walk: (range, visit, ready) => {
        for (const { from, to } of [range, ...(range.following ?? [])])
          this.#add(from, to ?? tableRange(tableAt(from)).to)
        return state.walk(range, visit, ready)
      },
      get: (keys, visit, ready) => {
        for (const key of keys) this.addKey(key)
        return state.get(keys, visit, ready)
      },
    }
  }

  addKey(key: ByteString): void {
    this.#add(key, `${key}\0`)
  }

  addTable(id: number): void {
    const table = this.#tables.get(id)
    this.#ranges -= table?.ranges?.size ?? 0
    this.#keyBytes -= table?.keyBytes ?? 0
    this.#tables.set(id, { ranges: null, keyBytes: 0 })
  }

  /** `seq` is the last one of the snapshot. */
  toValidate(seq: number): TableReads[] {
    return [...this.#tables].map(([table, { ranges }]) => ({ table, seq, ranges: ranges && merged(ranges) }))
  }

  get tableIds(): Iterable<number> {
    return this.#tables.keys()
  }

  #add(from: ByteString, to: ByteString): void {
    if (from >= to) return
    const id = tableAt(from)
    const table = this.#tables.get(id) ?? { ranges: new Map<ByteString, ByteString>(), keyBytes: 0 }
    const known = table.ranges?.get(from)
    if (table.ranges === null || (known !== undefined && known >= to)) return
    this.#tables.set(id, table)
    table.ranges.set(from, to)
    const bytes = known === undefined ? from.length + to.length : to.length - known.length
    table.keyBytes += bytes
    this.#keyBytes += bytes
    if (known === undefined) this.#ranges++
    while (this.#ranges > MAX_READ_RANGES || this.#keyBytes > KEY_BYTES_MAX) {
      const [largest] = [...this.#tables].reduce((a, b) => (b[1].keyBytes > a[1].keyBytes ? b : a))
      this.addTable(largest)
    }
  }
}

function merged(ranges: ReadonlyMap<ByteString, ByteString>): StorageKeyRange[] {
  const result: { from: ByteString; to: ByteString }[] = []
  for (const from of [...ranges.keys()].sort()) {
    const to = ranges.get(from) as ByteString
    const last = result.at(-1)
    if (last === undefined || last.to < from) result.push({ from, to })
    else if (last.to < to) last.to = to
  }
  return result
}
