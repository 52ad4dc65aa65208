/**
 * Time zones: their names, and their offsets from UTC over time.
 *
 * The rules of a named zone come from the runtime and differ between nodes, so only the gateway node may use them
 * (P5). A fixed zone needs no rules.
 */

import { daysOf } from '../../../lib/calendar.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { twoDigits } from '../times.ts'
import { shortened } from '../value.ts'

/** Offsets are seconds east of UTC, and times are seconds since 1970. */
export interface TimeZone {
  readonly name: string
  readonly isFixed: boolean
  offsetAt(utc: number): number
  /** Such as EST, or null if the runtime does not know it. */
  abbreviationAt(utc: number): string | null
}

const DAY_SECONDS = 86_400
const LONGEST_NAME = 64

/** The abbreviations of PostgreSQL's default set whose meaning has never changed, by minutes east of UTC. */
const ABBREVIATIONS: ReadonlyMap<string, number> = new Map(
  `-600 hst taht,-570 mart,-540 akst gamt,-480 akdt pst,-420 mst pdt,-360 cst mdt galt,-300 act cot cdt est pet,
  -240 bot edt amt ast,-210 nft nst,-180 bra brt clst gft pmst pyst uyt wgt adt,-150 ndt,-120 brst fnt pmdt uyst wgst,
  -60 egt fnst azot,0 egst azost gmt uct ut utc z zulu wet,60 wat bst cet met mez wetdst,
  120 sast ist bdst cest cetdst eet mest mesz metdst,180 eat idt eest eetdst fet,210 irt,240 msd mut ret sct,270 aft,
  300 pkt tjt uzt must mvt tft,345 npt,360 almt bdt btt kgst pkst uzst xjt yekst,390 mmt,420 almst ict wast cxt,
  480 bnt bort cct hkt myt pht awst wadt,525 acwst,540 jayt jst kst ulast awsst wdt pwt,570 acst cast,
  600 ddut kdt aest ligt chut mpt pgt trut yapt,630 acsst acdt cadt lhst sadt,660 aesst aedt pont vut,
  720 nzt fjt gilt mht nzst tvt wakt wft,765 chast,780 fjst nzdt tot,825 chadt`
    .split(',')
    .flatMap((group) => {
      const [minutes, ...names] = group.trim().split(' ')
      return names.map((name) => [name, Number(minutes) * 60] as const)
    }),
)

/** The other abbreviations of that set stand for a zone, whose offset has changed over time. */
const ZONE_ABBREVIATIONS: ReadonlyMap<string, string> = new Map(
  `america/argentina/buenos_aires art arst, america/asuncion pyt, america/caracas vet, america/guyana gyt,
  america/santiago clt, antarctica/davis davt, antarctica/mawson mawt, asia/anadyr anast anat, asia/ashgabat tmt,
  asia/baku azst azt, asia/bishkek kgt, asia/colombo lkt, asia/irkutsk irkst irkt, asia/kamchatka petst pett,
  asia/krasnoyarsk krast krat, asia/magadan magst magt, asia/novosibirsk novst novt, asia/omsk omsst omst,
  asia/singapore sgt, asia/tbilisi gest get, asia/ulaanbaatar ulat, asia/vladivostok vlast vlat, asia/yakutsk yakst
  yakt, asia/yekaterinburg yekt, asia/yerevan amst, atlantic/stanley fkst fkt, australia/lord_howe lhdt,
  europe/volgograd volt, indian/chagos iot, pacific/easter easst east, pacific/fakaofo tkt, pacific/kiritimati lint,
  pacific/kosrae kost, pacific/niue nut, pacific/rarotonga ckt`
    .split(',')
    .flatMap((group) => {
      const [zone = '', ...names] = group.trim().split(/\s+/)
      return names.map((name) => [name, zone] as const)
    }),
)

/** In lower case. */
export function zoneAbbreviations(): string[] {
  return [...ABBREVIATIONS.keys(), ...ZONE_ABBREVIATIONS.keys(), MOSCOW_STANDARD.name].sort()
}

