/** The flags of `kvorum import` and `kvorum export`. The implementation is large, so it is loaded lazily. */

import { type Command, InvalidArgumentError, Option } from 'commander'
import { DATABASE_COUNT } from '../../protocol/commands.ts'
import { DIALECTS } from '../../sql/environment.ts'
import {
  CONFLICT_RULES,
  DATE_ORDERS,
  type ExportOptions,
  FORMATS,
  type ImportOptions,
  KEY_TYPES,
} from '../../transfer/options.ts'
import { targetOf, wholeNumber, withExamples } from '../subcommand.ts'

export function addTransferCommands(program: Command): void {
  addImportCommand(program)
  addExportCommand(program)
}

function addImportCommand(program: Command): void {
  const command = program
    .command('import <source>')
    .description(
      "Import keys or rows from a CSV, JSON, RDB, SQL or Parquet file ('-' is standard input), or migrate a running Redis or PostgreSQL server.",
    )
    .action(async (source: string, options: ImportOptions, given: Command) => {
      const { importCommand } = await import('./console.ts')
      await importCommand(source, options, targetOf(given))
    })
  withSharedOptions(
    command,
    'Import rows into this table, such as shop.items. By default, keys are imported.',
  )
    .option('--dry-run', 'Validate the input without writing anything.')
    .addOption(
      new Option(
        '--on-conflict <rule>',
        'What to do if a key or row already exists. Default: replace for keys, error for rows.',
      ).choices(CONFLICT_RULES),
    )
    .option(
      '--max-errors <number>',
      'Skip up to this many invalid records. Default: 0, or unlimited with --dry-run.',
      wholeNumber(0),
    )
    .option('--resume-at <number>', 'Resume a stopped import at this line, row or offset.', inputPosition)
    .option('--create', 'Create the table from the columns of the file if it does not exist.')
    .option('--primary-key <columns>', 'Primary key of the table that --create creates. Default: id.', names)
    .option(
      '--column-type <column=type>',
      'Type of a column that --create creates, such as zip=TEXT. Repeat it for more columns.',
      (choice: string, earlier: readonly string[] = []) => [...earlier, choice],
    )
    .option(
      '--columns <columns>',
      'Import only these columns. With --no-header, name the columns of the file.',
      names,
    )
    .addOption(
      new Option(
        '--dialect <dialect>',
        'Dialect of a SQL file. Default: the one that the file shows.',
      ).choices(DIALECTS),
    )
    .option(
      '--skip-unsupported',
      'Restore a dump of PostgreSQL or SQLite without the features that Kvorum lacks.',
    )
    .option(
      '--missing-owner <role>',
      'Give this role the objects of a PostgreSQL dump whose owners do not exist.',
    )
    .option('--key-column <name>', 'Column that contains the keys. Default: key.')
    .option('--value-column <name>', 'Column that contains the values. Default: value.')
    .option('--key-prefix <text>', 'Add this prefix to every key.')
  withTextFileOptions(command)
  withServerSourceOptions(command)
  withImportExamples(command)
}

function withImportExamples(command: Command): void {
  withExamples(command, [
    'kvorum import keys.csv                                  columns: key, value, ttl (optional)',
    'kvorum import items.csv --table shop.items --dry-run    list every error with its line number',
    'kvorum import items.parquet --table shop.items --create',
    'kvorum import dump.sql --dry-run                        the output of pg_dump or sqlite3 .dump',
    'kvorum import dump.rdb',
    'kvorum import redis://old:6379 --follow                 password in KVORUM_SOURCE_PASSWORD',
    'kvorum import postgres://postgres@old/shop --follow     then --compare and --cut-over',
  ])
}

