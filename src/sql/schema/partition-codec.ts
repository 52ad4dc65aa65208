/** Partition codec: the fields of a table definition that F23 adds. */

import type { Value } from '../types/value.ts'
import { readValue, writeValue } from '../types/value-codec.ts'
import type { PartitionBound, Partitioning, PartitionLink, RangeLimit } from './definition-parts.ts'
import { BOOLEAN, type FieldCodec, listOf, oneOf, recordOf, STRING, U32 } from './field-codec.ts'

const VALUE: FieldCodec<Value> = { write: writeValue, read: readValue }
const KIND = oneOf(['minvalue', 'value', 'maxvalue'])
const LIMITS = listOf<RangeLimit>({
  write: (to, { kind, value }) => {
    KIND.write(to, kind)
    writeValue(to, value)
  },
  read: (from) => ({ kind: KIND.read(from), value: readValue(from) }),
})
const BOUND = recordOf<PartitionBound>({
  kind: [1, oneOf(['list', 'range', 'default', 'hash'])],
  values: [2, listOf(VALUE)],
  from: [3, LIMITS],
  to: [4, LIMITS],
  modulus: [5, U32],
  remainder: [6, U32],
})

export const PARTITIONING = recordOf<Partitioning>({
  strategy: [1, oneOf(['list', 'range', 'hash'])],
  columns: [2, listOf(U32)],
  revision: [3, U32],
  isKeyInvalid: [4, BOOLEAN],
  orders: [5, listOf(STRING)],
})

export const PARTITION_LINK = recordOf<PartitionLink>({
  parent: [1, U32],
  bound: [2, BOUND],
  inheritsKey: [3, BOOLEAN],
})