/** Unlike Europe/Moscow, MSK has no summer time. It was an hour ahead between these times. */
const [MSK_AHEAD, MSK_BACK] = [
  daysOf(2011, 3, 26) * DAY_SECONDS + 23 * 3600,
  daysOf(2014, 10, 25) * DAY_SECONDS + 22 * 3600,
]
const MOSCOW_STANDARD: TimeZone = {
  name: 'msk',
  isFixed: false,
  offsetAt: (utc) => (utc >= MSK_AHEAD && utc < MSK_BACK ? 4 : 3) * 3600,
  abbreviationAt: () => 'MSK',
}

function fixedZone(name: string, offset: number, abbreviation: string): TimeZone {
  return { name, isFixed: true, offsetAt: () => offset, abbreviationAt: () => abbreviation }
}

export const UTC = fixedZone('UTC', 0, 'UTC')

const UTC_NAMES: ReadonlyMap<string, TimeZone> = new Map(
  ['UTC', 'UCT', 'Universal', 'Zulu', 'GMT', 'Greenwich']
    .flatMap((name) => [name, `Etc/${name}`])
    .map((name) => [name.toLowerCase(), fixedZone(name, 0, /G/.test(name) ? 'GMT' : 'UTC')]),
)

/** `+02`, `-03:30` or `+00:53:28`. */
export function offsetText(offset: number): string {
  const size = Math.abs(offset)
  const hours = `${offset < 0 ? '-' : '+'}${twoDigits(Math.floor(size / 3600))}`
  if (size % 3600 === 0) return hours
  const minutes = `${hours}:${twoDigits(Math.floor(size / 60) % 60)}`
  return size % 60 === 0 ? minutes : `${minutes}:${twoDigits(size % 60)}`
}

/** The POSIX name of the zone that lies `offset` seconds east of UTC, such as `<+02>-02`. */
export function offsetZoneName(offset: number): string {
  const text = offsetText(offset)
  return `<${text}>${offset < 0 ? '+' : '-'}${text.slice(1)}`
}

const POSIX = /^(?:<([^>]*)>|([^\d,+<-]*))([+-]?)(\d{1,3})(?::(\d\d?)(?::(\d\d?))?)?(.*)$/
const ETC_GMT = /^etc\/gmt([+-]?)(\d|1[0-4])$/

/** In a POSIX name, a positive offset lies west of UTC. */
function posixZone(name: string): TimeZone | null {
  const [, etcSign, etcHours] = ETC_GMT.exec(name) ?? []
  if (etcHours !== undefined) {
    const offset = (etcSign === '-' ? 3600 : -3600) * Number(etcHours) + 0
    return fixedZone(`Etc/GMT${etcSign}${etcHours}`, offset, offset === 0 ? 'GMT' : offsetText(offset))
  }
  const upper = name.toUpperCase()
  const [found, quoted, plain, sign, hours, minutes = '0', seconds = '0', rules] = POSIX.exec(upper) ?? []
  if (found === undefined || rules !== '' || Number(hours) > 167 || Number(minutes) > 59) return null
  const west = Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds)
  return fixedZone(upper, sign === '-' ? west : 0 - west, quoted ?? plain ?? '')
}

/** No zone changes its offset twice in a period of this length. */
const PERIOD = 3 * DAY_SECONDS
/** No zone changes its offset before the first time. From the second on, all rules repeat with the calendar. */
const FIRST_CHANGE = daysOf(1800, 1, 1) * DAY_SECONDS
const LAST_RULE = daysOf(2100, 1, 1) * DAY_SECONDS
const CALENDAR_CYCLE = 146_097 * DAY_SECONDS
/** The limit on the cached periods of all zones together. One zone has at most 85 000. */
const CACHED_PERIODS = 200_000

/** The offsets before and from the time of a change. */
interface OffsetChange {
  readonly before: number
  readonly change: number
  readonly after: number
}

