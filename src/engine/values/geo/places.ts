/** GEOADD, GEOPOS, GEODIST and GEOHASH: commands on a sorted set whose scores encode geographic points. */
import { optionWord, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { doubleText } from '../../../protocol/doubles.ts'
import { arrayReply, NULL_ARRAY_REPLY, NULL_REPLY, textReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { openSortedSet } from '../../keyspace/collections/sorted-set.ts'
import { ORDERS_LEVEL } from '../../level.ts'
import { PRICE } from '../../state/work.ts'
import { zadd } from '../zset/add.ts'
import { geohashOf, type Place, placeOfScore, scoreOfPlace } from './cells.ts'
import { distanceOf } from './shapes.ts'
import { distanceReply, parsePlace, parseUnit, placeReply } from './units.ts'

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
    const place = parsePlace(words[i] as Buffer, words[i + 1] as Buffer)
    if (Buffer.isBuffer(place)) return place
    pairs.push(Buffer.from(doubleText(scoreOfPlace(place)), 'latin1'), words[i + 2] as Buffer)
  }
  return zadd(context, [key as Buffer, ...options, ...pairs])
}

/** GEODIST key member1 member2 [unit]. */
function geodist(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [key, from, to, word = METRE] = args as [Buffer, Buffer, Buffer, Buffer?]
  if (args.length > 4) return SYNTAX_ERROR
  const unit = parseUnit(word)
  if (Buffer.isBuffer(unit)) return unit
  const places = placesOf(context, [key, from, to])
  if (Buffer.isBuffer(places)) return places
  const [a, b] = places
  return a == null || b == null ? NULL_REPLY : distanceReply(distanceOf(a, b) / unit)
}

/** GEOPOS key [member...]. */
function geopos(context: CommandContext, args: readonly Buffer[]): Buffer {
  const places = placesOf(context, args)
  if (Buffer.isBuffer(places)) return places
  return arrayReply(places.map((place) => (place === null ? NULL_ARRAY_REPLY : placeReply(place))))
}

/** GEOHASH key [member...]. */
function geohash(context: CommandContext, args: readonly Buffer[]): Buffer {
  const places = placesOf(context, args)
  if (Buffer.isBuffer(places)) return places
  return arrayReply(places.map((place) => (place === null ? NULL_REPLY : textReply(geohashOf(place)))))
}

/** Returns null for each missing member. */
function placesOf(context: CommandContext, [key, ...members]: readonly Buffer[]): (Place | null)[] | Buffer {
  const set = openSortedSet(context, key as Buffer)
  if (Buffer.isBuffer(set)) return set
  set?.need(members)
  context.work.objects(members.length)
  context.work.charge(members.length * PRICE.printedPlace)
  return members.map((member) => {
    const score = set?.scoreOf(member) ?? null
    return score === null ? null : placeOfScore(score)
  })
}

const row = { group: 'geo', since: '3.2.0', level: ORDERS_LEVEL } as const

export const placeCommands = [
  command(900, 'geoadd', {
    ...row,
    syntax: 'key:key [( NX | XX )] [CH] ( longitude:double latitude:double member:string )...',
    does: 'grow',
    uses: 'RW update',
    summary: 'Adds places to a sorted set, or moves them.',
    execute: geoadd,
  }),
  command(901, 'geopos', {
    ...row,
    syntax: 'key:key [member:string...]',
    does: 'read',
    summary: 'Tells where members are.',
    execute: geopos,
  }),
  command(902, 'geodist', {
    ...row,
    syntax: 'key:key member1:string member2:string [( M | KM | FT | MI )]',
    does: 'read',
    summary: 'Tells how far two members are from each other.',
    execute: geodist,
  }),
  command(903, 'geohash', {
    ...row,
    syntax: 'key:key [member:string...]',
    does: 'read',
    summary: 'Tells where members are, as geohashes.',
    execute: geohash,
  }),
]
