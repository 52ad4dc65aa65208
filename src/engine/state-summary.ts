/** Summary of a saved engine state, for tools that display it without running commands. */

import { must } from '../lib/assert.ts'
import { KvEngine } from './engine.ts'
import type { EngineStore } from './state/store.ts'
import type { TablesView } from './tables/tables.ts'
import type { Engine } from './types.ts'

export interface StateSummary {
  readonly revision: number
  /** The wall time of the newest entry that has a time; 0 if none has. */
  readonly timeMs: number
  readonly engineLevel: number
  /** In all databases. */
  readonly keys: number
  /** In all SQL tables. */
  readonly rows: number
}

const NO_STORE: EngineStore = { get: () => null, range: () => [], put: () => {}, dropRange: () => {} }

/** `state` comes from Engine.save(). Throws tooNew() if this binary does not know its cluster version. */
export function summarizeState(state: Buffer): StateSummary {
  return summarize(withoutStore(state))
}

/** An engine that has only the saved state. It throws like summarizeState(). */
export function withoutStore(state: Buffer): KvEngine {
  const engine = new KvEngine(NO_STORE)
  engine.load(state)
  return engine
}

export function summarize(
  engine: Pick<Engine, 'revision' | 'engineLevel' | 'stampMs' | 'wallTime' | 'keyspace'> & {
    readonly tables: TablesView
  },
): StateSummary {
  const { revision, engineLevel, stampMs, wallTime, tables } = engine
  return {
    revision,
    timeMs: wallTime.toWall(stampMs),
    engineLevel,
    keys: engine.keyspace().reduce((sum, { keys }) => sum + keys, 0),
    rows: tables.definitions.tables.reduce((sum, { id }) => sum + tables.rowsOf(id), 0),
  }
}

/** The summary of the meta group, which comes first, with the keys and rows of all groups and the latest time. */
export function summarizeGroups(groups: readonly StateSummary[]): StateSummary {
  const total = (name: 'keys' | 'rows'): number => groups.reduce((sum, group) => sum + group[name], 0)
  const timeMs = Math.max(...groups.map((group) => group.timeMs))
  return { ...must(groups[0], 'meta group'), timeMs, keys: total('keys'), rows: total('rows') }
}
