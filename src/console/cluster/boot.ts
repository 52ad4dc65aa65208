/** Boot data that the node embeds in the page: its name, the members' addresses, and any handover state. */
import type { BootData, MemberOrigin } from '../wire.ts'

export interface HandoverState {
  readonly from: string
  /** Why the console left that node. With 'members' it stayed, and loaded again to reach more of them. */
  readonly reason: 'silent' | 'unready' | 'chosen' | 'members'
  /** A change was in flight there. */
  readonly isUnsettled: boolean
  /** The unsaved drafts were too large to carry over. */
  readonly isCut: boolean
  readonly drafts: readonly (readonly [string, unknown])[]
  readonly points: readonly ChartPoint[]
}

/** The chart values for one second, by series name. */
export interface ChartPoint {
  readonly atMs: number
  readonly values: Readonly<Record<string, number>>
}

export const boot: BootData = JSON.parse(
  document.querySelector<HTMLMetaElement>('meta[name=kvorum]')?.content ?? '',
)

/** A page served over TLS may not make plaintext requests. */
function isUsable({ origin }: MemberOrigin): boolean {
  return origin.startsWith(location.protocol)
}

export const memberOrigins = boot.members.filter(isUsable)

/** Those of `members` that this page may not reach, because its content security policy was fixed when it loaded. */
export function barredOf(members: readonly MemberOrigin[]): MemberOrigin[] {
  const isAllowed = ({ name, origin }: MemberOrigin): boolean =>
    name === boot.node || memberOrigins.some((member) => member.origin === origin)
  return members.filter((member) => isUsable(member) && !isAllowed(member))
}

export const carried: HandoverState | null = JSON.parse(boot.carried ?? 'null')
