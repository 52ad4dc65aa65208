/** The rows of pg_timezone_names and pg_timezone_abbrevs, by the rules of this node's runtime. */

import type { StatementContext } from '../../sql/expression/expression.ts'
import {
  canonicalTimeZone,
  offsetText,
  sessionZone,
  type TimeZone,
  zoneAbbreviations,
  zoneNamed,
} from '../../sql/types/postgres/time-zone.ts'
import { DAY, SECOND } from '../../sql/types/times.ts'
import type { Interval } from '../../sql/types/value.ts'
import type { SystemRow } from '../system/system-row.ts'
import { DAYLIGHT_ABBREVIATIONS, ZONE_NAMES } from './zone-names.ts'

/** Units of the cost meter for loading the rules of a zone. */
const ZONE_COST = 300_000
const QUARTER_SECONDS = (91 * DAY) / SECOND
/** Their standard time is an hour east of UTC, and their daylight-saving time is UTC. */
const NEGATIVE_SAVING = /Dublin|^Eire|Casablanca|El_Aaiun/

const wordsOf = (text: string): string[] => text.match(/\S+/g) ?? []

function stateOf(
  zone: TimeZone,
  { nowMicros, meter }: StatementContext,
): { readonly utc_offset: Interval; readonly is_dst: boolean } {
  if (!zone.isFixed) meter?.charge(ZONE_COST)
  const offsetIn = (quarters: number): number =>
    zone.offsetAt(Math.floor(nowMicros / SECOND) + quarters * QUARTER_SECONDS)
  const offset = offsetIn(0)
  // The runtime does not tell, so daylight-saving time is an offset that was lower and will be lower again.
  const isRaised = [-1, 1].every((side) => [1, 2, 3].some((quarters) => offsetIn(side * quarters) < offset))
  return {
    utc_offset: { months: 0, days: 0, micros: offset * SECOND },
    is_dst: NEGATIVE_SAVING.test(zone.name) ? offset === 0 : isRaised,
  }
}

export function* zoneNameRows(context: StatementContext): Generator<SystemRow> {
  for (const group of ZONE_NAMES.split(';')) {
    const [abbreviations = [], words = []] = group.split(':').map(wordsOf)
    let prefix = ''
    for (const word of words) {
      const name = prefix + word
      if (word.endsWith('/')) prefix = word
      else if (canonicalTimeZone(name) !== null) {
        const state = stateOf(sessionZone(name), context)
        const digits = offsetText(Number(state.utc_offset.micros) / SECOND).replace(':', '')
        yield { name, abbrev: abbreviations[Number(state.is_dst)] ?? digits, ...state }
      }
    }
  }
}

export function* zoneAbbreviationRows(context: StatementContext): Generator<SystemRow> {
  const daylight = wordsOf(DAYLIGHT_ABBREVIATIONS)
  for (const name of zoneAbbreviations()) {
    const { utc_offset, is_dst } = stateOf(zoneNamed(name), context)
    yield { abbrev: name.toUpperCase(), utc_offset, is_dst: is_dst || daylight.includes(name) }
  }
}
