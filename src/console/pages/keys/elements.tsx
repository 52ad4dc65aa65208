/** The element view of a collection: one page of elements, with dialogs to view, add, edit and remove one. */
import { useEffect, useState } from 'preact/hooks'
import type { Word } from '../../../client/web.ts'
import { clientOf } from '../../cluster/api.ts'
import { bytesOf, editableText, previewText } from '../../text/bytes.ts'
import { CellView } from '../../ui/cell.tsx'
import { ConfirmDialog, Field, FormDialog } from '../../ui/dialog.tsx'
import { useDraft } from '../../ui/drafts.ts'
import { useLoad } from '../../ui/hooks.ts'
import { Button, Empty, Shown, Text } from '../../ui/parts.tsx'
import { Table, type TableColumn } from '../../ui/table.tsx'
import {
  addElement,
  type CollectionEditor,
  type Element,
  type ElementRow,
  removeElement,
  type SeenElement,
  SHOWN_CHARACTERS,
} from './collections.ts'
import { ElementView } from './element-view.tsx'
import { EDITED_BYTES, type KeyRef } from './item.ts'

interface Task extends SeenElement {
  readonly kind: 'add' | 'change' | 'remove'
  /** The element's value when it was selected. */
  readonly old: string
}

interface ElementsProps {
  readonly keyRef: KeyRef
  readonly type: string
  readonly collection: CollectionEditor
  readonly revision: number
  readonly onChanged: () => void
}

export function Elements({ keyRef, type, collection, revision, onChanged }: ElementsProps) {
  /** The cursors of all pages up to and including the current one. */
  const [cursors, setCursors] = useState<readonly string[]>([''])
  const [task, setTask] = useDraft<Task>(`${type} ${keyRef.database} ${keyRef.name}`)
  const [viewed, setViewed] = useState<ElementRow | null>(null)
  const [sought, setSought] = useState('')
  const [firstRevision] = useState(revision)
  const cursor = cursors.at(-1) ?? ''
  const client = clientOf(keyRef.database)
  const page = useLoad(`${cursor} ${sought}`, (signal) =>
    collection.page((words) => client.command(words, { signal }), bytesOf(keyRef.name), cursor, sought),
  )
  const next = page.value?.next ?? null
  useEffect(() => void (revision !== firstRevision && page.reload()), [revision])
  const seek = (text: string): void => {
    setSought(text)
    setCursors([''])
  }
  return (
    <>
      <div class="actions elements-bar">
        <input
          type="search"
          aria-label={collection.finder}
          placeholder={collection.finder}
          spellcheck={false}
          value={sought}
          onInput={(event) => seek(event.currentTarget.value)}
        />
        <Button kind="primary" onClick={() => setTask({ kind: 'add', name: '', value: '', old: '' })}>
          Add {collection.noun}
        </Button>
      </div>
      <Shown of={page}>
        {({ rows }) =>
          rows.length === 0 ? (
            <Empty title={next === null ? 'No elements' : 'No matches yet. Select Next to keep searching'} />
          ) : (
            <Table label="Elements" columns={columnsOf(collection, setTask, setViewed)} rows={rows} />
          )
        }
      </Shown>
      {(next !== null || cursors.length > 1) && (
        <footer class="actions">
          <small>Page {cursors.length}</small>
          <Button isOff={cursors.length === 1} onClick={() => setCursors(cursors.slice(0, -1))}>
            Previous
          </Button>
          <Button isOff={next === null} onClick={() => setCursors([...cursors, next ?? ''])}>
            Next
          </Button>
        </footer>
      )}
      {viewed && <ElementView collection={collection} row={viewed} onClose={() => setViewed(null)} />}
      {task && (
        <TaskDialog
          keyRef={keyRef}
          collection={collection}
          task={task}
          onTask={setTask}
          onChanged={onChanged}
        />
      )}
    </>
  )
}

