/**
 * Fault injector of the node simulation. Each kind of fault has its own rate and random generator. A process that a
 * fault ends is restarted later, and end() heals everything.
 */

import { ENGINE_LEVEL } from '../../engine/level.ts'
import type { Random } from '../../lib/random.ts'
import { MINIMUM_LEVEL } from '../../protocol/cluster-versions.ts'
import type { RaftGroup } from '../../replica/raft-group.ts'
import { pick, pickIfAny } from '../random-choice.ts'
import type { SimNetwork } from '../sim/network.ts'
import { disturbRelay, stallApply, stallFrames } from './group-faults.ts'
import { DATA_DIRECTORY, LOW_SPACE_BYTES, type Machine } from './machine.ts'
import type { MembershipChanges } from './membership.ts'
import type { NodeSimParams } from './params.ts'

export interface FaultyCluster {
  readonly network: SimNetwork
  readonly params: NodeSimParams
  /** Every machine that is or will be a member; grows. */
  readonly machines: readonly Machine[]
  readonly membership: MembershipChanges
}

const UNLIMITED_BYTES = 2 ** 40
/** How long a crash waits for a log write, and how often it polls for one. */
const WRITING_MS = 200
const WRITING_POLL_MS = 0.2
const OUTAGE_POLL_MS = 5

export class FaultInjector {
  readonly counts: Record<string, number> = {}
  readonly #cluster: FaultyCluster
  readonly #random: Random
  #hasBegun = false
  #ended = false
  /** Each ends the stall of a group. */
  readonly #resumes = new Set<() => void>()
  /** The machine in an outage, which other faults spare so that its process sees the end of it. */
  #absent: Machine | null = null

  constructor(cluster: FaultyCluster, random: Random) {
    this.#cluster = cluster
    this.#random = random
  }

