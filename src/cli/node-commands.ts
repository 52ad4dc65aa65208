/**
 * `kvorum status`, `kvorum node ...` and `kvorum leader ...`: cluster status, membership changes and leadership
 * transfer.
 */

import type { Command } from 'commander'
import { groupCount, groupName, isGroupAvailable } from '../api/group-summary.ts'
import type { Argument } from '../client/connection.ts'
import { bytesText } from '../lib/bytes-text.ts'
import { parseHostPort } from '../lib/host-port.ts'
import { CliError, exitCodes, usageError } from '../remote/cli-error.ts'
import { type StatusReport, statusOf } from '../remote/probe.ts'
import { sendCommand } from './data-commands.ts'
import { note, print, printResult } from './exit.ts'
import { type NewMember, untilJoined } from './node-join.ts'
import { MoveDisplay } from './shards/move-display.ts'
import { deadlineOf, isTimeoutGiven, targetOf, withExamples, withJson } from './subcommand.ts'
import { formatTable } from './table.ts'

/** How long a membership change may take when no --timeout is given. */
const CHANGE_LIMIT_MS = 600_000
/** A "waiting" message is printed after this long. */
const WAIT_NOTICE_MS = 3_000
const DRAINING = 'is leaving, but has not yet been removed'

export function addNodeCommands(program: Command): void {
  addStatus(program)
  const node = program.command('node').description('List, add, remove and replace cluster members.')
  withExamples(node, [
    'kvorum node list',
    'kvorum node add n4 10.0.0.4:9090           add n4, and start it with: kvorum start --node-id n4 --cluster ...,n4=10.0.0.4:9090',
    'kvorum node remove n4',
    'kvorum node replace n2 n2 10.0.0.2:9090    replace n2 after it has lost its data',
  ])
  addList(node)
  addChanges(node)
  const leader = program.command('leader').description('Transfer leadership to another node.')
  withExamples(leader, ['kvorum leader transfer', 'kvorum leader transfer node2'])
  withJson(leader.command('transfer [node]'), 'Print the result as JSON.')
    .description('Transfer leadership to the given node, or to the most up-to-date follower.')
    .action(async (to: string | undefined, _options: object, command: Command) => {
      await change(command, ['LEADER', 'TRANSFER', ...(to === undefined ? [] : [to])], 'the new leader')
      printResult({ ok: true }, 'OK')
    })
}

function addStatus(program: Command): void {
  const status = program
    .command('status')
    .description(
      'Show the state of the cluster as seen by one node. Exits with status 7 if there is no leader.',
    )
    .option('--json', 'Print the full status report as JSON.')
    .action(async (options: { json?: boolean }, command: Command) => {
      const report = await statusOf(targetOf(command))
      print(options.json === true ? JSON.stringify(report, null, 2) : describe(report))
      if (report.leader === '') throw new CliError(exitCodes.noQuorum, 'The cluster has no leader')
    })
  withExamples(status, ['kvorum status', 'kvorum -n node2 status', 'kvorum status --json'])
}

function describe(report: StatusReport): string {
  const keys = report.keyspace.reduce((sum, row) => sum + row.keys, 0)
  const state = [report.ready ? 'ready' : 'not ready', report.reasons.join('; ')].filter(Boolean).join(': ')
  const rows = [
    ['node', `${report.name} (${report.role}), ${state}`],
    ['leader', report.leader === '' ? 'none' : `${report.leader}, term ${report.term}`],
    ['majority', report.quorum ? 'reachable' : 'NOT reachable'],
    ['keys', String(keys)],
    ['applied', `${report.appliedIndex} of ${report.commitIndex} committed entries`],
    ['disk space', report.space],
    ['version', report.version],
    ['cluster', report.clusterId],
  ]
  return [
    ...rows.map(([name = '', value = '']) => `${name.padEnd(11)}${value}`),
    '',
    memberTable(report),
    ...groupTable(report),
  ].join('\n')
}

/** The lines about the Raft groups of a sharded cluster. */
function groupTable(report: StatusReport): string[] {
  if (groupCount(report) < 2) return []
  const rows = report.groups.map((group) => [
    groupName(group.id, groupCount(report)),
    isGroupAvailable(group) ? group.leader : 'none',
    String(group.term),
    String(group.lagEntries),
    bytesText(group.storeBytes),
    bytesText(group.logBytes),
    group.voters.join(','),
  ])
  return ['', formatTable(['GROUP', 'LEADER', 'TERM', 'LAG', 'DATA', 'LOG', 'VOTERS'], rows)]
}

function memberTable(report: StatusReport): string {
  const rows = report.peers.map((peer) => [
    peer.member.name,
    peer.member.name === report.leader ? 'leader' : roleOf(peer),
    peer.reachable ? 'up' : 'down',
    peer.member.peerAddress,
    peer.redisAddress,
  ])
  return formatTable(['NODE', 'ROLE', 'STATE', 'PEER ADDRESS', 'REDIS ADDRESS'], rows)
}