function columnsOf(
  { titles: [name, value], change }: CollectionEditor,
  begin: (task: Task) => void,
  view: (row: ElementRow) => void,
): TableColumn<ElementRow>[] {
  const taskOf = (kind: Task['kind'], row: ElementRow): Task => {
    const old = editableText(row.value, true)
    const words = row.fields?.flatMap((field) => [field.name, editableText(field.value)])
    return { kind, name: row.name, value: kind === 'change' ? old : '', old, words }
  }
  const actions = (row: ElementRow) => {
    const button = (title: string, onClick: () => void) => (
      <Button kind="quiet" label={`${title} ${row.name.slice(0, 100)}`} onClick={onClick}>
        {title}
      </Button>
    )
    return (
      <>
        {button('View', () => view(row))}
        {change && row.value.length <= EDITED_BYTES && button('Edit', () => begin(taskOf('change', row)))}
        {button('Remove', () => begin(taskOf('remove', row)))}
      </>
    )
  }
  return [
    {
      title: name,
      kind: value === null ? 'wide' : 'code',
      cell: (element) => <Text of={element.name} max={200} />,
    },
    ...(value === null
      ? []
      : [
          {
            title: value,
            kind: 'wide',
            cell: (one: ElementRow) => <Preview text={previewText(one.value, SHOWN_CHARACTERS, true)} />,
          } as const,
        ]),
    { title: 'Actions', kind: 'actions', cell: actions },
  ]
}

/** Only the start of a value is at hand, so JSON is recognized by how it begins. */
function Preview({ text }: { text: string }) {
  const type = /^\s*(\{\s*"|\[\s*["{[])/.test(text) ? 'json' : 'text'
  return <CellView text={text} type={type} max={SHOWN_CHARACTERS} />
}

interface TaskProps extends Omit<ElementsProps, 'revision' | 'type'> {
  readonly task: Task
  readonly onTask: (task: Task | null) => void
}

function TaskDialog({ keyRef, collection, task, onTask, onChanged }: TaskProps) {
  const { noun, asked, change } = collection
  const key = bytesOf(keyRef.name)
  const seen = { name: task.name, value: task.old, words: task.words }
  // Reload the key only on close: if it is gone, the dialog would vanish with its input and its error.
  const onClose = (): void => {
    onTask(null)
    onChanged()
  }
  const asker =
    (signal: AbortSignal) =>
    <T,>(words: readonly Word[]): Promise<T> =>
      clientOf(keyRef.database).command<T>(words, { signal })
  const check = async (reply: Promise<unknown>, refusal: string): Promise<void> => {
    if ((await reply) === 0)
      throw new Error(`${refusal}: the ${noun} was changed or removed after it was loaded`)
  }
  if (task.kind === 'remove') {
    return (
      <ConfirmDialog
        title={`Remove ${noun}`}
        name={task.name}
        submitLabel="Remove"
        onClose={onClose}
        onSubmit={(signal) => check(removeElement(asker(signal), collection, key, seen), 'Not removed')}
      >
        This removes the {noun} from <Text of={keyRef.name} max={100} />
        {task.old === '' ? '.' : ': '}
        <code>
          <Text of={task.old} max={200} />
        </code>
      </ConfirmDialog>
    )
  }
  const isNew = task.kind === 'add' || change === undefined
  const submit = (signal: AbortSignal): Promise<void> =>
    isNew
      ? addElement(asker(signal), collection, key, task)
      : check(asker(signal)(change(key, seen, task.value)), 'Not saved')
  return (
    <FormDialog
      title={isNew ? `Add ${noun}` : `Edit ${noun} ${task.name.slice(0, 100)}`}
      submitLabel="Save"
      onClose={onClose}
      onSubmit={submit}
    >
      <ElementFields
        asked={isNew ? asked : [null, asked[1]]}
        element={task}
        onInput={(part) => onTask({ ...task, ...part })}
      />
    </FormDialog>
  )
}

interface FieldsProps {
  readonly asked: CollectionEditor['asked']
  readonly element: Element
  readonly onInput: (part: Partial<Element>) => void
}

export function ElementFields({ asked: [nameLabel, valueLabel], element, onInput }: FieldsProps) {
  const form = valueLabel === 'Score' ? {} : ({ kind: 'lines', hint: '\\xNN stands for one byte.' } as const)
  return (
    <>
      {nameLabel && <Field label={nameLabel} value={element.name} onInput={(name) => onInput({ name })} />}
      {valueLabel && (
        <Field label={valueLabel} {...form} value={element.value} onInput={(value) => onInput({ value })} />
      )}
    </>
  )
}
