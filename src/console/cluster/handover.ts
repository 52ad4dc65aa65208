/**
 * Handover to another member: posts a form with the handover ticket and all unsaved state. The member responds with its
 * own cookie and the console, on the same page. None of this goes into a URL or browser storage.
 */
import { drafts } from '../ui/drafts.ts'
import { isUnsettled } from './api.ts'
import type { HandoverState } from './boot.ts'
import { points } from './points.ts'
import { session } from './session.ts'

/** Stays below the 4 MiB that a node accepts. */
const CARRIED_CHARACTERS = 4_000_000

export function handOverTo(origin: string, from: string, reason: HandoverState['reason']): void {
  const whole: HandoverState = {
    ...{ from, reason, isUnsettled: isUnsettled(), isCut: false },
    drafts: [...drafts],
    points: points.value,
  }
  const choices = [whole, { ...whole, points: [] }, { ...whole, drafts: [], points: [], isCut: true }]
  const carried = choices.map((choice) => JSON.stringify(choice)).find(fits) ?? ''
  const action = `${origin}/console${location.hash}`
  const form = Object.assign(document.createElement('form'), { method: 'post', action, hidden: true })
  // The ticket must come first: the member does not search the rest of the body for it.
  for (const [name, value] of Object.entries({ ticket: session.value?.handoverTicket ?? '', carried })) {
    form.append(Object.assign(document.createElement('input'), { type: 'hidden', name, value }))
  }
  document.body.append(form)
  form.submit()
  form.remove()
}

function fits(carried: string): boolean {
  return new URLSearchParams({ carried }).toString().length <= CARRIED_CHARACTERS
}
