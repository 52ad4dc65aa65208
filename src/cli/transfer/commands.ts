/** The flags of `kvorum import` and `kvorum export`. The implementation is large, so it is loaded lazily. */

import { type Command, InvalidArgumentError, Option } from 'commander'
import { DATABASE_COUNT } from '../../protocol/commands.ts'
import { targetOf, wholeNumber, withExamples } from '../subcommand.ts'
import {
  CONFLICT_RULES,
  DATE_ORDERS,
  type ExportOptions,
  FORMATS,
  type ImportOptions,
  KEY_TYPES,
} from './options.ts'

export function addTransferCommands(program: Command): void {
  addImportCommand(program)
  addExportCommand(program)
}

function addImportCommand(program: Command): void {
  const command = program
    .command('import <source>')
    .description(
      "Read keys or rows from CSV, JSON lines, RDB, SQL or Parquet ('-' is standard input), or move a running Redis.",
    )
    .action(async (source: string, options: ImportOptions, given: Command) => {
      const { importCommand } = await import('./console.ts')
      await importCommand(source, options, targetOf(given))
    })
  withSharedOptions(command, 'Rows for this table, like shop.items; without it, keys.')
    .option('--dry-run', 'Read and check everything, and write nothing.')
    .addOption(
      new Option(
        '--on-conflict <rule>',
        'For what exists. Keys: replace, rows: error, unless given.',
      ).choices(CONFLICT_RULES),
    )
    .option('--max-errors <number>', 'Go on past so many errors; 0, or all in a dry run.', wholeNumber(0))
    .option(
      '--resume-at <number>',
      'Begin at this line, row or offset, where an import has stopped.',
      inputPosition,
    )
    .option('--create', 'Make the table from the columns of the file, unless it is there.')
    .option('--primary-key <columns>', 'With --create: its primary key; id unless given.', names)
    .option('--columns <columns>', 'Take only these columns; with --no-header, name them.', names)
    .option('--key-column <name>', 'The column that has the keys; key unless given.')
    .option('--value-column <name>', 'The column that has the values; value unless given.')
    .option('--key-prefix <text>', 'Put this in front of every key.')
    .option('--no-header', 'CSV: the first line is data.')
    .option('--header-line <number>', 'CSV: the line that names the columns, below a title.', wholeNumber(1))
    .option('--null <text>', 'CSV: a cell with this text is NULL, as an empty one is.')
    .option('--encoding <name>', 'Of text that is neither UTF-8 nor UTF-16, like windows-1252.')
    .addOption(new Option('--decimal <mark>', 'The decimal mark of numbers.').choices(['point', 'comma']))
    .addOption(new Option('--date-order <order>', 'How to read 01/02/2024.').choices(DATE_ORDERS))
    .option('--follow', 'Redis: behind its data, apply its changes until Ctrl-C.')
    .option('--scan', 'Redis: read key by key, and do not ask for a snapshot.')
    .option('--source-cacert <FILE>', 'Redis: authority of its certificate (PEM).')
    .option('--source-cert <FILE>', 'Redis: certificate to show to it (PEM).')
    .option('--source-key <FILE>', 'Redis: private key of that certificate (PEM).')
  withExamples(command, [
    'kvorum import keys.csv                               columns key, value and maybe ttl',
    'kvorum import items.csv --table shop.items --dry-run    every error with its line',
    'kvorum import items.parquet --table shop.items --create',
    'kvorum import dump.rdb',
    'kvorum import redis://old:6379 --follow              password: KVORUM_SOURCE_PASSWORD',
  ])
}

function addExportCommand(program: Command): void {
  const command = program
    .command('export <file>')
    .description("Write keys or rows as CSV, JSON lines, RDB, SQL or Parquet ('-' is standard output).")
    .action(async (file: string, options: ExportOptions, given: Command) => {
      const { exportCommand } = await import('./console.ts')
      await exportCommand(file, options, targetOf(given))
    })
  withSharedOptions(
    command,
    'The rows of this table, like shop.items; without it, keys, or as SQL all tables.',
  )
    .option('--query <sql>', 'The rows of this SELECT.')
    .addOption(new Option('--type <type>', 'Only keys of this type.').choices(KEY_TYPES))
    .option('--force', 'Replace a file that is there.')
    .option('--dry-run', 'Read everything, and write no file.')
  withExamples(command, [
    'kvorum export keys.jsonl.gz                          all keys, with all that they have',
    'kvorum export dump.rdb                               the same for redis-server',
    'kvorum export tables.sql                             all tables, with their definitions',
    'kvorum export items.parquet --table shop.items',
    'kvorum export - --format csv --query "SELECT name FROM shop.items"',
  ])
}

function withSharedOptions(command: Command, table: string): Command {
  return command
    .addOption(new Option('--format <format>', 'Where the name of the file does not tell.').choices(FORMATS))
    .option('--table <name>', table)
    .option('--match <pattern>', 'Only keys like user:*.')
    .option(
      '--database <number>',
      'Only keys of this database; those of a file that names none belong to it.',
      wholeNumber(0, DATABASE_COUNT - 1),
    )
    .option('--delimiter <character>', "CSV: what stands between cells, like ';' or tab.", delimiter)
    .option('--json', 'The summary as JSON.')
}

function names(text: string): readonly string[] {
  return text.split(',').map((name) => name.trim())
}

/** Offsets can have more digits than wholeNumber() accepts. */
function inputPosition(text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('Wanted a whole number.')
}

function delimiter(text: string): string {
  if (text === 'tab' || text === '\\t') return '\t'
  if (/^[^"\r\n]$/.test(text)) return text
  throw new InvalidArgumentError('Wanted one character, or tab.')
}
