/**
 * The regconfig type (F22). Configurations are built in, so its text form needs no catalog, unlike that of other reg
 * types. Columns store the OIDs and replicas evaluate the casts, so the lists change only with a cluster version.
 */

import { SqlFailure } from '../../errors/failure.ts'
import { parseObjectName } from '../../names/object-name.ts'
import { readOid } from '../postgres/scalar-text.ts'

export const CONFIG_OIDS = {
  simple: 3748,
  arabic: 13_152,
  armenian: 13_154,
  danish: 13_160,
  dutch: 13_162,
  english: 13_164,
  finnish: 13_166,
  french: 13_168,
  german: 13_170,
  greek: 13_172,
  hindi: 13_174,
  hungarian: 13_176,
  indonesian: 13_178,
  irish: 13_180,
  italian: 13_182,
  lithuanian: 13_184,
  nepali: 13_186,
  norwegian: 13_188,
  portuguese: 13_190,
  romanian: 13_192,
  russian: 13_194,
  serbian: 13_196,
  spanish: 13_198,
  swedish: 13_200,
  tamil: 13_202,
  turkish: 13_204,
} as const

/** PostgreSQL also has these, but our libraries lack their stemmers. */
export const MISSING_LANGUAGES = ['basque', 'catalan', 'yiddish']

const OIDS = new Map<string, number>(Object.entries(CONFIG_OIDS))
const NAMES = new Map([...OIDS].map(([name, oid]) => [oid, name]))
const CHOICES = `use one of ${[...OIDS.keys()].join(', ')}`

export function regconfigText(oid: number): string {
  return NAMES.get(oid) ?? (oid === 0 ? '-' : `${oid}`)
}

export function readRegconfig(text: string): number {
  if (text === '-') return 0
  if (/^\d+$/.test(text)) return readOid(text)
  const { namespace, name } = parseObjectName(text)
  const oid = namespace === '' || namespace === 'pg_catalog' ? OIDS.get(name) : undefined
  if (oid !== undefined) return oid
  if (MISSING_LANGUAGES.includes(name))
    throw new SqlFailure('NOT_SUPPORTED', [`the text search configuration "${name}"`, CHOICES])
  throw new SqlFailure('UNKNOWN_SEARCH_OBJECT', [`configuration "${text}"`, CHOICES])
}
