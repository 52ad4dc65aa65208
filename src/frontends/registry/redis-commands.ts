/**
 * The unsupported Redis commands with their reasons, for error replies and docs/reference/redis.md. Each error names an
 * alternative. The commands are hidden from command lists, because clients rely on any command they find there.
 */

/** Commands that are unsupported for the same reason. */
export interface RefusedCommands {
  /** The heading in the docs. */
  readonly topic: string
  /** Lower case, separated by spaces. */
  readonly names: string
  /** The error without its prefix and the command's name. `literal` replaces the whole error. */
  readonly reason: string
  readonly literal?: string
}

const RAFT = "is not supported: Kvorum replicates with Raft; see 'kvorum node --help'"
const DURABLE = 'is not needed: every acknowledged write is already on disk on a majority of the nodes'
const SLOT_COMMANDS =
  'addslots addslotsrange bumpepoch count-failure-reports delslots delslotsrange failover ' +
  'flushslots forget links meet myshardid replicate reset saveconfig set-config-epoch setslot'
const NO_MODULES = 'is not supported: Kvorum has no modules'
const IN_THE_LOG = 'is not needed: users are replicated and saved to disk automatically'

export const refusedCommands: readonly RefusedCommands[] = [
  {
    topic: 'HyperLogLog',
    names: 'pfselftest',
    reason: "is not supported: it tests Redis' own code. Use PFDEBUG to inspect a value",
  },
  {
    topic: 'Replication',
    names: 'replicaof slaveof sync psync replconf failover migrate restore-asking',
    reason: RAFT,
  },
  { topic: 'Persistence', names: 'save bgsave bgrewriteaof', reason: DURABLE },
  {
    topic: 'Redis Cluster and Sentinel',
    names: SLOT_COMMANDS.replace(/\S+/g, 'cluster|$&'),
    reason:
      "is not supported: each shard has fixed slots, and Raft manages its replicas; see 'kvorum node --help'",
  },
  {
    topic: 'Redis Cluster and Sentinel',
    names: 'cluster|countkeysinslot cluster|getkeysinslot',
    reason: 'is not supported: keys are not indexed by slot. Use SCAN',
  },
  {
    topic: 'Redis Cluster and Sentinel',
    names: 'sentinel',
    reason: 'the command must fail, or clients would mistake the node for a Sentinel',
    literal:
      'ERR Sentinel is not served on this port: start the nodes with --sentinel-port, and connect to that port',
  },
  { topic: 'Modules', names: 'module|load module|loadex module|unload', reason: NO_MODULES },
  {
    topic: 'Access control',
    names: 'acl|load acl|save',
    reason: IN_THE_LOG,
  },
]

/** The error text for one command of the row. */
export function refusalText(name: string, { reason, literal }: RefusedCommands): string {
  return literal ?? `ERR ${name.replace('|', ' ').toUpperCase()} ${reason}`
}
