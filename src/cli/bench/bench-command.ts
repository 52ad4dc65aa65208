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
      'Measure the throughput and latency of GET and SET. Uses its own keys and deletes them afterwards. Exits with ' +
        'status 1 if any request fails.',
    )
    .addOption(number('-c, --clients <COUNT>', 'Number of connections.', 1, CLIENTS_MAX).default(50))
    .addOption(
      number(
        '-P, --pipeline <COUNT>',
        'Number of requests that each client sends at once.',
        1,
        PIPELINE_MAX,
      ).default(1),
    )
    .addOption(number('-d, --value-size <BYTES>', 'Size of each value.', 0, limits.valueBytes).default(100))
    .addOption(
      number(
        '--reads <PERCENT>',
        'Percentage of requests that are reads. The rest are writes.',
        0,
        100,
      ).default(50),
    )
    .addOption(number('--keys <COUNT>', 'Number of distinct keys.', 1, KEYS_MAX).default(10_000))
    .addOption(number('--duration <SECONDS>', 'How long to run.', 1).default(10))
    .addOption(
      number('--requests <COUNT>', 'Total number of requests to send, instead of --duration.', 1).conflicts(
        'duration',
      ),
    )
    .option('--prefix <TEXT>', 'Prefix of the keys. Each run appends a random ID to it.', 'kvorum-bench:')
    .action(async (options: BenchOptions, command: Command) => {
      const { runBench } = await import('./bench.ts')
      await runBench(targetOf(command), options)
    })
  withExamples(withJson(bench, 'Print the throughput, latencies and errors as JSON.'), [
    'kvorum bench',
    'kvorum bench --clients 10 --pipeline 16 --reads 0 --requests 100000',
  ])
}