/** A period without a change is just its offset. */
type ZonePeriod = number | OffsetChange

/** The times must be at most one period apart. Without a change, both offsets are equal. */
export function changeBetween(offsetAt: TimeZone['offsetAt'], from: number, to: number): OffsetChange {
  let [low, high] = [from, to]
  const [before, after] = [offsetAt(low), offsetAt(high)]
  while (before !== after && high - low > 1) {
    const middle = Math.floor((low + high) / 2)
    if (offsetAt(middle) === before) low = middle
    else high = middle
  }
  return { before, change: high, after }
}

const periods = new Map<number, ZonePeriod>()
const namedZones = new Map<string, TimeZone>()

class NamedZone implements TimeZone {
  readonly name: string
  readonly isFixed = false
  readonly #format: Intl.DateTimeFormat
  /** Added to the number of a period, it gives a key that no other zone uses. */
  readonly #keyBase = namedZones.size * 100_000
  #shortFormat: Intl.DateTimeFormat | undefined

  /** Throws RangeError if the runtime has no such zone. */
  constructor(lowerName: string) {
    const options = { timeZone: lowerName, timeZoneName: 'longOffset', year: 'numeric' } as const
    this.#format = new Intl.DateTimeFormat('en-US', options)
    const { timeZone } = this.#format.resolvedOptions()
    // The runtime replaces an alias with its target, while PostgreSQL keeps it.
    this.name = timeZone.toLowerCase() === lowerName ? timeZone : capitalized(lowerName)
  }

  offsetAt(utc: number): number {
    const time =
      utc > LAST_RULE ? LAST_RULE + ((utc - LAST_RULE) % CALENDAR_CYCLE) : Math.max(utc, FIRST_CHANGE)
    const number = Math.floor((time - FIRST_CHANGE) / PERIOD)
    let period = periods.get(this.#keyBase + number)
    if (period === undefined) {
      if (periods.size >= CACHED_PERIODS) periods.clear()
      period = this.#periodFrom(FIRST_CHANGE + number * PERIOD)
      periods.set(this.#keyBase + number, period)
    }
    if (typeof period === 'number') return period
    return time < period.change ? period.before : period.after
  }

  /** The runtime knows abbreviations only in the language of their region. */
  abbreviationAt(utc: number): string | null {
    if (utc < 0 || utc > LAST_RULE || /Dublin|Eire/.test(this.name)) return null
    const locale = this.name.startsWith('Europe/') ? 'en-GB' : 'en-US'
    this.#shortFormat ??= new Intl.DateTimeFormat(locale, { timeZone: this.name, timeZoneName: 'short' })
    const short = this.#shortFormat.format(utc * 1000).split(' ')[1] ?? ''
    return ABBREVIATIONS.get(short.toLowerCase()) === this.offsetAt(utc) ? short : null
  }

  #periodFrom(start: number): ZonePeriod {
    const found = changeBetween((utc) => this.#lookUp(utc), start, start + PERIOD)
    return found.before === found.after ? found.before : found
  }

  #lookUp(utc: number): number {
    const shown = this.#format.format(utc * 1000)
    const [, sign = '+', hours = 0, minutes = 0, seconds = 0] = /GMT(.)(\d+):(\d+):?(\d+)?/.exec(shown) ?? []
    const size = Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds)
    return sign === '+' ? size : 0 - size
  }
}

function capitalized(name: string): string {
  if (/^(?:\w{2,3}|\w{3}\d\w{3})$/.test(name)) return name.toUpperCase()
  return name.replace(/^us\/|(?<![a-z])[a-z]/g, (start) => start.toUpperCase())
}

/** The runtime also accepts Java's three-letter names, such as PST, which are not in the time zone database. */
const SHORT_NAMES = new Set(['cet', 'eet', 'met', 'wet', 'est', 'mst', 'hst', 'prc', 'roc', 'rok'])

