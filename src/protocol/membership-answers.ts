/**
 * What is said about a membership change that is neither done nor refused. Nodes of several versions tell it each other
 * as sentences, and an older one shows them to its client as they are: so they are true as they stand, and never
 * change.
 */

/** How much of all data a node that joins has. */
export interface Learning {
  readonly done: number
  readonly total: number
  /** Files are copied first; then entries follow that came meanwhile. */
  readonly unit: 'bytes' | 'entries'
}

const LEARNING =
  /^.* learns all data: (\d+) of (\d+) (bytes|entries) so far\. It becomes a member by itself; /

export function learningText(name: string, { done, total, unit }: Learning): string {
  const far = `${done} of ${total} ${unit} so far`
  return `${name} learns all data: ${far}. It becomes a member by itself; the same request waits for that`
}

/** Null for any other answer. */
export function learningIn(answer: string | null): Learning | null {
  const [, done, total, unit] = LEARNING.exec(answer ?? '') ?? []
  if (done === undefined || total === undefined) return null
  return { done: Number(done), total: Number(total), unit: unit === 'bytes' ? 'bytes' : 'entries' }
}

export const NO_LEADER = 'no leader is known; try again'
export const UNREACHED = 'the leader cannot be reached; try again'
export const LOST = 'the leader was lost before it answered; ask again: what is done already is found done'
export const NOT_LEADER = 'that node does not lead any more; try again'
export const LEADS_NO_MORE = 'this node does not lead any more; try again'
export const LEADER_CHANGED = 'leadership changed during the change; look at the members and try again'

/** Another leader takes the same request, or soon will. */
const LEADERLESS: readonly (string | null)[] = [
  NO_LEADER,
  UNREACHED,
  LOST,
  NOT_LEADER,
  LEADS_NO_MORE,
  LEADER_CHANGED,
]

export function isLeaderless(answer: string | null): boolean {
  return LEADERLESS.includes(answer)
}
