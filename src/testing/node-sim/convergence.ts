/**
 * Convergence phase, the second half of a run. All faults are healed; then pending commands must be answered,
 * membership changes must complete, every node must respond and all states must become equal. Finally the histories are
 * checked.
 */

import { ENGINE_LEVEL } from '../../engine/level.ts'
import type { Row } from '../../engine/state/store.ts'
import { must } from '../../lib/assert.ts'
import { fromByteString } from '../../lib/bytes.ts'
import { crc32 } from '../../lib/crc32.ts'
import { checkCollections } from '../engine/collection-invariants.ts'
import { verifyBackups } from './backups-final-check.ts'
import { readAccounts } from './bank-client.ts'
import { asValue, command, type ParsedReply } from './commands.ts'
import type { SimRequest } from './connection.ts'
import { replicaName } from './invariants.ts'
import { checkNoBlocks, hasLayer } from './layers/observer.ts'
import type { Machine } from './machine.ts'
import { hasNoPendingChange } from './migrator.ts'
import { holdersOf } from './placement-checker.ts'
import { RETRY_TIMEOUT_MS, retryUntilAnswered } from './retry-until-answered.ts'
import { misplacedOn, storeOf } from './shard-helpers.ts'
import type { NodeSimulation } from './simulation.ts'
import { finalRows } from './transactions/workload.ts'
import { readRowsOf } from './user-admin-client.ts'
import { check } from './violation.ts'

/** Longer than a command's deadline. */
const ANSWERS_MS = 15_000
const MEMBERS_MS = 90_000
const EQUAL_MS = 30_000
const LEVEL_MS = 10_000
const RECEIVED_MS = 1_000
/** A watcher may be thousands of events behind, and occasionally lists all keys. */
const CATCH_UP_MS = 120_000
/** The job that removes expired rows runs once a minute. */
const EXPIRED_MS = 180_000
const ASK_AGAIN_MS = 1_000
const ROWS = 1_000_000

/** The stored state of one member. */
interface Content {
  readonly name: string
  readonly index: number
  readonly state: number
  readonly rows: number
  readonly records: readonly Row[]
}

export class Convergence {
  readonly #simulation: NodeSimulation

  constructor(simulation: NodeSimulation) {
    this.#simulation = simulation
  }

