/** Who has shown no credentials yet, where they are asked for. */
import type { Principal } from '../../api/execute.ts'

/** An account that does not exist, so that it may do nothing wherever somebody forgets to ask. */
export const STRANGER: Principal = {
  // As Redis names clients that have not authenticated.
  name: 'default',
  // Nobody can have this name. An empty one is that of root where writes are applied (protocol/warrant.ts).
  account: { name: ' ', now: null, hold: () => () => {} },
}
