/** The name of a draft of a cluster version in messages (R7). */
export function draftText(draft: number): string {
  return draft === 0 ? 'the final form' : `draft ${draft}`
}
