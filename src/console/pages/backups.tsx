/** The Backups page: the backups in the configured destination, and the state of their schedule. */
import { command } from '../cluster/api.ts'
import { view } from '../cluster/monitor.ts'
import { session } from '../cluster/session.ts'
import { bestMetrics } from '../cluster/view.ts'
import { count, counted, dateTime, NONE, size, span } from '../text/format.ts'
import { useLoad } from '../ui/hooks.ts'
import { Badge, Card, Empty, PageHead, Problem, Shown, Text, Tiles } from '../ui/parts.tsx'
import { useObservable } from '../ui/store.ts'
import { Table, type TableColumn } from '../ui/table.tsx'
import type { BackupListReply, ConsoleMetrics, ListedBackup } from '../wire.ts'
import { NodeChoice } from './node-choice.tsx'

/** Refreshes rarely, because object storage charges per request. */
const EVERY_MS = 60_000

const COLUMNS: readonly TableColumn<ListedBackup>[] = [
  { title: 'Made', cell: ({ madeMs }) => dateTime(madeMs) },
  { title: 'Name', kind: 'wide', cell: (backup) => <Name backup={backup} /> },
  { title: 'From', cell: ({ node }) => <Text of={node} max={100} /> },
  { title: 'Revision', kind: 'number', cell: ({ revision }) => count(revision) },
  { title: 'Keys', kind: 'number', cell: ({ keys }) => count(keys) },
  { title: 'Rows', kind: 'number', cell: ({ rows }) => count(rows) },
  { title: 'Size', kind: 'number', cell: ({ bytes }) => size(bytes) },
]

export function Backups() {
  const metrics = bestMetrics(useObservable(view))?.backups
  const list = async (): Promise<BackupListReply | null> =>
    JSON.parse(await command('KVORUM', 'BACKUP', 'LIST'))
  const listing = useLoad('backups', list, EVERY_MS)
  return (
    <>
      <PageHead
        title="Backups"
        text={`The leader makes them by itself. This is what ${view.value.own} finds.`}
      >
        <NodeChoice />
      </PageHead>
      <Shown of={listing}>
        {(found) => (found === null ? <Unplanned /> : <Planned listing={found} metrics={metrics} />)}
      </Shown>
    </>
  )
}

function Unplanned() {
  return (
    <div class="card">
      <Empty title="No backups are made">
        <p>
          Replication saves you from a lost node, not from a mistake. Start the nodes with a folder or a
          bucket:
        </p>
        <pre>kvorum start --backup-to /var/backups/kvorum --backup-every 1h</pre>
        <p>Or make one by hand:</p>
        <pre>kvorum backup --to FOLDER</pre>
      </Empty>
    </div>
  )
}

function Planned({
  listing,
  metrics,
}: {
  listing: BackupListReply
  metrics: ConsoleMetrics['backups'] | undefined
}) {
  const { place, everyMs, keep, log, backups, unreadable } = listing
  const newest = backups.find(isOwn)
  const state =
    metrics === undefined
      ? NONE
      : metrics.isFailing
        ? 'Failing'
        : metrics.isRunning
          ? 'Making one'
          : 'Waiting'
  const logged = metrics?.logMs ? `${span(Date.now() - metrics.logMs)} behind` : 'Kept'
  return (
    <>
      <Tiles
        of={[
          newest ? ['Newest', span(Date.now() - newest.madeMs), 'ago'] : ['Newest', NONE],
          ['Every', span(everyMs)],
          ['Kept', count(keep), 'at most'],
          ['Writes between them', log ? logged : 'Not kept'],
          ['Schedule', state],
        ]}
      />
      {metrics?.isFailing && <Problem error="The last attempt failed. The log of the leader says why." />}
      {unreadable.length > 0 && (
        <Problem error={`${counted(unreadable.length, 'backup')} cannot be read: ${unreadable.join(', ')}`} />
      )}
      <Card
        title="In the place"
        aside={
          <code>
            <Text of={place} />
          </code>
        }
      >
        {backups.length === 0 ? (
          <Empty title="There is none yet">
            Where each node has a folder of its own, look at the leader.
          </Empty>
        ) : (
          <Table label="Backups" columns={COLUMNS} rows={backups} />
        )}
      </Card>
      <small>
        <code>kvorum backup --to PLACE</code> makes one now, <code>kvorum backup verify PLACE</code> checks
        them all, and <code>kvorum restore PLACE</code> brings one back.
      </small>
    </>
  )
}

function isOwn({ clusterId }: ListedBackup): boolean {
  return clusterId === session.value?.clusterId
}

function Name({ backup }: { backup: ListedBackup }) {
  return (
    <>
      <Text of={backup.id} /> {!isOwn(backup) && <Badge tone="warn">another cluster</Badge>}
    </>
  )
}