function namedZone(name: string): TimeZone | null {
  const known = namedZones.get(name)
  if (known !== undefined) return known
  if (!/^[a-z][\w/-]+$/.test(name) || (name.length === 3 && !SHORT_NAMES.has(name))) return null
  try {
    const zone = new NamedZone(name)
    namedZones.set(name, zone)
    return zone
  } catch (error) {
    if (error instanceof RangeError) return null
    throw error
  }
}

/** Other characters are in no name, and mapping their case would depend on the runtime. */
function lowerName(name: string): string {
  return name.length <= LONGEST_NAME && /^[ -~]*$/.test(name) ? name.toLowerCase() : ''
}

function fixedZoneNamed(lower: string, hasAbbreviations: boolean): TimeZone | null {
  const offset = hasAbbreviations ? ABBREVIATIONS.get(lower) : undefined
  if (offset !== undefined) return fixedZone(lower, offset, lower.toUpperCase())
  return UTC_NAMES.get(lower) ?? posixZone(lower)
}

function findZone(name: string, hasAbbreviations: boolean): TimeZone | null {
  const lower = lowerName(name)
  if (hasAbbreviations && lower === MOSCOW_STANDARD.name) return MOSCOW_STANDARD
  const zone =
    fixedZoneNamed(lower, hasAbbreviations) ??
    namedZone((hasAbbreviations && ZONE_ABBREVIATIONS.get(lower)) || lower)
  if (zone !== null || !/^[a-z]{3,}[+-]?[\d:]+[a-z]{3}/.test(lower)) return zone
  throw new SqlFailure('NOT_SUPPORTED', [
    `the POSIX time zone "${name}" with daylight-saving rules`,
    'use a name such as Europe/Berlin',
  ])
}

/** The value of the setting TimeZone as SHOW prints it, or null if it is invalid. A number counts hours east of UTC. */
export function canonicalTimeZone(setting: string): string | null {
  if (!/^\s*[+-]?(?:\d+\.?\d*|\.\d+)$/.test(lowerName(setting))) return findZone(setting, false)?.name ?? null
  return Math.abs(Number(setting)) < 168 ? offsetZoneName(Math.trunc(Number(setting) * 3600)) : null
}

let lastSession = UTC

/** `name` is a result of canonicalTimeZone(). */
export function sessionZone(name: string): TimeZone {
  if (name !== lastSession.name) lastSession = findZone(name, false) ?? refuseZone(name)
  return lastSession
}

/** A zone that a statement names, as in AT TIME ZONE. Abbreviations take precedence: CET is always +01. */
export function zoneNamed(name: string): TimeZone {
  return findZone(name, true) ?? refuseZone(name)
}

/** Like zoneNamed(), but without the runtime's rules: null unless the zone is fixed. */
export function findFixedZone(name: string): TimeZone | null {
  return fixedZoneNamed(lowerName(name), true)
}

/** Like zoneNamed(), for replicas, which cannot even tell whether a named zone exists. */
export function frozenZoneNamed(name: string): TimeZone {
  const zone = findFixedZone(name)
  if (zone !== null || !name.includes('/')) return zone ?? refuseZone(name)
  const hint = 'read the rows with SELECT first, then change them by primary key'
  throw new SqlFailure('NOT_SUPPORTED', [`the time zone "${name}" in a column that a write converts`, hint])
}

function refuseZone(name: string): never {
  throw new SqlFailure('UNKNOWN_TIME_ZONE', [shortened(name)])
}

/**
 * The offset of a local time. As in PostgreSQL, a time that a change skips gets the offset before the change, and a
 * time that it repeats gets the one after it.
 */
export function offsetOfLocal(zone: TimeZone, local: number): number {
  // An abbreviation has the meaning that it had at the resulting instant, also for a skipped time.
  if (zone === MOSCOW_STANDARD && local < MSK_AHEAD + DAY_SECONDS) return zone.offsetAt(local - 3 * 3600)
  const after = zone.offsetAt(local + DAY_SECONDS)
  return zone.offsetAt(local - after) === after ? after : zone.offsetAt(local - DAY_SECONDS)
}
