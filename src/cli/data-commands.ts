/** `kvorum get`, `set` and `del`: one Redis command each, with raw values and exit statuses for scripts. */
import { buffer } from 'node:stream/consumers'
import { type Command, Option } from 'commander'
import type { Argument } from '../client/connection.ts'
import { type Reply, ReplyError, replyText } from '../client/reply.ts'
import { formatHostPort } from '../lib/host-port.ts'
import { CliError, exitCodes } from '../remote/cli-error.ts'
import {
  candidateOf,
  connectCandidate,
  resolveAdvertised,
  type TargetOptions,
  withConnection,
} from '../remote/target.ts'
import { printBytes, printResult } from './exit.ts'
import { bytesJson, isJsonOutput } from './output/json.ts'
import { targetOf, wholeNumber, withExamples, withJson } from './subcommand.ts'

export function addDataCommands(program: Command): void {
  addGet(program)
  addSet(program)
  addDelete(program)
}

function addGet(program: Command): void {
  const get = program
    .command('get <key>')
    .description('Print the value of a key. Exits with status 3 if the key does not exist.')
    .option('-r, --raw', 'Print the exact bytes of the value, without a trailing newline.')
    .action(async (key: string, options: { raw?: boolean }, command: Command) => {
      const reply = await sendCommand(targetOf(command), 'GET', key)
      if (reply.kind === 'null') throw new CliError(exitCodes.notFound, `Key '${key}' does not exist`)
      const value = reply.kind === 'bulk' ? reply.bytes : Buffer.from(replyText(reply) ?? '')
      if (isJsonOutput()) printResult({ key, ...bytesJson('value', value) })
      else printBytes(value, options.raw === true ? '' : '\n')
    })
  withExamples(withJson(get, 'Print a JSON object with the fields key and value (or value_base64).'), [
    'kvorum get greeting',
    'kvorum -n node3 get greeting',
    'kvorum get picture --raw > picture.png',
  ])
}

interface SetOptions {
  readonly ttl?: number
  readonly nx?: boolean
  readonly xx?: boolean
}

function addSet(program: Command): void {
  const set = program
    .command('set <key> <value>')
    .description(
      "Set the value of a key. A value of '-' is read from standard input. Returns once a majority of nodes has the write on disk.",
    )
    .option('--ttl <SECONDS>', 'Expire the key after this many seconds.', wholeNumber(1))
    .addOption(new Option('--nx', 'Set the key only if it does not exist.').conflicts('xx'))
    .option('--xx', 'Set the key only if it already exists.')
    .action(async (key: string, text: string, options: SetOptions, command: Command) => {
      const value = text === '-' ? await buffer(process.stdin) : text
      const reply = await sendCommand(targetOf(command), 'SET', key, value, ...setArguments(options))
      if (reply.kind !== 'null') return printResult({ key, written: true }, replyText(reply) ?? '')
      const state = options.nx === true ? 'already exists' : 'does not exist'
      throw new CliError(exitCodes.precondition, `Nothing was written: '${key}' ${state}`)
    })
  withExamples(withJson(set, 'Print a JSON object with the fields key and written.'), [
    'kvorum set greeting "hello, world"',
    'kvorum set session:42 data --ttl 3600',
    'kvorum set picture - < picture.png',
  ])
}

function setArguments(options: SetOptions): Argument[] {
  const words: Argument[] = []
  if (options.ttl !== undefined) words.push('EX', options.ttl)
  if (options.nx === true) words.push('NX')
  if (options.xx === true) words.push('XX')
  return words
}

function addDelete(program: Command): void {
  const del = program
    .command('del <key...>')
    .description('Delete keys and print how many of them existed.')
    .action(async (keys: string[], _options: object, command: Command) => {
      const count = replyText(await sendCommand(targetOf(command), 'DEL', ...keys)) ?? ''
      printResult({ deleted: Number(count) }, count)
    })
  withExamples(withJson(del, 'Print the number of deleted keys as JSON.'), [
    'kvorum del greeting',
    'kvorum del a b c',
  ])
}

/** Runs one command on a new connection. On a Redis Cluster port, it follows a redirection to the key's shard. */
export async function sendCommand(target: TargetOptions, name: string, ...args: Argument[]): Promise<Reply> {
  return withConnection(target, (connection) =>
    connection.command(name, ...args).catch(async (error: Error) => {
      const [, host, port] =
        (error instanceof ReplyError && /^MOVED \d+ (.*):(\d+)$/.exec(error.message)) || []
      const address = host && resolveAdvertised(formatHostPort(host, port ?? ''), connection.url)
      if (!address) throw error
      const { server, caFile } = candidateOf(connection, target)
      const other = await connectCandidate({ server: { ...server, ...address }, caFile }, target)
      return other.command(name, ...args).finally(() => other.close())
    }),
  )
}
