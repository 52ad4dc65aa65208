/** The `kalam-cli` binary: a SQL client with the flags of KalamDB's CLI. Unsupported flags are rejected. */

import { Command, Option } from 'commander'
import { usageError } from '../../remote/cli-error.ts'
import { clientPassword } from '../../remote/target.ts'
import { note } from '../exit.ts'
import { wholeNumber, withExamples, withoutListedArguments } from '../subcommand.ts'
import type { ConsumeFlags } from './consume.ts'
import { type KalamConfig, readKalamConfig } from './kalam-config.ts'
import { unsupportedKalamFeatures } from './kalam-unsupported.ts'
import type { SqlOptions } from './run-sql.ts'
import { runSql } from './run-sql.ts'
import type { SqlTimeouts } from './session.ts'
import { withSqlOptions } from './sql-command.ts'

interface KalamOptions extends SqlOptions {
  readonly url?: string
  readonly config?: string
  readonly instance: string
  readonly verbose?: boolean
  readonly loadingThresholdMs?: number
  /** Seconds; 0 = no limit. */
  readonly timeout?: number
  readonly connectionTimeout?: number
  readonly receiveTimeout?: number
  readonly fastTimeouts?: boolean
  readonly relaxedTimeouts?: boolean
  readonly subscribe?: string
  /** Seconds. */
  readonly subscriptionTimeout?: number
  readonly listSubscriptions?: boolean
  /** A live_id. */
  readonly unsubscribe?: string
  readonly consume?: boolean
  readonly topic?: string
  readonly group?: string
  readonly from?: string
  readonly partition?: string
  readonly consumeLimit?: string
  readonly consumeTimeout?: string
}

const INSTANCE = 'local'

/** Flags that are rejected with an explanation. */
export const refusedFlags = unsupportedKalamFeatures.filter(({ flags }) => flags.length > 0)

/** Timeouts in seconds, for connecting and for the whole response. */
const DEFAULT_TIMEOUTS = { connection: 10, answer: 30 }
const FAST = { connection: 2, answer: 5 }
const RELAXED = { connection: 30, answer: 120 }

export function buildKalamProgram(version: string): Command {
  const program = new Command('kalam-cli')
    .description("Run SQL on a Kvorum cluster, with the options of KalamDB's command-line client.")
    .version(version, '-V, --version', 'Print the version.')
    .helpOption('-h, --help', 'Print help.')
    .option('-u, --url <url>', 'Server URL, as http://host:port.')
    .exitOverride()
    .configureOutput({ outputError: (text) => note(withoutListedArguments(text)) })
    .action((options: KalamOptions) => runKalam(options))
  withSqlOptions(program)
    .option('-v, --verbose', 'Print the server and the duration of each request to standard error.')
    .option(
      '--config <file>',
      'Configuration file. Only server.url, server.timeout, auth.jwt_token (sent only to server.url) and ui.format are used. [~/.kalam/config.toml]',
    )
    .addOption(
      new Option('--instance <name>', `Instance name. Only '${INSTANCE}' is accepted.`).default(INSTANCE),
    )
    .option(
      '--loading-threshold-ms <ms>',
      'Show the progress indicator once a request has run this long.',
      wholeNumber(0),
    )
  withTimeoutOptions(program)
    .addOption(
      new Option(
        '--subscribe <sql>',
        'Run a live query: print its rows, then every change until Ctrl-C.',
      ).conflicts(['command', 'file']),
    )
    .addOption(
      seconds(
        '--subscription-timeout',
        'End the live query this long after its initial rows arrive (0 = never).',
      ),
    )
    .addOption(
      new Option('--list-subscriptions', 'List the live queries on the server.').conflicts([
        'command',
        'file',
      ]),
    )
    .addOption(new Option('--unsubscribe <live_id>', 'End a live query.').conflicts(['command', 'file']))
  withConsumeOptions(program)
  // Scripts use all of them, so the help hides none.
  for (const option of program.options) option.hideHelp(false)
  // These only applied to live queries, whose start needs no timeouts here.
  for (const name of ['--auth-timeout', '--initial-data-timeout']) {
    program.addOption(seconds(name, 'Accepted for compatibility and ignored.'))
  }
  for (const flag of refusedFlags.flatMap(({ flags }) => flags)) {
    program.addOption(new Option(`${flag} [value]`).hideHelp())
  }
  program.addHelpText('after', `\n${refusedHelp()}`)
  return withExamples(program, [
    'kalam-cli -u http://localhost:8081                       open a shell (\\? lists its commands)',
    'kalam-cli -u http://localhost:8081 -c "SELECT 1" --json  run one statement',
    'kalam-cli -H localhost -p 8081 -f schema.sql             run a file, stopping at the first error',
  ])
}

function withConsumeOptions(program: Command): Command {
  return program
    .addOption(
      new Option('--consume', 'Print the messages of --topic until Ctrl-C.').conflicts([
        'command',
        'file',
        'subscribe',
      ]),
    )
    .option('--topic <name>', 'The topic to consume.')
    .option('--group <name>', 'Consume as a member of this group, and acknowledge the printed messages.')
    .option(
      '--from <position>',
      'Start at earliest, latest (the default) or an offset, unless the group has a position.',
    )
    .option('--partition <number>', 'Consume only this partition.')
    .option('--consume-limit <count>', 'End after this many messages.')
    .option('--consume-timeout <seconds>', 'End after this long without a message.')
}

