/** The table of a sharded cluster's Raft groups. */
import { groupRows, type PolledCluster } from '../model/cluster-view.ts'
import { count, size } from '../text/format.ts'
import { Badge, Text } from '../ui/parts.tsx'
import { Table, type TableColumn } from '../ui/table.tsx'
import type { ConsoleGroupMetrics } from '../wire.ts'

const COLUMNS: readonly TableColumn<ConsoleGroupMetrics>[] = [
  {
    title: 'Raft group',
    cell: ({ name, leader }) => (
      <b class={`dot ${leader === '' ? 'bad' : 'good'}`}>
        <Text of={name} />
      </b>
    ),
  },
  {
    title: 'Leader',
    cell: ({ leader }) => (leader === '' ? <Badge tone="bad">none</Badge> : <Text of={leader} />),
  },
  { title: 'Term', kind: 'number', cell: ({ term }) => count(term) },
  { title: 'Largest lag', kind: 'number', cell: ({ lag }) => count(lag) },
  { title: 'Data', kind: 'number', cell: ({ storeBytes }) => size(storeBytes) },
  { title: 'Raft log', kind: 'number', cell: ({ logBytes }) => size(logBytes) },
]

export function RaftGroups({ cluster }: { cluster: PolledCluster }) {
  const rows = groupRows(cluster)
  if (rows.length < 2) return null
  return (
    <div class="card">
      <Table label="Raft groups" columns={COLUMNS} rows={rows} />
    </div>
  )
}
