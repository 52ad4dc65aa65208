/**
 * Lease workload. A holder takes a lease, puts keys under it, renews it for a while, and then revokes or abandons it.
 * The checks: its keys are deleted in one command and never early, a key that was overwritten outlives it, and in the
 * end nothing is left of any lease.
 */

import type { ExecuteResult } from '../../api/execute.ts'
import { RECORD_PREFIX_SIZE } from '../../engine/keyspace/keys.ts'
import { kvCommand } from '../../engine/kv/kv-command.ts'
import { leaseCommands } from '../../engine/leases/commands.ts'
import type { Row } from '../../engine/state/store.ts'
import type { Random } from '../../lib/random.ts'
import type { Node } from '../../node/node.ts'
import type { Command, CommandSpec } from '../../protocol/commands.ts'
import type { KvOperation } from '../../protocol/kv.ts'
import { decodeKvReply, isKvFailure } from '../../protocol/kv-reply.ts'
import { limits } from '../../protocol/limits.ts'
import { kvGet, kvPut, kvRequest } from '../engine/kv-requests.ts'
import { optionsOf } from './small-cluster.ts'
import { check } from './violation.ts'
import { type ClientWorld, pickMachine, repeat } from './workload.ts'

const TTL_MS = limits.shortestLeaseMs
const TIMEOUT_MS = 500
const PAUSE_MS = 150
/** The rows of leases, of their keys and of their expiry times (engine/leases/lease.ts). */
const LEASE_ROWS = { from: '\0\0\0\0\x0b', to: '\0\0\0\0\x0e' }
/** The last of a lease's keys may be overwritten, which takes it out of the lease. */
const SUFFIXES = ['a', 'b', 'free']

/** What is known of one lease. Times are log time. */
class Lease {
  readonly id: number
  readonly keys: readonly string[]
  /** An acknowledged grant or renewal keeps the lease alive until this time, unless it is revoked. */
  aliveUntilMs = 0
  /** The earliest time by which the lease is known to have ended. */
  endedMs = Number.POSITIVE_INFINITY
  isRevokeSent = false
  /** These were acknowledged. */
  isRevoked = false
  hasKeys = false
  hasFreeKey = false

  constructor(id: number) {
    this.id = id
    this.keys = SUFFIXES.map((suffix) => `lease:${id}:${suffix}`)
  }

  /** Either fact may be learned first. */
  learn(aliveUntilMs: number, endedMs: number): void {
    this.aliveUntilMs = Math.max(this.aliveUntilMs, aliveUntilMs)
    this.endedMs = Math.min(this.endedMs, endedMs)
    check(
      this.isRevokeSent || this.endedMs >= this.aliveUntilMs,
      () => `Lease ${this.id} ended ${this.aliveUntilMs - this.endedMs} ms early`,
    )
  }
}

/** All leases of a run. */
export class LeaseOracle {
  readonly counts = { leasesGranted: 0, leasesRenewed: 0, leasesRevoked: 0, leasesExpired: 0, leasesRead: 0 }
  readonly #byKey = new Map<string, Lease>()

  add(id: number): Lease {
    const lease = new Lease(id)
    check(!this.#byKey.has(lease.keys[0] as string), () => `Lease ${id} was granted twice`)
    for (const key of lease.keys) this.#byKey.set(key, lease)
    this.counts.leasesGranted++
    return lease
  }

  /** Listens to the deletions that a process applies. */
  follow(node: Node): void {
    node.listen({
      effects: ({ changes, stampMs }) => {
        const deleted = changes.flatMap((change) => (change.kind === 'delete' ? [String(change.key)] : []))
        for (const key of deleted) {
          const lease = this.#byKey.get(key)
          if (lease === undefined) continue
          const isWhole = lease.keys.slice(0, -1).every((one) => deleted.includes(one))
          check(isWhole, () => `Only some keys of lease ${lease.id} were deleted`)
          if (!lease.isRevokeSent && lease.endedMs === Number.POSITIVE_INFINITY) this.counts.leasesExpired++
          lease.learn(0, stampMs)
        }
      },
      reset: () => {},
    })
  }

  /** Given all stored rows: false while a lease has not ended; after that only the overwritten keys may be left. */
  haveEnded(rows: readonly Row[]): boolean {
    if (rows.some(({ key }) => key >= LEASE_ROWS.from && key < LEASE_ROWS.to)) return false
    const stored = new Set(rows.map(({ key }) => key.slice(RECORD_PREFIX_SIZE)))
    for (const [key, lease] of this.#byKey) {
      if (key !== lease.keys.at(-1)) check(!stored.has(key), () => `${key} outlived its lease`)
      else
        check(!lease.hasFreeKey || stored.has(key), () => `${key} was deleted with a lease that it had left`)
    }
    return true
  }
}

export class LeaseHolder {
  readonly #shared: ClientWorld
  readonly #random: Random
  readonly #leases: LeaseOracle
  #lease: Lease | null = null

