/** The Sizes page: what takes the most disk space, from system.sizes. */

import { useState } from 'preact/hooks'
import { textRunner } from '../cluster/sql.ts'
import { MAIN_DATABASE } from '../model/catalog.ts'
import { readSizes, type SizeRow } from '../model/sizes.ts'
import { NONE, size } from '../text/format.ts'
import { useLoad } from '../ui/hooks.ts'
import { Badge, Button, Empty, PageHead, Shown, Text, Tiles } from '../ui/parts.tsx'
import { Table, type TableColumn } from '../ui/table.tsx'

const KINDS: Readonly<Record<string, string>> = {
  table: 'Tables',
  index: 'Indexes',
  topic: 'Topics',
  redis: 'Redis keys',
  files: 'Files',
  system: 'System',
}

function totalOf(objects: readonly SizeRow[]): number | null {
  return objects.reduce<number | null>(
    (sum, { bytes }) => (sum === null || bytes === null ? null : sum + bytes),
    0,
  )
}

function columnsOf(total: number | null): TableColumn<SizeRow>[] {
  return [
    {
      title: 'Name',
      kind: 'wide',
      cell: ({ name, table }) => <Text of={table ? `${name} on ${table}` : name} />,
    },
    { title: 'Database', cell: ({ database }) => <Text of={database ?? NONE} /> },
    { title: 'Kind', cell: ({ kind }) => <Badge>{kind}</Badge> },
    { title: 'Size', kind: 'number', cell: ({ bytes }) => (bytes === null ? 'unknown' : size(bytes)) },
    {
      title: 'Share',
      kind: 'number',
      cell: ({ bytes }) => (total && bytes !== null ? `${((100 * bytes) / total).toFixed(1)}%` : NONE),
    },
  ]
}

export function Sizes() {
  const sizes = useLoad('sizes', (signal) => readSizes(textRunner(MAIN_DATABASE, signal)))
  const [search, setSearch] = useState('')
  const matches = ({ kind, database, name, table }: SizeRow): boolean =>
    [kind, database, name, table].join(' ').toLowerCase().includes(search.toLowerCase())
  return (
    <>
      <PageHead title="Sizes" text="Estimates for one copy of the data, without the Raft log.">
        <input
          type="search"
          aria-label="Filter objects"
          placeholder="Filter"
          value={search}
          onInput={(event) => setSearch(event.currentTarget.value)}
        />
        <Button onClick={sizes.reload}>Refresh</Button>
      </PageHead>
      {sizes.value && (
        <Tiles
          of={Object.entries(KINDS).map(([kind, title]) => [
            title,
            size(totalOf(sizes.value?.filter((one) => one.kind === kind) ?? [])),
          ])}
        />
      )}
      <div class="card">
        <Shown of={sizes}>
          {(all) =>
            all.some(matches) ? (
              <Table label="Sizes" columns={columnsOf(totalOf(all))} rows={all.filter(matches)} />
            ) : (
              <Empty title="No matching objects" />
            )
          }
        </Shown>
      </div>
    </>
  )
}
