/** SQL errors about topics, their sources and their consumers. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const topicErrors = {
  UNKNOWN_TOPIC: { number: 1800, state: '42704', text: "Topic '{0}' does not exist" },
  TOPIC_EXISTS: { number: 1801, state: '42710', text: "Topic '{0}' already exists" },
  INVALID_TOPIC_OPTION: { number: 1802, state: '22023', text: '{0}' },
  UNKNOWN_TOPIC_SOURCE: { number: 1803, state: '42704', text: "Topic '{0}' has no source {1}" },
  TOPIC_SOURCE_DIFFERS: {
    number: 1804,
    state: '42710',
    text: "Route for {1} already exists in topic '{0}' with another filter or payload",
    hint: 'use DROP SOURCE and ADD SOURCE in one transaction to replace it',
  },
  TOPIC_FILTER_FAILED: {
    number: 1805,
    state: '22000',
    text: "the filter of topic '{0}' raised an error for a changed row",
    hint: 'correct the row, or replace the source with a filter that accepts every value',
  },
  TABLE_HAS_TOPIC: {
    number: 1806,
    state: '0A000',
    text: "{0} is not supported on table {1}, because it is a source of topic '{2}'",
    hint: '{3}',
    isStatementLevel: true,
  },
  USED_BY_TOPIC: {
    number: 1807,
    state: '0A000',
    text: "cannot alter the type of column {1}, because a filter of topic '{0}' uses it",
    hint: 'drop the source first, and add it again',
  },
  PAYLOAD_TOO_LARGE: {
    number: 1808,
    state: '54000',
    text: "the payload for topic '{0}' has {1} bytes; the limit is {2} (limit topicPayloadBytes)",
    hint: "use payload = 'key' for a table with very large rows",
  },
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
