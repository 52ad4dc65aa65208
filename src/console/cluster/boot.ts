/** What the node has written into the page: who it is, where the members are, and what an earlier page sent along. */
import type { Boot } from '../wire.ts'

export interface Carried {
  readonly from: string
  /** Why it has left that node. */
  readonly reason: 'silent' | 'unready' | 'chosen'
  /** A change was under way there. */
  readonly isUnsettled: boolean
  /** There was no room for what had not been saved. */
  readonly isCut: boolean
  readonly drafts: readonly (readonly [string, unknown])[]
  readonly points: readonly Point[]
}

/** One second of the charts, by the name of the series. */
export interface Point {
  readonly atMs: number
  readonly values: Readonly<Record<string, number>>
}

export const boot: Boot = JSON.parse(
  document.querySelector<HTMLMetaElement>('meta[name=kvorum]')?.content ?? '',
)

/** A page that came over TLS may not ask in plain text. */
export const places = boot.members.filter(({ origin }) => origin.startsWith(location.protocol))

export const carried: Carried | null = JSON.parse(boot.carried ?? 'null')
