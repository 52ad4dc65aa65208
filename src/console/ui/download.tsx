/** Downloads: of one value, and of a SQL result as CSV or JSON. */
import { useState } from 'preact/hooks'
import { type ResultFormat, type ResultSet, resultFile } from '../model/result-file.ts'
import { counted } from '../text/format.ts'
import { Dialog } from './dialog.tsx'
import { useAction } from './hooks.ts'
import { Button, type Parent, Problem } from './parts.tsx'

const FORMATS: readonly (readonly [ResultFormat, title: string, note: string])[] = [
  ['csv', 'CSV', 'Exact values. NULL is an empty field, and empty text is "".'],
  [
    'spreadsheet',
    'CSV for spreadsheets',
    'An apostrophe keeps text such as 00501 or =A1 from being converted.',
  ],
  ['json', 'JSON', 'An array with one object for each row.'],
]

/** Never uses a media type or an extension from the data: a browser would run anything that looks like a page. */
export function saveFile(
  name: string,
  extension: 'bin' | 'txt' | 'csv' | 'json',
  parts: readonly BlobPart[],
): void {
  const href = URL.createObjectURL(new Blob([...parts], { type: 'application/octet-stream' }))
  const download = `${name.replace(/[^\p{L}\p{N}_-]/gu, '_')}.${extension}`
  Object.assign(document.createElement('a'), { href, download }).click()
  URL.revokeObjectURL(href)
}

interface DownloadProps extends Parent {
  /** The file's name, without an extension. */
  readonly name: string
  readonly load: (signal: AbortSignal) => ResultSet | Promise<ResultSet>
}

export function Download(props: DownloadProps) {
  const [opened, setOpened] = useState<AbortController | null>(null)
  const close = (): void => {
    opened?.abort()
    setOpened(null)
  }
  return (
    <>
      <Button onClick={() => setOpened(new AbortController())}>Download</Button>
      {opened && <DownloadDialog {...props} signal={opened.signal} onClose={close} />}
    </>
  )
}

function DownloadDialog({
  name,
  load,
  signal,
  onClose,
  children,
}: DownloadProps & { signal: AbortSignal; onClose: () => void }) {
  const [formulas, setFormulas] = useState(0)
  const action = useAction()
  const save = (format: ResultFormat): void =>
    action.run(async () => {
      const file = resultFile(await load(signal), format)
      saveFile(name, format === 'json' ? 'json' : 'csv', file.parts)
      if (file.formulas > 0) setFormulas(file.formulas)
      else onClose()
    })
  return (
    <Dialog title="Download" onClose={onClose}>
      <div class="stack">
        <p>{children}</p>
        <div class="formats">
          {FORMATS.map(([format, title, note]) => (
            <button key={format} type="button" aria-busy={action.isBusy} onClick={() => save(format)}>
              {title} <small>{note}</small>
            </button>
          ))}
        </div>
        {formulas > 0 && (
          <p class="notice warn" role="alert">
            The file has {counted(formulas, 'cell')} that a spreadsheet would run as a formula. To open it in
            one, download CSV for spreadsheets instead.
          </p>
        )}
        <Problem error={action.error} isRead />
        <div class="actions">
          <small role="status">{action.isBusy && 'Reading the rows…'}</small>
          <Button onClick={onClose}>Close</Button>
        </div>
      </div>
    </Dialog>
  )
}
