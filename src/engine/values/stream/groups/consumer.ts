/**
 * Consumer: a named reader in a group, with its pending entries. It is a nested ordered collection. The layout of its
 * fields is final, and little-endian:
 *
 *   u8 1 if it is deleted, u64 seen time, u64 active time + 1, name
 */
import { assert } from '../../../../lib/assert.ts'
import { readU64, writeU64 } from '../../../../lib/bytes.ts'
import {
  NestedCollection,
  type NestedHost,
  type NestedScope,
} from '../../../keyspace/collections/nested-collection.ts'
import { PendingList } from './pending-list.ts'

/** The active time of a consumer that has not received an entry yet. */
export const NEVER_ACTIVE = -1
const NAME_AT = 17

export class Consumer {
  readonly number: number
  readonly name: Buffer
  /** Change it only through its group, which keeps both lists equal. */
  readonly pending: PendingList
  /** When it last tried to read or claim entries, and when it last received one. Both are in log time (R12). */
  seenAt = 0
  activeAt = NEVER_ACTIVE
  /** A deleted consumer remains until its entries have been purged from the group's list. */
  isDeleted = false
  /** Whether it was busy when it was read or last saved. */
  wasBusy = false
  readonly #nested: NestedCollection

  /** Opens a stored consumer, or with `newName` creates one. */
  constructor(host: NestedHost, scope: NestedScope, number: number, newName: Buffer | null) {
    this.#nested = new NestedCollection(host, scope, 'ordered', newName !== null)
    this.pending = new PendingList(host, this.#nested)
    this.number = number
    const { fields } = this.#nested
    this.name = newName ?? fields.subarray(NAME_AT)
    if (newName !== null) return
    assert(this.#nested.exists, () => `There is no consumer ${number}`)
    this.isDeleted = fields[0] === 1
    this.seenAt = readU64(fields, 1)
    this.activeAt = readU64(fields, 9) - 1
    this.wasBusy = this.isBusy
  }

  get scope(): NestedScope {
    return this.#nested.scope
  }

  get isBusy(): boolean {
    return !this.isDeleted && this.pending.length > 0
  }

  save(): void {
    this.wasBusy = this.isBusy
    this.pending.flush()
    if (this.isDeleted && this.pending.length === 0) return this.#nested.remove()
    const fields = Buffer.allocUnsafe(NAME_AT + this.name.length)
    fields[0] = this.isDeleted ? 1 : 0
    writeU64(fields, 1, this.seenAt)
    writeU64(fields, 9, this.activeAt + 1)
    this.name.copy(fields, NAME_AT)
    this.#nested.save(fields)
  }
}
