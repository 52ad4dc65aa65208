/**
 * Simulation runner (`npm run sim -- [--seeds N] [--seed S] [--core | --nodes | --clocks] [--ci] [--from S]`):
 * deterministic simulation of the Raft core, of whole nodes, and of whole nodes with wrong clocks. It prints progress,
 * every failing seed with its last events, and a summary, and exits with status 1 if a seed failed. `--seed S` replays
 * exactly one seed.
 */
import { parseArgs } from 'node:util'
import { runClockHistories, runClockHistory } from './clock-sim/history.ts'
import { runCoreSeed, runCoreSeeds } from './core-sim/simulation.ts'
import { runNodeSeeds } from './node-sim/seeds.ts'
import { runNodeSeed } from './node-sim/simulation.ts'

const CI = { core: 2_000, nodes: 50, clocks: 150 }
/** The seed counts when --seeds is not given. */
const USUAL = { core: 500, nodes: 50, clocks: 50 }
const PROGRESS_MS = 2_000
const TRACE_LINES = 400

type Wanted = Record<'core' | 'nodes' | 'clocks', boolean>

interface Tally {
  passed: number
  failed: number
}

process.exitCode = main()

function main(): number {
  const { values } = parseArgs({
    options: {
      seeds: { type: 'string' },
      seed: { type: 'string' },
      from: { type: 'string', default: '1' },
      core: { type: 'boolean', default: false },
      nodes: { type: 'boolean', default: false },
      clocks: { type: 'boolean', default: false },
      ci: { type: 'boolean', default: false },
    },
  })
  const all = !values.core && !values.nodes && !values.clocks
  const wanted = {
    core: all || values.core,
    nodes: all || values.nodes,
    clocks: all || values.clocks,
  }
  const tally: Tally = { passed: 0, failed: 0 }
  if (values.seed !== undefined) replay(Number(values.seed), wanted, tally)
  else {
    const usual = values.ci ? CI : USUAL
    const count = (kind: keyof Wanted): number =>
      values.seeds === undefined ? usual[kind] : Number(values.seeds)
    const from = Number(values.from)
    if (wanted.core) runCore(from, count('core'), tally)
    if (wanted.nodes) runNodes(from, count('nodes'), tally)
    if (wanted.clocks) runClocks(from, count('clocks'), tally)
  }
  print(`${tally.passed} passed, ${tally.failed} failed`)
  return tally.failed === 0 ? 0 : 1
}

function runCore(from: number, count: number, tally: Tally): void {
  const onReport = progress('core', count)
  const { seeds, failed, failures, ...rest } = runCoreSeeds({ from, count, onReport })
  for (const { seed, violation } of failures) {
    print(`FAILED core seed ${seed}: ${violation}`)
    const { lines } = runCoreSeed(seed, { trace: true })
    printAll(lines.slice(-TRACE_LINES))
  }
  print(`core: ${seeds} seeds, ${JSON.stringify(rest)}`)
  tally.passed += seeds - failed
  tally.failed += failed
}

function runNodes(from: number, count: number, tally: Tally): void {
  const onReport = progress('nodes', count)
  const { seeds, failed, failures, totals, faults } = runNodeSeeds({ from, count, onReport })
  for (const { seed, violation, lines } of failures) {
    print(`FAILED node seed ${seed}: ${violation}`)
    printAll(lines.slice(-TRACE_LINES))
  }
  print(`nodes: ${seeds} seeds, ${JSON.stringify({ ...totals, faults })}`)
  tally.passed += seeds - failed
  tally.failed += failed
}

function runClocks(from: number, count: number, tally: Tally): void {
  const { seeds, failures, ...rest } = runClockHistories({ from, count, onReport: progress('clocks', count) })
  for (const { seed, violation, lines } of failures) {
    print(`FAILED clock seed ${seed}: ${violation}`)
    printAll(lines.slice(-TRACE_LINES))
  }
  print(`clocks: ${seeds} seeds, ${JSON.stringify(rest)}`)
  tally.passed += seeds - failures.length
  tally.failed += failures.length
}

function replay(seed: number, wanted: Wanted, tally: Tally): void {
  if (wanted.core) {
    const { lines, violation, ...report } = runCoreSeed(seed, { trace: true })
    printAll(lines)
    close(`core seed ${seed}`, report, violation, tally)
  }
  if (wanted.nodes) {
    const { lines, violation, ...report } = runNodeSeed(seed, { trace: true })
    printAll(lines)
    close(`node seed ${seed}`, report, violation, tally)
  }
  if (wanted.clocks) {
    const { lines, violation, ...report } = runClockHistory(seed)
    printAll(lines)
    close(`clock seed ${seed}`, report, violation, tally)
  }
}

function close(what: string, report: object, violation: string | null, tally: Tally): void {
  print(`${what}: ${JSON.stringify(report)}`)
  if (violation === null) tally.passed++
  else {
    tally.failed++
    print(`FAILED ${what}: ${violation}`)
  }
}

/** Prints the progress of a run at intervals. */
function progress(kind: string, count: number): () => void {
  let done = 0
  let saidMs = Date.now()
  return () => {
    done++
    const nowMs = Date.now()
    if (nowMs - saidMs < PROGRESS_MS) return
    saidMs = nowMs
    print(`${kind}: ${done} of ${count} seeds`)
  }
}

function printAll(lines: readonly string[]): void {
  if (lines.length > 0) print(lines.join('\n'))
}

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}
