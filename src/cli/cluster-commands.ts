/** Definitions of the `kvorum cluster` subcommands. The implementations are in cluster/. */

import { type Command, InvalidArgumentError, Option } from 'commander'
import { SHARDS_MAX } from '../protocol/shards.ts'
import {
  compatInline,
  DEFAULT_CLUSTER_DIRECTORY,
  findNode,
  type LayoutOptions,
  NODES_MAX,
  requireLayout,
} from '../remote/cluster-layout.ts'
import { CACHE_FIELDS } from '../server/cache-fields.ts'
import { type Setting, settings } from '../server/config-settings.ts'
import { cleanCluster, killOne, removeEmptyDirectory, showStatus, stopCluster } from './cluster/commands.ts'
import { runInForeground } from './cluster/foreground.ts'
import { launchCluster } from './cluster/launch.ts'
import { withLock } from './cluster/lock.ts'
import { showLogs } from './cluster/logs.ts'
import { narrate } from './exit.ts'
import { PORT_MAX, wholeNumber, withExamples, withJson } from './subcommand.ts'

interface StartOptions extends LayoutOptions {
  readonly data: string
  readonly foreground?: boolean
}

export function addClusterCommands(program: Command): void {
  const cluster = program
    .command('cluster')
    .description('Run a local cluster of several nodes on this machine. Its data is kept between starts.')
  withExamples(cluster, [
    'kvorum cluster start                 start three nodes on ports 6379, 6380 and 6381',
    'kvorum cluster status                show which nodes are running and which is the leader',
    'kvorum cluster kill 1                kill the first node to try out a failover',
    'kvorum cluster stop                  stop all nodes and keep their data',
  ])
  addStart(cluster)
  addRestart(cluster)
  withJson(
    subcommand(cluster, 'stop', 'Stop all nodes. Their data is kept.'),
    'Print the nodes that were stopped as JSON.',
  ).action(({ data }) => withLock(data, () => stopCluster(data)))
  subcommand(
    cluster,
    'status',
    'Show the role and state of each node. Exits with status 7 if there is no leader.',
  )
    .option('--json', 'Print JSON.')
    .action(({ data, json }) => showStatus(data, json === true))
  addLogs(cluster)
  withJson(
    subcommand(
      cluster,
      'kill <node>',
      'Kill a node with SIGKILL. Give its name or number, such as node2 or 2.',
    ),
    'Print the name and process ID of the node as JSON.',
  ).action((node, { data }) => killOne(data, node))
  withJson(
    subcommand(cluster, 'clean', 'Delete the data of a stopped cluster.'),
    'Print the directory and the nodes that were removed as JSON.',
  )
    .option('-y, --yes', 'Do not ask for confirmation.')
    .action(async ({ data, yes }) => {
      await withLock(data, () => cleanCluster(data, yes === true))
      removeEmptyDirectory(data)
    })
}

function subcommand(cluster: Command, name: string, description: string): Command {
  return cluster
    .command(name)
    .description(description)
    .option('--data <DIR>', 'Directory of the cluster.', DEFAULT_CLUSTER_DIRECTORY)
}

function addStart(cluster: Command): void {
  const start = subcommand(
    cluster,
    'start',
    'Start the nodes that are not running. Creates the cluster if it does not exist.',
  )
  withLaunchOptions(start)
    .option(
      '--foreground',
      'Stay in the foreground and stop the nodes on Ctrl-C. Returns after the start if some nodes were already running.',
    )
    .action(async (nodeArguments: string[], _options: StartOptions, command: Command) => {
      const options: StartOptions = startOptionsOf(command)
      const launch = () => withLock(options.data, () => launchCluster(options.data, options, nodeArguments))
      if (options.foreground === true) await runInForeground(options.data, launch)
      else await launch()
    })
  withExamples(start, [
    'kvorum cluster start',
    'kvorum cluster start --nodes 5 --data /tmp/five',
    'kvorum cluster start --redis-port 7001 --http-port 7101 --peer-port 7201',
    'kvorum cluster start --compat s2                 serve the simple-kv text protocol: echo "SET k v" | nc -w 1 localhost 8081',
    'kvorum cluster start -- --log-level debug        pass the flags after -- to every node',
  ])
}

