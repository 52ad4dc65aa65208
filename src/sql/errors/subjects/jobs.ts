/** SQL errors about storages, flushes, backups and exports. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const jobErrors = {
  STORAGE_NOT_FOUND: {
    number: 600,
    state: '42704',
    text: "Storage '{0}' not found",
    hint: 'SHOW STORAGES lists the existing storages',
  },
  STORAGE_EXISTS: { number: 601, state: '42710', text: "Storage '{0}' already exists" },
  STORAGE_IN_USE: {
    number: 602,
    state: '2BP01',
    text: "Cannot drop storage '{0}': {1} table(s) still using it",
  },
  INVALID_STORAGE: { number: 603, state: '22023', text: "Storage '{0}': {1}" },
  STORAGE_UNUSABLE: { number: 604, state: '58030', text: "Storage '{0}' cannot be used: {1}" },
  JOB_NOT_FOUND: {
    number: 605,
    state: '42704',
    text: "Job '{0}' not found",
    hint: 'system.jobs lists running jobs and recently finished ones',
  },
  JOB_OVER: { number: 606, state: '55000', text: "Job '{0}' cannot be killed: it is {1}" },
  CLEANUP_STAYS: {
    number: 607,
    state: '55000',
    text: "Job '{0}' cannot be killed: it is removing the files of a dropped or truncated table",
  },
  TOO_MANY_STORAGES: { number: 608, state: '54000', text: 'more than {0} storages (limit storages)' },
  CANNOT_FLUSH: { number: 609, state: '42809', text: "Cannot flush system table '{0}'" },
  NO_FILES: {
    number: 610,
    state: '0A000',
    text: "Cannot flush {1} table '{0}': its rows are not written to files",
    hint: 'backups include these rows',
  },
  UNKNOWN_STORAGE: {
    number: 611,
    state: '42704',
    text: "Storage '{0}' does not exist",
    hint: 'create it with CREATE STORAGE',
  },
  CANNOT_COMPACT: {
    number: 1950,
    state: '42809',
    text: "Cannot compact {1} table '{0}': it has no Parquet files",
  },
  FLUSHES_WAITING: {
    number: 1951,
    state: '55006',
    text: "Cannot compact table '{0}' now: one job is writing its files and a flush is queued",
    hint: 'retry when system.jobs shows that the first one has ended',
  },
  NO_BACKUP_ROOT: {
    number: 1952,
    state: '55000',
    text: 'BACKUP DATABASE is disabled: this node has no backup root',
    hint: 'start every node with --backup-root DIR, or use the command kvorum backup',
  },
  INVALID_BACKUP_PATH: { number: 1953, state: '22023', text: 'Invalid backup path: {0}' },
  TOO_MANY_BACKUPS: {
    number: 1954,
    state: '54000',
    text: '{0} backup jobs are already unfinished (limit sqlTasks)',
    hint: 'wait for them, or cancel one with KILL JOB',
  },
  TOO_MANY_EXPORTS: {
    number: 1980,
    state: '54000',
    text: '{0} {1} exports of user data already (limit {2})',
    hint: 'an export expires after 24 hours; SHOW EXPORT lists yours',
  },
  EXPORT_NOT_FOUND: { number: 1981, state: '58P01', text: 'Export not found' },
  FOREIGN_EXPORT: { number: 1982, state: '42501', text: 'You can only download your own exports' },
} as const satisfies SqlErrorSpecs