function withTextFileOptions(command: Command): Command {
  return command
    .option('--no-header', 'CSV: treat the first line as data, not as a header.')
    .option(
      '--header-line <number>',
      'CSV: line number of the header. Earlier lines are skipped.',
      wholeNumber(1),
    )
    .option('--quotes', 'CSV: quotes enclose cells, even where they look like stray quotes.')
    .option('--no-quotes', 'CSV: quotes are ordinary characters, as in many TSV files.')
    .option('--null <text>', 'CSV: treat cells with this text as NULL, like empty cells.')
    .option('--encoding <name>', 'Encoding of a file that is not UTF-8 or UTF-16, such as windows-1252.')
    .addOption(
      new Option('--decimal <mark>', 'Decimal separator of the numbers in the file.').choices([
        'point',
        'comma',
      ]),
    )
    .addOption(
      new Option('--date-order <order>', 'Order of day and month in dates such as 01/02/2024.').choices(
        DATE_ORDERS,
      ),
    )
    .option(
      '--first-year <year>',
      'Earliest year of dates such as 31/01/24: with 1970, they lie in 1970 to 2069.',
      wholeNumber(1000, 9900),
    )
}

function withServerSourceOptions(command: Command): Command {
  return command
    .option(
      '--follow',
      'After the initial copy, keep applying changes: until Ctrl-C for Redis, and until --cut-over for PostgreSQL.',
    )
    .option('--into <database>', "PostgreSQL: name of the new database. Default: the source's.")
    .option('--compare', 'PostgreSQL: compare the rows of the source with those of its copy.')
    .option('--cut-over', 'PostgreSQL: end an import with --follow, after the last write to the source.')
    .option('--scan', 'Redis: read the keys with SCAN instead of requesting a snapshot.')
    .option('--source-cacert <FILE>', 'Redis: CA certificate for verifying the source (PEM).')
    .option('--source-cert <FILE>', 'Redis: client certificate to present to the source (PEM).')
    .option('--source-key <FILE>', 'Redis: private key of the client certificate (PEM).')
}

function addExportCommand(program: Command): void {
  const command = program
    .command('export <file>')
    .description("Export keys or rows as CSV, JSON Lines, RDB, SQL or Parquet ('-' is standard output).")
    .action(async (file: string, options: ExportOptions, given: Command) => {
      const { exportCommand } = await import('./console.ts')
      await exportCommand(file, options, targetOf(given))
    })
  withSharedOptions(
    command,
    'Export this table, such as shop.items. By default, keys are exported (all tables in SQL format).',
  )
    .option('--query <sql>', 'Export the result of this SELECT.')
    .addOption(new Option('--type <type>', 'Export only keys of this type.').choices(KEY_TYPES))
    .option(
      '--escape-formulas',
      'CSV: put an apostrophe before text that a spreadsheet would run or convert.',
    )
    .option('--force', 'Overwrite the file if it exists.')
    .option('--dry-run', 'Read the data without writing a file.')
  withExamples(command, [
    'kvorum export keys.jsonl.gz                          all keys, with their types and TTLs',
    'kvorum export dump.rdb                               all keys, in a file that redis-server loads',
    'kvorum export tables.sql                             all tables, with their definitions',
    'kvorum export items.parquet --table shop.items',
    'kvorum export - --format csv --query "SELECT name FROM shop.items"',
  ])
}

function withSharedOptions(command: Command, table: string): Command {
  return command
    .addOption(
      new Option(
        '--format <format>',
        'File format. By default, it is inferred from the file extension.',
      ).choices(FORMATS),
    )
    .option('--table <name>', table)
    .option('--match <pattern>', 'Include only keys that match this glob pattern, such as user:*.')
    .option(
      '--database <number>',
      'Include only keys of this database. Imported keys that specify no database go into it.',
      wholeNumber(0, DATABASE_COUNT - 1),
    )
    .option(
      '--redis-cluster',
      'Use the keys of the Redis Cluster ports. An import from a Redis Cluster reads all its masters.',
    )
    .option('--delimiter <character>', "CSV: the cell delimiter, such as ';' or tab.", delimiter)
    .option('--json', 'Print the summary as JSON.')
}

function names(text: string): readonly string[] {
  return text.split(',').map((name) => name.trim())
}

/** Offsets can have more digits than wholeNumber() accepts. */
function inputPosition(text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('Expected an integer of 0 or more.')
}

function delimiter(text: string): string {
  if (text === 'tab' || text === '\\t') return '\t'
  if (/^[^"\r\n]$/.test(text)) return text
  throw new InvalidArgumentError('Expected a single character or the word tab.')
}
