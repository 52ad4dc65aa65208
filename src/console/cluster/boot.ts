/** Boot data that the node embeds in the page: its name, the members' addresses, and any handover state. */
import type { BootData } from '../wire.ts'

export interface HandoverState {
  readonly from: string
  /** Why the console left that node. */
  readonly reason: 'silent' | 'unready' | 'chosen'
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
export const memberOrigins = boot.members.filter(({ origin }) => origin.startsWith(location.protocol))

export const carried: HandoverState | null = JSON.parse(boot.carried ?? 'null')
