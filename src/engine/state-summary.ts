/** Summary of a saved engine state, for tools that display it without running commands. */
import { KvEngine } from './engine.ts'
import type { EngineStore } from './state/store.ts'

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
  const engine = new KvEngine(NO_STORE)
  engine.load(state)
  const { revision, engineLevel, stampMs, wallTime, tables } = engine
  return {
    revision,
    timeMs: wallTime.toWall(stampMs),
    engineLevel,
    keys: engine.keyspace().reduce((sum, { keys }) => sum + keys, 0),
    rows: tables.definitions.tables.reduce((sum, { id }) => sum + tables.rowsOf(id), 0),
  }
}
