/**
 * Entry point of the benchmarks, simulations and comparisons. `npm run tool` lists them, `npm run tool -- NAME …` runs
 * one, and `npm run tool -- NAME --help` prints its usage, which is the opening comment of its file in this folder.
 */
import { readFileSync } from 'node:fs'

/** Loading a tool runs it. */
type DevelopmentTool = readonly [name: string, summary: string, load: () => Promise<unknown>]

const TOOLS: Readonly<Record<string, readonly DevelopmentTool[]>> = {
  Benchmarks: [
    ['bench', 'Throughput and latency, compared with Redis and PostgreSQL', () => import('./bench.ts')],
    ['bench-cost', 'CPU time and memory of the most expensive requests', () => import('./bench-cost.ts')],
    ['bench-import', 'The rate of an import into three nodes', () => import('./bench-import.ts')],
    ['bench-follow', 'The rate at which an import follows PostgreSQL', () => import('./bench-follow.ts')],
    ['bench-store', 'The LSM store on the real disk', () => import('./bench-store.ts')],
  ],
  'Simulations and generated inputs': [
    ['sim', 'Runs or replays seeds of the simulations', () => import('./sim.ts')],
    ['sim-scale', 'Counts the frames of 32 nodes with 64 shards', () => import('./sim-scale.ts')],
    ['sim-seeds', 'Replaces stored seeds that have become stale', () => import('./sim-seeds.ts')],
    ['fuzz', 'Mutated requests for the parsers and ports', () => import('./fuzz.ts')],
    ['isolation', 'Checks that users cannot affect each other', () => import('./isolation.ts')],
  ],
  'Real processes': [
    ['faults', 'Scenarios with kills, partitions and damaged disks', () => import('./faults.ts')],
    ['console', 'Every page of the console in Chromium', () => import('./console.ts')],
    ['deploy', 'The files of deploy/ in HAProxy, Prometheus and Kubernetes', () => import('./deploy.ts')],
    ['docker', 'The image and the Compose files', () => import('./docker.ts')],
    ['programs', 'Drivers, ORMs, job queues and applications', () => import('./programs.ts')],
  ],
  'Comparisons with PostgreSQL': [
    [
      'postgres-calls',
      'Generated calls of functions, operators and casts',
      () => import('./postgres-calls.ts'),
    ],
    ['postgres-dumps', 'Dumps of generated schemas', () => import('./postgres-dumps.ts')],
    ['postgres-interleavings', 'Concurrent transactions', () => import('./postgres-interleavings.ts')],
    ['postgres-search', 'Text search and trigrams', () => import('./postgres-search.ts')],
    ['postgres-sessions', 'Generated transactions or privileges', () => import('./postgres-sessions.ts')],
    ['queries', 'Generated queries', () => import('./queries.ts')],
    ['sqllogictest', 'A directory of sqllogictest files', () => import('./sqllogictest.ts')],
  ],
  Collations: [
    ['collation-check', "Unicode's conformance files, and ICU", () => import('./collation-check.ts')],
    ['collation-tables', 'Generates the tables from CLDR', () => import('./collation-tables.ts')],
  ],
  'Recording of fixtures': [
    ['postgres-golden', 'The results of frozen functions', () => import('./postgres-golden.ts')],
    ['postgres-record', "PostgreSQL's answers to the scripts", () => import('./postgres-record.ts')],
    [
      'released-record',
      'The data directories and backups of a release',
      () => import('./released-record.ts'),
    ],
    ['routes-record', 'The routes of writes', () => import('./routes-record.ts')],
  ],
}
const NAME_COLUMNS = 24

// A tool must find only its own arguments.
const [wanted] = process.argv.splice(2, 1)
const [, , load] =
  Object.values(TOOLS)
    .flat()
    .find(([each]) => each === wanted) ?? []
if (wanted === undefined || wanted === '--help') console.log(toolList())
else if (load === undefined) {
  console.error(`There is no tool ${wanted}.\n${toolList()}`)
  process.exitCode = 2
} else if (process.argv.includes('--help')) console.log(usageOf(wanted))
else await load()

function toolList(): string {
  const groups = Object.entries(TOOLS).map(([title, tools]) =>
    [`${title}:`, ...tools.map(([name, summary]) => `  ${name.padEnd(NAME_COLUMNS)}${summary}`)].join('\n'),
  )
  return ['Usage: npm run tool -- NAME [--help | ARGUMENT…]', ...groups].join('\n\n')
}

function usageOf(name: string): string {
  const source = readFileSync(new URL(`./${name}.ts`, import.meta.url), 'utf8')
  return source
    .slice(0, source.indexOf('*/'))
    .replace(/^(\/\*\*| \*) ?/gm, '')
    .trim()
}
