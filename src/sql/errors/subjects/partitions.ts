/** SQL errors about partitioned tables (F23). */

import type { SqlErrorSpecs } from '../error-spec.ts'

const IN_TABLE = { schema: '{0}', table: '{1}' } as const

export const partitionErrors = {
  NO_PARTITION_FOR_ROW: {
    number: 4400,
    state: '23514',
    text: 'no partition of relation "{1}" found for row',
    fields: { ...IN_TABLE, detail: 'Partition key of the failing row contains ({2}) = ({3}).' },
  },
  ROW_OUTSIDE_PARTITION: {
    number: 4401,
    state: '23514',
    text: 'new row for relation "{1}" violates partition constraint',
    fields: { ...IN_TABLE, detail: 'Failing row contains ({3}).' },
  },
  SOME_ROW_OUTSIDE_PARTITION: {
    number: 4402,
    state: '23514',
    text: 'partition constraint of relation "{1}" is violated by some row',
    fields: IN_TABLE,
  },
  SOME_ROW_LEAVES_DEFAULT: {
    number: 4403,
    state: '23514',
    text: 'updated partition constraint for default partition "{1}" would be violated by some row',
    fields: IN_TABLE,
  },
  INVALID_PARTITIONING: { number: 4404, state: '42P17', text: '{0}' },
  INVALID_PARTITION_CHANGE: { number: 4405, state: '42P16', text: '{0}', hint: '{1}' },
  PARTITION_MISMATCH: { number: 4406, state: '42804', text: '{0}' },
  WRONG_PARTITION_OBJECT: { number: 4407, state: '42809', text: '{0}' },
  NOT_A_PARTITION: {
    number: 4408,
    state: '42P01',
    text: 'relation "{0}" is not a partition of relation "{1}"',
  },
  INDEX_NOT_ATTACHABLE: {
    number: 4409,
    state: '55000',
    text: 'cannot attach index "{0}" as a partition of index "{1}"',
    fields: { detail: '{2}' },
  },
} as const satisfies SqlErrorSpecs
