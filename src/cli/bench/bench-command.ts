/** Definition of `kvorum bench` and its flags. */
import { type Command, Option } from 'commander'
import { limits } from '../../protocol/limits.ts'
import { targetOf, wholeNumber, withExamples, withJson } from '../subcommand.ts'
import type { BenchOptions } from './bench.ts'

const CLIENTS_MAX = 10_000
const PIPELINE_MAX = 10_000
const KEYS_MAX = 10_000_000

export function addBenchCommand(program: Command): void {
  const number = (flags: string, help: string, least: number, most?: number): Option =>
    new Option(flags, help).argParser(wholeNumber(least, most))
  const bench = program
    .command('bench')
    .description(
      'Measure rate and latency of GET and SET, on keys of its own, which it removes afterwards. Exit status 1 when ' +
        'requests have failed.',
    )
    .addOption(number('-c, --clients <COUNT>', 'Connections.', 1, CLIENTS_MAX).default(50))
    .addOption(
      number('-P, --pipeline <COUNT>', 'Requests that each sends at once.', 1, PIPELINE_MAX).default(1),
    )
    .addOption(number('-d, --value-size <BYTES>', 'Size of a value.', 0, limits.valueBytes).default(100))
    .addOption(number('--reads <PERCENT>', 'Share of reads; the others write.', 0, 100).default(50))
    .addOption(number('--keys <COUNT>', 'Keys that requests are spread over.', 1, KEYS_MAX).default(10_000))
    .addOption(number('--duration <SECONDS>', 'How long it goes on.', 1).default(10))
    .addOption(number('--requests <COUNT>', 'So many, instead of a duration.', 1).conflicts('duration'))
    .option(
      '--prefix <TEXT>',
      'What its keys begin with, before a part that is drawn for each run.',
      'kvorum-bench:',
    )
    .action(async (options: BenchOptions, command: Command) => {
      const { runBench } = await import('./bench.ts')
      await runBench(targetOf(command), options)
    })
  withExamples(withJson(bench, 'rates, latencies and errors'), [
    'kvorum bench',
    'kvorum bench --clients 10 --pipeline 16 --reads 0 --requests 100000',
  ])
}
