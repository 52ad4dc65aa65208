/** The slow log page, for the node that serves the console. */
import { useState } from 'preact/hooks'
import type { Key } from '../../client/web.ts'
import { command, submitCommand } from '../cluster/api.ts'
import { view } from '../cluster/monitor.ts'
import { editableText } from '../text/bytes.ts'
import { dateTime, latency } from '../text/format.ts'
import { ConfirmDialog } from '../ui/dialog.tsx'
import { useLoad } from '../ui/hooks.ts'
import { Button, Empty, PageHead, Shown, Text } from '../ui/parts.tsx'
import { Table, type TableColumn } from '../ui/table.tsx'
import { NodeChoice } from './node-choice.tsx'

const EVERY_MS = 3_000
const ENTRIES_MAX = 1_000
const COMMAND_CHARACTERS = 4_000
const THRESHOLD = 'slowlog-log-slower-than'

type Entry = readonly [
  id: number,
  seconds: number,
  micros: number,
  words: readonly Key[],
  peer: string,
  name: Key,
]

const COLUMNS: readonly TableColumn<Entry>[] = [
  { title: 'Time', cell: ([, seconds]) => dateTime(seconds * 1_000) },
  { title: 'Duration', kind: 'number', cell: ([, , micros]) => latency(micros / 1_000) },
  {
    title: 'Command',
    kind: 'wide',
    cell: ([, , , words]) => <Text of={commandText(words)} hasLines max={COMMAND_CHARACTERS} />,
  },
  {
    title: 'Client',
    kind: 'code',
    cell: ([, , , , peer, name]) => <Text of={`${peer} ${editableText(name)}`} />,
  },
]

/** The log keeps SQL as the word `sql` and pieces of its text, which include their spaces. */
function commandText(words: readonly Key[]): string {
  const [name, ...pieces] = words.map((word) => editableText(word, true))
  return name === 'sql' ? pieces.join('') : words.map((word) => editableText(word)).join(' ')
}

export function Slow() {
  const log = useLoad('log', () => command<Entry[]>('SLOWLOG', 'GET', ENTRIES_MAX), EVERY_MS)
  const setting = useLoad('setting', () => command<Record<string, string>>('CONFIG', 'GET', THRESHOLD))
  const [isAsked, setAsked] = useState(false)
  const { own } = view.value
  const micros = Number(setting.value?.[THRESHOLD])
  const long = Number.isNaN(micros) ? 'a long time' : `${latency(micros / 1_000)} or more`
  const text =
    micros < 0
      ? `The slow log is off because ${THRESHOLD} is negative.`
      : `Commands that took ${long} to execute on ${own}.`
  return (
    <>
      <PageHead title="Slow commands" text={text}>
        <NodeChoice />
        <Button kind="danger" isOff={!log.value?.length} onClick={() => setAsked(true)}>
          Clear
        </Button>
      </PageHead>
      <div class="card">
        <Shown of={log}>
          {(entries) =>
            entries.length === 0 ? (
              <Empty title="No slow commands">
                <code>CONFIG SET {THRESHOLD}</code> sets the threshold, in microseconds.
              </Empty>
            ) : (
              <Table label="Slow commands" columns={COLUMNS} rows={entries} />
            )
          }
        </Shown>
      </div>
      {isAsked && (
        <ConfirmDialog
          title="Clear the slow log"
          name={own}
          submitLabel="Clear"
          onClose={() => setAsked(false)}
          onSubmit={(signal) => submitCommand(signal, 'SLOWLOG', 'RESET').then(log.reload)}
        >
          This deletes all entries from this node's slow log.
        </ConfirmDialog>
      )}
    </>
  )
}
