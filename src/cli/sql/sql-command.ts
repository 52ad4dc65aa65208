/** The flags of `kvorum sql`, shared with `kalam-cli`. The implementation is large, so it is loaded lazily. */

import { type Command, Option } from 'commander'
import { DIALECTS } from '../../sql/environment.ts'
import { PORT_MAX, targetOf, wholeNumber, withExamples } from '../subcommand.ts'
import { FORMATS } from './formats.ts'
import type { SqlOptions } from './run-sql.ts'

export function addSqlCommand(program: Command): void {
  const sql = program
    .command('sql [statement]')
    .description('Run SQL from an argument, a file or standard input, or open an interactive shell.')
    .action(async (statement: string | undefined, options: SqlOptions, command: Command) => {
      // The CLI's default timeout is too short for a query, so the server's own limit applies instead.
      const { timeout = 0, ...target } = targetOf(command)
      const answerMs = command.getOptionValueSourceWithGlobals('timeout') === 'default' ? 0 : timeout
      const { runSql } = await import('./run-sql.ts')
      await runSql({ ...options, ...(statement === undefined ? {} : { command: statement }) }, target, {
        timeouts: { answerMs, connectMs: 0, silenceMs: 0 },
        isDetailed: false,
        log: () => {},
      })
    })
  withSqlOptions(sql)
    .addOption(
      new Option('--dialect <dialect>', 'SQL dialect. The default is classic.')
        .choices(DIALECTS)
        .env('KVORUM_SQL_DIALECT'),
    )
    .option('--database <name>', 'Database, in the dialect postgres. The default is kvorum.')
  withExamples(sql, [
    'kvorum sql                                     open a shell (\\? lists its commands)',
    "kvorum sql --dialect postgres                  open a shell with PostgreSQL's types and functions",
    'kvorum sql "SELECT * FROM app.items"           run one statement',
    'kvorum sql --csv "SELECT * FROM app.items" > items.csv',
    'kvorum sql < schema.sql                        run a file, stopping at the first error',
  ])
}

/** Adds the flags for the server, the credentials, the input and the output format. */
export function withSqlOptions(command: Command): Command {
  return command
    .option('-H, --host <host>', 'Host to connect to over HTTP, instead of a URL.')
    .option('-p, --port <port>', 'HTTP port to connect to.', wholeNumber(1, PORT_MAX))
    .option('--user <name>', 'User name. Defaults to root when a password is given.')
    .addOption(new Option('--username <name>', 'Same as --user.').hideHelp())
    .option(
      '--password [password]',
      'Password. Prompts for it if the value is omitted. [KVORUM_PASSWORD, KVORUM_PASSWORD_FILE]',
    )
    .option('--token <token>', 'Access token to use instead of a user name and password.')
    .option('-c, --command <sql>', 'Run this SQL and exit.')
    .option('-f, --file <file>', "Run the statements in a file and exit ('-' is standard input).")
    .addOption(new Option('--format <format>', 'Output format.').choices(FORMATS))
    .option('--json', "Same as --format json: print the server's responses, one per line.")
    .option('--csv', 'Same as --format csv: print a header line, then the rows.')
    .option('--no-spinner', 'Do not show the elapsed time while a statement runs.')
    .addOption(
      new Option('--no-color', 'Accepted for compatibility. The output is never colored.').hideHelp(),
    )
}
