/** SQL errors about consuming topics: numbers 1840 to 1869. */

import type { SqlErrorSpecs } from './error-spec.ts'

export const consumerErrors = {
  PARTITION_NOT_FOUND: {
    number: 1840,
    state: '22023',
    text: "Topic '{0}' has no partition {1}; its partitions are 0 to {2}",
  },
  OFFSET_NOT_WRITTEN: {
    number: 1841,
    state: '22023',
    text: 'Cannot acknowledge offset {0}: the next message of the partition will have offset {1}',
  },
  TOO_MANY_CLAIMS: {
    number: 1842,
    state: '54000',
    text: "Consumer group '{0}' has {1} or more unacknowledged batches (limit topicClaims)",
    hint: 'acknowledge the last offset of every batch, or use RESET CONSUMER GROUP',
  },
  TOO_MANY_GROUPS: {
    number: 1843,
    state: '54000',
    text: 'The partition already has {0} consumer groups (limit topicGroups)',
    hint: 'system.topic_offsets lists them; remove unused ones with DROP CONSUMER GROUP',
  },
  GROUP_NOT_FOUND: { number: 1844, state: '42704', text: "Consumer group '{0}' does not exist" },
  INVALID_CONSUMER_OPTION: { number: 1845, state: '22023', text: '{0} must be {1}' },
} as const satisfies SqlErrorSpecs
