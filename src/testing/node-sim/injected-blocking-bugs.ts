/** Injected bugs of blocked clients (see injected-bugs.ts). */
import { Dispatcher } from '../../replica/dispatcher.ts'
import { patch } from '../patch.ts'

export const blockingBugs = {
  /** C14: two pops are executed for one client, which gets only one reply. */
  waitersServedTwice: () =>
    patch(
      Dispatcher.prototype,
      'execute',
      (execute) =>
        function (this: Dispatcher, command, options, done) {
          execute.call(this, command, options, done)
          const isPop = options.awaitsOutcome === true && command.spec.kind === 'write'
          if (isPop) execute.call(this, command, options, () => {})
        },
    ),
  /** C14: a pop times out like any other command, so its reply may arrive after the client has given up. */
  popsGivenUp: () =>
    patch(
      Dispatcher.prototype,
      'execute',
      (execute) =>
        function (this: Dispatcher, command, options, done) {
          const { awaitsOutcome = false, deadlineMs } = options
          const given = awaitsOutcome
            ? { ...options, awaitsOutcome: false, deadlineMs: deadlineMs - 4_800 }
            : options
          execute.call(this, command, given, done)
        },
    ),
} satisfies Record<string, () => () => void>