function roleOf(peer: { readonly voter: boolean; readonly learner: boolean }): string {
  if (peer.voter) return 'follower'
  return peer.learner ? 'learner' : 'removed'
}

function addList(node: Command): void {
  node
    .command('list')
    .description('List the members and whether the queried node can reach them.')
    .option('--json', 'Print JSON.')
    .action(async (options: { json?: boolean }, command: Command) => {
      const report = await statusOf(targetOf(command))
      print(options.json === true ? JSON.stringify(report.peers, null, 2) : memberTable(report))
      if (report.leader === '')
        note(`no leader: ${report.reasons.join('; ') || 'an election is in progress'}`)
    })
}

function addChanges(node: Command): void {
  const add = withJson(node.command('add <name> <address>'), 'Print the result as JSON.')
    .description(
      'Add a node to the cluster. First start the new node with an empty data directory and a --cluster list that ' +
        'names the existing members and the new node. <address> is its peer address (host:port). The cluster must ' +
        'have a quorum. The command returns when the node has copied the data and become a voter. With shards, the ' +
        'node may stay a learner, and replicas move to it afterward: see kvorum shards wait.',
    )
    .action((name: string, address: string, _options: object, command: Command) =>
      join(command, ['NODE', 'ADD', name, peerAddress(address)], { name, address }),
    )
  withExamples(add, ['kvorum -u redis://10.0.0.1 node add n4 10.0.0.4:9090'])
  const remove = withJson(node.command('remove <name>'), 'Print the result as JSON.')
    .description(
      'Remove a member from the cluster. The cluster must have a quorum. The data directory of the member is not ' +
        'deleted. For a failed node, use kvorum node replace instead, which keeps the number of voters. With ' +
        'shards, the replicas of the member first move to other nodes, and it deletes them.',
    )
    .option('--force', 'In a sharded cluster, do not wait until every shard has removed the member.')
    .option(
      '--allow-quorum-loss',
      'Like --force, for a permanently lost member, even if a shard then needs kvorum recover --shard.',
    )
    .action((name: string, options: { force?: boolean; allowQuorumLoss?: boolean }, command: Command) => {
      const force = options.force === true ? ['FORCE'] : []
      return drain(command, [
        'NODE',
        'REMOVE',
        name,
        ...(options.allowQuorumLoss === true ? ['FORCE', 'ALLOWQUORUMLOSS'] : force),
      ])
    })
  withExamples(remove, ['kvorum -u redis://10.0.0.1 node remove n4'])
  const replace = withJson(node.command('replace <old> <name> <address>'), 'Print the result as JSON.')
    .description(
      'Replace the member <old> with a new node. First stop the old node, and start the new one with an empty data ' +
        'directory and a --cluster list that names the other members and the new node. <name> and <address> are the ' +
        'name and peer address (host:port) of the new node, and may be the same as before. The cluster must have a ' +
        'quorum. The command returns when the node has copied the data and become a voter.',
    )
    .action((old: string, name: string, address: string, _options: object, command: Command) =>
      join(command, ['NODE', 'REPLACE', old, name, peerAddress(address)], { name, address }),
    )
  withExamples(replace, [
    'kvorum -u redis://10.0.0.1 node replace n3 n3 10.0.0.3:9090    n3 has lost its data',
    'kvorum -u redis://10.0.0.1 node replace n3 n4 10.0.0.4:9090    n4 takes over from n3',
  ])
}

function peerAddress(text: string): string {
  // A node without a peer port is reached through its HTTP port.
  if (parseHostPort(text.replace(/^http:\/\//, '')) !== null) return text
  throw usageError(`Cannot use '${text}' as a peer address: expected host:port`)
}

/** Runs the change. If it is slow, prints that it is waiting for `whom`. */
async function change(command: Command, words: readonly Argument[], whom: string): Promise<void> {
  const target = targetOf(command)
  const timer = setTimeout(() => note(`waiting for ${whom}`), WAIT_NOTICE_MS)
  try {
    await sendCommand(
      isTimeoutGiven(command) ? target : { ...target, timeout: CHANGE_LIMIT_MS },
      'KVORUM',
      ...words,
    )
  } finally {
    clearTimeout(timer)
  }
}

/** The server answers within a minute. The removal is requested again for as long as the node's shards keep moving. */
async function drain(command: Command, words: readonly Argument[]): Promise<void> {
  const display = new MoveDisplay()
  const endMs = deadlineOf(command)
  for (;;) {
    const { advances } = display
    try {
      await display.during(
        targetOf(command),
        change(command, words, 'a majority of the members, and for any shards'),
      )
      return printResult({ ok: true }, 'OK')
    } catch (error) {
      const isDraining = error instanceof Error && error.message.includes(DRAINING)
      if (!isDraining || display.advances === advances || performance.now() >= endMs) throw error
    }
  }
}

/** Returns when the new member has caught up, however long that takes. */
async function join(command: Command, words: readonly Argument[], member: NewMember): Promise<void> {
  const target = targetOf(command)
  await untilJoined(isTimeoutGiven(command) ? target : { ...target, timeout: 0 }, words, member)
  printResult({ ok: true }, 'OK')
}
