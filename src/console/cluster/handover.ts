/**
 * Handover to another member: posts a form with the handover ticket and all unsaved state. The member responds with its
 * own cookie and the console, on the same page. None of this goes into a URL or browser storage.
 */
import { drafts } from '../ui/drafts.ts'
import { isUnsettled } from './api.ts'
import { boot, type HandoverState } from './boot.ts'
import { points } from './points.ts'
import { session } from './session.ts'

/** Stays below the 4 MiB that a node accepts. */
const CARRIED_CHARACTERS = 4_000_000
/** How long after the last key or click the page counts as unused. */
const QUIET_MS = 3_000

/** Each tells whether a reload would interrupt work that outlasts its page. */
export const reloadBlockers = new Set<() => boolean>()

let inputAtMs = 0
for (const type of ['keydown', 'pointerdown']) addEventListener(type, () => (inputAtMs = Date.now()), true)

/** As much of the page's state as fits. */
function stateToCarry(from: string, reason: HandoverState['reason']): HandoverState {
  const whole: HandoverState = {
    ...{ from, reason, isUnsettled: isUnsettled(), isCut: false },
    drafts: [...drafts],
    points: points.value,
  }
  return [whole, { ...whole, points: [] }].find(fits) ?? { ...whole, drafts: [], points: [], isCut: true }
}

export function handOverTo(origin: string, from: string, reason: HandoverState['reason']): void {
  const carried = JSON.stringify(stateToCarry(from, reason))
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

/** Loads the page again from its own node, which then allows the members that it knows now. */
export function reloadForMembers(): void {
  handOverTo('', boot.node, 'members')
}

/** Whether a reload would neither lose nor interrupt anything. Without a ticket, the drafts are not carried. */
export function mayReload(): boolean {
  const isInUse = document.querySelector('dialog[open]') !== null || Date.now() - inputAtMs < QUIET_MS
  if (isInUse || isUnsettled() || [...reloadBlockers].some((isBlocking) => isBlocking())) return false
  if (drafts.size === 0) return true
  return Boolean(session.value?.handoverTicket) && !stateToCarry(boot.node, 'members').isCut
}

function fits(state: HandoverState): boolean {
  return new URLSearchParams({ carried: JSON.stringify(state) }).toString().length <= CARRIED_CHARACTERS
}
