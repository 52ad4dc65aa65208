/** The cluster versions that this binary supports (R7). protocol/cluster-versions.ts lists what each one added. */

/** The highest version that this binary can execute. */
export const ENGINE_LEVEL = 19
/**
 * The draft of ENGINE_LEVEL while that version is open, and 0 once it is closed. It must rise whenever the version's
 * formats or behavior change, because data and nodes of another draft are refused.
 */
export const ENGINE_DRAFT = 9

/** The only draft of a cluster version that this binary executes. */
export function draftOf(level: number): number {
  return level === ENGINE_LEVEL ? ENGINE_DRAFT : 0
}
