/** The Backups page: the backups in the configured destination, and the state of their schedule. */
import { command } from '../cluster/api.ts'
import { view } from '../cluster/monitor.ts'
import { session } from '../cluster/session.ts'
import { bestMetrics } from '../model/cluster-view.ts'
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
  { title: 'Created', cell: ({ madeMs }) => dateTime(madeMs) },
  { title: 'Name', kind: 'wide', cell: (backup) => <Name backup={backup} /> },
  { title: 'Node', cell: ({ node }) => <Text of={node} max={100} /> },
  { title: 'Revision', kind: 'number', cell: ({ revision }) => count(revision) },
  { title: 'Keys', kind: 'number', cell: ({ keys }) => count(keys) },
  { title: 'Rows', kind: 'number', cell: ({ rows }) => count(rows) },
  { title: 'Size', kind: 'number', cell: ({ bytes }) => size(bytes) },
]

export function Backups() {
  const metrics = bestMetrics(useObservable(view))?.backups
  const list = async (): Promise<BackupListReply | null> =>
    JSON.parse(await command('KVORUM', 'BACKUP', 'LIST'))
  const { own } = view.value
  const listing = useLoad('backups', list, EVERY_MS)
  return (
    <>
      <PageHead
        title="Backups"
        text={
          listing.value
            ? `The leader takes scheduled backups. This is their destination as seen from ${own}.`
            : ''
        }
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
      <Empty title="No backups are scheduled">
        <p>
          Replication protects against losing a node, but not against accidental changes. To schedule backups,
          start the nodes with a directory or an S3 bucket:
        </p>
        <pre>kvorum start --backup-to /var/backups/kvorum --backup-every 1h</pre>
        <p>Or take a backup manually:</p>
        <pre>kvorum backup --to DESTINATION</pre>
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
    metrics === undefined ? NONE : metrics.isFailing ? 'Failing' : metrics.isRunning ? 'Running' : 'Idle'
  const logged = metrics?.logMs ? `${span(Date.now() - metrics.logMs)} behind` : 'On'
  return (
    <>
      <Tiles
        of={[
          newest ? ['Newest', span(Date.now() - newest.madeMs), 'ago'] : ['Newest', NONE],
          ['Interval', span(everyMs)],
          ['Retention', count(keep), keep === 1 ? 'backup' : 'backups'],
          ['Log archive', log ? logged : 'Off'],
          ['Schedule', state],
        ]}
      />
      {metrics?.isFailing && <Problem error="The last backup failed. See the leader's log for the cause." />}
      {unreadable.length > 0 && (
        <Problem error={`${counted(unreadable.length, 'backup')} cannot be read: ${unreadable.join(', ')}`} />
      )}
      <Card
        title="Stored backups"
        aside={
          <code>
            <Text of={place} />
          </code>
        }
      >
        {backups.length === 0 ? (
          <Empty title="No backups yet">
            If each node has its own backup directory, select the leader to see its backups.
          </Empty>
        ) : (
          <Table label="Backups" columns={COLUMNS} rows={backups} />
        )}
      </Card>
      <small>
        <code>kvorum backup --to DESTINATION</code> takes a backup now,{' '}
        <code>kvorum backup verify DESTINATION</code> checks all backups, and{' '}
        <code>kvorum restore DESTINATION</code> restores one.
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
