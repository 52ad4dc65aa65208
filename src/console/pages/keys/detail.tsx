/** The detail view of a key: its metadata, TTL, value or elements, and deletion. */
import { useEffect, useState } from 'preact/hooks'
import { clientOf } from '../../cluster/api.ts'
import { bytesOf } from '../../text/bytes.ts'
import { count, counted, dateTime, parseTtl, size, span } from '../../text/format.ts'
import { ConfirmDialog, Field, FormDialog } from '../../ui/dialog.tsx'
import { useLoad, useNow } from '../../ui/hooks.ts'
import { Button, Empty, Shown, Text } from '../../ui/parts.tsx'
import { hrefWith, setParams } from '../../ui/route.ts'
import { COLLECTIONS } from './collections.ts'
import { ConsumerGroups } from './consumer-groups.tsx'
import { Elements } from './elements.tsx'
import { deleteItem, type KeyRef, type LoadedKey, readItem, typeOf } from './item.ts'
import type { KeyRow } from './key-list.ts'
import { StrandedEdit, Value } from './value.tsx'

interface DetailProps {
  readonly keyRef: KeyRef
  /** A counter that changes whenever the key may have changed. */
  readonly changes: number
  /** Called with null if the key no longer exists. */
  readonly onRead: (row: KeyRow | null) => void
}

export function Detail({ keyRef, changes, onRead }: DetailProps) {
  const { name } = keyRef
  const loaded = useLoad('item', (signal) => readItem(keyRef, signal))
  const [asked, setAsked] = useState<'ttl' | 'delete' | null>(null)
  const [seenChanges] = useState(changes)
  const { value: item, reload } = loaded
  const close = (): void => {
    setAsked(null)
    reload()
  }
  useEffect(() => void (changes !== seenChanges && reload()), [changes])
  useEffect(() => {
    if (item !== undefined) onRead(item && { name, type: typeOf(item), endsAtMs: item.endsAtMs })
  }, [item])
  const onDeleted = (): void => {
    onRead(null)
    setParams({ key: undefined })
  }
  return (
    <section class="card detail" aria-label="Selected key">
      <header>
        <a class="back" href={hrefWith({ key: undefined })}>
          ← All keys
        </a>
        <h2>
          <code>{name === '' ? '(empty name)' : <Text of={name} />}</code>
        </h2>
        <div class="actions">
          <Button isOff={!item} onClick={() => setAsked('ttl')}>
            Set TTL
          </Button>
          <Button kind="danger" isOff={!item} onClick={() => setAsked('delete')}>
            Delete
          </Button>
        </div>
      </header>
      {item !== undefined && (item === null || typeOf(item) !== 'string') && <StrandedEdit keyRef={keyRef} />}
      <Shown of={loaded}>{(found) => <Content keyRef={keyRef} item={found} reload={reload} />}</Shown>
      {asked === 'ttl' && item && <TtlDialog keyRef={keyRef} item={item} onClose={close} />}
      {asked === 'delete' && <DeleteDialog keyRef={keyRef} item={item} onClose={close} onDone={onDeleted} />}
    </section>
  )
}

function Content({ keyRef, item, reload }: { keyRef: KeyRef; item: LoadedKey | null; reload: () => void }) {
  if (item === null)
    return <Empty title="Key not found">The key was deleted, has expired, or never existed.</Empty>
  const type = typeOf(item)
  const collection = COLLECTIONS[type]
  return (
    <>
      <Facts item={item} />
      {type === 'stream' && <ConsumerGroups keyRef={keyRef} />}
      {collection === undefined ? (
        <Value keyRef={keyRef} item={item} reload={reload} />
      ) : (
        <Elements
          key={type}
          keyRef={keyRef}
          type={type}
          collection={collection}
          revision={item.revision}
          onChanged={reload}
        />
      )}
    </>
  )
}

function Facts({ item }: { item: LoadedKey }) {
  const leftMs = (item.endsAtMs ?? Number.POSITIVE_INFINITY) - useNow()
  const noun = COLLECTIONS[typeOf(item)]?.noun ?? ''
  const facts = {
    Type: item.members === undefined && item.type !== null ? item.type : typeOf(item),
    Size:
      item.members === undefined
        ? size(item.bytes.length)
        : counted(item.members, noun, `${noun.replace(/y$/, 'ie')}s`),
    TTL: item.endsAtMs === null ? 'none' : leftMs > 0 ? `${span(leftMs)} left` : 'expired',
    Revision: count(item.revision),
    Modified: dateTime(Date.parse(item.updated_at)),
  }
  return (
    <dl class="meta">
      {Object.entries(facts).map(([title, value]) => (
        <div key={title}>
          <dt>{title}</dt>
          <dd>
            <Text of={value} />
          </dd>
        </div>
      ))}
    </dl>
  )
}

interface DeleteProps {
  readonly keyRef: KeyRef
  readonly item: LoadedKey | null | undefined
  readonly onClose: () => void
  readonly onDone: () => void
}

function DeleteDialog({ keyRef, item, onClose, onDone }: DeleteProps) {
  // The page behind the dialog goes on following the key.
  const [createRevision] = useState(item?.create_revision ?? 0)
  const remove = async (signal: AbortSignal): Promise<void> => {
    if (!(await deleteItem(keyRef, createRevision, signal)))
      throw new Error('Not deleted: the key was deleted and created again after it was loaded')
    onDone()
  }
  return (
    <ConfirmDialog
      title="Delete a key"
      name={keyRef.name}
      submitLabel="Delete"
      onClose={onClose}
      onSubmit={remove}
    >
      The key and its contents will be deleted. They can be recovered only from a backup.
    </ConfirmDialog>
  )
}

function TtlDialog({ keyRef, item, onClose }: { keyRef: KeyRef; item: LoadedKey; onClose: () => void }) {
  const [left] = useState(item.endsAtMs === null ? '' : span(item.endsAtMs - Date.now()))
  const [text, setText] = useState(left)
  const save = async (signal: AbortSignal): Promise<void> => {
    // The displayed TTL is rounded down, so saving it would expire the key early.
    if (text === left) return
    const ttlMs = parseTtl(text)
    const isChanged = await clientOf(keyRef.database).expire(bytesOf(keyRef.name), ttlMs, { signal })
    if (!isChanged && ttlMs !== null) throw new Error('The TTL was not set: the key no longer exists')
  }
  return (
    <FormDialog title="Set TTL" submitLabel="Set" onClose={onClose} onSubmit={save}>
      <Field
        label="Expires in"
        value={text}
        onInput={setText}
        hint="For example 90s, 15m, 2h or 7d. Leave empty for no expiry."
      />
    </FormDialog>
  )
}
