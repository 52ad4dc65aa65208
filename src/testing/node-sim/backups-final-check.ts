/**
 * Final check of a run with backups: all finished backups exist, a healthy cluster provides one promptly, and new
 * clusters are restored from them, while the old cluster is either destroyed or keeps running alongside.
 */
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import { parseBackupId } from '../../storage/backup/names.ts'
import type { BackupWorkload } from './backup-workload.ts'
import { command } from './commands.ts'
import { markOf } from './derived-cluster.ts'
import type { Machine } from './machine.ts'
import { RETRY_TIMEOUT_MS, retryUntilAnswered } from './retry-until-answered.ts'
import type { NodeSimulation } from './simulation.ts'
import { check } from './violation.ts'

/** A node may take a minute to report that it cannot write its SSTables. */
const ENDED_MS = 90_000
/** A backup waits for processes that remove old backups, for a minute if they have died. */
const TAKEN_MS = 90_000
const RESTORED_MS = 60_000
/** How long the old and the new cluster may try to reach each other. */
const COEXIST_MS = 1_000
/** The destination may have been full, so the leader may be retrying with backoff. */
const ARCHIVED_MS = 60_000
const POLL_MS = 20
const NEW_NAMES = ['x1', 'x2', 'x3', 'x4', 'x5']

export function verifyBackups(simulation: NodeSimulation, backups: BackupWorkload): void {
  const random = new SeededRandom(simulation.world.seed).fork('restores')
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)] as T
  const members = simulation.machines.filter(({ removed }) => !removed)
  checkAllExist(simulation, backups, members, pick(members))

  const { destination, open, survivors } = backups
  const isDestroyed = members.length < 3 || random.below(3) > 0
  const isAtHome = !isDestroyed || random.below(2) === 0
  const first = random.below(members.length)
  const count = isDestroyed ? pick(simulation.params.movesReplicas ? [1, 3, 4, 5] : [1, 1, 2, 3]) : 1
  const old = members.map(({ name }) => name)
  const names = isAtHome ? old.slice(first, first + count) : NEW_NAMES.slice(0, count)
  for (const machine of members) {
    if (!isDestroyed && !names.includes(machine.name)) continue
    machine.removed = true
    machine.kill()
  }
  const ids = destination.backups()
  const id = pick([must(ids.at(-1), 'backup'), pick(ids)])
  const restorePoint = backups.pickRestorePoint(id, random, isDestroyed)
  const cluster = backups.restore({ id, names, restorePoint }, () => {})
  if (survivors.length > 0) backups.recover(pick(survivors))
  wait(simulation, RESTORED_MS, `new clusters of backup ${id} and a survivor`, () => open.size === 0)
  if (!isDestroyed) checkIsolation(simulation, names)
  cluster.end()
}

/** `source` is the member that provides a final backup. */
function checkAllExist(
  simulation: NodeSimulation,
  { takers, destination, open }: BackupWorkload,
  members: readonly Machine[],
  source: Machine,
): void {
  const { params, invariants } = simulation
  const areReleased = (): boolean => members.every(({ node }) => node?.backups.size === 0)
  wait(simulation, ENDED_MS, 'backups and restores end', () => takers.pending === 0 && open.size === 0)
  wait(simulation, TAKEN_MS, 'nodes let go of their backups', areReleased)
  const before = takers.finished.length
  takers.take(source)
  wait(simulation, TAKEN_MS, 'a last backup', () => takers.pending === 0)
  check(takers.finished.length > before, () => 'A cluster that is well gives no backup')
  takers.verify()
  if (params.backupEveryMs === 0 || params.shards > 0) return
  const { committed } = invariants
  wait(simulation, ARCHIVED_MS, `the log is archived up to ${committed}`, () => {
    const newest = parseBackupId(destination.backups().at(-1) ?? '')
    return newest !== null && destination.archivedFrom(newest.index) >= committed
  })
}

/** Checks that the old cluster keeps running and receives no data from the new one. */
function checkIsolation(simulation: NodeSimulation, names: readonly string[]): void {
  const { machines, recorder, world } = simulation
  const endMs = world.nowMs + COEXIST_MS
  wait(simulation, COEXIST_MS * 2, 'time', () => world.nowMs > endMs)
  const others = machines.filter(({ removed }) => !removed)
  let pending = others.length * names.length
  for (const machine of others)
    for (const name of names)
      retryUntilAnswered(machine, recorder, { command: command('get', markOf(name)), parts: [] }, (reply) => {
        check(reply === null, () => `${machine.name} has a key of another cluster`)
        pending--
      })
  wait(simulation, RETRY_TIMEOUT_MS, 'the old cluster goes on', () => pending === 0)
}

/** Polls at intervals, because some of these conditions are expensive. */
function wait(simulation: NodeSimulation, timeoutMs: number, what: string, condition: () => boolean): void {
  const { world } = simulation
  let nextPollMs = 0
  const poll = (): boolean => {
    if (world.nowMs < nextPollMs) return false
    nextPollMs = world.nowMs + POLL_MS
    return condition()
  }
  simulation.runUntil(poll, () => what, timeoutMs)
}
