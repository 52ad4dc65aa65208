/** SQL errors about storages, flushes and other jobs: numbers 600 to 699. */

import type { SqlErrorSpecs } from './error-spec.ts'

export const jobErrors = {
  STORAGE_NOT_FOUND: {
    number: 600,
    state: '42704',
    text: "Storage '{0}' not found",
    hint: 'SHOW STORAGES lists the existing storages',
  },
  UNKNOWN_STORAGE: {
    number: 611,
    state: '42704',
    text: "Storage '{0}' does not exist",
    hint: 'create it with CREATE STORAGE',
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
  NO_FILES: {
    number: 610,
    state: '0A000',
    text: "Cannot flush {1} table '{0}': its rows are not written to files",
    hint: 'backups include these rows',
  },
  CANNOT_FLUSH: { number: 609, state: '42809', text: "Cannot flush system table '{0}'" },
} as const satisfies SqlErrorSpecs
