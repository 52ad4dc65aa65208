/** GEOSEARCH, GEOSEARCHSTORE and the older GEORADIUS commands: find the members within a circle or a box. */
import { REPLY_TOO_LARGE, refuseLongNames } from '../../../protocol/arguments.ts'
import { limits } from '../../../protocol/limits.ts'
import { arrayReply, bulkReply, EMPTY_ARRAY_REPLY, integerReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import { openSortedSet, type SortedSet } from '../../keyspace/collections/sorted-set.ts'
import { PRICE } from '../../state/work.ts'
import { bytesOf, inOrder, type ScoredMember, storeMembers } from '../zset/members.ts'
import { type GeoPoint, pointOfScore, scoresOf } from './geohash.ts'
import { type GeoSearch, parseRadius, parseSearch, pointOfMember } from './search-options.ts'
import { cellsOf, distanceWithin } from './shapes.ts'
import { distanceReply, parsePoint, pointReply } from './units.ts'

interface Found extends ScoredMember {
  readonly point: GeoPoint
  /** From the centre, in metres. */
  readonly distance: number
}

/** GEOSEARCH key from by [options]. */
function geosearch(context: CommandContext, [key, ...words]: readonly Buffer[]): Buffer {
  const set = openSortedSet(context, key as Buffer)
  if (Buffer.isBuffer(set)) return set
  const search = parseSearch(set, words, { name: 'GEOSEARCH' })
  return Buffer.isBuffer(search) ? search : answer(context, set, search)
}

/** GEOSEARCHSTORE destination source from by [options]: replies with the number of members stored. */
function geosearchstore(context: CommandContext, [target, key, ...words]: readonly Buffer[]): Buffer {
  const set = openSortedSet(context, key as Buffer)
  if (Buffer.isBuffer(set)) return set
  const search = parseSearch(set, words, { name: 'GEOSEARCHSTORE', target: target as Buffer })
  return Buffer.isBuffer(search) ? search : answer(context, set, search)
}

/** GEORADIUS key longitude latitude radius unit [options]. */
function aroundPoint(takesTarget: boolean): (context: CommandContext, args: readonly Buffer[]) => Buffer {
  return (context, args) => {
    const [key, longitude, latitude, radius, unit, ...words] = args as [
      Buffer,
      Buffer,
      Buffer,
      Buffer,
      Buffer,
    ]
    const set = openSortedSet(context, key)
    if (Buffer.isBuffer(set)) return set
    const centre = parsePoint(longitude, latitude)
    if (Buffer.isBuffer(centre)) return centre
    const size = parseRadius(radius, unit)
    if (Buffer.isBuffer(size)) return size
    const search = parseSearch(set, words, { name: '', shape: { centre, ...size }, takesTarget })
    return Buffer.isBuffer(search) ? search : answer(context, set, search)
  }
}

/** GEORADIUSBYMEMBER key member radius unit [options]. */
function aroundMember(takesTarget: boolean): (context: CommandContext, args: readonly Buffer[]) => Buffer {
  return (context, args) => {
    const [key, member, radius, unit, ...words] = args as [Buffer, Buffer, Buffer, Buffer]
    const set = openSortedSet(context, key)
    if (Buffer.isBuffer(set)) return set
    const centre = pointOfMember(set, member)
    if (Buffer.isBuffer(centre)) return centre
    // As in Redis, the radius is not validated if the key does not exist.
    const size = set === null ? { unit: 1, radius: 0 } : parseRadius(radius, unit)
    if (Buffer.isBuffer(size)) return size
    const search = parseSearch(set, words, { name: '', shape: { centre, ...size }, takesTarget })
    return Buffer.isBuffer(search) ? search : answer(context, set, search)
  }
}

/** Replies with the matches, or stores them and replies with their count. */
function answer(context: CommandContext, set: SortedSet | null, search: GeoSearch): Buffer {
  const { target, storesDistance, shape } = search
  const found = set === null ? [] : searchIn(set, search)
  if (target === null) {
    if (bytesOf(found) > limits.multipleReplyBytes) return REPLY_TOO_LARGE
    context.work.allocate(3 * bytesOf(found))
    context.work.charge(
      found.length *
        (search.withCoordinates || search.withDistance ? PRICE.printedGeoPosition : PRICE.geoPosition),
    )
    return found.length === 0 ? EMPTY_ARRAY_REPLY : arrayReply(found.map((one) => foundReply(one, search)))
  }
  // Frontends check the length only of keys at fixed argument positions.
  const refused = refuseLongNames([target])
  if (refused !== null) return refused
  const members = found.map(({ member, score, distance }) => {
    return { member, score: storesDistance ? distance / shape.unit : score }
  })
  const event = context.spec.name === 'geosearchstore' ? 'geosearchstore' : 'georadiusstore'
  return integerReply(storeMembers(context, target, inOrder(context.work, members), event))
}

function searchIn(set: SortedSet, { shape, count, order, takesAny }: GeoSearch): Found[] {
  const { work } = set.collection
  const found: Found[] = []
  const enough = takesAny ? count : Number.POSITIVE_INFINITY
  for (const cell of cellsOf(shape)) {
    if (found.length >= enough) break
    const { min, max } = scoresOf(cell)
    const start = set.countBelow(min, false)
    set.each(start, set.countBelow(max, false) - start, (member, score) => {
      work.charge(PRICE.geoPosition)
      const point = pointOfScore(score)
      const distance = distanceWithin(shape, point)
      if (distance !== null) found.push({ member, score, point, distance })
      work.assureRoomFor(found.length)
      return found.length < enough
    })
  }
  work.sort(found.length, 0)
  if (order === 'near') found.sort((a, b) => a.distance - b.distance)
  if (order === 'far') found.sort((a, b) => b.distance - a.distance)
  return found.slice(0, count)
}

function foundReply({ member, score, point, distance }: Found, search: GeoSearch): Buffer {
  const parts = [bulkReply(member)]
  if (search.withDistance) parts.push(distanceReply(distance / search.shape.unit))
  if (search.withHash) parts.push(integerReply(Math.trunc(score)))
  if (search.withCoordinates) parts.push(pointReply(point))
  return parts.length === 1 ? (parts[0] as Buffer) : arrayReply(parts)
}

const FROM = '( FROMMEMBER member:string | FROMLONLAT longitude:double latitude:double )'
const UNIT = '( M | KM | FT | MI )'
const BY = `( BYRADIUS radius:double ${UNIT} | BYBOX width:double height:double ${UNIT} )`
const ORDER = '[( ASC | DESC )] [COUNT count:integer [ANY]]'
const WITH_OPTIONS = '[WITHCOORD] [WITHDIST] [WITHHASH]'
const TARGET = '[STORE key:key] [STOREDIST key:key]'
const row = {
  group: 'geo',
  since: '6.2.0',
  level: ORDERS_LEVEL,
} as const

const older = { ...row, since: '3.2.0' } as const
const storing = {
  does: 'grow',
  uses: 'RO access, OW update',
  flags: ['write', 'denyoom', 'movablekeys'],
} as const

export const searchCommands = [
  command(904, 'geosearch', {
    ...row,
    syntax: `key:key ${FROM} ${BY} ${ORDER} ${WITH_OPTIONS}`,
    does: 'read',
    summary: 'Returns the members within a circle or a box.',
    execute: geosearch,
  }),
  command(905, 'geosearchstore', {
    ...row,
    syntax: `destination:key source:key ${FROM} ${BY} ${ORDER} [STOREDIST]`,
    does: 'grow',
    uses: 'OW update, RO access',
    summary: 'Stores the members within a circle or a box.',
    execute: geosearchstore,
  }),
  command(906, 'georadius', {
    ...older,
    syntax: `key:key longitude:double latitude:double radius:double ${UNIT} ${WITH_OPTIONS} ${ORDER} ${TARGET}`,
    ...storing,
    summary: 'Returns or stores the members within a radius of a point.',
    execute: aroundPoint(true),
  }),
  command(907, 'georadius_ro', {
    ...older,
    syntax: `key:key longitude:double latitude:double radius:double ${UNIT} ${WITH_OPTIONS} ${ORDER}`,
    does: 'read',
    since: '3.2.10',
    summary: 'Returns the members within a radius of a point.',
    execute: aroundPoint(false),
  }),
  command(908, 'georadiusbymember', {
    ...older,
    syntax: `key:key member:string radius:double ${UNIT} ${WITH_OPTIONS} ${ORDER} ${TARGET}`,
    ...storing,
    summary: 'Returns or stores the members within a radius of a member.',
    execute: aroundMember(true),
  }),
  command(909, 'georadiusbymember_ro', {
    ...older,
    syntax: `key:key member:string radius:double ${UNIT} ${WITH_OPTIONS} ${ORDER}`,
    does: 'read',
    since: '3.2.10',
    summary: 'Returns the members within a radius of a member.',
    execute: aroundMember(false),
  }),
]
