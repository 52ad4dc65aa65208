/**
 * Steps of the disaster recovery drill: what an operator does to get from a running cluster to a new one, and which
 * process may be killed during each step. A new step or victim is one more line in the lists at the end.
 */
import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import type { BackupHead } from '../../storage/backup/types.ts'
import { TestCluster } from '../processes/cluster.ts'
import { type KvorumResult, peerAddress, startKvorum, urlOf } from '../processes/kvorum.ts'
import { NodeProcess } from '../processes/node-process.ts'
import type { Drill } from './backup-drill.ts'

/** Something that can be killed immediately. kill() resolves once it has exited. */
export interface Killable {
  kill(): Promise<void>
}

export interface Attempt extends Killable {
  /** Resolves to false if it was interrupted and must be repeated. Rejects on an unexplained failure. */
  readonly done: Promise<boolean>
  /** A victim is being killed, so no outcome counts as a failure. */
  isDisturbed: boolean
}

export interface Step {
  readonly name: string
  /** `isRepeated` means that an earlier attempt was interrupted, possibly after it had finished its work. */
  readonly begin: (drill: Drill, isRepeated: boolean) => Promise<Attempt>
}

/** A step, and optionally the victim that is killed during it. */
export interface Part {
  readonly step: Step
  readonly victim?: (drill: Drill, attempt: Attempt) => Promise<Killable> | Killable
}

/** Exit statuses of kvorum for no node, no leader or quorum, and a timeout. */
const PASSING = new Set([6, 7, 8])

/** A command that is rerun if it was killed or asks for a retry. `isDone` may accept other signs of success. */
function command(
  words: readonly string[],
  isDone: (result: KvorumResult) => boolean = ({ status }) => status === 0,
): Attempt {
  const running = startKvorum(words)
  const end = async (): Promise<boolean> => {
    const result = await running.result
    if (isDone(result)) return true
    const { status, stderr } = result
    const isPassing = attempt.isDisturbed || PASSING.has(status) || /(try|ask) again/.test(stderr)
    assert.ok(isPassing, `kvorum ${words.join(' ')} ended with status ${status}: ${stderr}`)
    return false
  }
  const attempt: Attempt = { kill: () => running.kill(), done: end(), isDisturbed: false }
  return attempt
}

/** The other nodes are listed too, so that they serve the backup if the first one dies. */
const backup: Step = {
  name: 'backup',
  async begin(drill) {
    const { cluster, place } = drill
    const source = must(cluster.others(await cluster.leader())[0], 'follower')
    drill.source = source
    const nodes = [source, ...cluster.others(source)].flatMap((node) => ['-u', urlOf(node)])
    return command([...nodes, 'backup', '--to', place, '--json'], ({ status, stdout }) => {
      if (status !== 0) return false
      const { id, head } = JSON.parse(stdout) as { id: string; head: BackupHead }
      drill.taken(id, head)
      return true
    })
  },
}

/** Destroys all processes and all data directories. */
const destroy: Step = {
  name: 'destroy everything',
  async begin(drill) {
    await drill.destroy()
    return { kill: async () => {}, done: Promise.resolve(true), isDisturbed: false }
  },
}

function restoreWith(wordsOf: (drill: Drill) => readonly string[]): Step {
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
const restore = restoreWith(({ place }) => [place])

/** Uses the node's old flags, because an operator's unit file still names the members that are gone. */
const firstStart: Step = {
  name: 'first start',
  async begin(drill) {
    const node =
      drill.restored ?? new NodeProcess({ ...drill.founder(drill.name).options, data: drill.folder })
    if (drill.restored === null) drill.cluster.nodes.push(node)
    drill.restored = node
    return start(node)
  },
}

const addNode: Step = {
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

function start(node: NodeProcess): Attempt {
  if (!node.isRunning) node.start()
  const failed = (error: Error): false => {
    if (attempt.isDisturbed) return false
    throw error
  }
  const done = node.ready().then(() => true, failed)
  const attempt: Attempt = { kill: () => node.kill(), done, isDisturbed: false }
  return attempt
}

const itself = (_drill: Drill, attempt: Attempt): Killable => attempt
const theRestored = ({ restored }: Drill): Killable => must(restored, 'restored node')

export const BACKUP: readonly Part[] = [{ step: backup }]

/** Grows the cluster from one node to three. */
export const JOIN: readonly Part[] = [{ step: addNode }, { step: addNode }]

/** Destroys the cluster and recovers it, without interruptions. */
export const RETURN: readonly Part[] = [
  { step: destroy },
  { step: restore },
  { step: firstStart },
  { step: addNode },
]

/** Recovers a single node to a point in time after the backup in `file`. */
export function returnTo(moment: Date, file: string): readonly Part[] {
  return [
    { step: destroy },
    { step: restoreWith(({ name }) => [file, '--until', moment.toISOString(), '--node-id', name]) },
    { step: firstStart },
  ]
}

export const BROKEN_BACKUP: readonly Part[] = [
  { step: backup, victim: ({ source }) => must(source, 'source') },
  { step: backup, victim: ({ cluster }) => cluster.leader() },
  { step: backup, victim: itself },
]

/** Recovers three nodes, with a kill in every step. */
export const BROKEN_RETURN: readonly Part[] = [
  { step: destroy },
  { step: restore, victim: itself },
  { step: firstStart, victim: itself },
  { step: addNode, victim: theRestored },
  { step: addNode, victim: ({ joining }) => must(joining, 'new node') },
]
