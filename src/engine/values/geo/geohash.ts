/**
 * Geohash encoding, as in Redis. The world is a grid of 2 ** step columns and rows of equal size in degrees. A point's
 * score interleaves the bits of its column and row, so the points in one cell have a contiguous range of scores.
 */

export const LONGITUDE_MAX = 180
export const LATITUDE_MAX = 85.05112878
/** The latitude limit of the geohash standard, which GEOHASH replies use. */
const STANDARD_LATITUDE_MAX = 90
/** The precision of scores, which have 52 bits. */
export const STEP_MAX = 26
const ALPHABET = '0123456789bcdefghjkmnpqrstuvwxyz'
const LETTER_BITS = 5
/** The significant characters of a geohash. The final, 11th one is always '0', because no bits are left. */
const LETTERS = 10

export interface GeoPoint {
  readonly longitude: number
  readonly latitude: number
}

export interface GeoCell {
  readonly column: number
  readonly row: number
  readonly step: number
}

/** A bounding box in degrees. */
export interface GeoArea {
  readonly west: number
  readonly east: number
  readonly south: number
  readonly north: number
}

export function cellOf({ longitude, latitude }: GeoPoint, step: number, latitudeMax = LATITUDE_MAX): GeoCell {
  const partOf = (degrees: number, most: number) => Math.trunc(((degrees + most) / (most + most)) * 2 ** step)
  return { column: partOf(longitude, LONGITUDE_MAX), row: partOf(latitude, latitudeMax), step }
}

export function areaOf({ column, row, step }: GeoCell): GeoArea {
  const degreesOf = (number: number, most: number) => (number / 2 ** step) * (most + most) - most
  return {
    west: degreesOf(column, LONGITUDE_MAX),
    east: degreesOf(column + 1, LONGITUDE_MAX),
    south: degreesOf(row, LATITUDE_MAX),
    north: degreesOf(row + 1, LATITUDE_MAX),
  }
}

/** The cell `east` columns and `north` rows away, wrapping around the world. */
export function neighbourOf({ column, row, step }: GeoCell, east: number, north: number): GeoCell {
  const moved = (number: number, by: number) => (by === 0 ? number : (number + by + 2 ** step) % 2 ** step)
  return { column: moved(column, east), row: moved(row, north), step }
}

/** The score range of a cell, including `min` and excluding `max`. */
export function scoresOf(cell: GeoCell): { readonly min: number; readonly max: number } {
  const size = 4 ** (STEP_MAX - cell.step)
  const bits = bitsOf(cell)
  return { min: bits * size, max: (bits + 1) * size }
}

export function scoreOfPoint(point: GeoPoint): number {
  return bitsOf(cellOf(point, STEP_MAX))
}

/** Decodes a score to the centre of its cell. */
export function pointOfScore(score: number): GeoPoint {
  const bits = score >= 0 && score < 2 ** 64 ? Math.trunc(score) : 0
  const [high, low] = [Math.floor(bits / 2 ** 32), bits % 2 ** 32]
  const row = evenBits(high) * 2 ** 16 + evenBits(low)
  const column = evenBits(high >>> 1) * 2 ** 16 + evenBits(low >>> 1)
  const { west, east, south, north } = areaOf({ column, row, step: STEP_MAX })
  return {
    longitude: within((west + east) / 2, LONGITUDE_MAX),
    latitude: within((south + north) / 2, LATITUDE_MAX),
  }
}

/** The standard geohash string of a point. */
export function geohashOf(point: GeoPoint): string {
  let rest = BigInt(bitsOf(cellOf(point, STEP_MAX, STANDARD_LATITUDE_MAX))) >> 2n
  let text = '0'
  for (let i = 0; i < LETTERS; i++) {
    text = (ALPHABET[Number(rest % 32n)] as string) + text
    rest >>= BigInt(LETTER_BITS)
  }
  return text
}

function within(degrees: number, most: number): number {
  return Math.max(-most, Math.min(degrees, most))
}

function bitsOf({ column, row }: GeoCell): number {
  const high = spread(row >>> 16) + 2 * spread(column >>> 16)
  return high * 2 ** 32 + (spread(row & 0xffff) + 2 * spread(column & 0xffff))
}

/** Spreads 16 bits over the even positions of 32. */
function spread(bits: number): number {
  let x = bits
  x = (x | (x << 8)) & 0x00ff00ff
  x = (x | (x << 4)) & 0x0f0f0f0f
  x = (x | (x << 2)) & 0x33333333
  return (x | (x << 1)) & 0x55555555
}

/** Extracts the bits at the even positions. */
function evenBits(bits: number): number {
  let x = bits & 0x55555555
  x = (x | (x >>> 1)) & 0x33333333
  x = (x | (x >>> 2)) & 0x0f0f0f0f
  x = (x | (x >>> 4)) & 0x00ff00ff
  return (x | (x >>> 8)) & 0xffff
}
