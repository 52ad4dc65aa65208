/** SQL errors about MERGE. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const mergeErrors = {
  SECOND_MERGE_ACTION: {
    number: 4300,
    state: '21000',
    text: 'MERGE command cannot affect row a second time',
    hint: 'Ensure that not more than one source row matches any one target row.',
  },
  UNREACHABLE_WHEN: {
    number: 4301,
    state: '42601',
    text: 'unreachable WHEN clause specified after unconditional WHEN clause',
  },
  TARGET_VIOLATES_POLICY: {
    number: 4302,
    state: '42501',
    text: 'target row violates row-level security policy{1} for table "{0}"',
  },
} as const satisfies SqlErrorSpecs