  run(): void {
    const { clients, faults, machines, membership, recorder, params, world } = this.#simulation
    const { shared, batchSenders, workers, backups } = this.#simulation
    const asking = [...clients, ...batchSenders, ...workers]
    shared.isStopped = true
    for (const worker of workers) worker.leave()
    world.note('heal')
    faults.end()
    backups?.end()
    if (params.finalCrash) for (const machine of machines) if (!machine.removed) machine.crash()
    this.#keepRunning()
    this.#await(ANSWERS_MS, 'every command is answered', () => asking.every(({ pending }) => pending === 0))
    this.#await(
      MEMBERS_MS,
      () => `membership change ${membership.description}`,
      () => !membership.isBusy,
    )
    this.#poll(
      EQUAL_MS,
      () => `every member is ready: ${this.#whyNotReady()}`,
      () => this.#members().every(isReady),
    )
    this.#await(LEVEL_MS, 'the engine level is raised on all members', () =>
      this.#members().every(({ node }) => node?.engine.engineLevel === ENGINE_LEVEL),
    )
    if (params.shards > 0) this.#awaitBalance()
    this.#simulation.transactions?.finish(this.#members())
    this.#simulation.owners?.finish(this.#members())
    this.#simulation.triggers?.finish(this.#members())
    this.#simulation.replication?.finish(this.#members())
    const finals = this.#readEverything()
    this.#checkQueueJobs()
    this.#checkScriptCache()
    this.#deleteCollections()
    this.#checkBankTotals()
    this.#checkUserRows()
    this.#checkMigrations()
    this.#checkLayers()
    for (let group = 0; group <= params.shards; group++) this.#awaitEqualState(group)
    this.#await(EQUAL_MS, 'old log segments are retired', () => this.#simulation.logBound.holds)
    this.#await(RECEIVED_MS, 'what was received of snapshots and not installed is gone', () =>
      this.#members().every(({ node }) => node?.stores.every((store) => store.status().receivedFiles === 0)),
    )
    this.#awaitWatchers()
    this.#awaitMirrors()
    recorder.verify(finals)
    if (backups !== null) verifyBackups(this.#simulation, backups)
  }

  #await(timeoutMs: number, what: string | (() => string), condition: () => boolean): void {
    this.#simulation.runUntil(condition, () => (typeof what === 'string' ? what : what()), timeoutMs)
  }

  /** Waits for a condition that is too expensive to evaluate after every event. */
  #poll(timeoutMs: number, what: () => string, condition: () => boolean): void {
    this.#await(timeoutMs, what, this.#simulation.world.polled(condition))
  }

  #whyNotReady(): string {
    const reasonOf = ({ name, node, sim }: Machine): string =>
      `${name} ${node === null ? `does not run (process: ${sim.running})` : node.status().reasons.join(', ')}`
    return this.#members()
      .filter((machine) => !isReady(machine))
      .map(reasonOf)
      .join('; ')
  }

  /** M24: resumes the moves if they are paused, and waits for their end. */
  #awaitBalance(): void {
    const { world, placement } = this.#simulation
    const problem = (): string => this.#members().map(misplacedOn).find(Boolean) ?? ''
    let askMs = 0
    this.#poll(
      MEMBERS_MS,
      () => `the moves end: ${problem()}`,
      () => {
        const paused = this.#members().find(({ node }) => node?.engine.sharding.placement.settings.isPaused)
        if (paused !== undefined && world.nowMs >= askMs) {
          askMs = world.nowMs + ASK_AGAIN_MS
          paused.ask({ kind: 'setPlacement', settings: { isPaused: false } }, () => {})
        }
        return paused === undefined && this.#sameIndex() && problem() === ''
      },
    )
    placement.checkBalance(this.#members())
  }

  #members(group = 0): Machine[] {
    return holdersOf(
      this.#simulation.machines.filter((machine) => !machine.removed),
      group,
    )
  }

  /** Starts every stopped member, now and whenever a node exits. */
  #keepRunning(): void {
    const { world } = this.#simulation
    const poll = (): void => {
      for (const machine of this.#members()) if (!machine.sim.running) machine.start()
      world.schedule(100, 'start machines', poll)
    }
    poll()
  }

  /** Sends the requests to one node, retries each until it is answered, and returns their replies. */
  #sendAll(machine: Machine, what: string, requests: readonly SimRequest[]): ParsedReply[] {
    const replies: ParsedReply[] = []
    let open = requests.length
    for (const [i, request] of requests.entries()) {
      retryUntilAnswered(machine, this.#simulation.recorder, request, (reply) => {
        replies[i] = reply
        open--
      })
    }
    this.#await(RETRY_TIMEOUT_MS, `${machine.name} ${what}`, () => open === 0)
    return replies
  }

  /** Reads every key on every node. These reads are the last operations of the history. */
  #readEverything(): Map<string, number> {
    const { recorder, collectionGroups } = this.#simulation
    const keys = [...recorder.keys].sort()
    const finals = new Map<string, number>()
    for (const machine of this.#members()) {
      const reads = keys.map((key) => {
        const parts = [{ key, input: { kind: 'get' } as const, output: asValue }]
        return collectionGroups.read(key) ?? { command: command('get', key), parts }
      })
      const replies = this.#sendAll(machine, 'answers reads', reads)
      for (const [i, key] of keys.entries()) {
        if (recorder.counters.has(key)) finals.set(key, Number(replies[i] ?? 0))
      }
      this.#sendAll(machine, 'answers a write', [
        { command: command('set', 'last', machine.name), parts: [] },
      ])
    }
    return finals
  }

  /** Deletes collections, so that collection GC runs while the members are compared. */
  #deleteCollections(): void {
    const [machine] = this.#members()
    const { collectionGroups, workshop } = this.#simulation
    const requests = [...collectionGroups.deletions(), ...workshop.deletions()]
    if (machine !== undefined) this.#sendAll(machine, 'deletes collections', requests)
  }

  /** Every node must know every loaded script, whether it arrived in an entry or in a snapshot. */
  #checkScriptCache(): void {
    const { scriptShelf } = this.#simulation
    const shas = [...scriptShelf.loaded]
    if (shas.length === 0) return
    for (const machine of this.#members()) {
      const request = { command: command('script|exists', ...shas), parts: [] }
      const [known] = this.#sendAll(machine, 'says which scripts it knows', [request])
      check(String(known) === String(shas.map(() => 1)), () => `${machine.name} lacks a script: ${known}`)
    }
  }

  #checkBankTotals(): void {
    const { bank } = this.#simulation
    if (!bank.isOpen) return
    for (const machine of this.#members()) {
      this.#askUntilAnswered(`${machine.name} shows all accounts`, (done) =>
        readAccounts(machine, bank, done),
      )
    }
  }

  /** Q18: no change stays pending, and each outcome that was reported is true. */
  #checkMigrations(): void {
    const { migrations, migrators } = this.#simulation
    if (migrators.length === 0) return
    const haveEnded = (): boolean => this.#sameIndex() && this.#members().every(hasNoPendingChange)
    this.#await(EQUAL_MS, 'pending schema changes end', haveEnded)
    for (const machine of this.#members()) migrations.checkOutcomes(machine)
  }

  /** L6, L9: every layer is merged or dropped, and has left its tables consistent. */
  #checkLayers(): void {
    this.#poll(
      EQUAL_MS,
      () => 'all layers end',
      () => !this.#hasLayers(),
    )
    if (this.#simulation.layers.counts.layers === 0) return
    const problems = finalRows(this.#simulation, must(this.#members()[0], 'member'), 'CHECK DATABASE')
    check(problems.length === 0, () => `CHECK DATABASE finds ${problems.join('; ')}`)
  }

  #hasLayers(): boolean {
    return this.#members().some(({ node }) => node === null || hasLayer(node))
  }

  /** Every job must have been taken by a worker or be in a list, on every node. */
  #checkQueueJobs(): void {
    const { workers, workshop } = this.#simulation
    if (workers.length === 0) return
    for (const machine of this.#members()) {
      const reads = workshop.keys.map((key) => ({ command: command('lrange', key, 0, -1), parts: [] }))
      workshop.verify(this.#sendAll(machine, 'shows all jobs', reads).flat() as string[])
    }
  }

  /** Retries after an error or no reply, since the node may have exited or have no leader yet. */
  #askUntilAnswered(what: string, ask: (done: () => void) => void): void {
    let isAnswered = false
    const again = (): void => {
      if (isAnswered) return
      ask(() => {
        isAnswered = true
      })
      this.#simulation.world.schedule(ASK_AGAIN_MS, 'again', again)
    }
    again()
    this.#await(RETRY_TIMEOUT_MS, what, () => isAnswered)
  }

  /** Live queries of dropped users must have ended, and all other users' rows must be right on every node. */
  #checkUserRows(): void {
    const { people, userClients } = this.#simulation
    const haveEnded = (): boolean =>
      userClients.every(({ hasOnlyAuthorizedQueries }) => hasOnlyAuthorizedQueries)
    this.#await(RETRY_TIMEOUT_MS, 'live queries end with their accounts', haveEnded)
    for (const name of people.names) {
      for (const machine of this.#members()) {
        this.#askUntilAnswered(`${machine.name} shows the rows of ${name}`, (done) =>
          readRowsOf(machine, people, name, done),
        )
      }
    }
  }

  /**
   * Waits until all members have the same engine state and records at the same applied index, and nothing is left of
   * deleted collections or of leases.
   */
  #awaitEqualState(group: number): void {
    const { world } = this.#simulation
    const deadlineMs = world.nowMs + EQUAL_MS
    for (;;) {
      this.#await(EQUAL_MS, `all members apply the same index in group ${group}`, () =>
        this.#sameIndex(group),
      )
      const contents = this.#contents(group)
      if (
        contents !== null &&
        // A request from before the end of the faults may still be retrying its transaction.
        !this.#hasLayers() &&
        this.#sameIndex(group) &&
        contents.every(({ index }) => index === contents[0]?.index)
      ) {
        for (const { name, state, rows } of contents) {
          check(
            state === contents[0]?.state,
            () => `${name} and ${contents[0]?.name} have different engine states`,
          )
          check(rows === contents[0]?.rows, () => `${name} and ${contents[0]?.name} hold different records`)
        }
        checkNoBlocks(contents[0]?.records ?? [])
        this.#simulation.transactions?.checkRecords(this.#members(), contents[0]?.records ?? [])
        this.#simulation.owners?.checkRecords(this.#members(), group, contents[0]?.records ?? [])
        const { faults, waiting } = checkCollections(contents[0]?.records ?? [])
        check(faults.length === 0, () => `Collections: ${faults.join('; ')}`)
        if (waiting === 0 && this.#simulation.leases.haveEnded(contents[0]?.records ?? [])) return
      }
      check(
        world.nowMs < deadlineMs,
        () => 'The members never come to rest, or collections or leases are never removed',
      )
      const restMs = world.nowMs + 200
      this.#await(1_000, 'rest', () => world.nowMs >= restMs)
    }
  }

  /** Every watcher's copy must come to match the listing of the last revision. */
  #awaitWatchers(): void {
    const { watchers } = this.#simulation
    if (watchers.length === 0) return
    const revisionOf = (machine: Machine): number => machine.node?.engine.revision ?? -1
    const last = (): number => Math.max(...this.#members().map(revisionOf))
    const what = (): string =>
      `watchers reach revision ${last()}: ${watchers.map(({ revision }) => revision)}`
    this.#poll(CATCH_UP_MS, what, () => watchers.every((watcher) => watcher.hasReached(last())))
  }

  /** Every copy of a live query must come to match its table, whichever node serves it. */
  #awaitMirrors(): void {
    const { liveClients, params } = this.#simulation
    for (const client of liveClients) client.isSteady = true
    const what = (): string => `copies are whole: ${liveClients.map(({ description }) => description)}`
    this.#poll(CATCH_UP_MS, what, () => liveClients.every(({ hasCaughtUp }) => hasCaughtUp))
    if (liveClients.length > 0 && params.liveTtlSeconds > 0) this.#awaitStreamExpiry()
  }

  /** Q15: no member keeps expired rows. */
  #awaitStreamExpiry(): void {
    this.#await(EXPIRED_MS, 'expired rows are removed at every member', () =>
      this.#members().every(({ node }) => {
        const tables = node?.engine.tables
        const table = tables?.definitions.table('default', 'live') ?? null
        return table === null || tables?.rowsOf(table.id) === 0
      }),
    )
  }

  #sameIndex(group = 0): boolean {
    const indexes = this.#members(group).map((machine) => {
      const replica = machine.node?.groups.get(group)?.replica
      return replica == null || replica.applier.index < replica.core.commitIndex ? -1 : replica.applier.index
    })
    return indexes.every((index) => index > 0 && index === indexes[0])
  }

  /** The stored state of every member, or null if one of them is down. */
  #contents(group: number): Content[] | null {
    const found: Content[] = []
    const members = this.#members(group)
    for (const machine of members) {
      const { node } = machine
      const applier = node?.groups.get(group)?.replica?.applier
      if (node === null || applier === undefined) return null
      const name = replicaName(machine.name, group)
      machine.sim.process.schedule(0, 'read all records', () => {
        storeOf(node, group).fetchRange('', null, ROWS, (error, rows) => {
          check(error === null, () => `${name} cannot read its records: ${error?.message}`)
          const bytes = Buffer.concat(rows.flatMap(({ key, value }) => [fromByteString(key), value]))
          const state = crc32(must(node.engines[group], 'engine').save())
          found.push({ name, index: applier.index, state, rows: crc32(bytes), records: rows })
        })
      })
    }
    this.#await(RETRY_TIMEOUT_MS, 'all records are read', () => found.length === members.length)
    return found
  }
}

function isReady(machine: Machine): boolean {
  const { node } = machine
  return node !== null && node.group.replica !== null && node.status().ready
}
