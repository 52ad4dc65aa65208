/**
 * KalamDB's CLUSTER statements. Each returns one row per Raft group, whose `success` tells whether the action took
 * effect. Snapshots and the log belong to the node that receives the statement, or for a shard that it lacks, to one
 * that has it.
 */

import type { GroupStatus } from '../../api/execute.ts'
import type { Group } from '../../api/group.ts'
import { groupName } from '../../api/group-summary.ts'
import type { ResultColumn } from '../../api/sql.ts'
import { errorMeaning } from '../../protocol/errors.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { ClusterAction } from '../../sql/parser/cluster-syntax.ts'
import type { Value } from '../../sql/types/value.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { inParallel, wait } from '../runtime/driver.ts'
import { refusal } from '../runtime/outcome.ts'
import { reportOf } from '../runtime/reports.ts'
import { type ShardCall, type ShardCaller, tryShard } from '../shards/shard-call.ts'
import { answerOf, columnsOf } from '../system/small-answer.ts'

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
type ActionAnswer = readonly [error: string | null, snapshotIndex?: number]

export function clusterColumns({ name }: ClusterAction): ResultColumn[] {
  return name === 'clear' ? CLEAR_COLUMNS : COLUMNS
}

export const cluster: RunnerOf<'cluster'> = function* (call, { action }) {
  const { host } = call
  const { name: self, groups, reasons } = host.status()
  if (groups.length === 0) throw refusal('NOT_READY', reasons[0])
  const count = 1 + host.group.state.sharding.count
  const target = 'node' in action && typeof action.node === 'number' ? action.node : null
  const upto = 'upto' in action ? action.upto : null
  function* rowOf(id: number): Pauses<Value[]> {
    const leader = groups.find((group) => group.id === id)?.leader ?? ''
    const [error, index = null] = yield* askGroup(call, id, { action, self, leader })
    const row = [action.name, groupName(id, count), error === null, error, index, target, upto, null]
    return action.name === 'clear' ? [...row, ...NOTHING_TO_CLEAR] : row
  }
  const rows = yield* inParallel(Array.from({ length: count }, (_, id) => rowOf(id)))
  return answerOf(call, clusterColumns(action), rows)
}

/** A group that cannot be reached fails only its own row. */
function* askGroup(call: StatementCall, id: number, request: GroupAction): Pauses<ActionAnswer> {
  const { action, self } = request
  const isAboutSelf = action.name === 'stepdown' || action.name === 'trigger-election'
  if (isAboutSelf && call.host.shardMap.localState(id) !== 'serving')
    return [`${self} is not a voter of this shard`]
  const outcome = yield* tryShard(call.host, id, CLUSTER_ACTION, request, call)
  return outcome.kind === 'answer' ? outcome.answer : [reportOf(outcome.error).message]
}

interface GroupAction extends Pick<GroupStatus, 'leader'> {
  readonly action: ClusterAction
  /** The name of the node that has received the statement. */
  readonly self: string
}

export const CLUSTER_ACTION: ShardCall<GroupAction, ActionAnswer> = {
  name: 'cluster action',
  isChange: true,
  run: runInGroup,
}

function* runInGroup(
  { group }: QueryHost,
  { action, self, leader }: GroupAction,
  { options }: ShardCaller,
): Pauses<ActionAnswer> {
  switch (action.name) {
    case 'snapshot':
      return yield* snapshot(group)
    case 'purge':
      return yield* purge(group, action.upto)
    case 'transfer-leader':
      return yield* transferLeader(group, action.node)
    case 'trigger-election':
      // A follower cannot win against a working leader (PreVote), so the leader must hand over.
      if (leader === self) return [`${self} is already the leader`]
      return yield* administer(group, { kind: 'transferLeader', to: self })
    case 'stepdown':
      // Forwarded to the leader, this could make a leader of the very node that is meant to step down.
      if (leader !== self) return [`${self} is not the leader${leader && `; ${leader} is`}`]
      if (group.cluster.voters.length === 1) return [`${self} is the only voter`]
      return yield* administer(group, { kind: 'transferLeader', to: null })
    case 'rebalance':
      if (group.id !== META_GROUP) return yield* administer(group, { kind: 'rebalance' })
      // The meta group has no preferred leader (M5), so any will do.
      return yield* wait<ActionAnswer>((done) =>
        group.readBarrier({ ...options, consistency: 'linearizable' }, (code) =>
          done([code && errorMeaning(code)]),
        ),
      )
    case 'clear':
      return [null]
  }
}

function administer(group: Group, request: Parameters<Group['admin']>[0]): Pauses<ActionAnswer> {
  return wait((done) => group.admin(request, (error) => done([error])))
}

function snapshot(group: Group): Pauses<ActionAnswer> {
  return wait((done) =>
    group.checkpoint((checkpoint) => {
      if (checkpoint === null) return done(['the state could not be flushed to disk in time'])
      checkpoint.snapshot.release()
      done([null, checkpoint.snapshot.index])
    }),
  )
}

/** Only log that a snapshot covers can be discarded, so this takes one first. */
function* purge(group: Group, upto: number): Pauses<ActionAnswer> {
  const { appliedIndex } = group.cluster
  if (upto > appliedIndex) return [`this node has applied the log only up to ${appliedIndex}`]
  const [error, index] = yield* snapshot(group)
  if (index === undefined) return [error]
  const purged = group.discardLog(upto)
  const needed = `a snapshot transfer or the log archive still needs the entries after ${purged}`
  return [purged >= upto ? null : needed, index]
}

/** KalamDB's node 2 is node2 here. Any other name that ends in the number counts too, unless that is ambiguous. */
function* transferLeader(group: Group, node: number | string): Pauses<ActionAnswer> {
  const names = group.cluster.members.map(({ name }) => name)
  const exact = typeof node === 'string' ? node : names.find((name) => name === `node${node}`)
  const matches =
    exact === undefined ? names.filter((name) => Number(/\d+$/.exec(name)?.[0]) === node) : [exact]
  const [to] = matches
  if (to !== undefined && matches.length === 1)
    return yield* administer(group, { kind: 'transferLeader', to })
  const which = to === undefined ? 'no member has' : 'several members have'
  return [`${which} the number ${node}; give one of the names ${names.join(', ')}`]
}
