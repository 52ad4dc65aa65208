/** Definitions of `kvorum top` and `kvorum doctor`, which query all members at once. */
import type { Command } from 'commander'
import { isTimeoutGiven, targetOf, wholeNumber, withExamples, withJson } from '../subcommand.ts'
import type { TargetOptions } from '../target.ts'

/** How long one stalled member can delay a sample, unless --timeout is given. */
const DEFAULT_TIMEOUT_MS = { top: 1_500, doctor: 5_000 }

export function addObserveCommands(program: Command): void {
  const top = program
    .command('top')
    .description('All nodes, live: role, lag, rates, latencies, memory, clients, disk. In a pipe one sample.')
    .option('--interval <ms>', 'Time of one sample.', wholeNumber(100), 1_000)
    .action(async ({ interval }: { interval: number }, command: Command) => {
      const { runTop } = await import('./top.ts')
      await runTop(withDefaultTimeout(command, DEFAULT_TIMEOUT_MS.top), interval)
    })
  withExamples(withJson(top, 'one sample'), ['kvorum top', 'kvorum top --interval 5000 --json'])
  const doctor = program
    .command('doctor')
    .description(
      'Check the cluster: what is wrong, and how to mend it. Changes no data. Exit status 7 when a check fails.',
    )
    .action(async (_options: object, command: Command) => {
      const { runDoctor } = await import('./doctor.ts')
      await runDoctor(withDefaultTimeout(command, DEFAULT_TIMEOUT_MS.doctor))
    })
  withExamples(withJson(doctor, 'ok, and the findings'), [
    'kvorum doctor',
    'kvorum -u redis://10.0.0.1 doctor --json',
  ])
}

function withDefaultTimeout(command: Command, timeout: number): TargetOptions {
  return isTimeoutGiven(command) ? targetOf(command) : { ...targetOf(command), timeout }
}
