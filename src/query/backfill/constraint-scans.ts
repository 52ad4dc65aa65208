/**
 * Constraint scans (Q22): validate the existing rows of a table on one node. The constraint already binds all writes,
 * so a row that passes in any later snapshot stays valid.
 */

import { passesCheck } from '../../engine/write-plans/constraints.ts'
import type { KeyLink } from '../../engine/write-plans/key-link.ts'
import type { CheckShape } from '../../engine/write-plans/table-shape.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { ownerAt } from '../../sql/rows/storage-keys.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import { type BackfillWork, type ExamineRow, RowExaminer } from './backfill-work.ts'

/** Parents are looked up in key order, so that neighbors share their blocks. A batch ends at either size. */
const [BATCH_PARENTS, BATCH_BYTES] = [20_000, 2 * 1024 * 1024]
/** Limits the memory for the keys that are known to exist. Each counts as its length and an overhead. */
const [KNOWN_BYTES, KNOWN_OVERHEAD] = [16 * 1024 * 1024, 64]
/** An integer below this needs only a bit. */
const KNOWN_INTEGERS = 2 ** 27

export function* scanChecks(work: BackfillWork, checks: readonly CheckShape[]): Pauses {
  const rows = new RowExaminer(work)
  const passes: ExamineRow = (row) => {
    for (const check of checks) if (!passesCheck(row, check, rows.context)) return false
    return true
  }
  while (!rows.scan.isEnded) yield* rows.part(passes)
}

export function* scanForeignKey(work: BackfillWork, link: KeyLink): Pauses {
  const rows = new RowExaminer(work)
  const hasOwners = isOwned(work.table)
  const onlyColumn = link.key.columns.length === 1 && !hasOwners ? link.key.columns[0] : undefined
  let known = new KnownParents()
  /** For each parent that has yet to be looked up, the first row that references it. */
  const wanted = new Map<ByteString, ByteString>()
  let bytes = 0
  const collect: ExamineRow = (row, record) => {
    const value = onlyColumn === undefined ? undefined : link.view(row).at(onlyColumn)
    const isSmall = typeof value === 'number' && value >>> 0 === value && value < KNOWN_INTEGERS
    if (isSmall && known.hasInteger(value)) return true
    const parent = link.parentKeyOf(row, hasOwners ? ownerAt(record.key) : '')
    if (isSmall) known.addInteger(value)
    if (parent === null || wanted.has(parent) || (!isSmall && !known.add(parent))) return true
    wanted.set(parent, record.key)
    bytes += parent.length + record.key.length
    return true
  }
  while (!rows.scan.isEnded) {
    yield* rows.part(collect, () => wanted.size >= BATCH_PARENTS || bytes >= BATCH_BYTES)
    const orphan = yield* firstOrphan(work, wanted)
    wanted.clear()
    bytes = 0
    if (orphan === null) continue
    yield* work.confirm([orphan])
    // That row has changed meanwhile, but later ones may still reference the same parent.
    known = new KnownParents()
    rows.scan.continueAfter(orphan)
  }
}

function* firstOrphan(
  { reads, caller, view }: BackfillWork,
  wanted: ReadonlyMap<ByteString, ByteString>,
): Pauses<ByteString | null> {
  const parents = [...wanted.keys()].sort()
  let first: ByteString | null = null
  const visit = (value: Buffer | null, at: number): boolean => {
    const orphan = value === null ? wanted.get(parents[at] as ByteString) : undefined
    if (orphan !== undefined && (first === null || orphan < first)) first = orphan
    return true
  }
  if (parents.length > 0)
    yield* reads.pinnedStep(caller, (stored, ready) => view(stored).get(parents, visit, ready))
  return first
}

/** The parents that need no further lookup. It forgets storage keys when it has too many. */
class KnownParents {
  #bits = new Uint8Array(0)
  readonly #keys = new Set<ByteString>()
  #bytes = 0

  hasInteger(value: number): boolean {
    return value >>> 3 < this.#bits.length && ((this.#bits[value >>> 3] as number) & (1 << (value & 7))) !== 0
  }

  addInteger(value: number): void {
    const at = value >>> 3
    if (at >= this.#bits.length) {
      const grown = new Uint8Array(2 ** (32 - Math.clz32(at)))
      grown.set(this.#bits)
      this.#bits = grown
    }
    this.#bits[at] = (this.#bits[at] as number) | (1 << (value & 7))
  }

  /** Returns false if it has the key already. */
  add(key: ByteString): boolean {
    if (this.#keys.has(key)) return false
    if (this.#bytes >= KNOWN_BYTES) {
      this.#keys.clear()
      this.#bytes = 0
    }
    this.#keys.add(key)
    this.#bytes += KNOWN_OVERHEAD + key.length
    return true
  }
}
