/** The Overview page: a health summary, connection strings, rates and latencies, and the members with their disks. */

import type { ChartPoint } from '../cluster/boot.ts'
import { view } from '../cluster/monitor.ts'
import { points } from '../cluster/points.ts'
import { sum } from '../cluster/rates.ts'
import { shownDatabase } from '../model/catalog.ts'
import { bestMetrics, type CacheRow, cacheRows, healthOf } from '../model/cluster-view.ts'
import { compact, count, latency, NONE, size } from '../text/format.ts'
import { Chart, type ChartSeries } from '../ui/chart.tsx'
import { Text, Tiles } from '../ui/parts.tsx'
import { useObservable } from '../ui/store.ts'
import { Table, type TableColumn } from '../ui/table.tsx'
import type { ConsoleMetrics, ConsoleSlotMetrics } from '../wire.ts'
import { Connect } from './connect.tsx'
import { MEMBER_COLUMNS, type MemberRow, memberRows } from './member-rows.tsx'

const RATES: readonly ChartSeries[] = [
  { name: 'rate:read', label: 'reads' },
  { name: 'rate:write', label: 'writes' },
  { name: 'rate:sql', label: 'SQL' },
]
const LATENCIES = RATES.map(({ name, label }) => ({ name: name.replace('rate', 'p99'), label }))
const WHOLE = Array.from({ length: 10 }, (_, power) => [1, 2, 5].map((step) => step * 10 ** power)).flat()
const BINARY = Array.from({ length: 45 }, (_, power) => 2 ** power)
const SLOT_COLUMNS: readonly TableColumn<ConsoleSlotMetrics>[] = [
  { title: 'Replication slot', kind: 'code', cell: ({ name }) => name },
  { title: 'Database', cell: ({ database }) => <Text of={shownDatabase(database)} /> },
  {
    title: 'State',
    cell: ({ lagBytes, isActive }) => {
      const [tone, text] =
        lagBytes === null ? ['bad', 'lost'] : isActive ? ['good', 'active'] : ['plain', 'inactive']
      return <span class={`dot ${tone}`}>{text}</span>
    },
  },
  { title: 'Lag', kind: 'number', cell: ({ lagBytes }) => (lagBytes === null ? NONE : size(lagBytes)) },
]

const CACHE_COLUMNS: readonly TableColumn<CacheRow>[] = [
  { title: 'Cache', kind: 'code', cell: ({ name }) => name },
  {
    title: 'State',
    cell: ({ isFull, isCounting }) => {
      const [tone, text] = isFull
        ? ['bad', 'refusing writes']
        : isCounting
          ? ['plain', 'counting']
          : ['good', 'accepting writes']
      return <span class={`dot ${tone}`}>{text}</span>
    },
  },
  { title: 'Policy', kind: 'code', cell: ({ policy }) => policy },
  { title: 'Used', kind: 'number', cell: ({ usedBytes }) => size(usedBytes) },
  { title: 'Limit', kind: 'number', cell: ({ limitBytes }) => size(limitBytes) },
  { title: 'Hits', kind: 'number', cell: ({ hits }) => count(hits) },
  {
    title: 'Hit rate',
    kind: 'number',
    cell: ({ hits, misses }) =>
      hits + misses === 0 ? NONE : `${((100 * hits) / (hits + misses)).toFixed(1)}%`,
  },
  { title: 'Evicted keys', kind: 'number', cell: ({ evictedKeys }) => count(evictedKeys) },
]

export function Overview() {
  const now = useObservable(view)
  const past = useObservable(points)
  const { tone, title, text, warnings } = healthOf(now)
  const best = bestMetrics(now)
  const rows = memberRows(now)
  const unseen = rows.filter(({ isUp, seen }) => isUp && seen === undefined).map(({ name }) => name)
  return (
    <>
      <header class="page-head verdict">
        <div role="status">
          <h1 class={`dot ${tone}`}>
            <Text of={title} />
          </h1>
          <p>
            <Text of={text} />
          </p>
        </div>
      </header>
      {warnings.length > 0 && (
        <ul class="notice warn warnings">
          {warnings.map((warning) => (
            <li key={warning}>
              <Text of={warning} />
            </li>
          ))}
        </ul>
      )}
      <Connect />
      {best !== null && <Dashboard best={best} rows={rows} caches={cacheRows(now)} past={past} />}
      {unseen.length > 0 && (
        <small>
          <Text
            of={`Rates, latencies and client counts exclude ${unseen.join(', ')}, which this browser cannot reach.`}
          />
        </small>
      )}
    </>
  )
}

function Dashboard({
  best,
  rows,
  caches,
  past,
}: {
  best: ConsoleMetrics
  rows: readonly MemberRow[]
  caches: readonly CacheRow[]
  past: readonly ChartPoint[]
}) {
  const last = past.at(-1)?.values ?? {}
  const byMember = (what: string): ChartSeries[] =>
    rows.map(({ name }) => ({ name: `${what}:${name}`, label: name }))
  const total = (lines: readonly ChartSeries[]): string =>
    lines.some(({ name }) => name in last) ? count(sum(lines.map(({ name }) => last[name] ?? 0))) : NONE
  return (
    <>
      <Tiles
        of={[
          ['Leader', best.leader || NONE, `term ${best.term}`],
          ['Requests', total(RATES), 'per second'],
          ['Read latency', latency(last['p50:read']), 'median'],
          ['Write latency', latency(last['p50:write']), 'median'],
          ['Keys', count(sum(best.keyspace.map(({ keys }) => keys)))],
          ['Clients', total(byMember('clients'))],
        ]}
      />
      <div class="charts">
        <Chart
          title="Requests"
          unit="per second"
          lines={RATES}
          points={past}
          format={compact}
          steps={WHOLE}
        />
        <Chart title="Latency" unit="99th percentile" lines={LATENCIES} points={past} format={latency} />
        <Chart
          title="Lag"
          unit="entries behind"
          lines={byMember('lag')}
          points={past}
          format={compact}
          steps={WHOLE}
        />
      </div>
      <div class="card">
        <Table label="Members" columns={MEMBER_COLUMNS} rows={rows} />
      </div>
      {caches.length > 0 && (
        <div class="card">
          <Table label="Cache" columns={CACHE_COLUMNS} rows={caches} />
        </div>
      )}
      {best.slots.length > 0 && (
        <div class="card">
          <Table label="Replication slots" columns={SLOT_COLUMNS} rows={best.slots} />
        </div>
      )}
      <div class="charts">
        <Chart
          title="Disk sync"
          unit="99th percentile"
          lines={byMember('sync')}
          points={past}
          format={latency}
        />
        <Chart
          title="Memory"
          unit="resident"
          lines={byMember('memory')}
          points={past}
          format={size}
          steps={BINARY}
        />
        <Chart
          title="Clients"
          unit="connected"
          lines={byMember('clients')}
          points={past}
          format={compact}
          steps={WHOLE}
        />
      </div>
    </>
  )
}
