/** What a saved state of the engine tells of itself, for those who show it and run no command. */
import { KvEngine } from './engine.ts'
import type { EngineStore } from './state/store.ts'

export interface StateFigures {
  readonly revision: number
  /** Of the newest entry in it that has a time, as the clocks of people show it; 0: none has. */
  readonly timeMs: number
  readonly engineLevel: number
  /** In all databases. */
  readonly keys: number
  /** In all SQL tables. */
  readonly rows: number
}

const NO_STORE: EngineStore = { get: () => null, range: () => [], put: () => {}, dropRange: () => {} }

/** `state` is what Engine.save() gave. Throws tooNew() when this program does not know its level. */
export function stateFigures(state: Buffer): StateFigures {
  const engine = new KvEngine(NO_STORE)
  engine.load(state)
  const { revision, engineLevel, stampMs, wallTime, tables } = engine
  return {
    revision,
    timeMs: wallTime.toWall(stampMs),
    engineLevel,
    keys: engine.keyspace().reduce((sum, { keys }) => sum + keys, 0),
    rows: tables.catalogue.tables.reduce((sum, { id }) => sum + tables.rowsOf(id), 0),
  }
}
