/** Task fixture: a simulated cluster with two shards, a user in each, and their USER table `notes`. */

import { must } from '../../lib/assert.ts'
import { groupOfOwner } from '../../protocol/shards.ts'
import type { SmallClusterOptions } from '../node-sim/small-cluster.ts'
import { FileCluster } from './file-cluster.ts'

const SHARDS = 2

/** A name that begins with `prefix` and belongs to the shard. */
export function nameInShard(prefix: string, shard: number): string {
  return groupOfOwner(prefix, SHARDS) === shard ? prefix : nameInShard(`${prefix}x`, shard)
}

/** They belong to the shards 1 and 2. */
export const ANN = 'ann'
export const BOB = 'bob'

export class TaskCluster extends FileCluster {
  constructor(options: SmallClusterOptions = {}) {
    super({ params: { shards: SHARDS }, ...options })
    this.rows('CREATE USER TABLE notes (id INT PRIMARY KEY, text TEXT)')
    for (const user of [ANN, BOB]) this.addUser(user)
  }

  /** The user gets one note. */
  addUser(name: string): void {
    this.rows(`CREATE USER '${name}' WITH PASSWORD 'a long password'`)
    this.rows(`EXECUTE AS USER '${name}' (INSERT INTO notes VALUES (1, 'first'))`)
  }

  /** Returns the code of the error, or 'ok'. */
  sendAs(user: string, text: string): string {
    return this.send(`EXECUTE AS USER '${user}' (${text})`)
  }

  /** The message of the last statement, or of its error. */
  message(text: string): string {
    const { results, error } = this.answer(text)
    if (error !== null)
      return error.kind === 'sql'
        ? `${error.failure.message} (${error.failure.values})`
        : `${error.code}: ${error.detail}`
    const last = results.at(-1)
    return last?.kind === 'done' ? last.message : ''
  }

  /** Returns the id of the job that the last statement names. */
  start(text: string): string {
    const message = this.message(text)
    return must(/[A-Z]{2}-[0-9a-f]{12}/.exec(message)?.[0], `job id in: ${message}`)
  }

  statusOf(id: string): string {
    return String(
      this.rows("SELECT status || ': ' || COALESCE(message, '') FROM system.jobs WHERE job_id = $1", id),
    )
  }

  /** Waits until no replica has a task or an unfinished job. */
  settle(): void {
    const isIdle = (): boolean =>
      this.nodes.machines.every(({ node }) =>
        node?.engines.every(
          ({ sharding, tables }) =>
            [...sharding.tasks.all].length === 0 &&
            tables.maintenance.jobs.every(({ finishedMs }) => finishedMs > 0),
        ),
      )
    this.nodes.until('all tasks to end', this.nodes.world.polled(isIdle))
  }

  outcomeOf(id: string): string {
    this.settle()
    return this.statusOf(id)
  }

  /** Drops a shard's Raft messages until the returned function is called, or the nodes restart. */
  stall(shard: number): () => void {
    const groups = this.nodes.machines.map(({ node }) => must(node?.groups.all[shard], 'shard'))
    for (const group of groups) group.onFrame = () => {}
    return () => {
      for (const group of groups) Reflect.deleteProperty(group, 'onFrame')
    }
  }

  /** The nodes load saved states, instead of only replaying their logs. */
  restartFromCheckpoints(): void {
    for (const machine of this.nodes.machines) {
      for (const group of must(machine.node, 'node').groups.all)
        this.nodes.ask(machine, (_node, done) =>
          group.checkpoint((made) => done(made?.snapshot.release() ?? true)),
        )
    }
    for (const machine of this.nodes.machines) machine.crash()
    this.nodes.startAll()
  }
}
