/**
 * The SENTINEL command. Its queries are answered from this node's status and need no quorum. No subcommand takes an
 * address, so a client cannot make the node connect anywhere.
 */
import { arrayReply, errorReply, NULL_ARRAY_REPLY, simpleReply, textReply } from '../../protocol/reply.ts'
import { helpReply } from '../commands/help.ts'
import { administer } from '../commands/kvorum.ts'
import type { FrontendContext } from '../context.ts'
import { blockUntilReply, type LocalCommand, localCommand } from '../local-command.ts'
import { instanceReply } from './instance-reply.ts'
import { liveMaster, memberId, type SentinelInstance, type SentinelTopology } from './topology.ts'
import type { TopologyWatcher } from './topology-watcher.ts'

const NO_SUCH_MASTER = errorReply('ERR No such master with that name')
const NO_LEADER = errorReply('MASTERDOWN this node knows no live leader; ask another Sentinel')
const NO_SUCCESSOR = errorReply('NOGOODSLAVE No suitable replica to promote')
const UNSUPPORTED =
  'config debug flushconfig info-cache is-master-down-by-addr monitor pending-scripts remove reset set simulate-failure'

const row = {
  group: 'sentinel',
  flags: ['admin', 'sentinel', 'only_sentinel'],
  categories: ['@admin', '@slow', '@dangerous'],
}

interface SentinelQuery {
  readonly summary: string
  /** The reply for another master's name. Null for a query that takes no name. */
  readonly unknown: Buffer | null
  /**
   * The query waits for an election that is under way. Clients that find no master at any Sentinel fail or sleep for a
   * second, which is much longer than an election takes.
   */
  readonly awaitsMaster?: boolean
  readonly answer: (topology: SentinelTopology) => Buffer
}

export function sentinelCommand(frontend: FrontendContext, watcher: TopologyWatcher): LocalCommand {
  const subcommands: LocalCommand[] = [
    ...Object.entries(queries(frontend)).map(([name, query]) => queryCommand(name, query, watcher)),
    failover(watcher),
    localCommand('sentinel|help', {
      ...row,
      isOpen: true,
      summary: 'Lists the subcommands.',
      run: () => helpReply('sentinel', subcommands),
    }),
  ]
  return localCommand('sentinel', {
    ...row,
    isOpen: true,
    summary: 'A container for Sentinel commands.',
    subcommands: [...subcommands, ...UNSUPPORTED.split(' ').map(unsupported)],
  })
}

function queries({ config }: FrontendContext): Record<string, SentinelQuery> {
  const list = (instances: readonly SentinelInstance[], topology: SentinelTopology): Buffer =>
    arrayReply(instances.map((instance) => instanceReply(instance, topology, config)))
  const replicas: SentinelQuery = {
    summary: 'Describes the members other than the leader.',
    unknown: NO_SUCH_MASTER,
    answer: (topology) => list(topology.replicas, topology),
  }
  return {
    ckquorum: {
      summary: 'Checks that this node reaches enough voters to elect a leader.',
      unknown: NO_SUCH_MASTER,
      answer: quorumReply,
    },
    'get-master-addr-by-name': {
      summary:
        'Returns the host and the Redis port of the leader, or null if this node knows no live leader.',
      unknown: NULL_ARRAY_REPLY,
      awaitsMaster: true,
      answer: (topology) => {
        const master = liveMaster(topology)
        return master === null
          ? NULL_ARRAY_REPLY
          : arrayReply([textReply(master.host), textReply(`${master.port}`)])
      },
    },
    master: {
      summary: 'Describes the leader.',
      unknown: NO_SUCH_MASTER,
      awaitsMaster: true,
      // node-redis asks the next Sentinel only after an error. Given a master that is down, it would keep asking a node
      // that is cut off from the others.
      answer: (topology) => {
        const master = liveMaster(topology)
        return master === null ? NO_LEADER : instanceReply(master, topology, config)
      },
    },
    masters: {
      summary: 'Returns a list that describes the leader, or the last one as down.',
      unknown: null,
      awaitsMaster: true,
      answer: (topology) => list(topology.master === null ? [] : [topology.master], topology),
    },
    myid: {
      summary: 'Returns the ID of this Sentinel.',
      unknown: null,
      answer: ({ self }) => textReply(memberId(self)),
    },
    replicas,
    sentinels: {
      summary: 'Describes the Sentinel ports of the other members.',
      unknown: NO_SUCH_MASTER,
      answer: (topology) => list(topology.sentinels, topology),
    },
    slaves: replicas,
  }
}

function queryCommand(name: string, query: SentinelQuery, watcher: TopologyWatcher): LocalCommand {
  const { summary, unknown, awaitsMaster = false, answer } = query
  return localCommand(`sentinel|${name}`, {
    ...row,
    syntax: unknown === null ? '' : 'master-name:string',
    isOpen: true,
    summary,
    run: (client, [masterName], frontend) => {
      if (unknown !== null && masterName?.toString() !== frontend.config.sentinelMasterName) return unknown
      const topology = watcher.viewFor(client)
      if (!awaitsMaster || liveMaster(topology) !== null || !watcher.expectsLeader) return answer(topology)
      const reply = blockUntilReply(client)
      watcher.awaitMaster(() => reply(answer(watcher.viewFor(client))))
      return null
    },
  })
}

/** Voters decide a failover, whether or not they have a Sentinel port. */
function quorumReply({ reachableVoters, quorum }: SentinelTopology): Buffer {
  const usable = `${reachableVoters} usable Sentinels.`
  if (reachableVoters >= quorum)
    return simpleReply(`OK ${usable} Quorum and failover authorization can be reached`)
  return errorReply(
    `NOQUORUM ${usable} Not enough available Sentinels to reach the majority and authorize a failover`,
  )
}

function failover(watcher: TopologyWatcher): LocalCommand {
  return localCommand('sentinel|failover', {
    ...row,
    syntax: 'master-name:string',
    summary: 'Transfers leadership to the most up-to-date voter, and replies when it is done.',
    run: (client, [masterName], frontend) => {
      const { name, replicas } = watcher.viewFor(client)
      if (masterName?.toString() !== name) return NO_SUCH_MASTER
      if (!replicas.some(({ isVoter, isDown }) => isVoter && !isDown)) return NO_SUCCESSOR
      return administer(client, frontend, { kind: 'transferLeader', to: null })
    },
  })
}

function unsupported(name: string): LocalCommand {
  const refusal = errorReply(
    `ERR SENTINEL ${name.toUpperCase()} is not supported: this Sentinel reports only its own cluster, ` +
      "which elects its leader with Raft; see 'kvorum node --help'",
  )
  return localCommand(`sentinel|${name}`, {
    ...row,
    syntax: '[argument:string]...',
    isOpen: true,
    summary: 'Not supported.',
    refusal,
    run: () => refusal,
  })
}
