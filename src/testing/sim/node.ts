/**
 * Simulated machine: its disk, clock and network address outlive the processes that it runs. start() returns the seams
 * of a new process, and there is a method for every way in which a process can end.
 */

import { assert, must } from '../../lib/assert.ts'
import type { Clock } from '../../lib/clock.ts'
import type { Random } from '../../lib/random.ts'
import type { PasswordHasher } from '../../services/accounts/passwords.ts'
import type { Disk } from '../../storage/disk.ts'
import type { JobCatalog, Jobs } from '../../storage/jobs.ts'
import type { Network } from '../../transport/network.ts'
import { SimClock, SimTime, type SimTimeOptions } from './clock.ts'
import { SimDisk, type SimDiskOptions } from './disk.ts'
import type { CrashMode } from './file.ts'
import { SimJobs, type SimJobsOptions } from './jobs.ts'
import type { SimNetwork } from './network.ts'
import { quickPasswords } from './password-work.ts'
import type { SimProcess } from './process.ts'
import type { SimWorld } from './world.ts'

export interface SimNodeOptions {
  readonly catalog?: JobCatalog
  readonly disk?: SimDiskOptions
  readonly time?: SimTimeOptions
  readonly jobs?: SimJobsOptions
}

/** A process's view of the simulated world. */
export interface SimSeams {
  readonly process: SimProcess
  readonly clock: Clock
  readonly random: Random
  readonly disk: Disk
  readonly jobs: Jobs
  readonly network: Network
  readonly passwordWork: PasswordHasher
}

export class SimNode {
  readonly world: SimWorld
  readonly name: string
  /** Its host name in the network from the next start on. */
  address: string
  readonly disk: SimDisk
  readonly time: SimTime
  readonly network: SimNetwork
  readonly #options: SimNodeOptions
  readonly #random: Random
  #process: SimProcess | null = null
  #processCount = 1

  constructor(network: SimNetwork, name: string, options: SimNodeOptions = {}) {
    this.world = network.world
    this.name = name
    this.address = name
    this.network = network
    this.#options = options
    this.#random = this.world.random.fork(`node ${name}`)
    this.disk = new SimDisk(this.world, name, options.disk)
    this.time = new SimTime(this.world, options.time)
  }

  /** True while a process runs here (or is paused). */
  get running(): boolean {
    return this.#process?.alive === true
  }

  /** The running process. */
  get process(): SimProcess {
    return must(this.#process, `process on ${this.name}`)
  }

  start(): SimSeams {
    assert(!this.running, () => `Node ${this.name} runs already`)
    this.time.wake()
    const process = this.world.spawn(this.name)
    this.#process = process
    this.world.note('started', process)
    return this.#seams(process, this.address)
  }

  /** Starts a second process on the same disk but with its own network, like another container. */
  startSecondProcess(): SimSeams {
    const name = `${this.name}.${++this.#processCount}`
    const process = this.world.spawn(name)
    this.world.note('started beside another', process)
    return this.#seams(process, name)
  }

  #seams(process: SimProcess, host: string): SimSeams {
    const clock = new SimClock(process, this.time)
    return {
      process,
      clock,
      random: this.#random.fork('process'),
      disk: this.disk.mount(process),
      jobs: new SimJobs(process, this.disk, this.#options.catalog ?? {}, this.#options.jobs),
      network: this.network.mount(process, host),
      passwordWork: quickPasswords(clock),
    }
  }

  /** kill -9: what was written stays written, connections are closed by the kernel. */
  kill(): void {
    this.#process?.kill()
  }

  /** Loss of power: unsynced data is lost as `keep` says (default: drawn), connections vanish silently. */
  crash(keep?: CrashMode): void {
    this.network.powerOff(this.address)
    this.#process?.kill()
    this.disk.crash(keep)
  }

  /** SIGSTOP, or a long garbage collection. */
  pause(): void {
    this.process.pause()
  }

  resume(): void {
    this.time.wake()
    this.#process?.resume()
  }

  /** Suspends the machine: its process and monotonic clock stop, while its wall clock keeps running. */
  sleepFor(durationMs: number): void {
    const process = this.process
    process.pause()
    this.time.sleep()
    this.world.schedule(durationMs, `wake ${this.name}`, () => {
      this.time.wake()
      process.resume()
    })
  }

  pauseFor(durationMs: number): void {
    const process = this.process
    process.pause()
    this.world.schedule(durationMs, `resume ${this.name}`, () => process.resume())
  }
}
