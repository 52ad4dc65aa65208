/**
 * Interrupted restore: runs a restore or unsafe recovery, kills it or cuts its machine's power, and reruns it until it
 * completes. No node may start on the data directories that it leaves in between.
 */
import { errorCode } from '../../lib/coded-error.ts'
import type { Random } from '../../lib/random.ts'
import { decodeIdentity } from '../../storage/data-folder.ts'
import type { Callback } from '../../storage/disk.ts'
import type { SimDisk } from '../sim/disk.ts'
import type { SimSeams } from '../sim/node.ts'
import { DATA_FOLDER, type Machine } from './machine.ts'
import { check } from './violation.ts'

export interface ProgramOptions {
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

const AGAIN_MS = 20
/** Small states are done within this time. */
const RUN_MS = 100
const ENDS_MAX = 3
const LOOK_MS = 0.1

export class InterruptedProgram {
  readonly #options: ProgramOptions
  #endsLeft: number
  #hasEnded = false

  constructor(options: ProgramOptions) {
    this.#options = options
    this.#endsLeft = options.random.below(ENDS_MAX + 1)
    this.#run()
  }

  #run(): void {
    const { machine, run, doneCode } = this.#options
    const { sim } = machine
    const seams = sim.start()
    let isOver = false
    seams.process.onExit(() => {
      if (isOver) return
      this.#hasEnded = true
      this.#options.onEnded()
      sim.world.schedule(AGAIN_MS, 'run it again', () => this.#again())
    })
    run(seams, (error) => {
      const wasDone = this.#hasEnded && errorCode(error) === doneCode
      check(error === null || wasDone, () => `${machine.name} gets no new cluster: ${error?.stack}`)
      isOver = true
      sim.world.schedule(0, 'it is done', () => {
        sim.kill()
        this.#options.done()
      })
    })
    if (this.#endsLeft-- > 0) this.#end(seams)
  }

  /** Interrupts at a random time, or once the first of several directories is complete. */
  #end({ process }: SimSeams): void {
    const { machine, random, folders } = this.#options
    const { world, disk } = machine.sim
    const strike = (): void => {
      if (!process.alive) return
      if (random.below(2) === 0) machine.crash()
      else machine.kill()
    }
    if (folders === 1 || random.below(2) === 0)
      return void world.schedule(random.float() * RUN_MS, 'a program is ended', strike)
    const look = (): void => {
      const states = identities(disk).map(({ isWhole }) => isWhole)
      if (states.includes(true) && states.includes(false)) strike()
      else if (process.alive) world.schedule(LOOK_MS, 'a program is ended between two folders', look)
    }
    look()
  }

  #again(): void {
    const { machine, random } = this.#options
    const { sim } = machine
    const isUnfinished = identities(sim.disk).some(
      ({ folder, isWhole }) => folder === DATA_FOLDER && !isWhole,
    )
    if (!isUnfinished || random.below(2) === 0) return this.#run()
    machine.unfinished = true
    machine.start()
    sim.process.onExit(() => {
      machine.unfinished = false
      sim.world.schedule(AGAIN_MS, 'run it again', () => this.#run())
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
