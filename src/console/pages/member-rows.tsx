/** Table rows for the members, which combine the leader's view of each with its own metrics. */
import { sum } from '../cluster/rates.ts'
import { bestMetrics, type MemberSample, type PolledCluster } from '../model/cluster-view.ts'
import { count, latency, NONE, size, span } from '../text/format.ts'
import { Badge, Text } from '../ui/parts.tsx'
import type { TableColumn } from '../ui/table.tsx'
import type { ConsolePeerMetrics } from '../wire.ts'

export interface MemberRow extends ConsolePeerMetrics {
  readonly leads: boolean
  /** undefined if the member does not respond to this browser. */
  readonly seen: MemberSample | undefined
}

export function memberRows(view: PolledCluster): MemberRow[] {
  const best = bestMetrics(view)
  return (best?.peers ?? [])
    .map((peer) => ({
      ...peer,
      leads: peer.name === best?.leader,
      seen: view.members.find(({ node }) => node === peer.name),
    }))
    .sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }))
}

export const MEMBER_COLUMNS: readonly TableColumn<MemberRow>[] = [
  { title: 'Member', cell: (row) => <Name row={row} /> },
  { title: 'Role', cell: (row) => <Role row={row} /> },
  { title: 'Entries behind', kind: 'number', cell: ({ lag }) => count(lag) },
  { title: 'Round trip', kind: 'number', cell: ({ rttMs }) => latency(rttMs) },
  {
    title: 'Commands/s',
    kind: 'number',
    cell: ({ seen }) => count(seen?.rates && sum([...seen.rates.read, ...seen.rates.write])),
  },
  {
    title: 'Uptime',
    kind: 'number',
    cell: ({ seen }) => (seen?.figures ? span(seen.figures.uptimeMs) : NONE),
  },
  { title: 'Disk', cell: (row) => <Disk row={row} /> },
]

function Name({ row: { name, isUp, seen } }: { row: MemberRow }) {
  return (
    <b class={`dot ${!isUp ? 'bad' : seen?.isReady === false ? 'warn' : 'good'}`}>
      <Text of={name} />
    </b>
  )
}

export function Role({ row: { isUp, leads, isVoter, seen } }: { row: MemberRow }) {
  if (!isUp) return <Badge tone="bad">down</Badge>
  if (seen?.isReady === false) return <Badge tone="warn">not ready</Badge>
  return leads ? <Badge tone="accent">leader</Badge> : <Badge>{isVoter ? 'follower' : 'learner'}</Badge>
}

/** The bar shows the size of the node's files relative to that size plus the free space. */
export function Disk({ row: { isUp, seen } }: { row: MemberRow }) {
  if (!seen?.figures) return <small>{isUp ? 'Not reachable from this browser' : NONE}</small>
  const { tableBytes, logBytes, freeBytes, space } = seen.figures
  const used = tableBytes + logBytes
  return (
    <span class="disk">
      <span class={`bar ${space}`}>
        <i style={{ width: `${(100 * used) / (used + (freeBytes ?? Number.POSITIVE_INFINITY))}%` }} />
      </span>
      <span>
        {size(used)} <small>used,</small> {size(freeBytes)} <small>free</small>
      </span>
      {space !== 'ok' && <Badge tone="bad">{space}</Badge>}
    </span>
  )
}
