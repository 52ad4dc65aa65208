/** The privileges of stored code (F26): those that both its caller and all its authors have. */

import { type Actor, roleOf } from '../api/actor.ts'
import type { StatementCall } from './call.ts'
import { limitedByAuthor } from './privileges/holders.ts'

export type CodeCaller = Pick<StatementCall, 'actor' | 'session' | 'executor'>

/** The actor of `call` as it runs the code of these authors. */
export function actorOfCode({ actor, session, executor }: CodeCaller, ...authors: readonly number[]): Actor {
  const account = roleOf(session.principal)
  return authors.reduce(
    (limited, author) => limitedByAuthor(author, limited, account, executor.newestDefinitions),
    actor,
  )
}
