/** The HTTP link of `restore --missing`, for SQL and for values with a media type, which RESP cannot write. */

import type { TargetOptions } from '../../remote/target.ts'
import { ClusterLink } from '../cluster-link.ts'
import { RetryPolicy } from '../retry-policy.ts'

/** F7: the rows of a backup have fired their triggers before. Nodes that have no triggers yet ignore the header. */
const SKIP_TRIGGERS = { 'x-kvorum-skip-insert-triggers': 'true' }

/** It connects on first use, because a restore of plain keys needs no HTTP port. */
export function httpLink(
  target: TargetOptions,
  retries = new RetryPolicy({ isResumable: true }),
): ClusterLink {
  return new ClusterLink(target, retries, SKIP_TRIGGERS)
}