function withTimeoutOptions(program: Command): Command {
  return program
    .addOption(
      seconds(
        '--timeout',
        `Timeout for the whole response (0 = no limit). Default: ${DEFAULT_TIMEOUTS.answer}.`,
      ),
    )
    .addOption(
      seconds('--connection-timeout', `Timeout for connecting. Default: ${DEFAULT_TIMEOUTS.connection}.`),
    )
    .addOption(seconds('--receive-timeout', 'Timeout for each part of a response. Default: none.'))
    .addOption(new Option('--fast-timeouts', `Same as ${timeoutsText(FAST)}.`).conflicts('relaxedTimeouts'))
    .option('--relaxed-timeouts', `Same as ${timeoutsText(RELAXED)}.`)
}

function seconds(flag: string, description: string): Option {
  return new Option(`${flag} <seconds>`, description).argParser(wholeNumber(0))
}

function timeoutsText({ connection, answer }: typeof DEFAULT_TIMEOUTS): string {
  return `--connection-timeout ${connection} --timeout ${answer}`
}

function refusedHelp(): string {
  const lines = refusedFlags.map(({ flags, why, instead }) => `  ${flags.join(' ')}\n    ${why}: ${instead}`)
  return ['Unsupported options:', ...lines].join('\n')
}

async function runKalam(options: KalamOptions): Promise<void> {
  rejectUnsupported(options)
  const config = readKalamConfig(options.config)
  const isNamed = options.host !== undefined || options.port !== undefined
  const url = options.url ?? (isNamed ? undefined : defaultUrl(config))
  if (config.isServerUnknown && url === undefined && !isNamed && !process.env.KVORUM_NODE) {
    throw usageError(
      'Cannot determine the server, because the configuration file is unreadable or invalid',
      '-u http://host:port',
    )
  }
  const isVerbose = options.verbose === true
  if (isVerbose && config.path !== '') note(describeConfig(config))
  const isFormatGiven = (options.format ?? options.json ?? options.csv) !== undefined
  const format = config.format === undefined || isFormatGiven ? {} : { format: config.format }
  await runSql(
    { ...format, ...tokenOf(options, config, url), ...options, ...statementOf(options) },
    url === undefined ? {} : { url: [url] },
    {
      timeouts: timeoutsOf(options, config),
      isDetailed: true,
      isKalam: true,
      log: isVerbose ? note : () => {},
      ...(options.subscribe === undefined
        ? {}
        : { subscription: { text: options.subscribe, seconds: options.subscriptionTimeout ?? 0 } }),
      ...consumeFlagsIn(options),
      ...(options.loadingThresholdMs === undefined ? {} : { progressAfterMs: options.loadingThresholdMs }),
    },
  )
}

function consumeFlagsIn(options: KalamOptions): { readonly consume?: ConsumeFlags } {
  const { consume, topic, group, from, partition, consumeLimit: limit, consumeTimeout: timeout } = options
  const flags = { group, from, partition, limit, timeout }
  if (consume === true && topic !== undefined) return { consume: { topic, ...flags } }
  if ([consume, topic, ...Object.values(flags)].every((flag) => flag === undefined)) return {}
  throw usageError('Consuming a topic requires both --consume and --topic')
}

/** Translates the live query flags to SQL. */
function statementOf({ listSubscriptions, unsubscribe }: KalamOptions): Pick<SqlOptions, 'command'> {
  if (unsubscribe !== undefined) return { command: `KILL LIVE QUERY '${unsubscribe.replaceAll("'", "''")}'` }
  return listSubscriptions === true ? { command: 'SELECT * FROM system.live' } : {}
}

/** The server if no flag names one. Undefined means the local cluster, or the node in KVORUM_NODE. */
function defaultUrl(config: KalamConfig): string | undefined {
  return process.env.KVORUM_URL || (process.env.KVORUM_NODE ? undefined : config.url)
}

/** Throws CliError for an unsupported flag. */
function rejectUnsupported(options: KalamOptions): void {
  const given: Readonly<Record<string, unknown>> = { ...options }
  for (const { flags, why, instead } of refusedFlags) {
    const flag = flags.find((one) => given[new Option(one).attributeName()] !== undefined)
    if (flag !== undefined) throw usageError(`${flag} is not supported: ${why}`, instead)
  }
  if (options.instance !== INSTANCE) {
    const problem = `Unknown instance '${options.instance}': saved instances are not supported`
    throw usageError(problem, 'use -u http://host:port and set KVORUM_PASSWORD_FILE')
  }
}

/**
 * The config file's token is only sent to the server that the file names, and only if no other credentials are given.
 * `url` is undefined when --host, --port or KVORUM_NODE selects the server.
 */
function tokenOf(
  { user, username, password }: SqlOptions,
  config: KalamConfig,
  url: string | undefined,
): { readonly token?: string } {
  const hasCredentials =
    (user ?? username ?? password) !== undefined || clientPassword() !== '' || url?.includes('@')
  const isForeign = url === undefined || config.url !== url
  return config.token === undefined || hasCredentials || isForeign ? {} : { token: config.token }
}

function timeoutsOf(options: KalamOptions, { timeoutSeconds }: KalamConfig): SqlTimeouts {
  const { fastTimeouts, relaxedTimeouts, timeout, connectionTimeout, receiveTimeout = 0 } = options
  const preset = fastTimeouts === true ? FAST : relaxedTimeouts === true ? RELAXED : null
  return {
    answerMs: 1000 * (timeout ?? preset?.answer ?? timeoutSeconds ?? DEFAULT_TIMEOUTS.answer),
    connectMs: 1000 * (connectionTimeout ?? (preset ?? DEFAULT_TIMEOUTS).connection),
    silenceMs: 1000 * receiveTimeout,
  }
}

function describeConfig({ path, ignored }: KalamConfig): string {
  return ignored.length === 0
    ? `Using settings from ${path}`
    : `Using settings from ${path} (ignored: ${ignored.join(', ')})`
}
