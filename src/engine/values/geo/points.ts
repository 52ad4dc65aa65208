/** GEOADD, GEOPOS, GEODIST and GEOHASH: commands on a sorted set whose scores encode geographic points. */
import { optionWord, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { doubleText } from '../../../protocol/doubles.ts'
import { arrayReply, NULL_ARRAY_REPLY, NULL_REPLY, textReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import { openSortedSet } from '../../keyspace/collections/sorted-set.ts'
import { PRICE } from '../../state/work.ts'
import { zadd } from '../zset/add.ts'
import { type GeoPoint, geohashOf, pointOfScore, scoreOfPoint } from './geohash.ts'
import { distanceOf } from './shapes.ts'
import { distanceReply, parsePoint, parseUnit, pointReply } from './units.ts'

const OPTIONS: readonly string[] = ['NX', 'XX', 'CH']
const METRE = Buffer.from('m')

/** GEOADD key [NX | XX] [CH] longitude latitude member...: a ZADD with the points encoded as scores. */
function geoadd(context: CommandContext, [key, ...words]: readonly Buffer[]): Buffer {
  const found = words.findIndex((word) => !OPTIONS.includes(optionWord(word)))
  const first = found < 0 ? words.length : found
  const options = words.slice(0, first)
  const hasBoth = ['NX', 'XX'].every((name) => options.some((word) => optionWord(word) === name))
  if ((words.length - first) % 3 !== 0 || hasBoth) return SYNTAX_ERROR
  const pairs: Buffer[] = []
  for (let i = first; i < words.length; i += 3) {
    const point = parsePoint(words[i] as Buffer, words[i + 1] as Buffer)
    if (Buffer.isBuffer(point)) return point
    pairs.push(Buffer.from(doubleText(scoreOfPoint(point)), 'latin1'), words[i + 2] as Buffer)
  }
  return zadd(context, [key as Buffer, ...options, ...pairs])
}

/** GEODIST key member1 member2 [unit]. */
function geodist(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [key, from, to, word = METRE] = args as [Buffer, Buffer, Buffer, Buffer?]
  if (args.length > 4) return SYNTAX_ERROR
  const unit = parseUnit(word)
  if (Buffer.isBuffer(unit)) return unit
  const points = pointsOf(context, [key, from, to])
  if (Buffer.isBuffer(points)) return points
  const [a, b] = points
  return a == null || b == null ? NULL_REPLY : distanceReply(distanceOf(a, b) / unit)
}

/** GEOPOS key [member...]. */
function geopos(context: CommandContext, args: readonly Buffer[]): Buffer {
  const points = pointsOf(context, args)
  if (Buffer.isBuffer(points)) return points
  return arrayReply(points.map((point) => (point === null ? NULL_ARRAY_REPLY : pointReply(point))))
}

/** GEOHASH key [member...]. */
function geohash(context: CommandContext, args: readonly Buffer[]): Buffer {
  const points = pointsOf(context, args)
  if (Buffer.isBuffer(points)) return points
  return arrayReply(points.map((point) => (point === null ? NULL_REPLY : textReply(geohashOf(point)))))
}

/** Returns null for each missing member. */
function pointsOf(
  context: CommandContext,
  [key, ...members]: readonly Buffer[],
): (GeoPoint | null)[] | Buffer {
  const set = openSortedSet(context, key as Buffer)
  if (Buffer.isBuffer(set)) return set
  set?.need(members)
  context.work.objects(members.length)
  context.work.charge(members.length * PRICE.printedGeoPosition)
  return members.map((member) => {
    const score = set?.scoreOf(member) ?? null
    return score === null ? null : pointOfScore(score)
  })
}

const row = { group: 'geo', since: '3.2.0', level: ORDERS_LEVEL } as const

export const pointCommands = [
  command(900, 'geoadd', {
    ...row,
    syntax: 'key:key [( NX | XX )] [CH] ( longitude:double latitude:double member:string )...',
    does: 'grow',
    uses: 'RW update',
    summary: 'Adds members to a geospatial index, or updates their positions.',
    execute: geoadd,
  }),
  command(901, 'geopos', {
    ...row,
    syntax: 'key:key [member:string...]',
    does: 'read',
    summary: 'Returns the longitude and latitude of members.',
    execute: geopos,
  }),
  command(902, 'geodist', {
    ...row,
    syntax: 'key:key member1:string member2:string [( M | KM | FT | MI )]',
    does: 'read',
    summary: 'Returns the distance between two members.',
    execute: geodist,
  }),
  command(903, 'geohash', {
    ...row,
    syntax: 'key:key [member:string...]',
    does: 'read',
    summary: 'Returns the positions of members as geohash strings.',
    execute: geohash,
  }),
]
