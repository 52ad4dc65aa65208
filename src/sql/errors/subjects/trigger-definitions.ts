/** Errors of the statements that define triggers. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const triggerDefinitionErrors = {
  TRIGGER_EXISTS: { number: 2600, state: '42710', text: 'trigger "{0}" for relation "{1}" already exists' },
  UNKNOWN_TRIGGER: { number: 2601, state: '42704', text: 'trigger "{0}" for table "{1}" does not exist' },
  USED_BY_TRIGGER: {
    number: 2602,
    state: '0A000',
    text: 'cannot alter type of a column used in a trigger definition',
    fields: { detail: 'trigger {0} on table {1} depends on column "{2}"' },
  },
  TRIGGER_NOT_REPLACEABLE: {
    number: 5400,
    state: '42710',
    text: 'trigger "{0}" for relation "{1}" is a {2} trigger',
  },
  INHERITED_TRIGGER: {
    number: 5401,
    state: '2BP01',
    text: 'cannot drop trigger {0} on table {1} because the trigger of the partitioned table requires it',
    hint: 'drop the trigger on the partitioned table instead',
  },
  PENDING_TRIGGER_EVENTS: {
    number: 5402,
    state: '55006',
    text: 'cannot change table "{0}" because it has pending trigger events',
    hint: 'run SET CONSTRAINTS ALL IMMEDIATE first',
  },
} as const satisfies SqlErrorSpecs
