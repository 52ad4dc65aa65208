/** Window partition: the buffered rows of one partition in sort order, and the position of the current row. */

import type { WindowPosition } from '../../functions/window-functions.ts'
import type { Tuple, Value } from '../../types/value.ts'
import { sizeOfValue } from '../../types/value-codec.ts'
import { emptyColumns } from '../operators/batch.ts'
import type { MemoryAccount } from '../pipeline/operator.ts'
import { retainValue } from '../pipeline/retained-values.ts'

const SLOT_BYTES = 8

export class WindowPartition implements WindowPosition {
  row = -1
  group = -1
  firstPeer = 0
  peersEnd = 0
  size = 0
  readonly columns: readonly Value[][]
  /** The first row of each peer group. */
  readonly groupStarts: number[] = []
  /** The first ORDER BY key of each peer group, for RANGE offsets. */
  readonly groupKeys: Value[] = []
  readonly #memory: MemoryAccount
  #heldBytes = 0

  constructor(width: number, memory: MemoryAccount) {
    this.columns = emptyColumns(width)
    this.#memory = memory
  }

  /** Appends a row. `key` is its first ORDER BY key if it starts a peer group. */
  add(row: Tuple, key: Value | undefined): void {
    let bytes = 0
    for (let position = 0; position < this.columns.length; position++) {
      const value = retainValue(row.at(position))
      ;(this.columns[position] as Value[]).push(value)
      bytes += SLOT_BYTES + sizeOfValue(value)
    }
    if (key !== undefined) {
      this.groupStarts.push(this.size)
      this.groupKeys.push(retainValue(key))
      bytes += 2 * SLOT_BYTES
    }
    this.size++
    this.hold(bytes)
  }

  /** Makes the next row the current one. */
  advance(isNewGroup = this.row + 1 === this.peersEnd): void {
    this.row++
    if (!isNewGroup) return
    this.group++
    this.firstPeer = this.row
    this.peersEnd = this.startOfGroup(this.group + 1)
  }

  /** The first row of a peer group. Groups outside the partition are empty. */
  startOfGroup(group: number): number {
    if (group <= 0) return 0
    return group < this.groupStarts.length ? (this.groupStarts[group] as number) : this.size
  }

  /** Charges memory that stays in use until release(). */
  hold(bytes: number): void {
    this.#memory.take(bytes, 'A window function')
    this.#heldBytes += bytes
  }

  release(): void {
    this.hold(-this.#heldBytes)
  }
}
