/** Shared UI components. Data from the cluster is always rendered through Text, never as markup. */
import type { ComponentChildren } from 'preact'
import { KvorumError } from '../../client/link/error.ts'
import type { Tone } from '../model/cluster-view.ts'
import { displayText, ESCAPES } from '../text/bytes.ts'
import { type Loaded, useOutage } from './hooks.ts'

const SHOWN_CHARACTERS = 2_000
export const OUTCOMES = {
  none: '',
  unknown: 'The change may or may not have been applied, so check before you retry.',
  applied: 'The change was applied despite the error.',
  partial: 'Changes made before the error have been committed.',
}

export interface Parent {
  readonly children?: ComponentChildren
}

export function Text({
  of,
  hasLines = false,
  max = SHOWN_CHARACTERS,
}: {
  of: string
  hasLines?: boolean
  max?: number
}) {
  const parts = displayText(of.length > max ? `${of.slice(0, max)}…` : of, hasLines).split(ESCAPES)
  return <bdi>{parts.map((part, at) => (at % 2 === 0 ? part : <span class="escape">{part}</span>))}</bdi>
}

interface ButtonProps extends Parent {
  readonly onClick: () => void
  readonly kind?: 'primary' | 'danger' | 'quiet'
  /** The label for screen readers, whose users cannot see which row the button is in. */
  readonly label?: string
  readonly isOff?: boolean
  readonly isPressed?: boolean
}

export function Button({ onClick, kind, label, isOff = false, isPressed, children }: ButtonProps) {
  return (
    <button
      type="button"
      class={kind}
      aria-label={label}
      aria-pressed={isPressed}
      disabled={isOff}
      onClick={onClick}
    >
      {children}
    </button>
  )
}

export function Badge({ tone = 'plain', children }: Parent & { tone?: Tone | 'accent' }) {
  return <span class={`badge ${tone}`}>{children}</span>
}

export function PageHead({ title, text, children }: Parent & { title: string; text?: string }) {
  return (
    <header class="page-head">
      <div>
        <h1>{title}</h1>
        {text && <p>{text}</p>}
      </div>
      <div class="actions">{children}</div>
    </header>
  )
}

export function Card({ title, aside, children }: Parent & { title: string; aside?: ComponentChildren }) {
  return (
    <section class="card">
      <header>
        <h2>{title}</h2>
        {aside}
      </header>
      {children}
    </section>
  )
}

export function Tiles({ of }: { of: readonly (readonly [title: string, value: string, note?: string])[] }) {
  return (
    <dl class="tiles">
      {of.map(([title, value, note]) => (
        <div key={title}>
          <dt>{title}</dt>
          <dd>
            <Text of={value} /> <small>{note}</small>
          </dd>
        </div>
      ))}
    </dl>
  )
}

export function Empty({ title, children }: Parent & { title: string }) {
  return (
    <div class="empty">
      <strong>{title}</strong>
      <div>{children}</div>
    </div>
  )
}

export function Loading() {
  const outage = useOutage()
  if (outage !== null) return <Problem error={outage} isRead />
  return (
    <p class="empty loading" role="status">
      Loading…
    </p>
  )
}

export function isForbidden(error: unknown): error is KvorumError {
  return error instanceof KvorumError && /^(FORBIDDEN|PERMISSION_DENIED)$/.test(error.code)
}

/** Shows an error. For a write, it also shows the outcome, unless the write had no effect. */
export function Problem({ error, isRead = false, children }: Parent & { error: unknown; isRead?: boolean }) {
  if (error === null) return null
  const { details, outcome } = error instanceof KvorumError ? error : new KvorumError('', '')
  const position = details.line === undefined ? '' : `Line ${details.line}, column ${details.column}.`
  const notes = [position, details.hint, isRead ? '' : OUTCOMES[outcome]].filter(Boolean).join(' ')
  return (
    <div class="notice bad" role="alert">
      <div>
        <Text of={error instanceof Error ? error.message : String(error)} />
        <small>
          <Text of={notes} />
        </small>
      </div>
      {children}
    </div>
  )
}

/** Renders a loaded value, or its loading or error state. */
export function Shown<T>({ of, children }: { of: Loaded<T>; children: (value: T) => ComponentChildren }) {
  if (isForbidden(of.error)) {
    return (
      <Empty title="This account does not have permission to view this">
        <Text of={of.error.message} />
      </Empty>
    )
  }
  if (of.error !== null) {
    return (
      <Problem error={of.error} isRead>
        <Button onClick={of.reload}>Try again</Button>
      </Problem>
    )
  }
  return of.value === undefined ? <Loading /> : children(of.value)
}

export function Logo() {
  return (
    <span class="logo">
      <svg viewBox="0 0 24 24" aria-hidden="true">
        <circle cx="12" cy="6.5" r="4.5" />
        <circle cx="5.5" cy="17.5" r="4.5" />
        <circle cx="18.5" cy="17.5" r="4.5" opacity="0.4" />
      </svg>
      Kvorum
    </span>
  )
}
