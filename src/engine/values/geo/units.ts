/** Parsing and formatting for the geospatial commands: units, coordinates and distances. */
import { splitExponent } from '../../../lib/mathematics.ts'
import { optionWord } from '../../../protocol/arguments.ts'
import { parseDouble } from '../../../protocol/doubles.ts'
import { arrayReply, errorReply, textReply } from '../../../protocol/reply.ts'
import { NOT_A_FLOAT } from '../string/increment-float.ts'
import { formatLongDouble } from '../string/long-double.ts'
import { type GeoPoint, LATITUDE_MAX, LONGITUDE_MAX } from './geohash.ts'

const UNKNOWN_UNIT = errorReply('ERR unsupported unit provided. please use M, KM, FT, MI')
/** In metres. */
const UNITS: ReadonlyMap<string, number> = new Map([
  ['M', 1],
  ['KM', 1000],
  ['FT', 0.3048],
  ['MI', 1609.34],
])
/** Distances have four decimal places. */
const DISTANCE_PARTS = 10_000
const FRACTION_BITS = 53

export function parseUnit(word: Buffer): number | Buffer {
  return UNITS.get(optionWord(word)) ?? UNKNOWN_UNIT
}

export function parsePoint(longitude: Buffer, latitude: Buffer): GeoPoint | Buffer {
  const [x, y] = [parseDouble(longitude), parseDouble(latitude)]
  if (x === null || y === null) return NOT_A_FLOAT
  if (Math.abs(x) <= LONGITUDE_MAX && Math.abs(y) <= LATITUDE_MAX) return { longitude: x, latitude: y }
  return errorReply(`ERR invalid longitude,latitude pair ${sixDigits(x)},${sixDigits(y)}`)
}

export function distanceReply(distance: number): Buffer {
  const parts = roundedToEven(distance * DISTANCE_PARTS)
  const decimals = String(parts % DISTANCE_PARTS).padStart(4, '0')
  return textReply(`${Math.floor(parts / DISTANCE_PARTS)}.${decimals}`)
}

export function pointReply({ longitude, latitude }: GeoPoint): Buffer {
  return arrayReply([degreesReply(longitude), degreesReply(latitude)])
}

/** Prints the value with up to 17 decimal places. */
function degreesReply(degrees: number): Buffer {
  const [fraction, exponent] = splitExponent(degrees)
  const mantissa = BigInt(fraction * 2 ** FRACTION_BITS)
  return Buffer.from(`,${formatLongDouble({ mantissa, exponent: exponent - FRACTION_BITS })}\r\n`, 'latin1')
}

function sixDigits(value: number): string {
  if (!Number.isFinite(value)) return value > 0 ? 'inf' : '-inf'
  return Math.abs(value) < 1e21 ? value.toFixed(6) : `${BigInt(value)}.000000`
}

function roundedToEven(value: number): number {
  const rounded = Math.round(value)
  return rounded - value === 0.5 && rounded % 2 === 1 ? rounded - 1 : rounded
}
