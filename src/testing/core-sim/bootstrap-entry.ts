/**
 * Bootstrap entry, one of the two ways in which the Raft simulation starts: index 1, term 1, all members as voters.
 * Before its core first runs, every initial member has the same bytes in its log and the hard state {term: 1,
 * commitIndex: 1}. Later members receive it like any other entry.
 */
import { type Entry, EntryKind, encodeEntry } from '../../protocol/entry.ts'
import type { Member } from '../../protocol/members.ts'
import { encodeConfChange } from '../../raft/conf-change.ts'

/** The result does not depend on the order of `members`. */
export function bootstrapEntry(group: number, members: readonly Member[]): Entry {
  const initialMembers = [...members].sort((a, b) => a.peerId - b.peerId)
  const steps = initialMembers.map((member) => ({ kind: 'addVoter' as const, peer: member.peerId }))
  return encodeEntry(group, 1, 1, EntryKind.config, [encodeConfChange({ steps, members: initialMembers })])
}
