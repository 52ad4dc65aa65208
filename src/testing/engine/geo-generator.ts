/**
 * Generator of random GEO commands, including edge cases, for differential tests against redis-server. Points are close
 * together, spread around the world, or at the limits of the coordinates.
 */
import { SeededGenerator } from '../random-choice.ts'
import type { TestArgument } from './engine-client.ts'

const KEYS = ['a', 'b', 'none']
const WRONG_TYPE = 'text'
/** Kept apart: read as points, stored distances would coincide, and the order of ties is undefined. */
const DISTANCES = 'distances'
const UNITS = ['m', 'km', 'KM', 'ft', 'mi']
const RADII = ['0', '1', '100', '2500.5', '50000', '300000', '4000000', '1e8', 'inf', '-1', 'x']
const ODD_DEGREES = [
  '180',
  '-180',
  '85.05112878',
  '-85.05112878',
  '86',
  '181',
  '0',
  'x',
  'nan',
  'inf',
  '1e300',
]
const ODD_COUNTS = ['0', '-1', 'x']

/** A deterministic sequence of commands for each seed. */
export class GeoGenerator extends SeededGenerator {
  readonly #next: TestArgument[][] = [['SET', WRONG_TYPE, 'v']]

  command(): TestArgument[] {
    return (
      this.#next.shift() ??
      this.pick([
        this.#add,
        this.#add,
        this.#lookup,
        this.#search,
        this.#search,
        this.#georadius,
        this.#store,
      ])()
    )
  }

  readonly #add = (): TestArgument[] => {
    const key = this.#key()
    const point = () => [...this.#coordinates(), this.#member()]
    const options = this.below(4) === 0 ? [this.pick(['NX', 'xx', 'CH'])] : []
    if (this.below(40) === 0) return ['GEOADD', key, 'NX', 'XX', ...point()]
    if (this.below(40) === 0)
      return this.pick([
        ['DEL', key],
        ['ZADD', key, '1.5', 'odd'],
        ['GEOADD', key, ...this.#coordinates()],
      ])
    return ['GEOADD', key, ...options, ...point(), ...this.times(6, point).flat()]
  }

  readonly #lookup = (): TestArgument[] => {
    const key = this.#key()
    const members = this.times(3, () => this.#member())
    const unit = this.below(3) === 0 ? [this.pick([...UNITS, 'x'])] : []
    return this.pick([
      () => ['GEOPOS', key, ...members],
      () => ['GEOHASH', key, ...members],
      () => ['GEODIST', key, this.#member(), this.#member(), ...unit],
    ])()
  }

  readonly #search = (): TestArgument[] => {
    const options = this.times(3, () =>
      this.pick([['WITHDIST'], ['withcoord'], ['WITHHASH'], ...this.#options()]),
    )
    return ['GEOSEARCH', this.#key(), ...this.#where(), ...options.flat()]
  }

  readonly #store = (): TestArgument[] => {
    const options = this.times(2, () => this.pick(this.#options()))
    return this.below(3) === 0
      ? ['GEOSEARCHSTORE', DISTANCES, this.#key(), ...this.#where(), ...options.flat(), 'STOREDIST']
      : ['GEOSEARCHSTORE', this.#key(), this.#key(), ...this.#where(), ...options.flat()]
  }

  /** The older commands that GEOSEARCH replaces. */
  readonly #georadius = (): TestArgument[] => {
    const target = () =>
      this.pick([
        ['STORE', this.#key()],
        ['storedist', DISTANCES],
      ])
    const options = this.times(3, () =>
      this.pick([['WITHDIST'], ['WITHCOORD'], ['WITHHASH'], target(), ...this.#options()]),
    )
    const within = [this.#radius(), this.pick(UNITS), ...options.flat()]
    const end = this.pick(['', '_RO'])
    return this.below(2) === 0
      ? [`GEORADIUS${end}`, this.#key(), ...this.#coordinates(), ...within]
      : [`GEORADIUSBYMEMBER${end}`, this.#key(), this.#member(), ...within]
  }

  #options(): string[][] {
    const count = this.below(8) === 0 ? this.pick(ODD_COUNTS) : `${1 + this.below(9)}`
    return [
      ['ASC'],
      ['DESC'],
      ['COUNT', count],
      ['COUNT', count, 'ANY'],
      this.below(20) === 0 ? ['ANY'] : ['asc'],
    ]
  }

  #where(): string[] {
    if (this.below(40) === 0)
      return this.pick([
        ['FROMMEMBER', 'm1', 'ASC', 'DESC', 'ASC'],
        ['BYRADIUS', '1', 'm', 'ASC', 'ASC'],
        ['x', '1', '2', '3', '4'],
      ])
    const from = this.below(2) === 0 ? ['FROMMEMBER', this.#member()] : ['FROMLONLAT', ...this.#coordinates()]
    const unit = this.below(40) === 0 ? 'x' : this.pick(UNITS)
    const by =
      this.below(2) === 0
        ? ['BYRADIUS', this.#radius(), unit]
        : ['BYBOX', this.#radius(), this.#radius(), unit]
    return this.below(2) === 0 ? [...from, ...by] : [...by, ...from]
  }

  #radius(): string {
    return this.below(3) === 0 ? this.pick(RADII) : `${(10 ** (this.below(700) / 100)).toFixed(2)}`
  }

  /** Longitude and latitude. Points are distinct, so distances have no ties. */
  #coordinates(): string[] {
    if (this.below(60) === 0) return [this.pick(ODD_DEGREES), this.pick(ODD_DEGREES)]
    const isNear = this.below(2) === 0
    const [longitude, latitude] = [this.below(2 ** 32) / 2 ** 32, this.below(2 ** 32) / 2 ** 32]
    return isNear
      ? [`${13 + longitude}`, `${52 + latitude}`]
      : [`${360 * longitude - 180}`, `${170 * latitude - 85}`]
  }

  #member(): string {
    return `m${this.below(120)}`
  }

  #key(): string {
    return this.below(40) === 0 ? WRONG_TYPE : this.pick(KEYS)
  }
}
