/**
 * Meta-commands: the shell's backslash commands, named as in psql and KalamDB. Most are shorthand for a statement. A
 * name argument is only ever treated as a name, never as other SQL.
 */

import { type CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import { databaseNameIn } from '../../remote/sql/database-name.ts'
import { visibleLines } from '../../remote/text-width.ts'
import { DIALECTS } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { QUOTED_NAME, SqlTokens, WORD } from '../../sql/parser/lexer.ts'
import { print } from '../exit.ts'
import { consumeFlagsOf, consumeTopic } from './consume.ts'
import { FORMATS } from './formats.ts'
import { unsupportedKalamFeatures } from './kalam-unsupported.ts'
import { LiveQueryFollower, resolveLiveQuery, showJson, showRows } from './live-query.ts'
import type { ResultPrinter } from './output.ts'
import type { SqlSession } from './session.ts'

/** An exit status, or a request to leave the shell. */
export type MetaOutcome = number | 'quit'

/** The shell as meta-commands see it. */
export interface MetaHost {
  readonly session: SqlSession
  readonly output: ResultPrinter
  /** Both return an exit status. `columns` limits the columns of table output; empty means all. */
  run(sql: string, columns?: readonly string[]): Promise<number>
  runFile(path: string): Promise<number>
  /** The input history, newest first. */
  readonly history: readonly string[]
  /** Reloads the names for tab completion. */
  refresh(): Promise<void>
}

interface MetaCommand {
  /** The names without the backslash. \help shows them in this order. */
  readonly names: readonly string[]
  /** The argument syntax, for \help. */
  readonly argument: string
  readonly help: string
  readonly run: (host: MetaHost, argument: string) => MetaOutcome | Promise<MetaOutcome>
}

const ask = (sql: (argument: string) => string, columns: readonly string[] = []): MetaCommand['run'] => {
  return (host, argument) => host.run(sql(argument), columns)
}
const TABLES = ['namespace_id', 'table_name', 'table_type', 'created_at']
const COLUMNS = ['column_name', 'data_type', 'is_nullable', 'is_primary_key', 'column_default']
const NODES = ['node_id', 'role', 'status', 'api_addr', 'is_self', 'last_applied_log', 'replication_lag']

const commands: readonly MetaCommand[] = [
  {
    names: ['dt', 'tables'],
    argument: '[namespace]',
    help: 'list the tables in one namespace or in all',
    run: ask((name) => (name === '' ? 'SHOW TABLES' : `SHOW TABLES IN ${nameIn(name)}`), TABLES),
  },
  {
    names: ['d', 'describe'],
    argument: '[table]',
    help: 'describe a table, or list all tables',
    run: (host, name) =>
      name === '' ? host.run('SHOW TABLES', TABLES) : host.run(`DESCRIBE TABLE ${nameIn(name)}`, COLUMNS),
  },
  { names: ['dn'], argument: '', help: 'list the namespaces', run: ask(() => 'SHOW NAMESPACES') },
  {
    names: ['use', 'c'],
    argument: 'namespace',
    help: 'set the default namespace',
    run: ask((name) => `USE ${nameIn(name)}`),
  },
  {
    names: ['dialect'],
    argument: `[${DIALECTS.join('|')}]`,
    help: 'set or show the SQL dialect',
    run: async (host, name) => {
      const dialect = DIALECTS.find((one) => one === name.toLowerCase())
      if (name === '') print(host.session.dialect)
      else if (dialect === undefined) throw usageFailure(`\\dialect requires one of: ${DIALECTS.join(', ')}`)
      else {
        host.session.dialect = dialect
        await host.refresh()
      }
      return exitCodes.ok
    },
  },
  {
    names: ['database'],
    argument: 'name',
    help: 'set the database of the dialect postgres',
    run: async (host, argument) => {
      const name = databaseNameIn(argument)
      if (name === null) throw usageFailure('\\database requires a name')
      host.session.database = name
      host.session.namespace = 'default'
      await host.refresh()
      return exitCodes.ok
    },
  },
  {
    names: ['cluster'],
    argument: '[action]',
    help: 'list the nodes, or run a CLUSTER statement such as snapshot or stepdown',
    run: (host, action) => {
      if (/^(list|ls|status|)$/i.test(action))
        return host.run('SELECT * FROM system.cluster ORDER BY node_id', NODES)
      if (!/^[\w .:/-]+$/.test(action)) throw usageFailure(`'${action}' is not an action of \\cluster`)
      return host.run(`CLUSTER ${action}`)
    },
  },
  {
    names: ['health'],
    argument: '',
    help: 'show whether the node is ready, and if not, why',
    run: async ({ session }) => {
      const { isReady, text } = await session.health()
      print(visibleLines(text))
      return isReady ? exitCodes.ok : exitCodes.noQuorum
    },
  },
  {
    names: ['stats', 'metrics'],
    argument: '',
    help: 'show the statistics of the node',
    run: ask(() => 'SELECT * FROM system.stats ORDER BY metric_name'),
  },
  {
    names: ['flush'],
    argument: '',
    help: 'export the changed rows of all tables to Parquet files',
    run: ask(() => 'STORAGE FLUSH ALL'),
  },
  {
    names: ['subscribe', 'watch', 'live'],
    argument: 'SELECT',
    help: 'run a live query: print its rows, then every change until Ctrl-C',
    run: async ({ session, output }, text) => {
      const show = output.format === 'json' ? showJson : showRows()
      await new LiveQueryFollower(session, await resolveLiveQuery(session, text), show, print).run()
      return exitCodes.ok
    },
  },
  {
    names: ['consume'],
    argument: 'topic [options]',
    help: 'print messages; options: --group --from --partition --limit --timeout',
    run: async ({ session, output }, argument) => {
      await consumeTopic(session, consumeFlagsOf(argument), output.format === 'json')
      return exitCodes.ok
    },
  },
  {
    names: ['i'],
    argument: 'file',
    help: 'run the statements in a file',
    run: (host, path) => host.runFile(path),
  },
  {
    names: ['format'],
    argument: FORMATS.join('|'),
    help: 'set the output format',
    run: ({ output }, name) => {
      const format = FORMATS.find((one) => one === name)
      if (format === undefined) throw usageFailure(`\\format requires one of: ${FORMATS.join(', ')}`)
      output.format = format
      return exitCodes.ok
    },
  },
  {
    names: ['x'],
    argument: '',
    help: 'toggle expanded output (one line per column)',
    run: ({ output }) => {
      output.isExpanded = !output.isExpanded
      return exitCodes.ok
    },
  },
  {
    names: ['info', 'session'],
    argument: '',
    help: 'show the current node and namespace',
    run: ({ session }) => {
      print(`${session.host}, namespace ${session.namespace}`)
      return exitCodes.ok
    },
  },
  {
    names: ['config'],
    argument: '',
    help: 'show the output format and the timeout',
    run: ({ session: { timeouts }, output: { format, isExpanded } }) => {
      const time = timeouts.answerMs === 0 ? 'no client timeout' : `timeout ${timeouts.answerMs} ms`
      print(`format ${format}${isExpanded ? ', expanded output' : ''}; ${time}`)
      return exitCodes.ok
    },
  },
  {
    names: ['history', 'h'],
    argument: '',
    help: 'show the command history',
    run: ({ history }) => {
      if (history.length > 0) print(visibleLines([...history].reverse().join('\n')))
      return exitCodes.ok
    },
  },
  {
    names: ['refresh-tables', 'refresh'],
    argument: '',
    help: 'reload the names for tab completion',
    run: async (host) => {
      await host.refresh()
      return exitCodes.ok
    },
  },
  {
    names: ['help', '?'],
    argument: '',
    help: 'show this help',
    run: () => {
      print(helpText())
      return exitCodes.ok
    },
  },
  { names: ['q', 'quit', 'exit'], argument: '', help: 'exit the shell', run: () => 'quit' },
]

const byName = new Map(commands.flatMap((command) => command.names.map((name) => [name, command] as const)))

export const metaNames: readonly string[] = [...byName.keys()].map((name) => `\\${name}`)

/** `line` starts with a backslash. Throws CliError for an unknown command. */
export async function runMeta(host: MetaHost, line: string): Promise<MetaOutcome> {
  const [, name = '', argument = ''] = /^\\(\S*)\s*(.*?);?\s*$/s.exec(line.trim()) ?? []
  const command = byName.get(name.toLowerCase())
  if (command === undefined) {
    const feature = unsupportedKalamFeatures.find(({ commands }) => commands.includes(name.toLowerCase()))
    if (feature === undefined) throw usageError(`Unknown command \\${name}. Type \\? for help`)
    throw usageError(`\\${name} is not supported: ${feature.why}`, feature.instead)
  }
  if (argument !== '' && command.argument === '') throw usageFailure(`\\${name} takes no arguments`)
  return command.run(host, argument)
}

function helpText(): string {
  const heads = commands.map(({ names, argument }) => {
    return `  ${names.map((name) => `\\${name}`).join(' ')} ${argument}`.trimEnd()
  })
  const width = Math.max(...heads.map((head) => head.length))
  const lines = commands.map(({ help }, at) => `${(heads[at] as string).padEnd(width)}  ${help}`)
  return [
    'Statements end with a semicolon and may span lines. Ctrl-C cancels a query, and Ctrl-D exits.',
    ...lines,
  ].join('\n')
}

/** Returns `text` if it is a plain or qualified name, and throws otherwise. */
function nameIn(text: string): string {
  const tokens = new SqlTokens()
  try {
    tokens.read(text)
  } catch (error) {
    if (!(error instanceof SqlFailure)) throw error
    throw usageFailure(`'${text}' is not a valid name: ${error.message}`)
  }
  const isName = (at: number): boolean => tokens.kinds[at] === WORD || tokens.kinds[at] === QUOTED_NAME
  const isQualified = tokens.count === 3 && tokens.slice(1) === '.' && isName(2)
  if (isName(0) && (tokens.count === 1 || isQualified)) return text
  throw usageFailure(text === '' ? 'This command requires a name' : `'${text}' is not a valid name`)
}

function usageFailure(message: string): CliError {
  return usageError(message)
}
