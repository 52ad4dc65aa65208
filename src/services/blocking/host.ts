/** How the clients that wait at a node reach its state and the cluster. */

import {
  type ExecuteDone,
  type ExecuteOptions,
  type Executor,
  ROOT,
  type Session,
} from '../../api/execute.ts'
import { decodeStates } from '../../engine/blocking/look.ts'
import { putBackArguments } from '../../engine/blocking/put-back.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { transactionCommand } from '../../engine/transactions/transaction-command.ts'
import { fromByteString } from '../../lib/bytes.ts'
import type { Clock } from '../../lib/clock.ts'
import { errors } from '../../protocol/errors.ts'
import { limits } from '../../protocol/limits.ts'
import type { OrderedSession, OwnCommand } from '../../replica/clients/pending.ts'
import type { WaitingHost } from './blocked-clients.ts'

/** A read of nothing: its answer says that this node has applied all that was committed when it was asked. */
const BARRIER = transactionCommand([], [])
/** C16: what came for somebody who is gone is given back again and again, until it is there. */
const AGAIN_MS = 100

export interface WaitingNode {
  readonly clock: Clock
  readonly execute: Executor['execute']
  readonly openSession: () => Session
  /** The physical database behind a logical one now. */
  readonly physicalDatabase: (database: number) => number
  /** A command of the node's own, whose outcome is awaited once it has left. */
  readonly submit: (command: OwnCommand, done: ExecuteDone) => void
}

export function waitingHost(node: WaitingNode): WaitingHost {
  const { clock, execute, submit } = node
  let own: Session | null = null
  const options = (session: Session | null): ExecuteOptions => {
    own ??= node.openSession()
    const deadlineMs = clock.monotonicMs() + limits.holdMs
    return { session: session ?? own, consistency: 'linearizable', deadlineMs, principal: ROOT }
  }
  const submitUntilDone = (command: OwnCommand, done: () => void): void =>
    submit(command, ({ error }) => {
      if (error === null || error === 'SHUTTING_DOWN' || errors[error].effect !== 'none') return done()
      clock.setTimer(AGAIN_MS, () => submitUntilDone(command, done))
    })
  return {
    clock,
    give: ({ command, session, principal }, done) =>
      execute(command, { ...options(session), principal, awaitsOutcome: true }, done),
    look: (database, keys, done) => {
      const command = { spec: internalCommands.look, database, args: keys.map(fromByteString) }
      execute(command, { ...options(null), consistency: 'stale' }, ({ reply, error }) =>
        done(error === null ? decodeStates(reply) : error === 'UPGRADING' ? reply : null),
      )
    },
    confirm: (session, done) => execute(BARRIER, options(session), ({ error }) => done(error === null)),
    isAhead: (session) => (session as OrderedSession).newestWrite !== null,
    putBack: ({ command, wish }, reply, expiryOf, done) => {
      const physicalDatabase = node.physicalDatabase(command.database)
      const left = putBackArguments(physicalDatabase, wish.takenFrom, reply, expiryOf)
      const next = (): void => {
        const args = left.shift()
        if (args === undefined) done()
        else submitUntilDone({ code: internalCommands.putBack.code, args }, next)
      }
      next()
    },
  }
}
