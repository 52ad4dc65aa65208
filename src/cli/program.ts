/** The command tree of `kvorum`: global options, subcommands and help. Every help text begins with examples. */
import { Command, Option } from 'commander'
import { exitCodes } from '../remote/cli-error.ts'
import { packageVersion } from '../server/package-file.ts'
import { addBackupCommands } from './backup/commands.ts'
import { addBenchCommand } from './bench/bench-command.ts'
import { addCertCommands } from './cert-commands.ts'
import { addClusterCommands } from './cluster-commands.ts'
import { addConfigCommand } from './config-command.ts'
import { addDataCommands } from './data-commands.ts'
import { addDemoCommand } from './demo-command.ts'
import { exitMeanings, note } from './exit.ts'
import { addHealthCommand } from './health-command.ts'
import { addHelpCommands } from './help/help-commands.ts'
import { addInspectCommand } from './inspect-command.ts'
import { addKeyCommands } from './keys/key-commands.ts'
import { addNodeCommands } from './node-commands.ts'
import { addObserveCommands } from './observe/observe-commands.ts'
import { isJsonOutput } from './output/json.ts'
import { addRedisCommands } from './redis/call-command.ts'
import { addRecoverCommand } from './restore/recover-command.ts'
import { addRestoreCommand } from './restore/restore-command.ts'
import { addShardCommands } from './shards/shard-commands.ts'
import { addSqlCommand } from './sql/sql-command.ts'
import { addStartCommand } from './start-command.ts'
import { wholeNumber, withExamples, withoutListedArguments } from './subcommand.ts'
import { addTransferCommands } from './transfer/commands.ts'

const CONNECTION_HELP = `Connecting:
  Use -u redis://HOST:PORT where redis-cli takes -h and -p.
  The password is read from the URL, KVORUM_PASSWORD_FILE, KVORUM_PASSWORD or REDISCLI_AUTH, in that order.`

export function buildProgram(): Command {
  const program = new Command('kvorum')
    .description("A replicated, durable database that speaks Redis, HTTP and PostgreSQL's protocol.")
    .version(packageVersion(), '-V, --version', 'Print the version.')
    .helpOption('-h, --help', 'Print help.')
    .helpCommand('help [command]', 'Print help for a command.')
    // Command groups inherit the help command above. The top level has its own, which also covers Redis commands.
    .helpCommand(false)
    .option(
      '-u, --url <url>',
      'Server URL: redis[s]://[[user]:password@]host[:port][/database] or http[s]://…. May be repeated.',
      collect,
    )
    .addOption(
      new Option('-n, --node <name>', 'Node of the local cluster to connect to, such as node2 or 2.'),
    )
    .option('--user <name>', 'User to log in as. Give the password in the URL or in KVORUM_PASSWORD.')
    .option('--timeout <ms>', 'How long to wait for a reply. 0 means no limit.', wholeNumber(0), 10_000)
    .option('--tls', 'Connect over TLS, as with rediss://.')
    .option('--cacert <FILE>', 'CA certificate for verifying the server (PEM). [KVORUM_CACERT]')
    .option('--cert <FILE>', 'Client certificate (PEM). [KVORUM_CERT]')
    .option('--key <FILE>', 'Private key of the client certificate (PEM). [KVORUM_KEY]')
    .option('--json', 'Print JSON. Errors are printed as JSON on standard error.')
    .exitOverride()
    .configureHelp({ sortSubcommands: false })
    .configureOutput({
      outputError: (text) => (isJsonOutput() ? undefined : note(withoutListedArguments(text))),
    })
    .hook('preAction', forwardGlobalOptions)
  withExamples(program, [
    'kvorum cluster start            start three local nodes on ports 6379, 6380 and 6381',
    'kvorum set greeting hello       write a key through any node',
    'kvorum -n node2 get greeting    read it from node2',
    'kvorum -- HSET user:1 name Ada  run a Redis command',
    'kvorum doctor                   check the cluster for problems and suggest fixes',
    'kvorum start                    run a single node in the foreground with default settings',
  ])
  addStartCommand(program)
  addConfigCommand(program)
  addClusterCommands(program)
  addDataCommands(program)
  addKeyCommands(program)
  addRedisCommands(program)
  addSqlCommand(program)
  addTransferCommands(program)
  addNodeCommands(program)
  addShardCommands(program)
  addObserveCommands(program)
  addBenchCommand(program)
  addBackupCommands(program)
  addInspectCommand(program)
  addCertCommands(program)
  addRestoreCommand(program)
  addRecoverCommand(program)
  addHealthCommand(program)
  addDemoCommand(program)
  addHelpCommands(program)
  program.addHelpText('after', `\n${CONNECTION_HELP}\n\n${exitStatusHelp()}`)
  return inheritSettings(program)
}

/** The root parses its options at any position, so copy their values to a subcommand that declares them too. */
function forwardGlobalOptions(program: Command, subcommand: Command): void {
  for (const option of subcommand.options) {
    const name = option.attributeName()
    if (program.getOptionValueSource(name) === 'cli')
      subcommand.setOptionValueWithSource(name, program.getOptionValue(name), 'cli')
  }
}

function collect(text: string, before: readonly string[] | undefined): readonly string[] {
  return [...(before ?? []), text]
}

function exitStatusHelp(): string {
  const names = Object.keys(exitCodes) as (keyof typeof exitCodes)[]
  const plain = (name: keyof typeof exitCodes): string => exitMeanings[name].replaceAll('`', '')
  const lines = names.map((name) => `  ${String(exitCodes[name]).padEnd(4)} ${plain(name)}`)
  return ['Exit status:', ...lines].join('\n')
}

/** Subcommands that did not inherit exitOverride would exit the process themselves. */
function inheritSettings(command: Command): Command {
  for (const child of command.commands) {
    child.exitOverride()
    inheritSettings(child)
  }
  return command
}
