/** Descriptors of the ranges and multiranges (F44). */

import { RANGE_TYPES_LEVEL } from '../../../engine/history/versions.ts'
import type { TypeDescriptor } from '../descriptor.ts'
import { rangeBytes, readBinaryMultirange, readBinaryRange } from '../ranges/binary-forms.ts'
import { RangeValue, rangeOfKey, readStoredRange } from '../ranges/range.ts'
import { RANGE_SUBTYPES, type RangeSubtype } from '../ranges/subtypes.ts'
import { readMultirange, readRange } from '../ranges/text-input.ts'
import type { RangeTypeKind } from '../sql-type.ts'

const SURCHARGES = {
  read: { cost: 400, bytes: 80 },
  print: { cost: 100, bytes: 0 },
  compare: { cost: 40, bytes: 0 },
}

function described(
  subtype: RangeSubtype,
  isMultirange: boolean,
  [number, oid, arrayOid]: readonly [number, number, number],
): TypeDescriptor<RangeValue> {
  const { tag, type, range, multirange, descriptor } = subtype
  const name = (isMultirange ? multirange : range).kind
  return {
    number,
    catalog: [{ name, oid, arrayOid, category: 'R', level: RANGE_TYPES_LEVEL }],
    row: 'tagged',
    key: 'object',
    isLong: true,
    lacks: 'min and max',
    operatorClass: isMultirange ? 'multirange_ops' : 'range_ops',
    alignment: descriptor.catalog[0]?.length === 8 ? 'd' : 'i',
    surcharges: SURCHARGES,
    ...(type.kind === 'numeric' && { hasLossyKeys: true }),
    object: {
      tag,
      read: (reader) => readStoredRange(subtype, reader),
      ofKey: (key) => rangeOfKey(subtype, key, isMultirange),
    },
    text: (value, _type, timeZone) => value.text(timeZone),
    readText(text, _type, timeZone, settings) {
      const parts = (isMultirange ? readMultirange : readRange)(text, subtype, (bound) =>
        descriptor.readText(bound, type, timeZone, settings),
      )
      return new RangeValue(subtype, parts, isMultirange)
    },
    binary: rangeBytes,
    readBinary(bytes) {
      const parts = (isMultirange ? readBinaryMultirange : readBinaryRange)(bytes, subtype)
      return parts && new RangeValue(subtype, parts, isMultirange)
    },
    ...(isMultirange && {
      castsFrom: { [range.kind]: 'explicit' },
      cast: ({ parts }: RangeValue) => new RangeValue(subtype, parts, true),
    }),
  }
}

const { int4, int8, num, ts, tstz, date } = RANGE_SUBTYPES

export const rangeDescriptors: Readonly<Record<RangeTypeKind, TypeDescriptor<RangeValue>>> = {
  int4range: described(int4, false, [40, 3904, 3905]),
  int8range: described(int8, false, [41, 3926, 3927]),
  numrange: described(num, false, [42, 3906, 3907]),
  tsrange: described(ts, false, [43, 3908, 3909]),
  tstzrange: described(tstz, false, [44, 3910, 3911]),
  daterange: described(date, false, [45, 3912, 3913]),
  int4multirange: described(int4, true, [46, 4451, 6150]),
  int8multirange: described(int8, true, [47, 4536, 6157]),
  nummultirange: described(num, true, [48, 4532, 6151]),
  tsmultirange: described(ts, true, [49, 4533, 6152]),
  tstzmultirange: described(tstz, true, [50, 4534, 6153]),
  datemultirange: described(date, true, [51, 4535, 6155]),
}
