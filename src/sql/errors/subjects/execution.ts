/** SQL errors about running a statement: its time and memory, cancellation and internal failures. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const executionErrors = {
  INTERNAL: {
    number: 416,
    state: 'XX000',
    text: 'internal error while evaluating an expression: nothing was changed',
    hint: 'please report the statement',
  },
  QUERY_TOO_LARGE: {
    number: 500,
    state: '53200',
    text: '{0} needs more than {1} bytes of memory (limit queryBytes)',
  },
  SCHEMA_CHANGES: {
    number: 507,
    state: '40001',
    text: 'the schema changed repeatedly while the statement was running; retry it',
  },
  QUERIES_TOO_LARGE: {
    number: 508,
    state: '53200',
    text: 'the queries running on this node need more than {0} bytes of memory in total (limit queriesBytes)',
    hint: 'try again later',
  },
  TEMPORARY_DISK_FULL: {
    number: 4100,
    state: '53100',
    text: 'could not write to a temporary file: the disk of this node has too little free space',
    hint: 'sort, group, join, change or delete fewer rows at a time, or free some disk space',
  },
  LAYER_DISK_FULL: {
    number: 4110,
    state: '53100',
    text: 'a majority of the disks is nearly full, and large deletions may take only {0} bytes until they have room',
    hint: 'delete at most {1} rows at a time, or use TRUNCATE or DROP TABLE',
  },
  TEMPORARY_FILES_TOO_LARGE: {
    number: 4101,
    state: '53400',
    text: 'the temporary files of {0} would exceed {1} bytes (limit {2})',
    hint: 'sort, group or join fewer rows or columns, or run fewer such queries at once',
  },
  TEMPORARY_FILE_FAILED: {
    number: 4102,
    state: '58030',
    text: 'could not use a temporary file: {0}',
    hint: 'check the disk of this node, or use another node',
  },
  STATE_GONE: {
    number: 519,
    state: '53000',
    text: 'snapshot too old: the data that the query was reading is no longer available',
    hint: 'narrow the query, or retry it when the write load is lower',
  },
  QUERY_TIMEOUT: { number: 520, state: '57014', text: 'canceling statement due to statement timeout' },
  CPU_LIMIT: {
    number: 540,
    state: '54000',
    text: 'the statement or transaction needs more than about {0} seconds of CPU time at once (limit commandCost)',
    hint: 'change fewer rows per statement or transaction, or apply fewer functions to long values',
    isStatementLevel: true,
  },
  MEMORY_LIMIT: {
    number: 541,
    state: '54000',
    text: 'the statement or transaction needs more than {0} MiB of memory at once (limit commandMemoryBytes)',
    hint: 'change fewer rows per statement or transaction, or use long values fewer times in one row',
    isStatementLevel: true,
  },
  CANCELED: { number: 1056, state: '57014', text: 'canceling statement due to user request' },
  SNAPSHOT_TOO_OLD: {
    number: 1066,
    state: '72000',
    text: 'snapshot too old',
    hint: 'a query that waits for its client is ended when others need the room; retry it, or read its rows faster',
  },
} as const satisfies SqlErrorSpecs
