/**
 * Geometry of circles and boxes on the Earth: containment tests and covering cells. The arithmetic follows Redis step
 * by step, using math functions that give the same results on every node.
 */
import { arcSine, cosine, sine } from '../../../lib/mathematics.ts'
import { areaOf, cellOf, type GeoCell, type GeoPoint, neighbourOf, STEP_MAX } from './geohash.ts'

const RADIANS = Math.PI / 180
const EARTH_RADIUS = 6372797.560856
/** Half the Earth's circumference in the projection that is divided into cells. */
const MAP_MAX = 20037726.37
/** Beyond these latitudes cells are narrow. */
const NORTH = 66
const FAR_NORTH = 80
/** A cell's neighbours as [columns east, rows north], in search order. */
const AROUND = [
  [0, 1],
  [0, -1],
  [1, 0],
  [-1, 0],
  [1, 1],
  [-1, 1],
  [1, -1],
  [-1, -1],
] as const

/** Lengths are in units of `unit` metres. */
export type GeoShape = {
  readonly centre: GeoPoint
  readonly unit: number
} & ({ readonly radius: number } | { readonly width: number; readonly height: number })

/** In metres. */
export function distanceOf(a: GeoPoint, b: GeoPoint): number {
  const v = sine((b.longitude * RADIANS - a.longitude * RADIANS) / 2)
  if (v === 0) return latitudeDistance(a, b)
  const [from, to] = [a.latitude * RADIANS, b.latitude * RADIANS]
  const u = sine((to - from) / 2)
  const square = u * u + cosine(from) * cosine(to) * v * v
  return 2 * EARTH_RADIUS * arcSine(Math.min(1, Math.sqrt(square)))
}

/** The point's distance from the centre in metres, or null if it lies outside the shape. */
export function distanceWithin(shape: GeoShape, point: GeoPoint): number | null {
  const { centre, unit } = shape
  if ('radius' in shape) {
    const distance = distanceOf(centre, point)
    return distance > shape.radius * unit ? null : distance
  }
  if (latitudeDistance(point, centre) > (shape.height * unit) / 2) return null
  const sameLatitude = { longitude: centre.longitude, latitude: point.latitude }
  return distanceOf(point, sameLatitude) > (shape.width * unit) / 2 ? null : distanceOf(centre, point)
}

/** The cells that cover the shape, in Redis' order. */
export function cellsOf(shape: GeoShape): GeoCell[] {
  const bounds = boundsOf(shape)
  const step = stepOf(shape)
  const first = cellOf(shape.centre, step)
  const centre = step > 1 && isTooNarrow(first, bounds) ? cellOf(shape.centre, step - 1) : first
  const area = areaOf(centre)
  const found = [centre]
  let last: GeoCell | null = null
  for (const [east, north] of AROUND) {
    const isUseless =
      (north < 0 && area.south < bounds.south) ||
      (north > 0 && area.north > bounds.north) ||
      (east < 0 && area.west < bounds.west) ||
      (east > 0 && area.east > bounds.east)
    if (centre.step >= 2 && isUseless) continue
    const cell = neighbourOf(centre, east, north)
    // With very large cells, neighbours wrap around the world and coincide.
    if (last !== null && last.column === cell.column && last.row === cell.row) continue
    found.push(cell)
    last = cell
  }
  return found
}

interface Bounds {
  readonly west: number
  readonly east: number
  readonly south: number
  readonly north: number
}

function boundsOf(shape: GeoShape): Bounds {
  const { longitude, latitude } = shape.centre
  const height = shape.unit * ('radius' in shape ? shape.radius : shape.height / 2)
  const width = shape.unit * ('radius' in shape ? shape.radius : shape.width / 2)
  const up = height / EARTH_RADIUS / RADIANS
  const nearPole = latitude < 0 ? latitude - up : latitude + up
  const aside = width / EARTH_RADIUS / cosine(nearPole * RADIANS) / RADIANS
  return { west: longitude - aside, east: longitude + aside, south: latitude - up, north: latitude + up }
}

function stepOf(shape: GeoShape): number {
  const half = 'radius' in shape ? shape.radius : Math.sqrt((shape.width / 2) ** 2 + (shape.height / 2) ** 2)
  let range = half * shape.unit
  if (range === 0) return STEP_MAX
  let step = -1
  for (; range < MAP_MAX; range *= 2) step++
  const latitude = Math.abs(shape.centre.latitude)
  if (latitude > NORTH) step--
  if (latitude > FAR_NORTH) step--
  return Math.max(1, Math.min(step, STEP_MAX))
}

/** Whether the cell and its neighbours fail to cover the bounds. */
function isTooNarrow(cell: GeoCell, bounds: Bounds): boolean {
  return (
    areaOf(neighbourOf(cell, 0, 1)).north < bounds.north ||
    areaOf(neighbourOf(cell, 0, -1)).south > bounds.south ||
    areaOf(neighbourOf(cell, 1, 0)).east < bounds.east ||
    areaOf(neighbourOf(cell, -1, 0)).west > bounds.west
  )
}

function latitudeDistance(a: GeoPoint, b: GeoPoint): number {
  return EARTH_RADIUS * Math.abs(b.latitude * RADIANS - a.latitude * RADIANS)
}
