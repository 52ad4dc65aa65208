/** The dialog that shows one element of a collection in full, and downloads its parts byte for byte. */
import { useMemo, useState } from 'preact/hooks'
import { keyBytes } from '../../../client/keys/key.ts'
import type { Key } from '../../../client/web.ts'
import { bytesOf, editableText } from '../../text/bytes.ts'
import { size } from '../../text/format.ts'
import { Dialog } from '../../ui/dialog.tsx'
import { saveFile } from '../../ui/download.tsx'
import { Button, Text } from '../../ui/parts.tsx'
import type { CollectionEditor, ElementRow } from './collections.ts'
import { usePieces } from './pieces.tsx'

const TITLE_CHARACTERS = 100
const PARTS_AT_ONCE = 50

type Part = readonly [title: string, content: Key]

interface ViewProps {
  readonly collection: CollectionEditor
  readonly row: ElementRow
  readonly onClose: () => void
}

export function ElementView({ collection, row, onClose }: ViewProps) {
  const parts = useMemo(() => partsOf(collection, row), [row])
  const [limit, setLimit] = useState(PARTS_AT_ONCE)
  const { fields } = row
  return (
    <Dialog
      title={`View ${collection.noun} ${row.name.slice(0, TITLE_CHARACTERS)}`}
      placement="side"
      onClose={onClose}
    >
      <div class="row-form">
        <fieldset>
          {parts.slice(0, limit).map((part) => (
            <PartView part={part} />
          ))}
          {parts.length > limit && <Button onClick={() => setLimit(limit + PARTS_AT_ONCE)}>Show more</Button>}
        </fieldset>
        <div class="actions">
          {fields && <Button onClick={() => saveEntry(row.name, fields)}>Download as JSON</Button>}
          <Button onClick={onClose}>Close</Button>
        </div>
      </div>
    </Dialog>
  )
}

/** The name of a stream's field is a part of its own if a title would cut it. */
function partsOf({ asked }: CollectionEditor, { name, value, fields }: ElementRow): Part[] {
  if (fields !== undefined) {
    return fields.flatMap((field): Part[] => {
      if (field.name.length <= TITLE_CHARACTERS) return [[field.name, field.value]]
      return [
        ['Field', bytesOf(field.name)],
        ['Value', field.value],
      ]
    })
  }
  return asked.flatMap((title, at): Part[] =>
    title === null ? [] : [[title, at === 0 ? bytesOf(name) : value]],
  )
}

/** Pairs, because an entry can have one field twice. */
function saveEntry(id: string, fields: readonly ElementRow[]): void {
  const pairs = fields.map(({ name, value }) => [name, editableText(value, true)])
  saveFile(id, 'json', [JSON.stringify({ id, fields: pairs })])
}

function PartView({ part: [title, content] }: { part: Part }) {
  const bytes = useMemo(() => keyBytes(content), [content])
  const { text, pager } = usePieces(bytes)
  return (
    <div class="part">
      <div class="actions">
        <strong>
          <Text of={title} /> <small>{size(bytes.length)}</small>
        </strong>
        <Button
          kind="quiet"
          label={`Download ${title}`}
          onClick={() => saveFile(title, 'bin', [bytes.slice()])}
        >
          Download
        </Button>
      </div>
      {pager && <div class="actions">{pager}</div>}
      <textarea aria-label={title || 'Value'} readOnly value={text} />
    </div>
  )
}
