/** Definitions of `kvorum top`, `kvorum doctor` and `kvorum check`, which examine a running cluster. */
import type { Command } from 'commander'
import type { TargetOptions } from '../../remote/target.ts'
import { isTimeoutGiven, targetOf, wholeNumber, withExamples, withJson } from '../subcommand.ts'

/** How long one stalled member can delay a sample, unless --timeout is given. */
const DEFAULT_TIMEOUT_MS = { top: 1_500, doctor: 5_000 }

export function addObserveCommands(program: Command): void {
  const top = program
    .command('top')
    .description(
      'Show live statistics for all nodes: role, lag, throughput, latency, memory, clients and disk. Prints one sample if the output is not a terminal.',
    )
    .option('--interval <ms>', 'Sampling interval.', wholeNumber(100), 1_000)
    .action(async ({ interval }: { interval: number }, command: Command) => {
      const { runTop } = await import('./top.ts')
      await runTop(withDefaultTimeout(command, DEFAULT_TIMEOUT_MS.top), interval)
    })
  withExamples(withJson(top, 'Print one sample as JSON.'), [
    'kvorum top',
    'kvorum top --interval 5000 --json',
  ])
  const doctor = program
    .command('doctor')
    .description(
      'Check the cluster for problems and suggest fixes. Changes no data. Exits with status 7 if a check fails.',
    )
    .action(async (_options: object, command: Command) => {
      const { runDoctor } = await import('./doctor.ts')
      await runDoctor(withDefaultTimeout(command, DEFAULT_TIMEOUT_MS.doctor))
    })
  withExamples(withJson(doctor, 'Print a JSON object with the fields ok and findings.'), [
    'kvorum doctor',
    'kvorum -u redis://10.0.0.1 doctor --json',
  ])
  const check = program
    .command('check')
    .description(
      'Check the indexes, row counts, constraints and views of all SQL tables on a running node, and suggest fixes. Changes no data. Exits with status 1 if it finds a problem.',
    )
    .action(async (_options: object, command: Command) => {
      const { runDatabaseCheck } = await import('./database-check.ts')
      await runDatabaseCheck(withDefaultTimeout(command, 0))
    })
  withExamples(withJson(check, 'Print a JSON object with the fields ok and problems.'), [
    'kvorum check',
    'kvorum -n node2 check --json',
  ])
}

function withDefaultTimeout(command: Command, timeout: number): TargetOptions {
  return isTimeoutGiven(command) ? targetOf(command) : { ...targetOf(command), timeout }
}
