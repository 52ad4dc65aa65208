/** The BlockingHost of a Raft group: connects blocked clients to the local state and the cluster. */

import type { ExecuteOptions, Session } from '../../api/execute.ts'
import type { Group, OwnCommand } from '../../api/group.ts'
import { decodeKeyStates } from '../../engine/blocking/key-states.ts'
import { putBackArguments } from '../../engine/blocking/put-back.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { transactionCommand } from '../../engine/transactions/transaction-command.ts'
import { fromByteString } from '../../lib/bytes.ts'
import type { Clock } from '../../lib/clock.ts'
import { errors } from '../../protocol/errors.ts'
import type { BlockingHost } from './blocked-clients.ts'

/** An empty read. Unlike Group.readBarrier(), it does not wait for the log to reach the expiry times of keys. */
const BARRIER = transactionCommand([], [])
/** C16: putting back an element of a disconnected client is retried until it succeeds. */
const RETRY_MS = 100

export function blockingHost(group: Group, clock: Clock): BlockingHost {
  const options = (session: Session | null): ExecuteOptions => {
    const own = group.ownReadOptions('linearizable')
    return session === null ? own : { ...own, session }
  }
  const submitUntilDone = (command: OwnCommand, done: () => void): void =>
    group.submit(
      command,
      ({ error }) => {
        if (error === null || error === 'SHUTTING_DOWN' || errors[error].effect !== 'none') return done()
        clock.setTimer(RETRY_MS, () => submitUntilDone(command, done))
      },
      true,
    )
  return {
    clock,
    execute: ({ command, session, principal }, done) =>
      group.execute(command, { ...options(session), principal, awaitsOutcome: true }, done),
    readKeyStates: (database, keys, done) => {
      const spec = keys[0]?.group === null ? internalCommands.look : internalCommands.lookAtGroups
      const words = keys.flatMap(({ key, group }) => (group === null ? [key] : [key, group]))
      const command = { spec, database, args: words.map(fromByteString) }
      group.execute(command, group.ownReadOptions('stale'), ({ reply, error }) =>
        done(error === null ? decodeKeyStates(reply) : null),
      )
    },
    confirm: (session, done) => group.execute(BARRIER, options(session), ({ error }) => done(error === null)),
    isAhead: (session) => group.hasPendingWrite(session),
    putBack: ({ command, blocking }, reply, expiryOf, done) => {
      const physicalDatabase = group.state.physicalDatabase(command.database)
      const left = putBackArguments(physicalDatabase, blocking.takenFrom, reply, expiryOf)
      const next = (): void => {
        const args = left.shift()
        if (args === undefined) done()
        else submitUntilDone({ code: internalCommands.putBack.code, args }, next)
      }
      next()
    },
  }
}