function addRestart(cluster: Command): void {
  const restart = subcommand(cluster, 'restart', 'Stop all nodes, then start them.')
  withLaunchOptions(restart).action(
    async (nodeArguments: string[], _options: StartOptions, command: Command) => {
      const options: StartOptions = startOptionsOf(command)
      await withLock(options.data, async () => {
        // With --json, only the result of the start is printed.
        await stopCluster(options.data, (_json, line) => narrate(line))
        await launchCluster(options.data, options, nodeArguments)
      })
    },
  )
}

/** --tls is also a global option, so it is parsed as one. */
function startOptionsOf(command: Command): StartOptions {
  return command.optsWithGlobals()
}

function withLaunchOptions(command: Command): Command {
  const portOrOff = (text: string): number | 'off' => (text === 'off' ? text : wholeNumber(1, PORT_MAX)(text))
  const port = (flag: string, what: string, fallback: number) =>
    new Option(
      `${flag} <PORT>`,
      `${what} of node1 (default: ${fallback}). The other nodes use the next ports.`,
    ).argParser(wholeNumber(1, PORT_MAX))
  withJson(command, 'Print the leader, the console URL, and the nodes and their ports as JSON.')
    .argument(
      '[flags...]',
      'Flags of kvorum start to pass to every node. Put them after --. Only those of the backup schedule are kept for later starts.',
    )
    .option('--nodes <COUNT>', 'Number of nodes in a new cluster (default: 3).', wholeNumber(1, NODES_MAX))
    .option(
      '--shards <COUNT>',
      'Number of shards in a new cluster (default: none).',
      wholeNumber(1, SHARDS_MAX),
    )
    .addOption(
      new Option(
        '--compat <system>',
        'Serve clients of another system: s1 for KV-Store, s2 for simple-kv.',
      ).choices(Object.keys(compatInline)),
    )
    .option('--tls', 'Use TLS on all ports, with automatically generated certificates.')
    .addOption(port('--redis-port', 'Redis port', 6379))
    .addOption(port('--http-port', 'HTTP port', 8081))
    .addOption(port('--peer-port', 'Peer port', 9091))
    .option(
      '--postgres-port <PORT>',
      'PostgreSQL port of node1, or off (default: 5432, or another if it is in use). The other nodes use the next ports.',
      portOrOff,
    )
    .option(
      '--sentinel-port <PORT>',
      'Sentinel port of node1, usually 26379, or off (default: off). The other nodes use the next ports.',
      portOrOff,
    )
    .option(
      '--redis-cluster-port <PORT>',
      'First Redis Cluster port of node1, usually 7000, or off (default: off). Each node uses one port per shard.',
      portOrOff,
    )
  for (const name of CACHE_FIELDS) command.addOption(savedOption(settings[name]))
  return command
}

/** A flag of `kvorum start` that the cluster's later starts repeat. */
function savedOption({ flag, kind }: Setting<string>): Option {
  const help = `As --${flag} of kvorum start. It is kept for later starts.`
  return new Option(`--${flag} <${kind.placeholder}>`, help).argParser((text) => {
    const value = kind.parse(text)
    if (!value) throw new InvalidArgumentError(`Expected ${kind.wanted}.`)
    return value
  })
}

function addLogs(cluster: Command): void {
  const logs = subcommand(
    cluster,
    'logs [node]',
    'Show the last log lines of one node, or of all nodes merged by time.',
  )
    .option('-f, --follow', 'Keep printing new lines as they are logged.')
    .option('--lines <COUNT>', 'Number of existing lines to show.', wholeNumber(0), 50)
    .action(async (nodeName, { data, follow, lines }) => {
      const layout = requireLayout(data)
      const nodes = nodeName === undefined ? layout.nodes : [findNode(layout, nodeName)]
      await showLogs(layout, { nodes, lines, follow: follow === true })
    })
  withExamples(withJson(logs, 'Print each log record as one line of JSON.'), [
    'kvorum cluster logs',
    'kvorum cluster logs 2 --follow',
  ])
}
