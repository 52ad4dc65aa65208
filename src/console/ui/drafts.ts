/**
 * Drafts: unsaved input. They survive navigation and handover, so they must never hold passwords. Those that are kept
 * also survive a reload, in the tab's session storage.
 */
import { useState } from 'preact/hooks'
import { carried } from '../cluster/boot.ts'

const STORED = 'kvorum draft '

export const drafts = new Map<string, unknown>(carried?.drafts)
/** Starts the storage keys of the user who has logged in last. */
let prefix = ''

/** Call this at each login. It restores the kept drafts of this user, and drops those of any other. */
export function claimDrafts(user: string): void {
  const own = STORED + JSON.stringify(user)
  if (own === prefix) return
  if (prefix !== '') drafts.clear()
  prefix = own
  withStorage((storage) => {
    for (const [key, json] of Object.entries(storage)) {
      // After a handover, what this origin has stored is from an earlier visit.
      if (key.startsWith(own) && carried === null) drafts.set(key.slice(own.length), JSON.parse(json))
      else if (key.startsWith(STORED)) storage.removeItem(key)
    }
  })
}

export function dropKeptDrafts(): void {
  withStorage((storage) => {
    for (const key of Object.keys(storage)) if (key.startsWith(STORED)) storage.removeItem(key)
  })
}

/** Sets a draft that survives a reload as `stored`. */
export function keepDraft(name: string, draft: unknown, stored: unknown = draft): void {
  if (draft === null) drafts.delete(name)
  else drafts.set(name, draft)
  withStorage((storage) => {
    // If the new value does not fit, the old one must not come back.
    storage.removeItem(prefix + name)
    if (draft !== null) storage.setItem(prefix + name, JSON.stringify(stored))
  })
}

function withStorage(work: (storage: Storage) => void): void {
  try {
    work(sessionStorage)
  } catch {
    // It is full or turned off, so drafts last only as long as the page.
  }
}

/** The draft is null if there is none. */
export function useDraft<T>(name: string): readonly [T | null, (draft: T | null) => void] {
  const [, render] = useState({})
  const set = (draft: T | null): void => {
    if (draft === null) drafts.delete(name)
    else drafts.set(name, draft)
    render({})
  }
  return [(drafts.get(name) ?? null) as T | null, set]
}
