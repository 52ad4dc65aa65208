/** Injected bugs of blocked clients (see injected-bugs.ts). */
import { Dispatcher } from '../../replica/dispatcher.ts'
import { intercept } from '../patch.ts'

export const blockingBugs = {
  /** C14: two pops are executed for one client, which gets only one reply. */
  waitersServedTwice: () =>
    intercept(Dispatcher.prototype, 'execute', ({ original }, command, options, done) => {
      original(command, options, done)
      const isPop = options.awaitsOutcome === true && command.spec.kind === 'write'
      if (isPop) original(command, options, () => {})
    }),
  /** C14: a pop times out like any other command, so its reply may arrive after the client has given up. */
  popsGivenUp: () =>
    intercept(Dispatcher.prototype, 'execute', ({ original }, command, options, done) => {
      const { awaitsOutcome = false, deadlineMs } = options
      const given = awaitsOutcome
        ? { ...options, awaitsOutcome: false, deadlineMs: deadlineMs - 4_800 }
        : options
      original(command, given, done)
    }),
} satisfies Record<string, () => () => void>
