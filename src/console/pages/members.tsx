/**
 * The Members page: details of each member, leadership transfer and removal. Adding a member makes the nodes connect to
 * an address, so that is left to the operator's command line.
 */
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { submitCommand } from '../cluster/api.ts'
import { view } from '../cluster/monitor.ts'
import { bestMetrics, healthOf } from '../model/cluster-view.ts'
import { displayText } from '../text/bytes.ts'
import { count, counted, latency, NONE, size, span } from '../text/format.ts'
import { ConfirmDialog, FormDialog } from '../ui/dialog.tsx'
import { Button, Card, Empty, PageHead, Text } from '../ui/parts.tsx'
import { useObservable } from '../ui/store.ts'
import { RaftGroups } from './groups.tsx'
import { Disk, type MemberRow, memberRows, Role } from './member-rows.tsx'
import { PlacementGrid } from './placement.tsx'

export function Members() {
  const now = useObservable(view)
  const rows = memberRows(now)
  const { title, text } = healthOf(now)
  const best = bestMetrics(now)
  return (
    <>
      <PageHead title="Members" text={rows.length === 0 ? '' : displayText(text)} />
      {rows.length === 0 && <Empty title={displayText(title)}>{displayText(text)}</Empty>}
      <div class="members">
        {rows.map((row) => (
          <Member key={row.name} row={row} />
        ))}
      </div>
      {best?.placement && <PlacementGrid best={best} placement={best.placement} />}
      <RaftGroups cluster={now} />
      <small>
        To add a member, start it with an empty data directory and run{' '}
        <code>kvorum node add NAME HOST:PORT</code>
      </small>
    </>
  )
}

function Member({ row }: { row: MemberRow }) {
  const { name, leads, isUp, isVoter } = row
  const [asked, setAsked] = useState<'lead' | 'remove' | null>(null)
  const close = (): void => setAsked(null)
  return (
    <Card title={displayText(name)} aside={<Role row={row} />}>
      <dl class="facts">
        {factsOf(row).map(([title, value]) => (
          <div key={title}>
            <dt>{title}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
      <footer class="actions">
        <Button
          label={`Make leader: ${name}`}
          isOff={leads || !isUp || !isVoter}
          onClick={() => setAsked('lead')}
        >
          Make leader
        </Button>
        <Button kind="danger" label={`Remove ${name}`} onClick={() => setAsked('remove')}>
          Remove
        </Button>
      </footer>
      {asked === 'lead' && (
        <FormDialog
          title={`Transfer leadership to ${name}`}
          submitLabel="Transfer"
          onClose={close}
          onSubmit={(signal) => submitCommand(signal, 'KVORUM', 'LEADER', 'TRANSFER', name)}
        >
          <p>Writes pause briefly during the transfer. No writes are lost.</p>
        </FormDialog>
      )}
      {asked === 'remove' && (
        <ConfirmDialog
          title="Remove a member"
          name={name}
          submitLabel="Remove"
          onClose={close}
          onSubmit={(signal) => submitCommand(signal, 'KVORUM', 'NODE', 'REMOVE', name)}
        >
          The node will stop receiving data and lose its vote. To rejoin, it must be added again with an empty
          data directory.
        </ConfirmDialog>
      )}
    </Card>
  )
}

function factsOf(row: MemberRow): (readonly [string, ComponentChildren])[] {
  const metrics = row.seen?.figures
  return [
    ['Redis address', <Text of={row.redisAddress || NONE} />],
    ['HTTP address', <Text of={row.httpAddress || NONE} />],
    ['Version', <Text of={metrics?.version ?? NONE} />],
    ['Uptime', metrics ? span(metrics.uptimeMs) : NONE],
    ['Applied index', count(metrics?.appliedIndex)],
    ['Lag', row.lag === null ? NONE : counted(row.lag, 'entry', 'entries')],
    ['Round trip', latency(row.rttMs)],
    ['Clients', count(metrics?.clients)],
    ['Memory', size(metrics?.memoryBytes)],
    ['Data files', metrics?.tableBytes === 0 ? 'none yet, all in the log' : size(metrics?.tableBytes)],
    ['Raft log', size(metrics?.logBytes)],
    ['Disk', <Disk row={row} />],
  ]
}
