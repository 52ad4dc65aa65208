/** Lock observer: checks the lock table of every node after each command that the node applies (P13, P16, P18). */

import { lockCommands } from '../../../engine/locks/commands.ts'
import { LOCK_KINDS, OVERDRAFT_LOCK } from '../../../engine/locks/lock-request.ts'
import type { LocksView } from '../../../engine/locks/lock-view.ts'
import type { Node } from '../../../node/node.ts'
import { limits } from '../../../protocol/limits.ts'
import { META_GROUP } from '../../../protocol/shards.ts'
import { checkLockTable } from '../../engine/lock-table-driver.ts'
import { CommittedPuts } from '../layers/committed-puts.ts'
import { check, Violation } from '../violation.ts'
import type { TransactionOracle } from './oracle.ts'

/** A client's belief that its connection holds a lock of some kind while it writes. */
export interface LockBelief {
  readonly processId: number
  readonly kind: keyof typeof LOCK_KINDS
}

/** No connection of the workload needs nearly so many. */
const MOST_COMMANDS = 1_000
const LOCK_CODES: ReadonlySet<number> = new Set(Object.values(lockCommands).map(({ code }) => code))

export class LockObserver {
  /** By token, for the writes that no node has applied. */
  readonly beliefs = new Map<string, LockBelief>()
  /** The tokens that were in a command. L5: the command that commits them need not have them. */
  readonly #sent = new Set<string>()
  readonly #puts = new CommittedPuts()
  readonly #oracle: TransactionOracle

  constructor(oracle: TransactionOracle) {
    this.#oracle = oracle
  }

  /** Call it before the process applies anything. The counts include every replica. */
  follow(node: Node, name: string): void {
    const { engine } = node
    let written: Buffer[] = []
    this.#puts.follow(node, META_GROUP, (_key, value) => value !== null && written.push(value))
    const executeWrite = engine.executeWrite.bind(engine)
    const load = engine.load.bind(engine)
    engine.executeWrite = (command, ...rest) => {
      const { locks, tables } = engine
      const { lastSeq, definitions } = tables
      const privateTables = privateTablesOf(locks)
      const { holders } = locks.stats
      const changes = changesOf(tables)
      const unfounded = [...this.beliefs]
        .filter(([token]) => this.#sent.has(token) || hasToken(command.args, token))
        .map(([token, belief]) => ({ token, isLost: !holds(locks, belief) }))
      written = []
      const reply = executeWrite(command, ...rest)
      for (const { token, isLost } of unfounded) {
        if (isLost && hasToken(command.args, token)) this.#oracle.count('writes without their locks')
        this.#sent.add(token)
        if (tables.lastSeq === lastSeq || !(hasToken(command.args, token) || hasToken(written, token)))
          continue
        check(!isLost, () => `${name} accepted the write of ${token}, although its client had lost a lock`)
        // From now on, the token is also part of other clients' writes.
        this.beliefs.delete(token)
      }
      if (command.code === lockCommands.endHolders.code && locks.stats.holders < holders)
        this.#oracle.count('leases expired')
      if (privateTables > privateTablesOf(locks))
        this.#oracle.count(tables.definitions === definitions ? 'loads dropped' : 'loads committed')
      if (command.code === lockCommands.endHolders.code && privateTables > privateTablesOf(locks))
        this.#oracle.count('loads expired')
      if (tables.definitions === definitions && changesOf(tables) - changes > limits.sqlChangedRows)
        this.#oracle.count('large commits')
      if (
        command.code === lockCommands.takeLocks.code &&
        locks.holders().some(({ waiting }) => waiting?.name === OVERDRAFT_LOCK.name)
      )
        this.#oracle.count('overdraft waits')
      if (LOCK_CODES.has(command.code)) checkLocks(locks, name)
      return reply
    }
    engine.load = (state) => {
      load(state)
      if (engine.locks.stats.holders > 0) this.#oracle.count('snapshots with locks')
      if (privateTablesOf(engine.locks) > 0) this.#oracle.count('snapshots with loads')
      checkLocks(engine.locks, name)
    }
  }
}

function hasToken(buffers: readonly Buffer[], token: string): boolean {
  return buffers.some((buffer) => buffer.includes(token))
}

function holds(locks: LocksView, { processId, kind }: LockBelief): boolean {
  return locks
    .holders()
    .some(
      ({ client, grants }) =>
        client.processId === processId && grants.some(({ name }) => name.startsWith(LOCK_KINDS[kind])),
    )
}

function changesOf(tables: Node['engine']['tables']): number {
  return tables.definitions.tables.reduce((sum, { id }) => sum + tables.changesOf(id), 0)
}

function privateTablesOf(locks: LocksView): number {
  const grants = locks.holders().flatMap((holder) => holder.grants)
  return grants.filter(({ name }) => name.startsWith(LOCK_KINDS.privateTable)).length
}

function checkLocks(locks: LocksView, where: string): void {
  try {
    checkLockTable(locks)
  } catch (error) {
    throw new Violation(`The lock table of ${where} is wrong: ${(error as Error).message}`)
  }
  for (const { client, result } of locks.holders())
    check(result.command < MOST_COMMANDS, () => `Livelock: connection ${client.processId} never gives up`)
}
