/** Errors of logical replication. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const replicationErrors = {
  SLOT_EXISTS: { number: 6000, state: '42710', text: 'replication slot "{0}" already exists' },
  UNKNOWN_SLOT: { number: 6001, state: '42704', text: 'replication slot "{0}" does not exist' },
  SLOT_ACTIVE: { number: 6002, state: '55006', text: 'replication slot "{0}" is active for PID {1}' },
  TOO_MANY_SLOTS: {
    number: 6003,
    state: '53400',
    text: 'all replication slots are in use',
    hint: 'a cluster has at most {0}; drop one with pg_drop_replication_slot()',
  },
  SLOT_LOST: {
    number: 6004,
    state: '55000',
    text: 'can no longer get changes from replication slot "{0}"',
    hint: 'it fell too far behind, or the cluster was restored; drop it, and copy the data again with a new slot',
  },
  SLOT_OF_OTHER_DATABASE: {
    number: 6005,
    state: '55000',
    text: 'replication slot "{0}" was not created in this database',
  },
  INVALID_SLOT_NAME: {
    number: 6006,
    state: '42602',
    text: 'replication slot name "{0}" {1}',
    hint: 'a name has 1 to 63 lower case letters, numbers and underscores',
  },
  REWRITE_OF_LOGGED_TABLE: {
    number: 6007,
    state: '0A000',
    text: 'a transaction cannot both rewrite table "{0}" and change its rows, because a replication slot reads it',
    hint: 'commit between ALTER TABLE and the other statements',
  },
  REPLICATION_LOG_UNREADABLE: {
    number: 6008,
    state: '58030',
    text: 'could not read the replication log: {0}',
  },
  UNKNOWN_SNAPSHOT: {
    number: 6170,
    state: '22023',
    text: 'invalid snapshot identifier: "{0}"',
    hint: 'a snapshot can be imported only while the transaction that exported it is open',
  },
  SNAPSHOT_NOT_IMPORTABLE: { number: 6171, state: '0A000', text: '{0}' },
  SNAPSHOT_NOT_PINNED: {
    number: 6172,
    state: '72000',
    text: 'snapshot too old: this node does not have the exported snapshot',
    hint: 'the node has restarted, fallen behind or run short of memory or disk space; try another node, or export a new snapshot',
  },
  EXPORT_IN_SUBTRANSACTION: {
    number: 6173,
    state: '25001',
    text: 'cannot export a snapshot from a subtransaction',
  },
  TOO_MANY_EXPORTED_SNAPSHOTS: {
    number: 6174,
    state: '53400',
    text: 'there are already {0} exported snapshots',
    hint: 'end a transaction that has exported or imported one (limit exportedSnapshots)',
  },
  NULL_SLOT_NAME: { number: 6101, state: '22004', text: 'slot name must not be null' },
  SLOT_IS_AHEAD: {
    number: 6102,
    state: '55000',
    text: 'cannot advance replication slot to {0}, minimum is {1}',
  },
  REPLICATION_CALL_MADE: {
    number: 6103,
    state: '40001',
    text: 'the statement has to start again, but it has changed a replication slot or emitted a message',
    hint: 'that change stays in effect',
  },
  MESSAGES_TOO_LARGE: {
    number: 6104,
    state: '54000',
    text: 'the logical messages of a transaction may total at most {0} bytes (limit replicationMessageBytes)',
  },
  LSN_OUT_OF_RANGE: { number: 6100, state: '22023', text: 'pg_lsn out of range' },
} as const satisfies SqlErrorSpecs
