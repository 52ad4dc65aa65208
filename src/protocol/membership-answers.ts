/**
 * Answers to a membership change that has neither finished nor been refused. Nodes of different versions recognize
 * these by their text, so the texts must never change. Clients get the wording of explainAnswer().
 */

/** The catch-up progress of a joining node. */
export interface Learning {
  readonly done: number
  readonly total: number
  /** Files are copied first; then the entries that were written meanwhile; then the shards, if any. */
  readonly unit: 'bytes' | 'entries' | 'shards'
}

const LEARNING =
  /^.* learns all data: (\d+) of (\d+) (bytes|entries|shards) so far\. It becomes a member by itself; /

export function learningText(name: string, { done, total, unit }: Learning): string {
  const far = `${done} of ${total} ${unit} so far`
  return `${name} learns all data: ${far}. It becomes a member by itself; the same request waits for that`
}

/** Null for any other answer. */
export function learningIn(answer: string | null): Learning | null {
  const [, done, total, unit] = LEARNING.exec(answer ?? '') ?? []
  if (done === undefined || total === undefined) return null
  return { done: Number(done), total: Number(total), unit: unit as Learning['unit'] }
}

export const NO_LEADER = 'no leader is known; try again'
export const UNREACHED = 'the leader cannot be reached; try again'
export const LOST = 'the leader was lost before it answered; ask again: what is done already is found done'
export const NOT_LEADER = 'that node does not lead any more; try again'
export const LEADS_NO_MORE = 'this node does not lead any more; try again'
export const LEADER_CHANGED = 'leadership changed during the change; look at the members and try again'

/** Answers after which the request can be repeated with the next leader. */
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

const EXPLANATIONS = new Map([
  [LOST, 'the leader failed before it answered; repeat the request, which skips any completed steps'],
  [NOT_LEADER, 'that node is no longer the leader; try again'],
  [LEADS_NO_MORE, 'this node is no longer the leader; try again'],
  [LEADER_CHANGED, "the leader changed during the operation; check 'kvorum node list' and try again"],
])

/** The text that a client gets for an answer. */
export function explainAnswer(answer: string): string {
  return (
    EXPLANATIONS.get(answer) ??
    answer.replace(
      / learns all data: (.*) so far\. It becomes a member by itself; .*/,
      ' is still catching up ($1) and will finish joining automatically; repeat the request to wait for it',
    )
  )
}
