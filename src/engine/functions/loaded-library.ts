/** The types of a loaded function library. */
import type { LuaTable } from '../../lua/table.ts'
import type { LuaFunction } from '../../lua/values.ts'

/** What FUNCTION LIST shows of a function. */
export interface FunctionInfo {
  readonly name: string
  readonly description: string | null
  /** In the order of SCRIPT_FLAGS. */
  readonly flags: readonly string[]
}

export interface RegisteredFunction extends FunctionInfo {
  readonly callback: LuaFunction
}

export interface LoadedLibrary {
  readonly name: string
  /** By lower-case name. */
  readonly functions: ReadonlyMap<string, RegisteredFunction>
  /** The tables that the functions share (lua/shared-state.ts). */
  readonly tables: ReadonlySet<LuaTable>
  /** An upper bound of the heap that the library takes, and the cost of its top-level code. */
  readonly heapBytes: number
  readonly runCost: number
}
