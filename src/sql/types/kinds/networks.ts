/** Descriptors of `cidr`, whose values are those of `inet` without host bits, and of MAC addresses (F47). */

import { SCALAR_TYPES_LEVEL as level } from '../../../engine/history/versions.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { TypeDescriptor } from '../descriptor.ts'
import { hostMask, inetOf, inetParts, inetText, networkOf, readCidr } from '../inet.ts'
import { sized } from '../postgres/binary-fields.ts'
import { invalid } from '../postgres/scalar-text.ts'
import { LONGEST_SHORT_TEXT } from '../value.ts'
import { addressText, inetBytes } from './identifiers.ts'

function readNetwork(text: string): Buffer {
  const parts = readCidr(text)
  if (parts === null) throw invalid('cidr', text)
  if ((parts.address & hostMask(parts)) !== 0n) throw new SqlFailure('CIDR_HAS_HOST_BITS', [text])
  return inetOf(parts)
}

export const cidr: TypeDescriptor<Buffer> = {
  number: 60,
  catalog: [{ name: 'cidr', oid: 650, arrayOid: 651, category: 'I', level }],
  row: 'bytes',
  key: 'bytes',
  storage: 'm',
  castsTo: { inet: 'implicit' },
  castsFrom: { inet: 'assignment' },
  cast: (value, _from, to) => (to.kind === 'cidr' ? inetOf(networkOf(inetParts(value as Buffer))) : value),
  text: (value) => inetText(value, true),
  castText: (value) => inetText(value, true),
  readText: readNetwork,
  // The third byte tells the two types apart.
  binary: (value) => inetBytes(inetText(value)).fill(1, 2, 3),
  readBinary(bytes) {
    const text = addressText(bytes)
    return text === null ? null : readNetwork(text)
  },
}

/** The hexadecimal bytes of an address, whatever whitespace surrounds it. Empty if it has none of the forms. */
function octetsOf(text: string, forms: readonly RegExp[]): readonly string[] {
  if (text.length > LONGEST_SHORT_TEXT) return []
  const bare = text.replace(/^[ \t-\r]+|[ \t-\r]+$/g, '')
  return (
    forms
      .map((form) => form.exec(bare))
      .find(Boolean)
      ?.slice(1) ?? []
  )
}

/** N stands for any number of digits, and B for at most two. */
const MAC_FORMS = 'N:N:N:N:N:N N-N-N-N-N-N BBB:BBB BBB-BBB BB\\.BB\\.BB BB-BB-BB BBBBBB'
  .replaceAll('N', '([\\da-f]+)')
  .replaceAll('B', '([\\da-f]{2}|[\\da-f](?![\\da-f]))')
  .split(' ')
  .map((form) => new RegExp(`^${form}$`, 'i'))
/** One kind of separator may follow any byte. */
const LONG_MAC_FORMS = [':', '-', '\\.'].flatMap((separator) =>
  [6, 8].map((size) => new RegExp(`^${`([\\da-f]{2})${separator}?`.repeat(size)}$`, 'i')),
)

function readMac(text: string, name: string, forms: readonly RegExp[]): Buffer {
  const octets = octetsOf(text, forms).map((octet) => Number.parseInt(octet, 16))
  if (octets.length === 0) throw invalid(name, text)
  if (octets.some((octet) => octet > 0xff)) throw new SqlFailure('INVALID_MAC_OCTET', [text])
  return Buffer.from(octets)
}

/** An address of six bytes gets FF and FE in its middle. */
function widened(value: Buffer): Buffer {
  return value.length === 8 ? value : Buffer.of(...value.subarray(0, 3), 0xff, 0xfe, ...value.subarray(3))
}

function narrowed(value: Buffer): Buffer {
  if (value.readUInt16BE(3) !== 0xfffe) throw new SqlFailure('MAC_TOO_LONG')
  return Buffer.of(...value.subarray(0, 3), ...value.subarray(5))
}

const MAC = {
  row: 'bytes',
  key: 'bytes',
  alignment: 'i',
  lacks: 'min and max',
  text: (value) => value.toString('hex').replace(/..(?!$)/g, '$&:'),
  binary: (value) => value,
  cast: (value, _from, to) => (to.kind === 'macaddr' ? narrowed : widened)(value as Buffer),
} satisfies Partial<TypeDescriptor<Buffer>>

export const macaddr: TypeDescriptor<Buffer> = {
  ...MAC,
  number: 61,
  catalog: [{ name: 'macaddr', oid: 829, arrayOid: 1040, length: 6, category: 'U', level }],
  operatorClass: 'macaddr_ops',
  castsTo: { macaddr8: 'implicit' },
  readText: (text) => readMac(text, 'macaddr', MAC_FORMS),
  readBinary: sized(6, (bytes) => Buffer.from(bytes)),
}

export const macaddr8: TypeDescriptor<Buffer> = {
  ...MAC,
  number: 62,
  catalog: [{ name: 'macaddr8', oid: 774, arrayOid: 775, length: 8, category: 'U', level }],
  operatorClass: 'macaddr8_ops',
  castsTo: { macaddr: 'implicit' },
  readText: (text) => widened(readMac(text, 'macaddr8', LONG_MAC_FORMS)),
  readBinary: (bytes) => (bytes.length === 6 || bytes.length === 8 ? widened(Buffer.from(bytes)) : null),
}
