/** Dialogs and their form fields. They use the native element, which traps and restores the focus. */
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { displayText } from '../text/bytes.ts'
import { useChange } from './change.ts'
import { Button, type Parent, Problem } from './parts.tsx'

/** For a longer name, only this many characters have to be typed. */
const TYPED_CHARACTERS = 48

interface DialogProps extends Parent {
  readonly title: string
  /** At the side of the window, or as near to a point as fits. The default is the center. */
  readonly placement?: 'side' | { readonly left: number; readonly top: number } | undefined
  readonly onClose: () => void
}

/** `onCancel` replaces closing as the effect of Escape. A browser closes the dialog anyway at a second Escape. */
export function Dialog({
  title,
  placement,
  onClose,
  onCancel,
  children,
}: DialogProps & { onCancel?: (() => void) | undefined }) {
  const element = useRef<HTMLDialogElement>(null)
  const id = useId()
  useLayoutEffect(() => {
    const dialog = element.current
    dialog?.showModal()
    return () => dialog?.close()
  }, [])
  return (
    // The close event of a removed dialog arrives late, when the next one may already be open.
    <dialog
      ref={element}
      class={typeof placement === 'object' ? 'anchored' : placement && 'panel'}
      style={
        typeof placement === 'object'
          ? { '--left': `${placement.left}px`, '--top': `${placement.top}px` }
          : {}
      }
      aria-labelledby={id}
      onClose={({ currentTarget }) => currentTarget.isConnected && onClose()}
      onCancel={(event) => {
        if (onCancel === undefined) return
        event.preventDefault()
        onCancel()
      }}
    >
      <h2 id={id}>{displayText(title)}</h2>
      {children}
    </dialog>
  )
}

interface FormProps extends DialogProps {
  readonly submitLabel: string
  readonly closeLabel?: string
  /** The dialog closes if this succeeds, and shows the error otherwise. Its requests must end with the signal. */
  readonly onSubmit: (signal: AbortSignal) => Promise<unknown>
  readonly isDanger?: boolean
  readonly isOff?: boolean
}

export function FormDialog({
  submitLabel,
  closeLabel = 'Cancel',
  onSubmit,
  isDanger = false,
  isOff = false,
  children,
  ...dialog
}: FormProps) {
  const action = useChange(dialog.onClose)
  const submit = (event: Event): void => {
    event.preventDefault()
    action.run((signal) => onSubmit(signal).then(dialog.onClose))
  }
  return (
    <Dialog {...dialog} onCancel={action.isBusy ? action.cancel : undefined}>
      <form method="post" onSubmit={submit}>
        {children}
        <Problem error={action.error} />
        <div class="actions">
          <Button onClick={action.cancel}>{action.isInDoubt ? 'Close' : closeLabel}</Button>
          <button
            type="submit"
            class={isDanger ? 'danger solid' : 'primary'}
            disabled={isOff}
            aria-busy={action.isBusy}
          >
            {submitLabel}
          </button>
        </div>
      </form>
    </Dialog>
  )
}

/** Confirms an irreversible action by making the user type the name of its target. */
export function ConfirmDialog({ name, children, ...form }: FormProps & { name: string }) {
  const [typed, setTyped] = useState('')
  const expected = [...displayText(name)].slice(0, TYPED_CHARACTERS).join('').trim() || 'yes'
  return (
    <FormDialog {...form} isDanger isOff={typed.trim() !== expected}>
      <p>{children}</p>
      <p>
        To confirm, type <code class="wanted">{expected}</code>
      </p>
      <Field label="Name" value={typed} onInput={setTyped} />
    </FormDialog>
  )
}

interface FieldProps {
  readonly label: string
  readonly value: string
  readonly onInput: (value: string) => void
  readonly hint?: string
  readonly kind?: 'lines' | 'username' | 'current-password' | 'new-password'
  readonly choices?: readonly string[]
  readonly isRequired?: boolean
}

export function Field({ label, value, onInput, hint, kind, choices, isRequired = false }: FieldProps) {
  const id = useId()
  const common = {
    ...{ id, value, required: isRequired, 'aria-describedby': hint && `${id}-hint` },
    onInput: (event: Event) => onInput((event.target as HTMLInputElement).value),
  }
  const typed = { ...common, spellcheck: false, autocapitalize: 'off' } as const
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {choices !== undefined ? (
        <select {...common}>
          {choices.map((choice) => (
            <option key={choice}>{choice}</option>
          ))}
        </select>
      ) : kind === 'lines' ? (
        <textarea {...typed} rows={6} />
      ) : kind?.endsWith('password') ? (
        <input {...typed} type="password" autocomplete={kind} />
      ) : (
        <input {...typed} type="text" autocomplete={kind ?? 'off'} />
      )}
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  )
}
