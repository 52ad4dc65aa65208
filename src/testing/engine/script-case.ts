/** Lua test case: a script for which the engine and redis-server must return the same bytes. */

/** The script runs with `k` set to 'abc' and `n` set to 10. */
export interface ScriptCase {
  readonly script: string
  readonly keys?: readonly string[]
  readonly args?: readonly string[]
}

/** Scripts without keys and arguments. */
export function plain(...scripts: readonly string[]): ScriptCase[] {
  return scripts.map((script) => ({ script }))
}
