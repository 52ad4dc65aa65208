/** The rows of the statement table for users, storages, jobs, the cluster and consumer groups. */

import { alterUser } from '../../accounts/users.ts'
import { CHECK_COLUMNS, check } from '../../check/database-check.ts'
import { flushOrCompact, killJob } from '../../export-statements/flush.ts'
import { alterStorage, checkStorage, createStorage, dropStorage } from '../../export-statements/storages.ts'
import { exportUserData, showExport } from '../../export-statements/user-exports.ts'
import { killLive } from '../../live/live-service.ts'
import { backupDatabase } from '../../maintenance/backup-database.ts'
import { cluster, clusterColumns } from '../../maintenance/cluster.ts'
import { createAccount, dropAccount } from '../../roles/role-ddl.ts'
import {
  acknowledge,
  consume,
  consumerColumns,
  dropConsumerGroup,
  resetConsumerGroup,
} from '../../topic-statements/consumer-statements.ts'
import { BY_NAME, userChanges } from '../audit-notes.ts'
import type { StatementRows } from '../spec.ts'

const METADATA = { changes: 'metadata', transaction: 'unsupported' } as const
const CATALOG = { ...METADATA, changesCatalog: true } as const
const USER = { ...CATALOG, audit: { ...BY_NAME, of: 'user', details: userChanges } } as const
const OFFSETS = { changes: 'offsets', transaction: 'unsupported', columns: consumerColumns } as const

export const ADMINISTRATION_ROWS = {
  'create user': { ...USER, role: ['dba', 'user operations'], tag: 'CREATE ROLE', run: createAccount },
  // Users may change their own password and email address.
  'alter user': { ...USER, role: 'none', tag: 'ALTER ROLE', run: alterUser },
  'drop user': {
    ...CATALOG,
    role: ['dba', 'user operations'],
    tag: 'DROP ROLE',
    audit: { ...BY_NAME, of: 'user', details: ({ isPurged }) => (isPurged ? 'purge' : '') },
    run: dropAccount,
  },
  'export user data': {
    ...METADATA,
    role: ['user', 'export user data'],
    placement: 'shard',
    run: exportUserData,
  },
  'show export': {
    role: ['user', 'export user data'],
    changes: 'nothing',
    columns: 'run',
    placement: 'shard',
    run: showExport,
  },

  'create storage': { ...CATALOG, role: ['dba', 'storage operations'], audit: BY_NAME, run: createStorage },
  'alter storage': { ...CATALOG, role: ['dba', 'storage operations'], audit: BY_NAME, run: alterStorage },
  'drop storage': { ...CATALOG, role: ['dba', 'storage operations'], audit: BY_NAME, run: dropStorage },
  'check storage': {
    role: ['dba', 'storage operations'],
    changes: 'nothing',
    columns: 'run',
    refusedIn: ['request transaction'],
    placement: 'own node',
    run: checkStorage,
  },
  flush: { ...METADATA, role: ['service', 'flush tables'], run: flushOrCompact },
  compact: {
    ...METADATA,
    role: ['service', 'compact tables'],
    tag: 'STORAGE COMPACT',
    placement: 'own node',
    run: flushOrCompact,
  },

  'backup database': {
    ...METADATA,
    role: ['dba', 'backup operations'],
    placement: 'own node',
    audit: { targets: ({ path, at }) => [{ text: path, at }] },
    run: backupDatabase,
  },
  check: {
    role: ['dba', 'CHECK commands'],
    changes: 'nothing',
    columns: CHECK_COLUMNS,
    placement: 'own node',
    run: check,
  },
  cluster: {
    placement: 'own node',
    role: ['dba', 'cluster operations'],
    changes: 'untracked',
    transaction: 'unsupported',
    columns: ({ action }) => clusterColumns(action),
    run: cluster,
  },
  'kill job': { ...CATALOG, role: ['dba', 'KILL commands'], run: killJob },
  'kill live': { ...METADATA, role: ['dba', 'KILL commands'], placement: 'own node', run: killLive },

  // A topic has the rows of all users.
  consume: { ...OFFSETS, role: ['service', 'consume topics'], run: consume },
  ack: { ...OFFSETS, role: ['service', 'consume topics'], run: acknowledge },
  'reset consumer group': {
    ...METADATA,
    role: ['dba', 'RESET CONSUMER GROUP'],
    columns: consumerColumns,
    run: resetConsumerGroup,
  },
  'drop consumer group': { ...METADATA, role: ['dba', 'DROP CONSUMER GROUP'], run: dropConsumerGroup },
} satisfies Partial<StatementRows>
