/** Definitions of `kvorum scan`, `watch` and `txn`. The implementations use HTTP and are loaded lazily. */
import { type Command, InvalidArgumentError, Option } from 'commander'
import { SHARDS_MAX } from '../../protocol/shards.ts'
import { targetOf, wholeNumber, withExamples, withJson } from '../subcommand.ts'
import type { ScanOptions } from './scan.ts'
import type { WatchFlags } from './watch.ts'

const TYPES = ['string', 'hash', 'set', 'list', 'zset', 'stream']

export function addKeyCommands(program: Command): void {
  addScan(program)
  addWatch(program)
  addTransaction(program)
}

function addScan(program: Command): void {
  const scan = program
    .command('scan [prefix]')
    .description('List keys in byte order, one per line, from a consistent snapshot.')
    .option('--pattern <GLOB>', 'List only keys that match this Redis glob pattern (*, ?, [a-z]).')
    .addOption(new Option('--type <type>', 'List only keys of this type.').choices(TYPES))
    .option('--limit <COUNT>', 'Maximum number of keys to list.', wholeNumber(1))
    .option('--shard <NUMBER>', 'List the Redis Cluster keys of this shard.', wholeNumber(1, SHARDS_MAX))
    .option('--values', 'Print the value after each key, separated by a tab.')
    .addOption(new Option('--keys-only', 'Print keys without values (the default).').conflicts('values'))
    .option('-r, --raw', 'Print the exact bytes, without quoting binary data.')
    .action(async (prefix: string | undefined, options: ScanOptions, command: Command) => {
      const { runScan } = await import('./scan.ts')
      await runScan(targetOf(command), { ...options, prefix: prefix ?? '' })
    })
  withExamples(withJson(scan, 'Print each key as one line of JSON, with its type, revision and TTL.'), [
    'kvorum scan user:',
    "kvorum scan --pattern '*:session' --type string --values --limit 10",
    'kvorum scan config/ --values --json',
  ])
}

function addWatch(program: Command): void {
  const watch = program
    .command('watch [key]')
    .description(
      'Print each change to a key, or to all keys. Changes arrive in order and exactly once, even if nodes fail.',
    )
    .option('--prefix', 'Watch all keys that start with the given key.')
    .option('--after <ID>', 'Start after this revision or change ID.', parseChangeId)
    .addOption(new Option('--initial', 'First print a put event for each existing key.').conflicts('after'))
    .option('--limit <COUNT>', 'Exit after printing this many lines.', wholeNumber(1))
    .action(async (key: string | undefined, options: WatchFlags, command: Command) => {
      const { runWatch } = await import('./watch.ts')
      await runWatch(targetOf(command), { ...options, key })
    })
  withExamples(withJson(watch, 'Print each change as one line of JSON, in the format of /v1/watch.'), [
    'kvorum watch greeting',
    'kvorum watch config/ --prefix --initial',
    'kvorum watch config/ --prefix --after 42-0 --json',
  ])
}

function parseChangeId(text: string): string {
  if (/^\d{1,16}(-\d{1,9})?$/.test(text)) return text
  throw new InvalidArgumentError('Expected a revision such as 42, or a change ID such as 42-0.')
}

function addTransaction(program: Command): void {
  const txn = program
    .command('txn')
    .description(
      'Run an atomic transaction: evaluate comparisons, then run one of two lists of get, put and del. Reads ' +
        'etcdctl syntax or the JSON of /v1/txn from standard input. Exits with status 4 if a comparison fails.',
    )
    .option('-i, --interactive', 'Prompt for each section (the default on a terminal).')
    .action(async ({ interactive }: { interactive?: boolean }, command: Command) => {
      const { runTransaction } = await import('./txn.ts')
      await runTransaction(targetOf(command), interactive === true || process.stdin.isTTY === true)
    })
  withExamples(withJson(txn, 'Print the result as JSON, in the format of /v1/txn.'), [
    'kvorum txn',
    `printf 'version("seat") = "0"\\n\\nput seat Ada\\n\\nget seat\\n' | kvorum txn`,
    'kvorum txn --json < transaction.json',
  ])
}
