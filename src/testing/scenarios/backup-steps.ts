/**
 * Steps of the disaster recovery drill: what an operator does to get from a running cluster to a new one, and which
 * process may be killed during each step. A new step or victim is one more line in the lists at the end.
 */
import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import type { BackupHeader } from '../../storage/backup/types.ts'
import { TestCluster } from '../processes/cluster.ts'
import { type KvorumResult, peerAddress, startKvorum, urlOf } from '../processes/kvorum.ts'
import { NodeProcess } from '../processes/node-process.ts'
import type { RestoreDrill } from './backup-drill.ts'

/** Something that can be killed immediately. kill() resolves once it has exited. */
export interface Killable {
  kill(): Promise<void>
}

export interface StepAttempt extends Killable {
  /** Resolves to false if it was interrupted and must be repeated. Rejects on an unexplained failure. */
  readonly done: Promise<boolean>
  /** A victim is being killed, so no outcome counts as a failure. */
  isDisturbed: boolean
}

export interface DrillStep {
  readonly name: string
  /** `isRepeated` means that an earlier attempt was interrupted, possibly after it had finished its work. */
  readonly begin: (drill: RestoreDrill, isRepeated: boolean) => Promise<StepAttempt>
}

/** A step, and optionally the victim that is killed during it. */
export interface DrillPart {
  readonly step: DrillStep
  readonly victim?: (drill: RestoreDrill, attempt: StepAttempt) => Promise<Killable> | Killable
}

/** Exit statuses of kvorum for no node, no leader or quorum, and a timeout. */
const TRANSIENT_STATUSES = new Set([6, 7, 8])

/** A command that is rerun if it was killed or asks for a retry. `isDone` may accept other signs of success. */
function command(
  words: readonly string[],
  isDone: (result: KvorumResult) => boolean = ({ status }) => status === 0,
): StepAttempt {
  const running = startKvorum(words)
  const end = async (): Promise<boolean> => {
    const result = await running.result
    if (isDone(result)) return true
    const { status, stderr } = result
    const isTransient =
      attempt.isDisturbed || TRANSIENT_STATUSES.has(status) || /(try|ask) again/.test(stderr)
    assert.ok(isTransient, `kvorum ${words.join(' ')} ended with status ${status}: ${stderr}`)
    return false
  }
  const kill = async (): Promise<void> => {
    running.child.kill('SIGKILL')
    await running.result
  }
  const attempt: StepAttempt = { kill, done: end(), isDisturbed: false }
  return attempt
}

/** The other nodes are listed too, so that they serve the backup if the first one dies. */
const backup: DrillStep = {
  name: 'backup',
  async begin(drill) {
    const { cluster, destination } = drill
    const source = must(cluster.others(await cluster.leader())[0], 'follower')
    drill.source = source
    const nodes = [source, ...cluster.others(source)].flatMap((node) => ['-u', urlOf(node)])
    return command([...nodes, 'backup', '--to', destination, '--json'], ({ status, stdout }) => {
      if (status !== 0) return false
      const { id, head } = JSON.parse(stdout) as { id: string; head: BackupHeader }
      drill.taken(id, head)
      return true
    })
  },
}

/** Destroys all processes and all data directories. */
const destroy: DrillStep = {
  name: 'destroy everything',
  async begin(drill) {
    await drill.destroy()
    return { kill: async () => {}, done: Promise.resolve(true), isDisturbed: false }
  },
}

function restoreWith(wordsOf: (drill: RestoreDrill) => readonly string[]): DrillStep {
  return {
    name: 'restore',
    async begin(drill, isRepeated) {
      const { folder } = drill
      return command(['restore', ...wordsOf(drill), '--data', folder], ({ status, stderr }) => {
        return status === 0 || (isRepeated && stderr.includes(`${folder} is not empty`))
      })
    },
  }
}

/** The restored node takes the name of the node that the backup was read from. */
const restore = restoreWith(({ destination }) => [destination])

/** Uses the node's old flags, because an operator's unit file still names the members that are gone. */
const firstStart: DrillStep = {
  name: 'first start',
  async begin(drill) {
    const node =
      drill.restored ?? new NodeProcess({ ...drill.initialMember(drill.name).options, data: drill.folder })
    if (drill.restored === null) drill.cluster.nodes.push(node)
    drill.restored = node
    return start(node)
  },
}

const addNode: DrillStep = {
  name: 'node add',
  async begin(drill, isRepeated) {
    const { cluster } = drill
    if (!isRepeated)
      drill.joining = await cluster.addProcess(drill.missingName(), TestCluster.members(cluster.running))
    const joining = must(drill.joining, 'new node')
    if (!joining.isRunning) joining.start()
    const member = urlOf(must(drill.restored, 'restored node'))
    const adding = command(['-u', member, 'node', 'add', joining.name, peerAddress(joining)])
    const done = adding.done.then(async (isAdded) => {
      if (isAdded) await joining.ready()
      return isAdded
    })
    return Object.assign(adding, { done })
  },
}

function start(node: NodeProcess): StepAttempt {
  if (!node.isRunning) node.start()
  const failed = (error: Error): false => {
    if (attempt.isDisturbed) return false
    throw error
  }
  const done = node.ready().then(() => true, failed)
  const attempt: StepAttempt = { kill: () => node.kill(), done, isDisturbed: false }
  return attempt
}

const itself = (_drill: RestoreDrill, attempt: StepAttempt): Killable => attempt
const theRestored = ({ restored }: RestoreDrill): Killable => must(restored, 'restored node')

export const BACKUP: readonly DrillPart[] = [{ step: backup }]

/** Grows the cluster from one node to three. */
export const JOIN: readonly DrillPart[] = [{ step: addNode }, { step: addNode }]

/** Destroys the cluster and recovers it, without interruptions. */
export const RECOVERY: readonly DrillPart[] = [
  { step: destroy },
  { step: restore },
  { step: firstStart },
  { step: addNode },
]

/** Recovers a single node to a point in time after the backup in `file`. */
export function pointInTimeRecovery(timestamp: Date, file: string): readonly DrillPart[] {
  return [
    { step: destroy },
    { step: restoreWith(({ name }) => [file, '--until', timestamp.toISOString(), '--node-id', name]) },
    { step: firstStart },
  ]
}

export const INTERRUPTED_BACKUP: readonly DrillPart[] = [
  { step: backup, victim: ({ source }) => must(source, 'source') },
  { step: backup, victim: ({ cluster }) => cluster.leader() },
  { step: backup, victim: itself },
]

/** Recovers three nodes, with a kill in every step. */
export const INTERRUPTED_RECOVERY: readonly DrillPart[] = [
  { step: destroy },
  { step: restore, victim: itself },
  { step: firstStart, victim: itself },
  { step: addNode, victim: theRestored },
  { step: addNode, victim: ({ joining }) => must(joining, 'new node') },
]
