/** Definitions of the `kvorum cluster` subcommands. The implementations are in cluster/. */

import { type Command, Option } from 'commander'
import { cleanCluster, killOne, removeEmptyDirectory, showStatus, stopCluster } from './cluster/commands.ts'
import { runInForeground } from './cluster/foreground.ts'
import { launchCluster } from './cluster/launch.ts'
import {
  compatInline,
  DEFAULT_CLUSTER_DIRECTORY,
  findNode,
  type LayoutOptions,
  NODES_MAX,
  requireLayout,
} from './cluster/layout.ts'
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
    .description('A cluster of several nodes on this machine; its data is kept between starts.')
  withExamples(cluster, [
    'kvorum cluster start                 three nodes on 6379, 6380 and 6381',
    'kvorum cluster status                who runs, who leads',
    'kvorum cluster kill 1                kill -9 the first node and see the others go on',
    'kvorum cluster stop                  stop; the next start finds the data again',
  ])
  addStart(cluster)
  addRestart(cluster)
  withJson(
    subcommand(cluster, 'stop', 'Stop all nodes; their data is kept.'),
    'the nodes that were stopped',
  ).action(({ data }) => withLock(data, () => stopCluster(data)))
  subcommand(cluster, 'status', 'One line per node with its live role; exit status 7 without a leader.')
    .option('--json', 'Print JSON.')
    .action(({ data, json }) => showStatus(data, json === true))
  addLogs(cluster)
  withJson(subcommand(cluster, 'kill <node>', 'kill -9 a node: node2, or 2.'), 'killed and pid').action(
    (node, { data }) => killOne(data, node),
  )
  withJson(
    subcommand(cluster, 'clean', 'Remove the data of a stopped cluster.'),
    'the folder, and the nodes that were removed',
  )
    .option('-y, --yes', 'Do not ask.')
    .action(async ({ data, yes }) => {
      await withLock(data, () => cleanCluster(data, yes === true))
      removeEmptyDirectory(data)
    })
}

function subcommand(cluster: Command, name: string, description: string): Command {
  return cluster
    .command(name)
    .description(description)
    .option('--data <DIR>', 'Folder of the cluster.', DEFAULT_CLUSTER_DIRECTORY)
}

function addStart(cluster: Command): void {
  const start = subcommand(cluster, 'start', 'Start what is down of the cluster; make it when there is none.')
  withLaunchOptions(start)
    .option('--foreground', 'Stay, and stop the nodes on Ctrl-C; not beside nodes that run already.')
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
    'kvorum cluster start --compat s2                 lines of text on 8081 to 8083: echo "SET k v" | nc -w 1 localhost 8081',
    'kvorum cluster start -- --log-level debug        flags after -- go to every node',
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
  const port = (flag: string, what: string) =>
    new Option(`${flag} <PORT>`, `${what} of node1; the next nodes have the next ports.`).argParser(
      wholeNumber(1, PORT_MAX),
    )
  return withJson(command, 'leader, console, and the nodes with their ports')
    .argument('[flags...]', 'After --: flags for every node, as of kvorum start.')
    .option('--nodes <COUNT>', 'Nodes of a new cluster (default: 3).', wholeNumber(1, NODES_MAX))
    .addOption(
      new Option(
        '--compat <system>',
        'Serve the clients of an earlier system: s1 KV-Store, s2 simple-kv.',
      ).choices(Object.keys(compatInline)),
    )
    .option('--tls', 'TLS on all ports, with certificates that the cluster makes for itself.')
    .addOption(port('--redis-port', 'Redis port (default: 6379)'))
    .addOption(port('--http-port', 'HTTP port (default: 8081)'))
    .addOption(port('--peer-port', 'Peer port (default: 9091)'))
}

function addLogs(cluster: Command): void {
  const logs = subcommand(
    cluster,
    'logs [node]',
    'The last log lines of one node, or of all in order of time.',
  )
    .option('-f, --follow', 'Go on with what is logged from now on.')
    .option('--lines <COUNT>', 'Lines to begin with.', wholeNumber(0), 50)
    .action(async (nodeName, { data, follow, lines }) => {
      const layout = requireLayout(data)
      const nodes = nodeName === undefined ? layout.nodes : [findNode(layout, nodeName)]
      await showLogs(layout, { nodes, lines, follow: follow === true })
    })
  withExamples(withJson(logs, 'one record a line'), ['kvorum cluster logs', 'kvorum cluster logs 2 --follow'])
}
