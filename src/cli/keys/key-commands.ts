/** Definitions of `kvorum scan`, `watch` and `txn`. The implementations use HTTP and are loaded lazily. */
import { type Command, InvalidArgumentError, Option } from 'commander'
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
    .description('List keys in byte order, one a line, as they were at one moment.')
    .option('--pattern <GLOB>', 'Only keys that match, with * ? [a-z] as in Redis.')
    .addOption(new Option('--type <type>', 'Only keys of this type.').choices(TYPES))
    .option('--limit <COUNT>', 'So many at most.', wholeNumber(1))
    .option('--values', 'Each key with its value, behind a tab.')
    .addOption(new Option('--keys-only', 'Without values, as when nothing is said.').conflicts('values'))
    .option('-r, --raw', 'No quotes around what is not plain text: exactly the bytes.')
    .action(async (prefix: string | undefined, options: ScanOptions, command: Command) => {
      const { runScan } = await import('./scan.ts')
      await runScan(targetOf(command), { ...options, prefix: prefix ?? '' })
    })
  withExamples(withJson(scan, 'one key a line, with type, revision and lifetime'), [
    'kvorum scan user:',
    "kvorum scan --pattern '*:session' --type string --values --limit 10",
    'kvorum scan config/ --values --json',
  ])
}

function addWatch(program: Command): void {
  const watch = program
    .command('watch [key]')
    .description('Print every change of a key, or of all, in order and each once, also when nodes fail.')
    .option('--prefix', 'All keys that begin with it.')
    .option('--after <ID>', 'Begin behind this revision, or behind the change with this id.', parseChangeId)
    .addOption(new Option('--initial', 'Begin with a put for each key that is there.').conflicts('after'))
    .option('--limit <COUNT>', 'End behind so many lines.', wholeNumber(1))
    .action(async (key: string | undefined, options: WatchFlags, command: Command) => {
      const { runWatch } = await import('./watch.ts')
      await runWatch(targetOf(command), { ...options, key })
    })
  withExamples(withJson(watch, 'one change a line, as /v1/watch tells it'), [
    'kvorum watch greeting',
    'kvorum watch config/ --prefix --initial',
    'kvorum watch config/ --prefix --after 42-0 --json',
  ])
}

function parseChangeId(text: string): string {
  if (/^\d{1,16}(-\d{1,9})?$/.test(text)) return text
  throw new InvalidArgumentError('Wanted a revision, or the id of a change: 42, 42-0.')
}

function addTransaction(program: Command): void {
  const txn = program
    .command('txn')
    .description(
      'Compare, then run one of two lists of get, put and del, all at one moment. Reads the form of etcdctl, or ' +
        'JSON as /v1/txn takes it. Exit status 4 when a compare does not hold.',
    )
    .option('-i, --interactive', 'Ask for each part, as on a terminal.')
    .action(async ({ interactive }: { interactive?: boolean }, command: Command) => {
      const { runTransaction } = await import('./txn.ts')
      await runTransaction(targetOf(command), interactive === true || process.stdin.isTTY === true)
    })
  withExamples(withJson(txn, 'the answer of /v1/txn'), [
    'kvorum txn',
    `printf 'version("seat") = "0"\\n\\nput seat Ada\\n\\nget seat\\n' | kvorum txn`,
    'kvorum txn --json < transaction.json',
  ])
}
