/** The Backups page: the backups in the configured destination, and the state of their schedule. */
import { useEffect, useRef } from 'preact/hooks'
import { type BackupStatus, problemLine } from '../../protocol/backup-status.ts'
import { command } from '../cluster/api.ts'
import { view } from '../cluster/monitor.ts'
import { session } from '../cluster/session.ts'
import { backupsOf } from '../model/cluster-view.ts'
import { count, counted, dateTime, NONE, size, span } from '../text/format.ts'
import { useLoad } from '../ui/hooks.ts'
import { Badge, Card, Empty, PageHead, Problem, Shown, Text, Tiles } from '../ui/parts.tsx'
import { useObservable } from '../ui/store.ts'
import { Table, type TableColumn } from '../ui/table.tsx'
import type { BackupListReply, ListedBackup } from '../wire.ts'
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

const STATES = { healthy: 'Healthy', failing: 'Needs attention', unknown: 'Unconfirmed', off: 'Off' } as const

export function Backups() {
  const now = useObservable(view)
  const status = backupsOf(now)
  const list = async (): Promise<BackupListReply | null> =>
    JSON.parse(await command('KVORUM', 'BACKUP', 'LIST'))
  const listing = useLoad('backups', list, EVERY_MS)
  // The list must not contradict the state, which is polled far more often.
  const news = `${status.state} ${status.lastMs}`
  const listed = useRef(news)
  useEffect(() => {
    if (listed.current === news || (listing.value === undefined && listing.error === null)) return
    listed.current = news
    listing.reload()
  }, [news, listing.value, listing.error])
  const isOff = status.state === 'off'
  return (
    <>
      <PageHead
        title="Backups"
        text={
          isOff
            ? ''
            : `The leader takes scheduled backups. The list shows their destination as seen from ${now.own}.`
        }
      >
        <NodeChoice />
      </PageHead>
      {!isOff && now.members.some(({ backups }) => backups !== null) && (
        <Schedule status={status} keep={listing.value?.keep} />
      )}
      <Shown of={listing}>
        {(found) => {
          if (found !== null) return <Stored listing={found} />
          if (isOff) return <Unplanned />
          return (
            <div class="card">
              <Empty title="This node has no backup destination">
                Select another node to list its backups.
              </Empty>
            </div>
          )
        }}
      </Shown>
    </>
  )
}

function Schedule({ status, keep }: { status: BackupStatus; keep: number | undefined }) {
  const { state, summary, problems, nowMs, lastMs, archivedMs, everyMs, isRunning } = status
  const since = (title: string, atMs: number, note: string) =>
    atMs === 0 ? ([title, NONE] as const) : ([title, span(nowMs - atMs), note] as const)
  return (
    <>
      <Tiles
        of={[
          ['State', STATES[state], isRunning ? 'running' : ''],
          since(state === 'unknown' ? 'Last known success' : 'Last success', lastMs, 'ago'),
          archivedMs === null
            ? ['Log archive', everyMs === 0 ? NONE : 'Off']
            : since('Log archive', archivedMs, 'behind'),
          ['Interval', everyMs === 0 ? NONE : span(everyMs)],
          keep === undefined
            ? ['Retention', NONE]
            : ['Retention', count(keep), keep === 1 ? 'backup' : 'backups'],
        ]}
      />
      {state === 'unknown' && (
        <p class="notice warn">
          <Text of={`${summary}.`} />
        </p>
      )}
      {problems.length > 0 && (
        <ul class="notice bad warnings">
          {problems.map((problem) => (
            <li>
              <Text of={problemLine(problem)} />
            </li>
          ))}
        </ul>
      )}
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

function Stored({ listing: { place, backups, unreadable } }: { listing: BackupListReply }) {
  return (
    <>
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
