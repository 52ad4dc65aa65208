/**
 * Invariant checker for the stored consumer groups of a stream: every row belongs to a group, a consumer or a removal
 * mark (C10), and a group's pending entries are exactly those of its consumers.
 */
import { eachEntry, nameIn } from '../../engine/keyspace/collections/entries.ts'
import { type CollectionHead, decodeHead } from '../../engine/keyspace/collections/head.ts'
import { STREAM_ORDER } from '../../engine/keyspace/collections/ordered-entries.ts'
import { PATH_STEP_SIZE, parseRowKey, RowKind, rowKey } from '../../engine/keyspace/collections/row-keys.ts'
import { RecordType, readU48 } from '../../engine/keyspace/records.ts'
import type { Row } from '../../engine/state/store.ts'
import { DIRECTORY_ENTRY } from '../../engine/values/stream/groups/directory.ts'
import { decodePending } from '../../engine/values/stream/groups/pending-list.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { checkCountedBTree } from './btree-invariants.ts'

/** Where a group's fields hold the number of stale entries. */
const STALE_AT = 24

interface StoredNested {
  readonly fields: Buffer
  readonly head: CollectionHead
  /** Its buckets or nodes, by number. */
  readonly rows: Map<number, Buffer>
}

/** `rows` are all those below `prefix`. `marks` maps the prefix of each removal mark to whether it is for a purge. */
export function checkGroups(
  prefix: ByteString,
  rows: readonly Row[],
  marks: ReadonlyMap<ByteString, boolean>,
): string[] {
  return new GroupChecker(rows, marks).run(prefix)
}

class GroupChecker {
  readonly #faults: string[] = []
  readonly #marks: ReadonlyMap<ByteString, boolean>
  /** The rows of the nested collections that nothing has named so far, by their prefix. */
  readonly #unvisited = new Map<ByteString, Row[]>()

  constructor(rows: readonly Row[], marks: ReadonlyMap<ByteString, boolean>) {
    this.#marks = marks
    for (const row of rows) {
      const scope = row.key.slice(0, -PATH_STEP_SIZE)
      const own = this.#unvisited.get(scope) ?? []
      this.#unvisited.set(scope, own)
      own.push(row)
    }
  }

  run(prefix: ByteString): string[] {
    const groups = this.#membersOf(prefix, prefix)
    this.#expect(groups.length > 0, 'the record names groups, and there are none')
    for (const scope of groups) {
      const group = this.#open(scope, RecordType.list)
      this.#expect(group !== null && !this.#marks.has(scope), 'a group is missing or being removed')
      if (group !== null) this.#checkGroup(scope, group)
    }
    for (const scope of this.#unvisited.keys()) {
      this.#expect(
        this.#marks.has(scope.slice(0, prefix.length + PATH_STEP_SIZE)),
        'rows belong to no group or consumer',
      )
    }
    return this.#faults
  }

  #checkGroup(scope: ByteString, group: StoredNested): void {
    const deleted = [...this.#marks]
      .filter(([key, isPurge]) => isPurge && key.startsWith(scope))
      .map(([key]) => key)
    const busy = new Set(this.#membersOf(rowKey(scope, RowKind.directory, 1), scope))
    const owned: Buffer[] = []
    let stale = 0
    for (const key of [...this.#membersOf(rowKey(scope, RowKind.directory, 0), scope), ...deleted]) {
      const consumer = this.#open(key, RecordType.list)
      const entries = consumer === null ? [] : this.#entriesOf(consumer)
      const isDeleted = deleted.includes(key)
      this.#expect(
        (consumer === null || consumer.fields[0] === 1) === isDeleted,
        'a consumer is wrongly deleted',
      )
      this.#expect(
        busy.delete(key) === (!isDeleted && entries.length > 0),
        'a consumer is wrongly busy or idle',
      )
      for (const entry of entries) {
        this.#expect(
          rowKey(scope, RowKind.member, decodePending(entry, 0).owner) === key,
          'an owner is wrong',
        )
        owned.push(entry)
      }
      if (isDeleted) stale += entries.length
    }
    this.#expect(busy.size === 0, 'a missing consumer is listed as busy')
    const isSame = Buffer.concat(owned.sort(Buffer.compare)).equals(Buffer.concat(this.#entriesOf(group)))
    this.#expect(isSame, 'a group has other pending entries than its consumers')
    this.#expect(stale === readU48(group.fields, STALE_AT), 'a group miscounts its stale entries')
  }

  #open(scope: ByteString, type: RecordType): StoredNested | null {
    const [first, ...others] = this.#unvisited.get(scope) ?? []
    if (first?.key !== rowKey(scope, RowKind.head, 0)) return null
    this.#unvisited.delete(scope)
    const { nameAt, nameEnd } = nameIn(first.value, 0)
    const head = decodeHead(type, first.value.subarray(nameEnd))
    this.#expect(head.rows === others.length, 'a head miscounts its rows')
    const numbered = others.map(({ key, value }) => [parseRowKey(key, scope.length).number, value] as const)
    return { fields: first.value.subarray(nameAt, nameEnd), head, rows: new Map(numbered) }
  }

  /** The prefixes below `parent` that a directory names. */
  #membersOf(directory: ByteString, parent: ByteString): ByteString[] {
    const stored = this.#open(directory, RecordType.set)
    if (stored === null) return []
    const scopes: ByteString[] = []
    for (const entries of stored.head.entries === null ? stored.rows.values() : [stored.head.entries]) {
      eachEntry(entries, DIRECTORY_ENTRY, (all, _at, end) =>
        scopes.push(rowKey(parent, RowKind.member, readU48(all, end))),
      )
    }
    this.#expect(scopes.length === stored.head.members, 'a directory miscounts its names')
    return scopes
  }

  #entriesOf({ head, rows }: StoredNested): Buffer[] {
    const { faults, entries } = checkCountedBTree(STREAM_ORDER, head, rows)
    this.#faults.push(...faults)
    return entries
  }

  #expect(holds: boolean, fault: string): void {
    if (!holds) this.#faults.push(fault)
  }
}
