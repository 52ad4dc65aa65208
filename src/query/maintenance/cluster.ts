/**
 * KalamDB's CLUSTER statements. Each returns one row per Raft group, whose `success` tells whether the action took
 * effect. Snapshots and the log belong to the node that receives the statement, or for a shard that it lacks, to one
 * that has it.
 */

import type { ExecuteOptions, GroupStatus } from '../../api/execute.ts'
import { groupName } from '../../api/group-summary.ts'
import type { ResultColumn } from '../../api/sql.ts'
import { errorMeaning } from '../../protocol/errors.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import type { ClusterAction } from '../../sql/parser/cluster-syntax.ts'
import type { Value } from '../../sql/types/value.ts'
import type { CallbackRunnerOf } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { refusedWith } from '../runtime/outcome.ts'
import { reportOf } from '../runtime/reports.ts'
import { callShardCallback, type ShardCall } from '../shards/shard-call.ts'
import { answerRowsCallback, columnsOf } from '../system/small-answer.ts'

const COLUMNS = columnsOf({
  action: 'text',
  group_id: 'text',
  success: 'boolean',
  error: 'text?',
  snapshot_index: 'bigint?',
  target_node_id: 'bigint?',
  upto: 'bigint?',
  snapshots_dir: 'text?',
})
const CLEAR_COLUMNS = [
  ...COLUMNS,
  ...columnsOf({
    snapshots_dir_exists: 'boolean',
    total_snapshots_found: 'bigint',
    total_size_bytes: 'bigint',
    snapshots_cleared: 'bigint',
    cleared_size_bytes: 'bigint',
    error_count: 'bigint',
  }),
]
/** A Raft snapshot is the store's current SSTables, so no old snapshot is ever kept. */
const NOTHING_TO_CLEAR = [false, 0, 0, 0, 0, 0]

/** `error` is null if the action took effect. */
type ActionDone = (error: string | null, snapshotIndex?: number) => void

export function clusterColumns({ name }: ClusterAction): readonly ResultColumn[] {
  return name === 'clear' ? CLEAR_COLUMNS : COLUMNS
}

export const cluster: CallbackRunnerOf<'cluster'> = (host, call, { action }, done) => {
  const { name: self, groups, reasons } = host.status()
  if (groups.length === 0) return done(refusedWith('NOT_READY', reasons[0]))
  const count = 1 + host.group.state.sharding.count
  const target = 'node' in action && typeof action.node === 'number' ? action.node : null
  const upto = 'upto' in action ? action.upto : null
  const rows: Value[][] = []
  let left = count
  for (let id = 0; id < count; id++) {
    const answer: ActionDone = (error, snapshotIndex) => {
      const row = [
        action.name,
        groupName(id, count),
        error === null,
        error,
        snapshotIndex ?? null,
        target,
        upto,
        null,
      ]
      rows[id] = action.name === 'clear' ? [...row, ...NOTHING_TO_CLEAR] : row
      if (--left === 0) done(answerRowsCallback(call, clusterColumns(action), rows))
    }
    const leader = groups.find((group) => group.id === id)?.leader ?? ''
    const isAboutSelf = action.name === 'stepdown' || action.name === 'trigger-election'
    if (isAboutSelf && host.shardMap.localState(id) !== 'serving')
      answer(`${self} is not a voter of this shard`)
    else
      callShardCallback(host, id, CLUSTER_ACTION, { action, self, leader }, call, (outcome) =>
        outcome.kind === 'answer' ? answer(...outcome.answer) : answer(reportOf(outcome.error).message),
      )
  }
}

interface GroupAction extends Pick<GroupStatus, 'leader'> {
  readonly action: ClusterAction
  /** The name of the node that has received the statement. */
  readonly self: string
}

export const CLUSTER_ACTION: ShardCall<GroupAction, Parameters<ActionDone>> = {
  name: 'cluster action',
  isChange: true,
  runCallback: (host, request, { options }, done) =>
    runInGroup(host, request, options, (...answer) => done({ kind: 'answer', answer })),
}

function runInGroup(
  host: QueryHost,
  { action, self, leader }: GroupAction,
  options: ExecuteOptions,
  answer: ActionDone,
): void {
  const { group } = host
  switch (action.name) {
    case 'snapshot':
      return snapshot(host, answer)
    case 'purge':
      return purge(host, action.upto, answer)
    case 'transfer-leader':
      return transferLeader(host, action.node, answer)
    case 'trigger-election':
      // A follower cannot win against a working leader (PreVote), so the leader must hand over.
      if (leader === self) return answer(`${self} is already the leader`)
      return group.admin({ kind: 'transferLeader', to: self }, answer)
    case 'stepdown':
      // Forwarded to the leader, this could make a leader of the very node that is meant to step down.
      if (leader !== self) return answer(`${self} is not the leader${leader && `; ${leader} is`}`)
      if (group.cluster.voters.length === 1) return answer(`${self} is the only voter`)
      return group.admin({ kind: 'transferLeader', to: null }, answer)
    case 'rebalance':
      if (group.id !== META_GROUP) return group.admin({ kind: 'rebalance' }, answer)
      // The meta group has no preferred leader (M5), so any will do.
      return group.readBarrier({ ...options, consistency: 'linearizable' }, (code) =>
        answer(code && errorMeaning(code)),
      )
    case 'clear':
      return answer(null)
  }
}

function snapshot({ group }: QueryHost, done: ActionDone): void {
  group.checkpoint((checkpoint) => {
    if (checkpoint === null) return done('the state could not be flushed to disk in time')
    checkpoint.snapshot.release()
    done(null, checkpoint.snapshot.index)
  })
}

/** Only log that a snapshot covers can be discarded, so this takes one first. */
function purge(host: QueryHost, upto: number, done: ActionDone): void {
  const { appliedIndex } = host.group.cluster
  if (upto > appliedIndex) return done(`this node has applied the log only up to ${appliedIndex}`)
  snapshot(host, (error, index) => {
    if (error !== null) return done(error)
    const purged = host.group.discardLog(upto)
    const needed = `a snapshot transfer or the log archive still needs the entries after ${purged}`
    done(purged >= upto ? null : needed, index)
  })
}

/** KalamDB's node 2 is node2 here. Any other name that ends in the number counts too, unless that is ambiguous. */
function transferLeader({ group }: QueryHost, node: number | string, done: ActionDone): void {
  const names = group.cluster.members.map(({ name }) => name)
  const exact = typeof node === 'string' ? node : names.find((name) => name === `node${node}`)
  const matches =
    exact === undefined ? names.filter((name) => Number(/\d+$/.exec(name)?.[0]) === node) : [exact]
  const [to] = matches
  if (to !== undefined && matches.length === 1) return group.admin({ kind: 'transferLeader', to }, done)
  const which = to === undefined ? 'no member has' : 'several members have'
  done(`${which} the number ${node}; give one of the names ${names.join(', ')}`)
}