  begin(): void {
    const { params, membership } = this.#cluster
    this.#hasBegun = true
    this.#beginProcessFaults(params)
    this.#beginDiskFaults(params)
    this.#beginWorldFaults(params)
    this.#every('partition', params.partitionMs, (random) => this.#partition(random))
    this.#every('membership', params.membershipMs, (random) => membership.change(random))
    this.#every('placement', params.placementMs, (random) => membership.configure(random))
    this.#every('spoil', params.spoilMs, (random) => membership.corruptMember(random))
    this.#everyOnMachine('groupStall', params.groupStallMs, (machine, random) =>
      this.#stallGroup(machine, random),
    )
    this.#restartStopped()
    if (params.outageMs > 0) this.#scheduleOutage(this.#random.fork('outage'))
  }

  /** Call it for each group of a new process. */
  disturbRelay(machine: Machine, group: RaftGroup): void {
    const { relayFaultRate } = this.#cluster.params
    if (relayFaultRate === 0) return
    const random = this.#random.fork(`relay ${machine.name} ${group.id}`)
    disturbRelay(
      machine,
      group,
      random,
      () => this.#hasBegun && !this.#ended && random.float() < relayFaultRate,
    )
  }

  #beginProcessFaults(params: NodeSimParams): void {
    this.#everyOnMachine('crash', params.crashMs, (machine) => machine.crash())
    this.#everyOnMachine('kill', params.killMs, (machine) => machine.kill())
    this.#everyOnMachine('pause', params.pauseMs, (machine, random) => this.#pause(machine, random))
    this.#everyOnMachine('reset', params.resetMs, (machine, random) => this.#reset(machine, random))
    this.#everyOnMachine('resetOne', params.resetOneMs, (machine, random) => this.#resetOne(machine, random))
    this.#everyOnMachine('crashWriting', params.crashWritingMs, (machine) => this.#crashWriting(machine))
    this.#everyOnMachine('clockJump', params.clockJumpMs, (machine, random) => this.#jump(machine, random))
    this.#everyOnMachine('shutdown', params.shutdownMs, (machine) => machine.shutDown(() => {}))
    this.#everyOnMachine('otherProgram', params.otherProgramMs, (machine) => this.#changeVersion(machine))
    this.#everyOnMachine('transfer', params.transferMs, (machine, random) => this.#transfer(machine, random))
  }

  /** Faults of whole machines and operator errors. */
  #beginWorldFaults(params: NodeSimParams): void {
    this.#everyOnMachine('sleep', params.sleepMs, (machine, random) => this.#sleep(machine, random))
    this.#everyOnMachine('intruder', params.intruderMs, (machine) => machine.startSecondProcess())
    this.#every('clockSet', params.clockSetMs, (random) => this.#setClock(random))
    this.#every('blackout', params.blackoutMs, (random) => this.#blackout(random))
  }

  #beginDiskFaults(params: NodeSimParams): void {
    this.#everyOnMachine('stall', params.stallMs, (machine, random) => this.#stall(machine, random))
    this.#everyOnMachine('syncError', params.syncErrorMs, (machine) =>
      this.#failDisk(machine, 'sync', '/log/'),
    )
    this.#everyOnMachine('jobError', params.jobErrorMs, (machine, random) => this.#failJob(machine, random))
    this.#everyOnMachine('fullDisk', params.fullDiskMs, (machine, random) => this.#fill(machine, random))
  }

  #everyOnMachine(kind: string, meanMs: number, action: (machine: Machine, random: Random) => void): void {
    this.#every(kind, meanMs, (random) => this.#injectOnMachine(random, action))
  }

  /** Heals all faults: no process is paused, and the disks and the network work. */
  end(): void {
    this.#ended = true
    const { network, machines } = this.#cluster
    network.resetRate = 0
    network.heal()
    for (const { sim } of machines) {
      sim.disk.faults.clear()
      sim.disk.setCapacity(UNLIMITED_BYTES)
      sim.disk.releaseSyncs()
      if (sim.running) sim.resume()
    }
    for (const resume of this.#resumes) resume()
    // All machines are upgraded in the end.
    for (const machine of machines) if (machine.version < ENGINE_LEVEL) this.#changeVersion(machine)
  }

  #every(kind: string, meanMs: number, action: (random: Random) => boolean): void {
    if (meanMs === 0) return
    const random = this.#random.fork(kind)
    const { world } = this.#cluster.network
    const again = (): void => {
      world.schedule(meanMs * (0.2 + 1.6 * random.float()), `fault ${kind}`, () => {
        if (this.#ended) return
        if (action(random)) this.counts[kind] = (this.counts[kind] ?? 0) + 1
        again()
      })
    }
    again()
  }

  #later(delayMs: number, what: string, action: () => void): void {
    this.#cluster.network.world.schedule(delayMs, what, () => {
      if (!this.#ended) action()
    })
  }

  /** Picks a running machine, with a bias towards the leader, because bugs show up there. */
  #injectOnMachine(random: Random, action: (machine: Machine, random: Random) => void): boolean {
    const running = this.#cluster.machines.filter(
      (machine) => machine.sim.running && machine !== this.#absent,
    )
    const leader = running.find((machine) => machine.node?.group.replica?.core.role === 'leader')
    const any = pickIfAny(random, running)
    const machine = random.float() < 0.4 ? (leader ?? any) : any
    if (machine === undefined) return false
    action(machine, random)
    return true
  }

  /** Restarts stopped machines after random delays. */
  #restartStopped(): void {
    const random = this.#random.fork('revive')
    const poll = (): void => {
      for (const machine of this.#cluster.machines) {
        if (!machine.sim.running && random.float() < 0.1) machine.start()
      }
      this.#later(40, 'revive', poll)
    }
    poll()
  }

  /** Cuts the power in the middle of a log write, the worst time for it. */
  #crashWriting(machine: Machine): void {
    const { process } = machine.sim
    const endMs = process.world.nowMs + WRITING_MS
    const poll = (): void => {
      if (machine.sim.running && machine.sim.process === process && process.world.nowMs < endMs) {
        if (machine.node?.storage.log.busy) machine.crash()
        else this.#later(WRITING_POLL_MS, 'crash while writing', poll)
      }
    }
    poll()
  }

  #pause(machine: Machine, random: Random): void {
    if (machine.isPaused) return
    machine.sim.pauseFor(random.float() < 0.5 ? random.below(100) : random.below(2_000))
  }

  /** A suspend of less than a second cannot be told apart from a coarse uptime clock (R12). */
  #sleep(machine: Machine, random: Random): void {
    if (!machine.isPaused) machine.sim.sleepFor(1_100 + random.below(3_000))
  }

  /** Sets a machine's clock, even while it is down: correctly, or off by seconds to years. */
  #setClock(random: Random): boolean {
    const { machines } = this.#cluster
    const { time } = pick(random, machines).sim
    const wrongMs = 1_000 * 1e8 ** random.float() * (random.below(2) === 0 ? 1 : -1)
    time.jump((random.below(2) === 0 ? 0 : wrongMs) - time.skewMs())
    return true
  }

  /** All machines lose power at once, and clocks may be set before they are back. */
  #blackout(random: Random): boolean {
    for (const machine of this.#cluster.machines) if (!machine.removed) machine.crash()
    if (this.#cluster.params.clockSetMs > 0) this.#setClock(random)
    return true
  }

  #partition(random: Random): boolean {
    const { network, machines } = this.#cluster
    if (machines.length < 2) return false
    const names = machines.map((machine) => machine.name)
    const leader = machines.find((machine) => machine.node?.group.replica?.core.role === 'leader')?.name
    const victim =
      random.float() < 0.5 && leader !== undefined ? leader : (names[random.below(names.length)] ?? '')
    const others = names.filter((name) => name !== victim)
    const kind = random.below(4)
    if (kind === 0) for (const other of others) network.block(victim, other)
    else if (kind === 1) for (const other of others) network.block(other, victim)
    else if (kind === 2) network.partition([victim], others)
    else {
      const half = names.filter(() => random.below(2) === 0)
      network.partition(
        half,
        names.filter((name) => !half.includes(name)),
      )
    }
    this.#later(random.below(1_500), 'heal', () => this.#heal())
    return true
  }

  #heal(): void {
    const { network } = this.#cluster
    network.heal()
    if (this.#absent?.isPaused === false) network.isolate(this.#absent.name)
  }

  /** Cuts off or pauses a machine, if possible while its clients have locks. The outage ends before the faults do. */
  #scheduleOutage(random: Random): void {
    const { network, machines, params } = this.#cluster
    const latestMs = 0.8 * (params.faultyMs - params.outageMs)
    const poll = (): void => {
      const isLate = network.world.nowMs >= latestMs
      const running = machines.filter(({ isUp, isPaused }) => isUp && !isPaused)
      const machine = pickIfAny(random, isLate ? running : running.filter(hasLocks))
      if (machine !== undefined) this.#beginOutage(machine, random)
      else if (!isLate) this.#later(OUTAGE_POLL_MS, 'fault outage', poll)
    }
    this.#later(latestMs * (0.5 + 0.3 * random.float()), 'fault outage', poll)
  }

  #beginOutage(machine: Machine, random: Random): void {
    const { network, params } = this.#cluster
    this.counts.outage = 1
    this.#absent = machine
    if (random.below(4) === 0) machine.sim.pauseFor(params.outageMs)
    else network.isolate(machine.name)
    this.#later(params.outageMs, 'outage ends', () => {
      this.#absent = null
      this.#heal()
    })
  }

  #reset(machine: Machine, random: Random): void {
    const { network, machines } = this.#cluster
    const other = pick(random, machines)
    if (other !== machine) network.resetConnections(machine.name, other.name)
  }

  #resetOne(machine: Machine, random: Random): void {
    const { network, machines } = this.#cluster
    const other = pick(random, machines)
    if (other !== machine) network.resetOneConnection(machine.name, other.name, random)
  }

  /** R4: syncs stall, briefly or for longer than a leader may. */
  #stall(machine: Machine, random: Random): void {
    machine.diskFaults = true
    machine.sim.disk.stallSyncs()
    this.#later(100 + random.below(2_500), 'release syncs', () => machine.sim.disk.releaseSyncs())
  }

  #failDisk(machine: Machine, operation: 'sync' | 'write', path: string): void {
    machine.diskFaults = true
    machine.sim.disk.failNext({ operation, path })
  }

  /** A flush or a compaction fails. It must be retried without losing data. */
  #failJob(machine: Machine, random: Random): void {
    const operation = random.below(2) === 0 ? 'write' : 'sync'
    const group = this.#pickGroup(random)
    this.#failDisk(machine, operation, `${DATA_DIRECTORY}${group === 0 ? '' : `/shards/${group}`}/store/`)
  }

  /** Without shards it draws no number. */
  #pickGroup(random: Random): number {
    const { shards } = this.#cluster.params
    return shards === 0 ? 0 : random.below(shards + 1)
  }

  /** Some stalls outlast the second after which a waiting replica gives up its clients (M10). */
  #stallGroup(machine: Machine, random: Random): void {
    const { machines, network, params } = this.#cluster
    const group = params.laggingGroup ?? this.#pickGroup(random)
    if (params.laggingGroup !== null) {
      const follower = machines.find(({ node }) => node?.groups.get(group)?.replica?.core.role === 'follower')
      return this.#resumeAfter(params.groupStallMs, stallApply(follower ?? machine, group))
    }
    const deaf = pick(random, [null, null, null, [machine], machines])
    this.#resumeAfter(
      random.below(pick(random, [100, 400, 400, 2_000])),
      deaf === null ? stallApply(machine, group) : stallFrames(network, machines, deaf, group),
    )
  }

  #resumeAfter(delayMs: number, resume: () => void): void {
    this.#resumes.add(resume)
    this.#later(delayMs, 'a group resumes', () => {
      this.#resumes.delete(resume)
      resume()
    })
  }

  /** R6: little space is left, or none, for a while. */
  #fill(machine: Machine, random: Random): void {
    machine.diskFaults = true
    const { disk } = machine.sim
    const left = random.float() < 0.5 ? random.below(4096) : random.below(LOW_SPACE_BYTES)
    disk.setCapacity(disk.usedBytes() + left)
    this.#later(200 + random.below(2_000), 'space returns', () => disk.setCapacity(UNLIMITED_BYTES))
  }

  #jump(machine: Machine, random: Random): void {
    machine.sim.time.jump((random.float() * 2 - 1) * 5_000)
  }

  /** R7: kills the process and upgrades it to the newest version, or downgrades it to the previous one. */
  #changeVersion(machine: Machine): void {
    machine.version = machine.version < ENGINE_LEVEL ? ENGINE_LEVEL : MINIMUM_LEVEL
    machine.kill()
  }

  #transfer(machine: Machine, random: Random): void {
    const { machines } = this.#cluster
    const to = random.below(2) === 0 ? null : pick(random, machines).name
    machine.ask({ kind: 'transferLeader', to }, () => {}, this.#pickGroup(random))
  }
}

function hasLocks({ node }: Machine): boolean {
  const holders = node?.engine.locks.holders(node.group.nodeSession) ?? []
  return holders.some(({ waiting }) => waiting === null)
}
