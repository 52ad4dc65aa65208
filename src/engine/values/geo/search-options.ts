/** Argument parser for GEOSEARCH and related commands. It reports the same errors as Redis, in the same order. */
import { NOT_AN_INTEGER, optionWord, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { parseDouble } from '../../../protocol/doubles.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import { errorReply } from '../../../protocol/reply.ts'
import type { SortedSet } from '../../keyspace/collections/sorted-set.ts'
import { type GeoPoint, pointOfScore } from './geohash.ts'
import type { GeoShape } from './shapes.ts'
import { parsePoint, parseUnit } from './units.ts'

const NO_MEMBER = errorReply('ERR could not decode requested zset member')
const NO_COUNT = errorReply('ERR COUNT must be > 0')
const ANY_WITHOUT_COUNT = errorReply('ERR the ANY argument requires COUNT argument')
const NO_RADIUS = errorReply('ERR need numeric radius')
const NEGATIVE_RADIUS = errorReply('ERR radius cannot be negative')
const NO_WIDTH = errorReply('ERR need numeric width')
const NO_HEIGHT = errorReply('ERR need numeric height')
const NEGATIVE_BOX = errorReply('ERR height or width cannot be negative')
/** A placeholder for a member's position when the key does not exist, so that parsing can continue. */
const NOWHERE: GeoPoint = { longitude: 0, latitude: 0 }

export interface GeoSearch {
  readonly shape: GeoShape
  readonly order: 'near' | 'far' | 'any'
  /** Infinity = all. */
  readonly count: number
  /** ANY: return the first matches found rather than the nearest. */
  readonly takesAny: boolean
  readonly withDistance: boolean
  readonly withHash: boolean
  readonly withCoordinates: boolean
  /** The key in which the result is stored; null = reply with the result. */
  readonly target: Buffer | null
  /** Whether the distances become the scores of the stored members. */
  readonly storesDistance: boolean
}

/** The options that a command accepts, and its positional arguments. */
export interface GeoSearchSyntax {
  /** The command name for error messages. */
  readonly name: string
  readonly target?: Buffer
  /** The search area, if positional arguments give it. The FROM and BY options are then not allowed. */
  readonly shape?: GeoShape
  /** Whether STORE and STOREDIST may name a key. */
  readonly takesTarget?: boolean
}

type Size =
  | { readonly unit: number; readonly radius: number }
  | { readonly unit: number; readonly width: number; readonly height: number }

/** `set` is used to look up FROMMEMBER; it is null if the key does not exist. */
export function parseSearch(
  set: SortedSet | null,
  words: readonly Buffer[],
  form: GeoSearchSyntax,
): GeoSearch | Buffer {
  const reader = new SearchParser(set, words, form)
  return reader.read() ?? reader.search()
}

/** Returns a member's position as the centre of a search, or an error reply. Without a set it returns a placeholder. */
export function pointOfMember(set: SortedSet | null, member: Buffer): GeoPoint | Buffer {
  if (set === null) return NOWHERE
  const score = set.scoreOf(member)
  return score === null ? NO_MEMBER : pointOfScore(score)
}

/** Parses a radius and its unit. */
export function parseRadius(text: Buffer, word: Buffer): Size | Buffer {
  const radius = parseDouble(text)
  if (radius === null) return NO_RADIUS
  if (radius < 0) return NEGATIVE_RADIUS
  const unit = parseUnit(word)
  return Buffer.isBuffer(unit) ? unit : { unit, radius }
}

/** Parses a width, a height and their unit. */
function parseBox(across: Buffer, up: Buffer, word: Buffer): Size | Buffer {
  const [width, height] = [parseDouble(across), parseDouble(up)]
  if (width === null) return NO_WIDTH
  if (height === null) return NO_HEIGHT
  if (width < 0 || height < 0) return NEGATIVE_BOX
  const unit = parseUnit(word)
  return Buffer.isBuffer(unit) ? unit : { unit, width, height }
}

class SearchParser {
  readonly #set: SortedSet | null
  readonly #words: readonly Buffer[]
  readonly #form: GeoSearchSyntax
  readonly #flags = new Set<string>()
  #at = 0
  #centre: GeoPoint | null = null
  #centreWord = ''
  #size: Size | null = null
  #sizeWord = ''
  #count = 0
  #target: Buffer | null

  constructor(set: SortedSet | null, words: readonly Buffer[], form: GeoSearchSyntax) {
    this.#set = set
    this.#words = words
    this.#form = form
    this.#target = form.target ?? null
  }

  /** Parses all options. Returns an error reply, or null on success. */
  read(): Buffer | null {
    while (this.#at < this.#words.length) {
      const word = optionWord(this.#words[this.#at++] as Buffer)
      const wrong = this.#readOne(word)
      if (wrong !== null) return wrong
    }
    return null
  }

  search(): GeoSearch | Buffer {
    const [flags, count] = [this.#flags, this.#count]
    const hasWithOption = ['WITHDIST', 'WITHHASH', 'WITHCOORD'].some((word) => flags.has(word))
    if (this.#target !== null && hasWithOption) {
      const name = this.#form.takesTarget === true ? 'STORE option in GEORADIUS' : this.#form.name
      return errorReply(`ERR ${name} is not compatible with WITHDIST, WITHHASH and WITHCOORD options`)
    }
    const shape = this.#form.shape ?? this.#shape()
    if (Buffer.isBuffer(shape)) return shape
    if (flags.has('ANY') && count === 0) return ANY_WITHOUT_COUNT
    const isSorted = flags.has('ASC') || flags.has('DESC') || (count > 0 && !flags.has('ANY'))
    return {
      shape,
      order: isSorted ? (flags.has('DESC') ? 'far' : 'near') : 'any',
      count: count === 0 ? Number.POSITIVE_INFINITY : count,
      takesAny: flags.has('ANY'),
      withDistance: flags.has('WITHDIST'),
      withHash: flags.has('WITHHASH'),
      withCoordinates: flags.has('WITHCOORD'),
      target: this.#target,
      storesDistance: flags.has('STOREDIST'),
    }
  }

  #shape(): GeoShape | Buffer {
    const { name } = this.#form
    if (this.#centre === null) {
      return errorReply(`ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for ${name}`)
    }
    if (this.#size !== null) return { centre: this.#centre, ...this.#size }
    return errorReply(`ERR exactly one of BYRADIUS and BYBOX can be specified for ${name}`)
  }

  #readOne(word: string): Buffer | null {
    switch (word) {
      case 'WITHDIST':
      case 'WITHHASH':
      case 'WITHCOORD':
      case 'ANY':
        this.#flags.add(word)
        return null
      case 'ASC':
      case 'DESC':
        this.#flags.delete(word === 'ASC' ? 'DESC' : 'ASC')
        this.#flags.add(word)
        return null
      case 'STORE':
      case 'STOREDIST':
        return this.#readTarget(word)
      case 'COUNT':
        return this.#has(1) ? this.#readCount() : SYNTAX_ERROR
      default:
        return this.#form.shape === undefined ? this.#readShape(word) : SYNTAX_ERROR
    }
  }

  #readShape(word: string): Buffer | null {
    switch (word) {
      case 'FROMMEMBER':
        return this.#has(1) && this.#centreWord !== 'FROMLONLAT'
          ? this.#takeCentre(word, pointOfMember(this.#set, this.#next()))
          : SYNTAX_ERROR
      case 'FROMLONLAT':
        return this.#has(2) && this.#centreWord !== 'FROMMEMBER'
          ? this.#takeCentre(word, parsePoint(this.#next(), this.#next()))
          : SYNTAX_ERROR
      case 'BYRADIUS':
        return this.#has(2) && this.#sizeWord !== 'BYBOX'
          ? this.#takeSize(word, parseRadius(this.#next(), this.#next()))
          : SYNTAX_ERROR
      case 'BYBOX':
        return this.#has(3) && this.#sizeWord !== 'BYRADIUS'
          ? this.#takeSize(word, parseBox(this.#next(), this.#next(), this.#next()))
          : SYNTAX_ERROR
      default:
        return SYNTAX_ERROR
    }
  }

  #has(count: number): boolean {
    return this.#words.length >= this.#at + count
  }

  #next(): Buffer {
    return this.#words[this.#at++] as Buffer
  }

  #readCount(): Buffer | null {
    const count = parseInteger(this.#next())
    if (count === null) return NOT_AN_INTEGER
    if (count <= 0) return NO_COUNT
    this.#count = Number(count)
    return null
  }

  /** GEOSEARCHSTORE already has its destination, so there STOREDIST only selects what is stored as the score. */
  #readTarget(word: string): Buffer | null {
    if (this.#form.takesTarget === true && this.#has(1)) this.#target = this.#next()
    else if (word === 'STORE' || this.#form.target === undefined) return SYNTAX_ERROR
    if (word === 'STORE') this.#flags.delete('STOREDIST')
    else this.#flags.add(word)
    return null
  }

  #takeCentre(word: string, point: GeoPoint | Buffer): Buffer | null {
    if (Buffer.isBuffer(point)) return point
    this.#centre = point
    this.#centreWord = word
    return null
  }

  #takeSize(word: string, size: Size | Buffer): Buffer | null {
    if (Buffer.isBuffer(size)) return size
    this.#size = size
    this.#sizeWord = word
    return null
  }
}
