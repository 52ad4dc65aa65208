/** The principal of a client that has yet to authenticate. */
import type { Principal } from '../../api/execute.ts'

/** It is a nonexistent account, so it is denied everything even where a check for authentication is missing. */
export const UNAUTHENTICATED: Principal = {
  // As Redis names clients that have not authenticated.
  name: 'default',
  // No account can have this name. An empty name means root when writes are applied (protocol/auth-stamp.ts).
  account: { name: ' ', now: null, hold: () => () => {} },
}
