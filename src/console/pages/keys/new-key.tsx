/** The dialog that creates a key of any type with its first value or element. It never overwrites. */

import { wholeMs } from '../../../client/keys/operations.ts'
import type { KeyDatabase } from '../../cluster/api.ts'
import { clientOf } from '../../cluster/api.ts'
import { bytesOf, editableText } from '../../text/bytes.ts'
import { parseTtl } from '../../text/format.ts'
import { requireJson } from '../../text/json.ts'
import { Field, FormDialog } from '../../ui/dialog.tsx'
import { COLLECTIONS, type Element } from './collections.ts'
import { ElementFields } from './elements.tsx'
import { putItem, readItem } from './item.ts'

export const TYPES = ['string', ...Object.keys(COLLECTIONS)]
const JSON_TYPE = 'JSON'
const TAKEN = 'A key with this name already exists'
/** Atomic, so that the TTL is never set on another client's key. The first PEXPIRE checks the privilege. */
const CREATE_WITH_TTL = `if redis.call('EXISTS', KEYS[1]) == 1 then return 0 end
redis.call('PEXPIRE', KEYS[1], ARGV[1])
redis.call(unpack(ARGV, 2))
return redis.call('PEXPIRE', KEYS[1], ARGV[1])`

export interface KeyDraft extends Element {
  readonly key: string
  readonly type: string
  readonly lifetime: string
}

export const BLANK_KEY: KeyDraft = { key: '', type: 'string', name: '', value: '', lifetime: '' }

interface NewKeyProps {
  readonly database: KeyDatabase
  readonly draft: KeyDraft
  readonly onDraft: (draft: KeyDraft | null) => void
  readonly onMade: (name: string) => void
}

export function NewKey({ database, draft, onDraft, onMade }: NewKeyProps) {
  const set = (part: Partial<KeyDraft>): void => onDraft({ ...draft, ...part })
  const submit = (signal: AbortSignal) =>
    make(database, draft, signal).then(() => onMade(editableText(bytesOf(draft.key))))
  return (
    <FormDialog title="New key" submitLabel="Create" onClose={() => onDraft(null)} onSubmit={submit}>
      <Field label="Name" value={draft.key} onInput={(key) => set({ key })} isRequired />
      <Field
        label="Type"
        choices={TYPES.toSpliced(1, 0, JSON_TYPE)}
        value={draft.type}
        onInput={(type) => set({ type })}
      />
      <ElementFields
        asked={COLLECTIONS[draft.type]?.asked ?? [null, 'Value']}
        element={draft}
        onInput={set}
      />
      <Field
        label="TTL"
        value={draft.lifetime}
        onInput={(lifetime) => set({ lifetime })}
        hint="For example 90s, 15m, 2h or 7d. Leave empty for no expiry."
      />
    </FormDialog>
  )
}

async function make(database: KeyDatabase, draft: KeyDraft, signal: AbortSignal): Promise<void> {
  const keyRef = { database, name: draft.key }
  const ttlMs = parseTtl(draft.lifetime)
  const collection = COLLECTIONS[draft.type]
  if (collection === undefined) {
    const bytes = bytesOf(draft.value)
    if (draft.type === JSON_TYPE) requireJson(bytes)
    const type = draft.type === JSON_TYPE ? 'application/json' : null
    if (!(await putItem(keyRef, { bytes, type, revision: 0, ttlMs }, signal))) throw new Error(TAKEN)
    return
  }
  if ((await readItem(keyRef, signal)) !== null) throw new Error(TAKEN)
  const key = bytesOf(draft.key)
  const add = collection.create(key, draft)
  const words = ttlMs === null ? add : ['EVAL', CREATE_WITH_TTL, 1, key, wholeMs(ttlMs), ...add]
  if ((await clientOf(database).command(words, { signal })) === 0) throw new Error(TAKEN)
}
