/**
 * The editor for string values. It saves only if the key still has the revision at which the edit began, and keeps the
 * TTL and media type. Unchanged parts are written back byte for byte.
 */
import { useMemo, useState } from 'preact/hooks'
import { trackChange } from '../../cluster/api.ts'
import { bytesOf, ESCAPES } from '../../text/bytes.ts'
import { indented, isJsonDocument, isJsonMedia, requireJson } from '../../text/json.ts'
import { saveFile } from '../../ui/download.tsx'
import { useDraft } from '../../ui/drafts.ts'
import { useAction } from '../../ui/hooks.ts'
import { JsonText, TextEditor } from '../../ui/json.tsx'
import { Button, Problem } from '../../ui/parts.tsx'
import { EDITED_BYTES, type KeyRef, type LoadedKey, putItem } from './item.ts'
import { usePieces } from './pieces.tsx'

interface Edit {
  readonly text: string
  readonly revision: number
}

function useEdit({ database, name }: KeyRef) {
  return useDraft<Edit>(`value ${database} ${name}`)
}

/** Keeps an edit visible after its string is gone, so that it can be copied. */
export function StrandedEdit({ keyRef }: { keyRef: KeyRef }) {
  const [edit, setEdit] = useEdit(keyRef)
  if (edit === null) return null
  return (
    <div class="value">
      <div class="notice warn" role="alert">
        <div>Your edit was not saved: the key no longer holds a string.</div>
        <Button onClick={() => setEdit(null)}>Discard</Button>
      </div>
      <textarea aria-label="Your edit" readOnly value={edit.text} />
    </div>
  )
}

export function Value({ keyRef, item, reload }: { keyRef: KeyRef; item: LoadedKey; reload: () => void }) {
  const [draft, setEdit] = useEdit(keyRef)
  const action = useAction()
  const isLarge = item.bytes.length > EDITED_BYTES
  const { text: stored, pager } = usePieces(item.bytes)
  const edit = draft?.text === stored ? null : draft
  const { text, revision } = edit ?? { text: stored, revision: item.revision }
  const isStale = revision !== item.revision
  const [isEditing, setEditing] = useState(false)
  const formatted = useMemo(() => (!isLarge && isJsonDocument(stored) ? indented(stored) : null), [stored])
  const isFormatted = formatted !== null && edit === null && !isEditing
  const type = (next: string): void => setEdit(next === stored ? null : { text: next, revision })
  const save = (over: number): void =>
    action.run(async () => {
      const bytes = bytesOf(text)
      if (isJsonMedia(item.type)) requireJson(bytes)
      if (await trackChange(() => putItem(keyRef, { bytes, type: item.type, revision: over, ttlMs: null })))
        discard()
      reload()
    })
  const discard = (): void => {
    setEdit(null)
    setEditing(false)
  }
  const pressed = (event: KeyboardEvent): void => {
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey) && edit !== null) save(revision)
  }
  return (
    <div class="value">
      {isStale && (
        <div class="notice warn" role="alert">
          <div>
            The key changed while you were editing, so your edit was not saved. Its current value is:
            <pre>{stored.slice(0, 1_000)}</pre>
          </div>
          <Button onClick={() => save(item.revision)}>Overwrite</Button>
        </div>
      )}
      {isFormatted ? (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reached by keyboard
        <section class="formatted" aria-label="Formatted value" tabIndex={0}>
          <pre>
            <JsonText of={formatted} />
          </pre>
        </section>
      ) : (
        <TextEditor
          aria-label="Value"
          isJson={formatted !== null || isJsonMedia(item.type)}
          readOnly={isLarge || action.isBusy}
          value={text}
          onKeyDown={pressed}
          onInput={(event) => type(event.currentTarget.value)}
        />
      )}
      <Problem error={action.error} />
      <footer class="actions">
        <small>{isLarge ? 'This value is too large to edit.' : noteOn(text)}</small>
        {pager}
        <Button onClick={() => saveFile('value', 'bin', [item.bytes.slice()])}>Download</Button>
        {isFormatted ? (
          <Button onClick={() => setEditing(true)}>Edit</Button>
        ) : (
          (!isLarge || edit !== null) && (
            <>
              {!isLarge && isJsonDocument(text) && (
                <Button onClick={() => type(indented(text))}>Indent</Button>
              )}
              <Button isOff={action.isBusy || (edit === null && formatted === null)} onClick={discard}>
                Discard
              </Button>
              <Button kind="primary" isOff={edit === null || isStale} onClick={() => save(revision)}>
                Save
              </Button>
            </>
          )
        )}
      </footer>
    </div>
  )
}

function noteOn(text: string): string {
  return ESCAPES.test(text) ? '\\xNN stands for one byte.' : ''
}
