/** Parser for the names that reg types and sequence functions take as text, such as 'public."My table"'. */

import { SqlFailure } from '../errors/failure.ts'
import { foldName, truncateName } from './name-match.ts'

const TEXT_MAX = 1_000
const PART = /\s*(?:"((?:[^"]|"")+)"|([^\s".]+))\s*(\.|$)/y

/** Unlike in a statement, keywords need no quotes. Throws SqlFailure. */
export function parseObjectName(text: string): QualifiedName {
  const parts: string[] = []
  PART.lastIndex = 0
  while (text.length <= TEXT_MAX && parts.length < 3) {
    const [, quoted, plain = '', dot] = PART.exec(text) ?? []
    if (dot === undefined) break
    const name = truncateName(quoted?.replaceAll('""', '"') ?? foldName(plain))
    const [namespace = '', database] = parts
    if (dot === '') return { ...(database === undefined ? {} : { database }), namespace, name, at: -1 }
    parts.unshift(name)
  }
  throw new SqlFailure('INVALID_NAME', ['invalid name syntax'])
}

export interface QualifiedName {
  /** The first of three parts. */
  readonly database?: string
  /** '' when none is given. */
  readonly namespace: string
  readonly name: string
  /** In stored text: the relation that it means, whatever its name is now. */
  readonly oid?: number
  /** ONLY precedes it, so the statement does not reach its partitions. */
  readonly isOnly?: boolean
  readonly at: number
}

/** Reads names that are separated by commas and may be in double quotes. Returns null if the list is invalid. */
export function readNameList(text: string): string[] | null {
  if (text.trim() === '') return []
  const item = /\s*(?:"((?:[^"]|"")*)"|([^\s,"][^\s,]*))\s*(,|$)/y
  const names: string[] = []
  for (let found = item.exec(text); found !== null; found = item.exec(text)) {
    const [, quoted, plain = '', separator] = found
    names.push(quoted?.replaceAll('""', '"') ?? plain.replace(/[A-Z]+/g, (part) => part.toLowerCase()))
    if (separator === '') return names
  }
  return null
}
