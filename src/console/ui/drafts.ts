/** Drafts: unsaved input. They survive navigation and handover, so they must never hold passwords. */
import { useState } from 'preact/hooks'
import { carried } from '../cluster/boot.ts'

export const drafts = new Map<string, unknown>(carried?.drafts)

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
