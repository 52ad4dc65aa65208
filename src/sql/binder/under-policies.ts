/** The error for what row-level security rules out (F29). */

import { SqlFailure } from '../errors/failure.ts'

/** `what` precedes the words "not supported". */
export function underPolicies(
  what: string,
  { name }: { readonly name: string },
  hint = 'use a role with BYPASSRLS',
): SqlFailure {
  return new SqlFailure('REFUSED_UNDER_POLICIES', [what, name, hint])
}
