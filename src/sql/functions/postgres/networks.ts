/** Operators and functions of cidr and of MAC addresses. A cidr also takes those of inet (addresses.ts). */

import { SqlFailure } from '../../errors/failure.ts'
import { hostText, type InetParts, networkOf } from '../../types/inet.ts'
import { define, type SqlFunction, strict } from '../function.ts'
import { address, withPrefix } from './addresses.ts'
import type { FunctionSet } from './function-set.ts'

/** The smallest network that contains both. */
function merged(a: InetParts, b: InetParts): InetParts {
  if (a.width !== b.width)
    throw new SqlFailure('INVALID_ARGUMENT', ['cannot merge addresses from different families'])
  const differing = a.address === b.address ? 0 : (a.address ^ b.address).toString(2).length
  return networkOf({ ...a, prefix: Math.min(a.prefix, b.prefix, a.width - differing) })
}

/** Leaves out the bytes, or the groups of IPv6, that follow the prefix. */
function abbreviated(parts: InetParts): string {
  const { width, address, prefix } = parts
  const host = hostText(parts)
  if (host.includes('.')) {
    const bytes = Math.ceil((prefix - width + 32) / 8)
    return `${host.split('.', Math.max(bytes, width === 32 ? 1 : 2)).join('.')}/${prefix}`
  }
  const groups = Array.from({ length: Math.max(Math.ceil(prefix / 16), 2) }, (_, at) =>
    ((address >> BigInt(112 - 16 * at)) & 0xffffn).toString(16),
  )
  const text = `:${groups.join(':')}:`
  const [zeros] = (text.match(/(?::0)+:/g) ?? []).sort((a, b) => b.length - a.length)
  const short = zeros === undefined ? text : text.replace(zeros, '::')
  return `${short.replace(/^:(?!:)|(?<!:):$/g, '')}/${prefix}`
}

/** Each byte of the result follows from those at the same position. */
function bytewise(
  number: number,
  name: string,
  operands: number,
  compute: (a: number, b: number, at: number) => number,
  kinds = ['macaddr', 'macaddr8'],
): SqlFunction {
  const signatures = kinds.map((kind) => `${`${kind} `.repeat(operands)}-> ${kind}`).join()
  const evaluate = (a: Buffer, b?: Buffer): Buffer =>
    Buffer.from(a.map((byte, at) => compute(byte, b?.[at] ?? 0, at)))
  return define(number, name, signatures, strict(evaluate), { steps: { call: 2500 } })
}

export const networkSet: FunctionSet = {
  title: 'Networks',
  hides: [],
  functions: [
    address(8000, 'network', 'inet -> cidr', networkOf),
    address(8001, 'inet_merge', 'inet inet -> cidr', merged),
    address(8002, 'abbrev', 'cidr -> text', abbreviated),
    address(8003, 'set_masklen', 'cidr int -> cidr', (a: InetParts, length: number) =>
      networkOf(withPrefix(a, length)),
    ),
    bytewise(8010, '~', 1, (a) => ~a),
    bytewise(8011, '&', 2, (a, b) => a & b),
    bytewise(8012, '|', 2, (a, b) => a | b),
    bytewise(8013, 'trunc', 1, (a, _b, at) => (at < 3 ? a : 0)),
    bytewise(8014, 'macaddr8_set7bit', 1, (a, _b, at) => (at === 0 ? a | 2 : a), ['macaddr8']),
  ],
}
