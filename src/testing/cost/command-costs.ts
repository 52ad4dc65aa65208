/** Cost audit: runs generated calls of every Redis command and compares their CPU time with the meter's charge. */
import type { CommandRow } from '../../engine/commands/command.ts'
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import { CostMeter } from '../../protocol/cost-meter.ts'
import { isErrorReply } from '../../protocol/reply.ts'
import { EngineClient, type TestArgument } from '../engine/engine-client.ts'
import { patch } from '../patch.ts'
import { MapStore } from '../storage/map-store.ts'
import { type DataShape, fill, generateCall, LIBRARY } from './command-cases.ts'

export interface Measurement {
  readonly command: string
  /** The shape and the first words, for a report. */
  readonly call: string
  readonly isError: boolean
  readonly chargedNs: number
  readonly cpuNs: number
  readonly replyBytes: number
  readonly heldBytes: number
}

export interface CostRun {
  readonly seed: number
  readonly shape: DataShape
  readonly callsPerCommand: number
  /** A call that takes longer is timed again, since compilation and garbage collection only ever add time. */
  readonly allowedNs: (chargedNs: number) => number
}

const TIMINGS = 6
/** Further calls are generated, up to this many, until one is not an error. */
const CALLS_MAX = 12

export function measureCommands(
  { seed, shape, callsPerCommand, allowedNs }: CostRun,
  rows: readonly CommandRow[],
): Measurement[] {
  const store = new MapStore()
  const client = new EngineClient(store)
  fill(client, shape)
  // Changes are ignored from here on, so that every call meets the same data.
  store.put = () => {}
  store.putHot = () => {}
  store.dropRange = () => {}
  const state = client.engine.save()
  let meter = new CostMeter()
  const undo = patch(CostMeter.prototype, 'begin', (begin) => {
    return function (this: CostMeter, ...how) {
      meter = this
      begin.apply(this, how)
    }
  })

  const measure = (name: string, words: readonly TestArgument[]): Measurement => {
    const command = must(client.commandOf(words), 'command')
    const call = `${shape.name}: ${words
      .slice(0, 9)
      .map((word) => String(word).slice(0, 16))
      .join(' ')} (${words.length} words)`
    let cpuNs = Number.POSITIVE_INFINITY
    for (let timing = 1; ; timing++) {
      // Loading a library is not charged, and restoring the state unloads it.
      if (name.startsWith('fcall')) client.run('FCALL_RO', LIBRARY, 0)
      meter.begin(true)
      const since = process.cpuUsage()
      const sinceMs = performance.now()
      const reply = client.execute(command)
      const { user, system } = process.cpuUsage(since)
      // CPU time includes other threads, and elapsed time includes other processes.
      cpuNs = Math.min(cpuNs, (user + system) * 1e3, (performance.now() - sinceMs) * 1e6)
      const { cost: chargedNs, heldBytes } = meter
      if (command.spec.kind === 'write') client.engine.load(state)
      if (cpuNs > allowedNs(chargedNs) && timing < TIMINGS) continue
      return {
        command: name,
        call,
        isError: isErrorReply(reply),
        chargedNs,
        cpuNs,
        replyBytes: reply.length,
        heldBytes,
      }
    }
  }

  try {
    return rows.flatMap((row) => {
      const random = new SeededRandom(seed).fork(`${shape.name} ${row.name}`)
      const calls: Measurement[] = []
      const needsMore = (): boolean => calls.length < CALLS_MAX && calls.every(({ isError }) => isError)
      while (calls.length < callsPerCommand || needsMore()) {
        calls.push(measure(row.name, generateCall(client, row, shape, random)))
      }
      return calls
    })
  } finally {
    undo()
  }
}
