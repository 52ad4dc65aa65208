/**
 * Generator of random GEO commands, including edge cases, for differential tests against redis-server. Points are close
 * together, spread around the world, or at the limits of the coordinates.
 */
import { SeededChoices } from '../random-choice.ts'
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
export class GeoGenerator {
  readonly #draw: SeededChoices
  readonly #next: TestArgument[][] = [['SET', WRONG_TYPE, 'v']]

  constructor(seed: number) {
    this.#draw = new SeededChoices(seed)
  }

  command(): TestArgument[] {
    return (
      this.#next.shift() ??
      this.#draw.pick([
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
    const options = this.#draw.below(4) === 0 ? [this.#draw.pick(['NX', 'xx', 'CH'])] : []
    if (this.#draw.below(40) === 0) return ['GEOADD', key, 'NX', 'XX', ...point()]
    if (this.#draw.below(40) === 0)
      return this.#draw.pick([
        ['DEL', key],
        ['ZADD', key, '1.5', 'odd'],
        ['GEOADD', key, ...this.#coordinates()],
      ])
    return ['GEOADD', key, ...options, ...point(), ...this.#draw.times(6, point).flat()]
  }

  readonly #lookup = (): TestArgument[] => {
    const key = this.#key()
    const members = this.#draw.times(3, () => this.#member())
    const unit = this.#draw.below(3) === 0 ? [this.#draw.pick([...UNITS, 'x'])] : []
    return this.#draw.pick([
      () => ['GEOPOS', key, ...members],
      () => ['GEOHASH', key, ...members],
      () => ['GEODIST', key, this.#member(), this.#member(), ...unit],
    ])()
  }

  readonly #search = (): TestArgument[] => {
    const options = this.#draw.times(3, () =>
      this.#draw.pick([['WITHDIST'], ['withcoord'], ['WITHHASH'], ...this.#options()]),
    )
    return ['GEOSEARCH', this.#key(), ...this.#where(), ...options.flat()]
  }

  readonly #store = (): TestArgument[] => {
    const options = this.#draw.times(2, () => this.#draw.pick(this.#options()))
    return this.#draw.below(3) === 0
      ? ['GEOSEARCHSTORE', DISTANCES, this.#key(), ...this.#where(), ...options.flat(), 'STOREDIST']
      : ['GEOSEARCHSTORE', this.#key(), this.#key(), ...this.#where(), ...options.flat()]
  }

  /** The older commands that GEOSEARCH replaces. */
  readonly #georadius = (): TestArgument[] => {
    const target = () =>
      this.#draw.pick([
        ['STORE', this.#key()],
        ['storedist', DISTANCES],
      ])
    const options = this.#draw.times(3, () =>
      this.#draw.pick([['WITHDIST'], ['WITHCOORD'], ['WITHHASH'], target(), ...this.#options()]),
    )
    const within = [this.#radius(), this.#draw.pick(UNITS), ...options.flat()]
    const end = this.#draw.pick(['', '_RO'])
    return this.#draw.below(2) === 0
      ? [`GEORADIUS${end}`, this.#key(), ...this.#coordinates(), ...within]
      : [`GEORADIUSBYMEMBER${end}`, this.#key(), this.#member(), ...within]
  }

  #options(): string[][] {
    const count = this.#draw.below(8) === 0 ? this.#draw.pick(ODD_COUNTS) : `${1 + this.#draw.below(9)}`
    return [
      ['ASC'],
      ['DESC'],
      ['COUNT', count],
      ['COUNT', count, 'ANY'],
      this.#draw.below(20) === 0 ? ['ANY'] : ['asc'],
    ]
  }

  #where(): string[] {
    if (this.#draw.below(40) === 0)
      return this.#draw.pick([
        ['FROMMEMBER', 'm1', 'ASC', 'DESC', 'ASC'],
        ['BYRADIUS', '1', 'm', 'ASC', 'ASC'],
        ['x', '1', '2', '3', '4'],
      ])
    const from =
      this.#draw.below(2) === 0 ? ['FROMMEMBER', this.#member()] : ['FROMLONLAT', ...this.#coordinates()]
    const unit = this.#draw.below(40) === 0 ? 'x' : this.#draw.pick(UNITS)
    const by =
      this.#draw.below(2) === 0
        ? ['BYRADIUS', this.#radius(), unit]
        : ['BYBOX', this.#radius(), this.#radius(), unit]
    return this.#draw.below(2) === 0 ? [...from, ...by] : [...by, ...from]
  }

  #radius(): string {
    return this.#draw.below(3) === 0
      ? this.#draw.pick(RADII)
      : `${(10 ** (this.#draw.below(700) / 100)).toFixed(2)}`
  }

  /** Longitude and latitude. Points are distinct, so distances have no ties. */
  #coordinates(): string[] {
    if (this.#draw.below(60) === 0) return [this.#draw.pick(ODD_DEGREES), this.#draw.pick(ODD_DEGREES)]
    const isNear = this.#draw.below(2) === 0
    const [longitude, latitude] = [this.#draw.below(2 ** 32) / 2 ** 32, this.#draw.below(2 ** 32) / 2 ** 32]
    return isNear
      ? [`${13 + longitude}`, `${52 + latitude}`]
      : [`${360 * longitude - 180}`, `${170 * latitude - 85}`]
  }

  #member(): string {
    return `m${this.#draw.below(120)}`
  }

  #key(): string {
    return this.#draw.below(40) === 0 ? WRONG_TYPE : this.#draw.pick(KEYS)
  }
}
