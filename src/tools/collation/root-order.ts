/** CLDR's root collation order, read from its data files for the generator of the collation tables. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'

export type RootElement = readonly [primary: number, secondary: number, tertiary: number]

export interface RootOrder {
  /** The elements of characters and contractions in NFD. */
  readonly entries: ReadonlyMap<string, readonly RootElement[]>
  /** The first primary weight of each script or group, which no character has, and one of its characters. */
  readonly groups: readonly { readonly start: number; readonly sample: string }[]
  readonly implicitRanges: readonly (readonly [first: number, last: number, lead: number, origin: number])[]
}

/** Weights from here on are computed from code points. */
const IMPLICIT = 0x8000
/** Keys need the first bytes 0, 1 and 255 for other purposes. */
const LOWEST = 0x200
const TRAILING_OFFSET = 0x100

const hex = (digits: string): number => Number.parseInt(digits, 16)
const textOf = (points: string): string => String.fromCodePoint(...points.trim().split(' ').map(hex))

export function readRootOrder(common: string): RootOrder {
  const keys = readFileSync(join(common, 'uca/allkeys_CLDR.txt'), 'utf8')
  const fractional = readFileSync(join(common, 'uca/FractionalUCA.txt'), 'utf8')
  const starts = [...fractional.matchAll(/^FDD1 (\w+);.*\n(?=(?:.*\n)*?[^#\n]*#[^[\n]*\[(\w{4})\.)/gm)]
    .map(([, sample = '', first = '']) => ({ first: hex(first), sample: textOf(sample) }))
    .filter(({ first }) => first < IMPLICIT)
  const renumber = (primary: number): number =>
    primary === 0 ? 0 : LOWEST + primary + starts.filter(({ first }) => first <= primary).length
  const entries = new Map<string, RootElement[]>()
  for (const [, points = '', list = ''] of keys.matchAll(/^([\dA-F ]+); (\S+)/gm)) {
    const text = textOf(points)
    if (text !== text.normalize('NFD')) continue
    const elements = [...list.matchAll(/\[[.*](\w+)\.(\w+)\.(\w+)\]/g)].map(([, ...weights]): RootElement => {
      const [primary = 0, secondary = 0, tertiary = 0] = weights.map(hex)
      if (primary >= 0xfffd && secondary > 0) return [primary - TRAILING_OFFSET, secondary, tertiary]
      return [primary < IMPLICIT ? renumber(primary) : primary, secondary, tertiary]
    })
    entries.set(
      text,
      elements.filter((element) => element.some((weight) => weight > 0)),
    )
  }
  const groups = starts.map(({ first, sample }) => ({ start: renumber(first) - 1, sample }))
  return { entries, groups, implicitRanges: implicitRangesOf(fractional) }
}

function implicitRangesOf(fractional: string): RootOrder['implicitRanges'] {
  const ranges: [number, number, number, number][] = []
  const ideographs = /^\[Unified_Ideograph (.*)\]/m.exec(fractional)?.[1] ?? ''
  for (const range of ideographs.split(' ')) {
    const [first = 0, last = first] = range.split('..').map(hex)
    ranges.push([first, last, first >= 0x4e00 && first <= 0xffff ? 0xfb40 : 0xfb80, 0])
  }
  // Tangut, Nushu and Khitan have leads of their own.
  for (const [, ...fields] of fractional.matchAll(
    /^(\w+);.*\t\[(FB0\w)\.0020\.0002\]\[(\w+)\.0000\.0000\]\t/gm,
  )) {
    const [point = 0, lead = 0, trail = 0] = fields.map(hex)
    const last = ranges.at(-1)
    if (last?.[1] === point - 1 && last[2] === lead) last[1] = point
    else ranges.push([point, point, lead, point - (trail - IMPLICIT)])
  }
  return ranges
}