  constructor(shared: ClientWorld, leases: LeaseOracle, random: Random) {
    this.#shared = shared
    this.#random = random
    this.#leases = leases
    // It does not wait for answers, so its commands overtake each other at different nodes.
    repeat(shared, random, 'lease holder thinks', PAUSE_MS, () => this.#act())
  }

  #act(): void {
    const lease = this.#lease
    const choice = this.#random.below(16)
    if (lease === null || choice === 0) this.#grant()
    else if (choice === 1) this.#revoke(lease)
    else if (choice < 4 && lease.hasKeys) this.#overwrite(lease)
    else if (choice < 10) this.#renew(lease)
    else this.#read(lease)
  }

  /** Takes a new lease and abandons the previous one. */
  #grant(): void {
    this.#send(leaseCommand(leaseCommands.grantLease, TTL_MS), ({ error, reply }, sentMs) => {
      if (error !== null || reply[0] !== ':'.charCodeAt(0)) return
      const lease = this.#leases.add(Number(reply.toString('latin1', 1)))
      lease.learn(sentMs + TTL_MS, Number.POSITIVE_INFINITY)
      this.#lease = lease
      const value = 'v'.repeat(this.#shared.params.valueBytes)
      const expiry = { kind: 'lease', id: lease.id, asker: '' } as const
      this.#sendKv(
        lease.keys.map((key) => kvPut(key, value, { expiry })),
        () => {
          lease.hasKeys = true
        },
      )
    })
  }

  #renew(lease: Lease): void {
    const { isRevoked } = lease
    this.#send(leaseCommand(leaseCommands.renewLease, lease.id), ({ reply }, sentMs, node) => {
      if (String(reply) === `:${TTL_MS}\r\n`) {
        check(!isRevoked, () => `Lease ${lease.id} was renewed after its revocation`)
        this.#leases.counts.leasesRenewed++
        lease.learn(sentMs + TTL_MS, Number.POSITIVE_INFINITY)
      } else if (String(reply).startsWith('-ERR the lease has ended')) {
        lease.learn(0, node.engine.stampMs)
        if (this.#lease === lease) this.#lease = null
      }
    })
  }

  #revoke(lease: Lease): void {
    lease.isRevokeSent = true
    this.#send(leaseCommand(leaseCommands.revokeLease, lease.id), ({ reply }) => {
      if (reply[0] !== ':'.charCodeAt(0)) return
      check(!lease.isRevoked, () => `Lease ${lease.id} was revoked twice`)
      lease.isRevoked = true
      this.#leases.counts.leasesRevoked++
    })
  }

  #overwrite(lease: Lease): void {
    this.#sendKv([kvPut(lease.keys.at(-1) as string, 'free')], () => {
      lease.hasFreeKey = true
    })
  }

  #read(lease: Lease): void {
    const { id, keys, hasKeys, hasFreeKey, isRevoked } = lease
    this.#sendKv(
      keys.map((key) => kvGet(key, true)),
      ([first, second, free], node) => {
        this.#leases.counts.leasesRead++
        check(first === second, () => `A read found only some keys of lease ${id}`)
        check(!isRevoked || !first, () => `A read found keys of lease ${id} after its revocation`)
        check(!hasFreeKey || free === true, () => `A read missed the key that had left lease ${id}`)
        if (hasKeys && !first) lease.learn(0, node.engine.stampMs)
      },
    )
  }

  /** `done` gets whether each operation found its key; it is not called after a failure. */
  #sendKv(then: KvOperation[], done: (found: boolean[], node: Node) => void): void {
    this.#send(kvCommand(0, kvRequest({ then })), ({ reply }, _sentMs, node) => {
      const decoded = decodeKvReply(reply)
      if (!isKvFailure(decoded))
        done(
          decoded.results.map(({ found }) => found),
          node,
        )
    })
  }

  /** Sends to any node. `sentMs` is a lower bound on the command's log time. */
  #send(command: Command, done: (result: ExecuteResult, sentMs: number, node: Node) => void): void {
    const machine = pickMachine(this.#shared, this.#random)
    const node = machine?.node
    if (machine === undefined || node == null) return
    const { process } = machine.sim
    process.schedule(0, 'lease command', () => {
      const sentMs = node.engine.stampMs
      const options = optionsOf(machine, node, TIMEOUT_MS)
      node.execute(command, options, (result) => {
        if (process.alive) done(result, sentMs, node)
      })
    })
  }
}

function leaseCommand(spec: CommandSpec, number: number): Command {
  return { spec, database: 0, args: [Buffer.from(String(number)), Buffer.alloc(0)] }
}
