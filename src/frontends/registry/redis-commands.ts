/**
 * The unsupported Redis commands with their reasons, for error replies and docs/reference/redis.md. Each error names an
 * alternative. The commands are hidden from command lists, because clients rely on any command they find there.
 */
import { GROUP_COMMANDS, NO_GROUPS } from '../../engine/values/stream/groups.ts'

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

const NO_SUCH_TYPE = 'is not supported yet: COMMAND LIST tells what is'
const NO_FUNCTIONS = 'is not supported yet: send the script with EVAL, or load it with SCRIPT LOAD'
const RAFT = "is not used here: replication is Raft; see 'kvorum node --help'"
const DURABLE = 'is not used here: every acknowledged write is on the disks of a majority already'
const ONE_GROUP = 'is not used here: one group holds all keys, and every node takes every command'
const NO_MODULES = 'is not used here: there are no modules to load'
const IN_THE_LOG =
  'is not used here: users are part of the replicated state, on every disk as soon as they are changed'

export const refusedCommands: readonly RefusedCommands[] = [
  {
    topic: 'Consumer groups of streams',
    names: GROUP_COMMANDS,
    reason: NO_GROUPS,
  },
  {
    topic: 'HyperLogLog',
    names: 'pfadd pfcount pfdebug pfmerge pfselftest',
    reason: NO_SUCH_TYPE,
  },
  {
    topic: 'Functions',
    names: 'fcall fcall_ro function|dump function|load function|restore',
    reason: NO_FUNCTIONS,
  },
  {
    topic: 'Replication',
    names: 'replicaof slaveof sync psync replconf failover migrate restore-asking',
    reason: RAFT,
  },
  { topic: 'Persistence', names: 'save bgsave bgrewriteaof', reason: DURABLE },
  {
    topic: 'Redis Cluster and Sentinel',
    names: 'cluster asking',
    reason: ONE_GROUP,
    literal: 'ERR This instance has cluster support disabled',
  },
  {
    topic: 'Redis Cluster and Sentinel',
    names: 'sentinel',
    reason: 'must fail on a data port: clients take a node that answers it for a Sentinel',
    literal: 'ERR this is no Sentinel: every node takes every command and forwards it to the leader',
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
