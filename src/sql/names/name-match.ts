/**
 * Name matching (P2). Names are stored as spelled, and an exact match wins. Otherwise `classic` accepts a single match
 * that differs in ASCII case, and `postgres` does so if that name was given in `classic`.
 */

import type { Dialect } from '../environment.ts'

export interface Named {
  readonly name: string
  /** The dialect that gave the name; `classic` if absent. */
  readonly dialect?: Dialect
}

/** Lowers ASCII letters only, so that the result does not depend on the runtime's Unicode tables. */
export function foldName(name: string): string {
  return /[^ -~]/.test(name)
    ? name.replace(/[A-Z]+/g, (letters) => letters.toLowerCase())
    : name.toLowerCase()
}

/** The item that `name`, written in `dialect`, refers to. */
export function matchName<T extends Named>(items: readonly T[], name: string, dialect: Dialect): T | null {
  const exact = items.find((item) => item.name === name)
  if (exact !== undefined) return exact
  const similar = items.filter((item) => namesClash(item, { name, dialect }))
  return similar.length === 1 ? (similar[0] as T) : null
}

/** Whether one name could be taken for the other, so that both cannot exist side by side. */
export function namesClash(a: Named, b: Named): boolean {
  if (a.name === b.name) return true
  if (a.name.length !== b.name.length || (a.dialect === 'postgres' && b.dialect === 'postgres')) return false
  return foldName(a.name) === foldName(b.name)
}

/** The field to spread into a definition that is named in `dialect`. It is empty for `classic`, as old formats are. */
export function namedIn(dialect: Dialect): Pick<Named, 'dialect'> {
  return dialect === 'postgres' ? { dialect } : {}
}

/** The key of a name that a statement itself defines, such as that of a WITH query. */
export function localName(name: string, dialect: Dialect): string {
  return dialect === 'postgres' ? name : name.toLowerCase()
}

/** PostgreSQL's limit. */
export const NAME_BYTES = 63

/** Cuts `name` after the last whole character that fits, as PostgreSQL does. */
export function truncateName(name: string, most = NAME_BYTES): string {
  if (name.length * 3 <= most || Buffer.byteLength(name) <= most) return name
  const bytes = Buffer.from(name.slice(0, most + 1))
  let end = most
  while (((bytes[end] as number) & 0xc0) === 0x80) end--
  return bytes.toString('utf8', 0, end)
}
