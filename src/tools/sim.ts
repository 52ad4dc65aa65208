/**
 * Simulation runner (`npm run tool -- sim [--seeds N] [--seed S] [--core | --nodes | --transactions | --migrations |
 * --shards | --placement | --triggers | --layers | --replication | --policies | --clocks] [--from S]`): deterministic
 * simulation of the Raft core, and of whole nodes with each workload or with wrong clocks. It prints progress, every
 * failing seed with its last events, and a summary, and exits with status 1 if a seed failed. `--seed S` replays one.
 */
import { parseArgs } from 'node:util'
import { runClockHistories, runClockHistory } from '../testing/clock-sim/simulation.ts'
import { runCoreSeed, runCoreSeeds } from '../testing/core-sim/simulation.ts'
import { runMigrationSeed } from '../testing/migration-sim/simulation.ts'
import {
  layeredWorkloadOf,
  MOVING_OWNERS,
  OWNERS,
  subscribersOf,
  TRANSACTORS,
  TRIGGER_WRITERS,
} from '../testing/node-sim/params.ts'
import { runPolicySeed } from '../testing/node-sim/policies/simulation.ts'
import { runNodeSeeds } from '../testing/node-sim/seeds.ts'
import { runNodeSeed } from '../testing/node-sim/simulation.ts'

/** The seed counts when --seeds is not given. */
const DEFAULT_SEEDS = {
  core: 500,
  nodes: 50,
  transactions: 50,
  shards: 50,
  placement: 50,
  triggers: 50,
  layers: 50,
  replication: 50,
  migrations: 200,
  policies: 200,
  clocks: 50,
}
const NODE_PARAMS = {
  nodes: {},
  transactions: TRANSACTORS,
  shards: OWNERS,
  placement: MOVING_OWNERS,
  triggers: TRIGGER_WRITERS,
  layers: layeredWorkloadOf,
  replication: subscribersOf,
}
const NODE_KINDS = [
  'nodes',
  'transactions',
  'shards',
  'placement',
  'triggers',
  'layers',
  'replication',
] as const
/** The simulations that have a script of their own. */
const SCRIPTS = { migrations: runMigrationSeed, policies: runPolicySeed }
const SCRIPT_KINDS = ['migrations', 'policies'] as const
const PROGRESS_MS = 2_000
const TRACE_LINES = 400

type Selection = Record<keyof typeof DEFAULT_SEEDS, boolean>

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
      transactions: { type: 'boolean', default: false },
      shards: { type: 'boolean', default: false },
      placement: { type: 'boolean', default: false },
      triggers: { type: 'boolean', default: false },
      layers: { type: 'boolean', default: false },
      replication: { type: 'boolean', default: false },
      migrations: { type: 'boolean', default: false },
      policies: { type: 'boolean', default: false },
      clocks: { type: 'boolean', default: false },
    },
  })
  const all = !Object.values(values).includes(true)
  const selected = {
    core: all || values.core,
    nodes: all || values.nodes,
    transactions: all || values.transactions,
    shards: all || values.shards,
    placement: all || values.placement,
    triggers: all || values.triggers,
    layers: all || values.layers,
    replication: all || values.replication,
    migrations: all || values.migrations,
    policies: all || values.policies,
    clocks: all || values.clocks,
  }
  const tally: Tally = { passed: 0, failed: 0 }
  if (values.seed !== undefined) replay(Number(values.seed), selected, tally)
  else {
    const count = (kind: keyof Selection): number =>
      values.seeds === undefined ? DEFAULT_SEEDS[kind] : Number(values.seeds)
    const from = Number(values.from)
    if (selected.core) runCore(from, count('core'), tally)
    for (const kind of NODE_KINDS) if (selected[kind]) runNodes(kind, from, count(kind), tally)
    for (const kind of SCRIPT_KINDS) if (selected[kind]) runScripts(kind, from, count(kind), tally)
    if (selected.clocks) runClocks(from, count('clocks'), tally)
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

function runNodes(kind: keyof typeof NODE_PARAMS, from: number, count: number, tally: Tally): void {
  const onReport = progress(kind, count)
  const params = NODE_PARAMS[kind]
  const { seeds, failed, failures, totals, faults } = runNodeSeeds({ from, count, params, onReport })
  for (const { seed, violation, lines } of failures) {
    print(`FAILED ${kind} seed ${seed}: ${violation}`)
    printAll(lines.slice(-TRACE_LINES))
  }
  print(`${kind}: ${seeds} seeds, ${JSON.stringify({ ...totals, faults })}`)
  tally.passed += seeds - failed
  tally.failed += failed
}

function runScripts(kind: keyof typeof SCRIPTS, from: number, count: number, tally: Tally): void {
  const onReport = progress(kind, count)
  const totals: Record<string, number> = {}
  for (let seed = from; seed < from + count; seed++) {
    const { violation, lines, counts } = SCRIPTS[kind](seed)
    onReport()
    for (const [name, value] of Object.entries(counts)) totals[name] = (totals[name] ?? 0) + value
    if (violation === null) tally.passed++
    else {
      printAll(lines.slice(-TRACE_LINES))
      close(`${kind} seed ${seed}`, counts, violation, tally)
    }
  }
  print(`${kind}: ${count} seeds, ${JSON.stringify(totals)}`)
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

function replay(seed: number, selected: Selection, tally: Tally): void {
  if (selected.core) {
    const { lines, violation, ...report } = runCoreSeed(seed, { trace: true })
    printAll(lines)
    close(`core seed ${seed}`, report, violation, tally)
  }
  for (const kind of NODE_KINDS.filter((each) => selected[each])) {
    const { lines, violation, ...report } = runNodeSeed(seed, { params: NODE_PARAMS[kind], trace: true })
    printAll(lines)
    close(`${kind} seed ${seed}`, report, violation, tally)
  }
  for (const kind of SCRIPT_KINDS.filter((each) => selected[each])) {
    const { lines, violation, ...report } = SCRIPTS[kind](seed)
    printAll(lines)
    close(`${kind} seed ${seed}`, report, violation, tally)
  }
  if (selected.clocks) {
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
  let reportedMs = Date.now()
  return () => {
    done++
    const nowMs = Date.now()
    if (nowMs - reportedMs < PROGRESS_MS) return
    reportedMs = nowMs
    print(`${kind}: ${done} of ${count} seeds`)
  }
}

function printAll(lines: readonly string[]): void {
  if (lines.length > 0) print(lines.join('\n'))
}

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}
