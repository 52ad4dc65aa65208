/** Global keyboard shortcuts, and the dialog that lists them. */
import { useState } from 'preact/hooks'
import { Dialog } from './dialog.tsx'
import { useTask } from './hooks.ts'
import { Button } from './parts.tsx'
import { hrefOf } from './route.ts'

export interface Destination {
  readonly name: string
  readonly title: string
  /** The key to press after `g`. */
  readonly letter: string
}

const OTHERS = [
  ['/', 'Search keys or tables'],
  ['↑ ↓', 'Move through a list or grid'],
  ['Enter', 'Edit a cell or open a row'],
  ['Space', 'Select a row'],
  ['Ctrl Enter', 'Run SQL or save a value'],
  ['Ctrl Space', 'Autocomplete SQL'],
  ['Esc', 'Close a dialog'],
  ['?', 'Show this list'],
] as const

export function Shortcuts({ pages }: { pages: readonly Destination[] }) {
  const [isOpen, setOpen] = useState(false)
  useTask('', (signal) => {
    let last = ''
    const pressed = (event: KeyboardEvent): void => {
      if (isForSomethingElse(event)) return
      const page = last === 'g' ? pages.find(({ letter }) => letter === event.key) : undefined
      last = event.key
      if (page !== undefined) location.hash = hrefOf(page.name)
      else if (event.key === '?') setOpen(true)
      else if (event.key === '/') document.querySelector<HTMLElement>('input[type=search]')?.focus()
      else return
      event.preventDefault()
    }
    addEventListener('keydown', pressed, { signal })
  })
  return (
    <>
      <Button kind="quiet" onClick={() => setOpen(true)}>
        Shortcuts
      </Button>
      {isOpen && (
        <Dialog title="Keyboard shortcuts" onClose={() => setOpen(false)}>
          <dl class="shortcuts">
            {[...pages.map(({ letter, title }) => [`g ${letter}`, title] as const), ...OTHERS].map(
              ([keys, what]) => (
                <div key={keys}>
                  <dt>
                    {keys.split(' ').map((key) => (
                      <kbd key={key}>{key}</kbd>
                    ))}
                  </dt>
                  <dd>{what}</dd>
                </div>
              ),
            )}
          </dl>
          <p class="actions">
            <a href="/console/files/licenses.txt">Licenses</a>
            <Button onClick={() => setOpen(false)}>Close</Button>
          </p>
        </Dialog>
      )}
    </>
  )
}

function isForSomethingElse(event: KeyboardEvent): boolean {
  const [target] = event.composedPath()
  const isTyped =
    target instanceof Element && target.closest('input, textarea, select, dialog, [contenteditable]')
  return Boolean(isTyped) || event.ctrlKey || event.metaKey || event.altKey
}
