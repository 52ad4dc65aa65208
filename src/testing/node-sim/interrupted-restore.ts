/**
 * Interrupted restore: runs a restore or unsafe recovery, kills it or cuts its machine's power, and reruns it until it
 * completes. No node may start on the data directories that it leaves in between.
 */
import { errorCode } from '../../lib/coded-error.ts'
import type { Random } from '../../lib/random.ts'
import { decodeIdentity } from '../../storage/data-directory.ts'
import type { Callback } from '../../storage/disk.ts'
import type { SimDisk } from '../sim/disk.ts'
import type { SimSeams } from '../sim/node.ts'
import { DATA_DIRECTORY, type Machine } from './machine.ts'
import { check } from './violation.ts'

export interface InterruptedRestoreOptions {
  readonly machine: Machine
  readonly run: (seams: SimSeams, done: Callback<unknown>) => void
  /** The number of data directories that it creates. */
  readonly folders: number
  /** Its error code if an earlier run completed the work but was killed before reporting that. */
  readonly doneCode: string
  readonly random: Random
  /** Called when a run is interrupted. */
  readonly onEnded: () => void
  readonly done: () => void
}

const RETRY_DELAY_MS = 20
/** Small states are done within this time. */
const RUN_MS = 100
const INTERRUPTIONS_MAX = 3
const POLL_MS = 0.1

export class InterruptedRestore {
  readonly #options: InterruptedRestoreOptions
  #interruptionsLeft: number
  #wasInterrupted = false

  constructor(options: InterruptedRestoreOptions) {
    this.#options = options
    this.#interruptionsLeft = options.random.below(INTERRUPTIONS_MAX + 1)
    this.#run()
  }

  #run(): void {
    const { machine, run, doneCode } = this.#options
    const { sim } = machine
    const seams = sim.start()
    let isOver = false
    seams.process.onExit(() => {
      if (isOver) return
      this.#wasInterrupted = true
      this.#options.onEnded()
      sim.world.schedule(RETRY_DELAY_MS, 'run it again', () => this.#again())
    })
    run(seams, (error, _) => {
      const wasDone = this.#wasInterrupted && errorCode(error) === doneCode
      check(error === null || wasDone, () => `${machine.name} gets no new cluster: ${error?.stack}`)
      isOver = true
      sim.world.schedule(0, 'it is done', () => {
        sim.kill()
        this.#options.done()
      })
    })
    if (this.#interruptionsLeft-- > 0) this.#interrupt(seams)
  }

  /** Interrupts at a random time, or once the first of several directories is complete. */
  #interrupt({ process }: SimSeams): void {
    const { machine, random, folders } = this.#options
    const { world, disk } = machine.sim
    const strike = (): void => {
      if (!process.alive) return
      if (random.below(2) === 0) machine.crash()
      else machine.kill()
    }
    if (folders === 1 || random.below(2) === 0)
      return void world.schedule(random.float() * RUN_MS, 'a program is ended', strike)
    const poll = (): void => {
      const states = identities(disk).map(({ isWhole }) => isWhole)
      if (states.includes(true) && states.includes(false)) strike()
      else if (process.alive) world.schedule(POLL_MS, 'a program is ended between two folders', poll)
    }
    poll()
  }

  #again(): void {
    const { machine, random } = this.#options
    const { sim } = machine
    const isUnfinished = identities(sim.disk).some(
      ({ folder, isWhole }) => folder === DATA_DIRECTORY && !isWhole,
    )
    if (!isUnfinished || random.below(2) === 0) return this.#run()
    machine.unfinished = true
    machine.start()
    sim.process.onExit(() => {
      machine.unfinished = false
      sim.world.schedule(RETRY_DELAY_MS, 'run it again', () => this.#run())
    })
  }
}

/** The data directories on the disk, and whether each is marked as complete. */
function identities(disk: SimDisk): { readonly folder: string; readonly isWhole: boolean }[] {
  return disk.folders
    .paths()
    .filter((path) => path.endsWith('/IDENTITY'))
    .map((path) => {
      const identity = decodeIdentity(disk.peek(path) ?? Buffer.alloc(0))
      return { folder: path.slice(0, -'/IDENTITY'.length), isWhole: identity?.unfinished === null }
    })
}
