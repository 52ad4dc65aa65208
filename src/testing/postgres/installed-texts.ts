/** Real text for tests of text search: the manuals and translated messages that are installed on this system. */

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import type { Random } from '../../lib/random.ts'

/** The directories of each configuration's translations. `simple` gets scripts that no other one has. */
const LOCALES: Readonly<Record<string, string>> = {
  simple: 'he ja ko th vi zh_CN',
  arabic: 'ar',
  armenian: 'hy',
  danish: 'da',
  dutch: 'nl',
  english: 'en_GB',
  finnish: 'fi',
  french: 'fr',
  german: 'de',
  greek: 'el',
  hindi: 'hi',
  hungarian: 'hu',
  indonesian: 'id',
  irish: 'ga',
  italian: 'it',
  lithuanian: 'lt',
  nepali: 'ne',
  norwegian: 'nb',
  portuguese: 'pt',
  romanian: 'ro',
  russian: 'ru',
  serbian: 'sr',
  spanish: 'es',
  swedish: 'sv',
  tamil: 'ta',
  turkish: 'tr',
}
const MANUALS = ['/usr/share/doc', '/usr/share/man/man1', '/usr/share/man/man7']
const PARAGRAPHS_PER_FILE = 12

function filesIn(directory: string): string[] {
  if (!existsSync(directory)) return []
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name)
    return entry.isDirectory() ? filesIn(path) : entry.isFile() ? [path] : []
  })
}

/** Up to `count` of the items, in random order. */
export function sampleOf<Item>(random: Random, items: Iterable<Item>, count: number): Item[] {
  const keyed = Array.from(items, (item) => ({ item, key: random.u32() }))
  return keyed
    .sort((a, b) => a.key - b.key)
    .slice(0, count)
    .map(({ item }) => item)
}

export function isParagraph(text: string): boolean {
  return text.length >= 80 && text.length <= 4000 && !/[\0\ufffd]/.test(text) && /\p{L}/u.test(text)
}

/** Distinct paragraphs of manual pages, change logs, HTML and other documentation, with their markup. */
export function manualParagraphs(random: Random, count: number): string[] {
  const found = new Set<string>()
  for (const path of sampleOf(random, MANUALS.flatMap(filesIn), count)) {
    if (found.size >= count) break
    const text = (path.endsWith('.gz') ? gunzipSync(readFileSync(path)) : readFileSync(path)).toString()
    const paragraphs = text.split(/\n(?:\.[PT]P)?\n/).filter(isParagraph)
    for (const paragraph of sampleOf(random, paragraphs, PARAGRAPHS_PER_FILE)) found.add(paragraph)
  }
  return [...found].slice(0, count)
}

/** A gettext catalog has the number of its messages at offset 8, and the offset of its translations' table at 16. */
export function translatedMessages(config: string): string[] {
  const files = (LOCALES[config]?.split(' ') ?? []).flatMap((locale) =>
    filesIn(`/usr/share/locale/${locale}`),
  )
  return files.flatMap((path) => {
    const bytes = readFileSync(path)
    if (bytes.toString('hex', 0, 4) !== 'de120495') return []
    return Array.from({ length: bytes.readUInt32LE(8) }, (_, index) => {
      const entry = bytes.readUInt32LE(16) + 8 * index
      const start = bytes.readUInt32LE(entry + 4)
      return bytes.toString('utf8', start, start + bytes.readUInt32LE(entry))
    })
  })
}
