/**
 * `npm run bench -- --caches`: what it costs that data does not fit into the caches. Two clusters with the same small
 * caches take turns under the same load: one has ten times as much data as they hold, the other a third of it. Before
 * each turn all tables are read, for a system may forget files although it has room for them: what is measured are
 * misses that the system's memory serves.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { errorCode } from '../../lib/coded-error.ts'
import { openCluster, type TestCluster } from '../processes/cluster.ts'
import { summarize } from '../processes/figures.ts'
import { membersOf } from './costs.ts'
import { loadKeys, merged } from './loading.ts'
import { type MeasuredFigures, measuredLoad, medians } from './measured-load.ts'
import { printTable, withSpaces } from './table.ts'

const MiB = 1024 * 1024
const FLAGS = { 'block-cache-bytes': 16 * MiB, 'memtable-bytes': 8 * MiB }
const CACHES_BYTES = FLAGS['block-cache-bytes'] + FLAGS['memtable-bytes']
/** What a key takes in a table. */
const KEY_BYTES = 200
/** Data by caches; the first one is what the other is compared with. */
const SHARES = [1 / 3, 10]
const CONNECTIONS = 64
/** Rounds before anything is counted. */
const WARM_UPS = 2

type Operation = 'set' | 'get'

/** Medians of all rounds. */
export interface CachesRow extends MeasuredFigures {
  readonly operation: Operation
  readonly keys: number
  /** By that of the data that fits, in the same round. */
  readonly rateRatio: number
}

interface Filled {
  readonly cluster: TestCluster
  readonly keys: number
}

/** `ms`: of one turn of writes; long enough for several flushes, which are part of what writes cost. */
export async function cachesBench(
  rounds: number,
  ms: number,
  print: (line: string) => void,
): Promise<CachesRow[]> {
  const all: Filled[] = []
  try {
    for (const share of SHARES) {
      const filled = {
        cluster: await openCluster({ flags: FLAGS }),
        keys: Math.round((share * CACHES_BYTES) / KEY_BYTES),
      }
      all.push(filled)
      await loadKeys(filled.cluster, 0, filled.keys)
      await merged(filled.cluster)
    }
    const rows = [...(await inTurns(all, 'set', rounds, ms)), ...(await inTurns(all, 'get', rounds, ms / 8))]
    const cells = rows.map((row) => [
      row.operation.toUpperCase(),
      withSpaces(row.keys),
      `${withSpaces(row.perSecond)}/s`,
      `${row.p50Ms}, ${row.p99Ms}`,
      String(row.cpuUs),
      String(row.cacheMisses),
      `× ${row.rateRatio.toFixed(2)}`,
    ])
    printTable(
      ['', 'keys', 'rate', 'p50, p99 ms', 'CPU us', 'cache misses', 'beside data that fits'],
      cells,
      print,
    )
    return rows
  } finally {
    await Promise.all(all.map(({ cluster }) => cluster.close()))
  }
}

async function inTurns(
  all: readonly Filled[],
  operation: Operation,
  rounds: number,
  ms: number,
): Promise<CachesRow[]> {
  const turns = all.map((filled) => ({ ...filled, figures: [] as MeasuredFigures[] }))
  for (let round = 1 - WARM_UPS; round <= rounds; round++) {
    for (const { cluster, keys, figures } of turns) {
      readTables(cluster)
      const leader = await cluster.leader()
      const load = { operation, port: leader.options.redisPort, connections: CONNECTIONS, ms, keys }
      const found = await measuredLoad(membersOf([leader, ...cluster.others(leader)]), load)
      if (round > 0) figures.push(found)
      // Or its merges would fall into the turn of the other.
      if (operation === 'set') await merged(cluster)
    }
  }
  const fitting = turns[0]?.figures ?? []
  return turns.map(({ keys, figures }) => {
    const ratios = figures.map(({ perSecond }, round) => perSecond / (fitting[round]?.perSecond ?? 0))
    return { operation, keys, ...medians(figures), rateRatio: summarize(ratios).median }
  })
}

function readTables({ nodes }: TestCluster): void {
  for (const { options } of nodes) {
    const folder = join(options.data, 'store')
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      try {
        if (entry.isFile()) readFileSync(join(folder, entry.name))
      } catch (error) {
        // It was merged away meanwhile.
        if (errorCode(error) !== 'ENOENT') throw error
      }
    }
  }
}
