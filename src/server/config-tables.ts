/** TOML tables that group settings: `every` under [backup] is the setting backup_every. */
import { type KeyPosition, positionOfKey } from './toml.ts'

const TABLES: readonly string[] = ['backup']

export interface FileEntry {
  /** The name of the setting. */
  readonly key: string
  readonly value: unknown
  /** The name as written in the file. */
  readonly shown: string
  readonly position: KeyPosition
}

/** Returns the file's settings in order. */
export function fileEntries(values: Readonly<Record<string, unknown>>, text: string): FileEntry[] {
  return Object.entries(values).flatMap(([key, value]) => {
    const position = positionOfKey(text, key)
    if (!TABLES.includes(key) || !isTable(value)) return [{ key, value, shown: key, position }]
    return Object.entries(value).map(([name, item]) => {
      const own = positionOfKey(text, name, key)
      return {
        key: `${key}_${name}`,
        value: item,
        shown: `[${key}] ${name}`,
        // It may be written inline, as backup = { to = ... }.
        position: own.line === 0 ? position : own,
      }
    })
  })
}

/** Whether the table holds our settings, even in a KalamDB file. */
export function isOwnTable(key: string): boolean {
  return TABLES.includes(key)
}

export function isTable(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Date)
}
