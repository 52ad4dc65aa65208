/** The options of pgoutput (D7), which a client passes when it starts to read a slot. */

import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import { readNameList } from '../../sql/names/object-name.ts'
import type { ReplicationOption } from '../../sql/parser/replication-commands.ts'
import { flag } from '../session/setting-kinds.ts'
import type { StreamFilter } from './log-reader.ts'

const NAMES = ['proto_version', 'publication_names', 'messages', 'binary', 'streaming', 'two_phase', 'origin']
const NEWEST_VERSION = 4

function invalid(message: string): SqlFailure {
  return new SqlFailure('INVALID_STREAM_OPTION', [message])
}

/** Throws SqlFailure if an option is repeated, or is not among `names`. `what` names it in that error. */
export function optionsByName(
  options: readonly ReplicationOption[],
  names: readonly string[],
  what: string,
): ReadonlyMap<string, string> {
  const given = new Map(options.map(([name, value]) => [name, value ?? 'true']))
  if (given.size < options.length) throw new SqlFailure('REDUNDANT_STREAM_OPTION')
  for (const name of given.keys()) if (!names.includes(name)) throw invalid(`unrecognized ${what}: ${name}`)
  return given
}

/** Throws SqlFailure. */
export function isOptionOn(given: ReadonlyMap<string, string>, name: string): boolean {
  const value = flag('off').read?.(given.get(name) ?? 'off') ?? null
  if (value === null) throw invalid(`${name} requires a Boolean value`)
  return value === 'on'
}

/** Throws SqlFailure. `streaming` only permits messages that we never send, and no change has an origin. */
export function readPgOutputOptions(options: readonly ReplicationOption[]): StreamFilter {
  const given = optionsByName(options, NAMES, 'pgoutput option')
  const required = (name: string): string => {
    const value = given.get(name)
    if (value === undefined) throw invalid(`option "${name}" missing`)
    return value
  }
  const version = required('proto_version')
  if (!/^\d+$/.test(version)) throw invalid('invalid proto_version')
  if (Number(version) < 1 || Number(version) > NEWEST_VERSION)
    throw notSupported(`proto_version ${version}`, `use 1 to ${NEWEST_VERSION}`)
  const publications = readNameList(required('publication_names'))
  if (publications === null || publications.length === 0) throw invalid('invalid publication_names syntax')
  if (isOptionOn(given, 'binary')) throw notSupported('the pgoutput option "binary"', 'turn it off')
  if (isOptionOn(given, 'two_phase')) throw notSupported('the pgoutput option "two_phase"', 'turn it off')
  if (given.get('streaming')?.toLowerCase() !== 'parallel') isOptionOn(given, 'streaming')
  const origin = given.get('origin') ?? 'any'
  if (!/^(?:any|none)$/i.test(origin)) throw invalid(`unrecognized origin value: "${origin}"`)
  return { publications, hasMessages: isOptionOn(given, 'messages') }
}
