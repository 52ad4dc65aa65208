/** Known mistakes of clients that wait, planted as those of planted.ts are. */
import { ReplicaHost } from '../../replica/supervisor.ts'
import { patch } from '../patch.ts'

export const waitingMistakes = {
  /** C14: two commands are under way for one client, which is answered once. */
  waitersServedTwice: () =>
    patch(
      ReplicaHost.prototype,
      'execute',
      (execute) =>
        function (this: ReplicaHost, command, options, done) {
          execute.call(this, command, options, done)
          const isPop = options.awaitsOutcome === true && command.spec.kind === 'write'
          if (isPop) execute.call(this, command, options, () => {})
        },
    ),
  /** C14: a pop has a deadline like any other command, so its reply may come when nobody waits for it any more. */
  popsGivenUp: () =>
    patch(
      ReplicaHost.prototype,
      'execute',
      (execute) =>
        function (this: ReplicaHost, command, options, done) {
          const { awaitsOutcome = false, deadlineMs } = options
          const given = awaitsOutcome
            ? { ...options, awaitsOutcome: false, deadlineMs: deadlineMs - 4_800 }
            : options
          execute.call(this, command, given, done)
        },
    ),
} satisfies Record<string, () => () => void>
