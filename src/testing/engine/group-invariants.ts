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
  const faults: string[] = []
  const unvisited = new Map<ByteString, Row[]>()
  for (const row of rows) {
    const scope = row.key.slice(0, -PATH_STEP_SIZE)
    const own = unvisited.get(scope) ?? []
    unvisited.set(scope, own)
    own.push(row)
  }
  const open = (scope: ByteString, type: RecordType): StoredNested | null => {
    const [first, ...others] = unvisited.get(scope) ?? []
    if (first?.key !== rowKey(scope, RowKind.head, 0)) return null
    unvisited.delete(scope)
    const { nameAt, nameEnd } = nameIn(first.value, 0)
    const head = decodeHead(type, first.value.subarray(nameEnd))
    if (head.rows !== others.length) faults.push(`a head counts ${head.rows} rows and has ${others.length}`)
    const numbered = others.map(({ key, value }) => [parseRowKey(key, scope.length).number, value] as const)
    return { fields: first.value.subarray(nameAt, nameEnd), head, rows: new Map(numbered) }
  }
  const membersOf = (directory: ByteString, parent: ByteString): ByteString[] => {
    const stored = open(directory, RecordType.set)
    const scopes: ByteString[] = []
    for (const entries of stored?.head.entries ? [stored.head.entries] : (stored?.rows.values() ?? [])) {
      eachEntry(entries, DIRECTORY_ENTRY, (all, _at, end) =>
        scopes.push(rowKey(parent, RowKind.member, readU48(all, end))),
      )
    }
    if (scopes.length !== (stored?.head.members ?? 0)) faults.push('a directory miscounts its names')
    return scopes
  }
  const entriesOf = ({ head, rows: nodes }: StoredNested): Buffer[] => {
    const checked = checkCountedBTree(STREAM_ORDER, head, nodes)
    faults.push(...checked.faults)
    return checked.entries
  }
  const checkGroup = (scope: ByteString, group: StoredNested): void => {
    const deleted = [...marks]
      .filter(([key, isPurge]) => isPurge && key.startsWith(scope))
      .map(([key]) => key)
    const owned: Buffer[] = []
    const busy = new Set(membersOf(rowKey(scope, RowKind.directory, 1), scope))
    let stale = 0
    for (const key of [...membersOf(rowKey(scope, RowKind.directory, 0), scope), ...deleted]) {
      const consumer = open(key, RecordType.list)
      const isDeleted = deleted.includes(key)
      if ((consumer === null || consumer.fields[0] === 1) !== isDeleted)
        faults.push('a consumer is wrongly deleted')
      const isBusy = !isDeleted && consumer?.head.members !== 0
      if (busy.delete(key) !== isBusy) faults.push('a consumer is wrongly listed as busy or idle')
      for (const entry of consumer === null ? [] : entriesOf(consumer)) {
        if (rowKey(scope, RowKind.member, decodePending(entry, 0).owner) !== key)
          faults.push('an owner is wrong')
        if (isDeleted) stale++
        owned.push(entry)
      }
    }
    if (busy.size > 0) faults.push('a missing consumer is listed as busy')
    const isSame = Buffer.concat(owned.sort(Buffer.compare)).equals(Buffer.concat(entriesOf(group)))
    if (!isSame) faults.push('a group has other pending entries than its consumers')
    if (stale !== readU48(group.fields, STALE_AT)) faults.push('a group miscounts its stale entries')
  }
  const groups = membersOf(prefix, prefix)
  if (groups.length === 0) faults.push('the record names groups, and there are none')
  for (const scope of groups) {
    const group = open(scope, RecordType.list)
    if (group === null || marks.has(scope)) faults.push('a group is missing or being removed')
    else checkGroup(scope, group)
  }
  for (const scope of unvisited.keys()) {
    if (!marks.has(scope.slice(0, prefix.length + PATH_STEP_SIZE)))
      faults.push('rows belong to no group or consumer')
  }
  return faults
}
