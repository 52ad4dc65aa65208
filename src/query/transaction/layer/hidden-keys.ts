/**
 * Hidden keys in a layer (L5). New rows of a table without a primary key have provisional keys in the write set. Their
 * final keys are reserved before the staging. These too lie above all stored keys, so the records keep their order.
 */

import { PROVISIONAL_SEQ } from '../../../engine/layers/layer-format.ts'
import { writePlanCommands } from '../../../engine/write-plans/commands.ts'
import type { IndexShape } from '../../../engine/write-plans/table-shape.ts'
import { type ByteString, fromByteString, toByteString } from '../../../lib/bytes.ts'
import type { Pauses } from '../../../sql/expression/pauses.ts'
import { hasNullColumn } from '../../../sql/rows/directed-key.ts'
import { encodeKey } from '../../../sql/rows/key-codec.ts'
import { INDEX_SIZE, keySuffix } from '../../../sql/rows/storage-keys.ts'
import { decodeInteger } from '../../../sql/types/number-keys.ts'
import { reserve } from '../../runtime/id-pool.ts'
import type { TransactionWork } from '../work.ts'

const KEY_TYPES = [{ kind: 'bigint' }] as const
const FIRST_PROVISIONAL = encodeKey(KEY_TYPES, [PROVISIONAL_SEQ])
const KEY_SIZE = FIRST_PROVISIONAL.length

export class HiddenKeys {
  readonly #first: number
  /** M16: the ids in between belong to the other groups. */
  readonly #step: number

  private constructor(first: number, step: number) {
    this.#first = first
    this.#step = step
  }

  /** Reserves a key for each provisional number that the transaction has used. */
  static *reserve({ host: { group }, call }: TransactionWork): Pauses<HiddenKeys> {
    const count = call.transaction.privateState().takeNumber() - PROVISIONAL_SEQ
    const command = { spec: writePlanCommands.reserveIds, database: 0, args: [Buffer.from(`${count}`)] }
    const [first = 0] = yield* reserve(group, command, call.options)
    return new HiddenKeys(first, group.state.sharding.count + 1)
  }

  /** `key` must end with a hidden key. */
  final(key: ByteString): ByteString {
    const start = key.length - KEY_SIZE
    if (key.slice(start) < FIRST_PROVISIONAL) return key
    const number = Number(decodeInteger(key, start)) - PROVISIONAL_SEQ
    return key.slice(0, start) + encodeKey(KEY_TYPES, [this.#first + number * this.#step])
  }

  /** A unique entry ends with the key of its row only if one of its columns is NULL. */
  finalEntryKey(
    { definition: { isUnique, isNullUnique, keys }, types }: IndexShape,
    key: ByteString,
  ): ByteString {
    if (key.slice(-KEY_SIZE) < FIRST_PROVISIONAL) return key
    const hasRowKey =
      !isUnique || (!isNullUnique && hasNullColumn(types, keys, keySuffix(key).slice(INDEX_SIZE)))
    return hasRowKey ? this.final(key) : key
  }

  /** The value of an entry is empty, or the key of its row. */
  finalEntryValue(value: Buffer | null): Buffer | null {
    return value?.length ? fromByteString(this.final(toByteString(value))) : value
  }
}
