/** The flags of `kvorum sql`, shared with `kalam-cli`. The implementation is large, so it is loaded lazily. */
import { type Command, Option } from 'commander'
import { PORT_MAX, targetOf, wholeNumber, withExamples } from '../subcommand.ts'
import { FORMATS, type OutputFormat } from './formats.ts'

export interface SqlOptions {
  readonly host?: string
  readonly port?: number
  readonly user?: string
  readonly username?: string
  /** True means prompt for it. */
  readonly password?: string | true
  readonly token?: string
  readonly command?: string
  readonly file?: string
  readonly format?: OutputFormat
  readonly json?: boolean
  readonly csv?: boolean
  readonly spinner?: boolean
}

export function addSqlCommand(program: Command): void {
  const sql = program
    .command('sql [statement]')
    .description('SQL: a shell on a terminal, else the statements of an argument, a file or standard input.')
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
  withExamples(withSqlOptions(sql), [
    'kvorum sql                                     a shell; \\? lists its commands',
    'kvorum sql "SELECT * FROM app.items"           one request',
    'kvorum sql --csv "SELECT * FROM app.items" > items.csv',
    'kvorum sql < schema.sql                        up to the first statement that fails',
  ])
}

/** Adds the flags for the server, the credentials, the input and the output format. */
export function withSqlOptions(command: Command): Command {
  return command
    .option('-H, --host <host>', 'Host of the HTTP port, instead of a URL.')
    .option('-p, --port <port>', 'The HTTP port.', wholeNumber(1, PORT_MAX))
    .option('--user <name>', 'Account; root when a password is given.')
    .addOption(new Option('--username <name>', 'The same.').hideHelp())
    .option(
      '--password [password]',
      'Its password; without one it is asked for. [KVORUM_PASSWORD, KVORUM_PASSWORD_FILE]',
    )
    .option('--token <token>', 'A token, instead of name and password.')
    .option('-c, --command <sql>', 'Run this and end.')
    .option('-f, --file <file>', "Run the statements of a file and end; '-' is standard input.")
    .addOption(new Option('--format <format>', 'How answers are shown.').choices(FORMATS))
    .option('--json', 'The same as --format json: the answers of the server, one per line.')
    .option('--csv', 'The same as --format csv: names of the columns, then the rows.')
    .option('--no-spinner', 'Do not tell on a terminal how long something takes.')
    .addOption(new Option('--no-color', 'Nothing here has colours.').hideHelp())
}
