/** The type `money` (F47): a bigint that counts cents, with the text form of the locales C and en_US. */

import { SCALAR_TYPES_LEVEL as level } from '../../../engine/history/versions.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { TypeDescriptor } from '../descriptor.ts'
import { integerOf } from '../integer.ts'
import { finiteNumeric, magnitude, roundNumeric } from '../numeric.ts'
import { int64, sized } from '../postgres/binary-fields.ts'
import { invalid } from '../postgres/scalar-text.ts'
import { type Decimal, type Integer, LONGEST_SHORT_TEXT } from '../value.ts'

/** The groups are a sign, the dollars, the cents with the digit that rounds them, and what follows the number. */
const AMOUNT = /^ ?\$? ?([-(+]?) ?\$? ?([\d,]*)(?:\.(,*(?:\d,*){0,2})(\d?)\d*)?([ )+$-]*)$/

function readMoney(text: string): Integer {
  const found = text.length > LONGEST_SHORT_TEXT ? null : AMOUNT.exec(text.replace(/[ \t-\r]+/g, ' '))
  if (found === null) throw invalid('money', text)
  const [, sign, dollars = '', cents = '', next = '', rest = ''] = found
  const digits = dollars.replaceAll(',', '') + cents.replaceAll(',', '').padEnd(2, '0')
  const size = BigInt(digits) + BigInt(next >= '5')
  const amount = sign === '-' || sign === '(' || rest.includes('-') ? -size : size
  if (amount !== BigInt.asIntN(64, amount)) throw new SqlFailure('INPUT_OUT_OF_RANGE', ['money', text])
  return integerOf(amount)
}

function moneyText(value: Integer): string {
  const digits = `${magnitude(BigInt(value))}`.padStart(3, '0')
  return `${value < 0 ? '-' : ''}$${digits.slice(0, -2).replace(/\B(?=(?:\d{3})+$)/g, ',')}.${digits.slice(-2)}`
}

export const money: TypeDescriptor<Integer> = {
  number: 63,
  catalog: [{ name: 'money', oid: 790, arrayOid: 791, length: 8, category: 'N', level }],
  row: 'integer',
  key: 'integer',
  operatorClass: 'money_ops',
  castsTo: { numeric: 'assignment' },
  castsFrom: { int: 'assignment', bigint: 'assignment', numeric: 'assignment' },
  cast(value, from) {
    if (from.kind === 'money') return { units: BigInt(value as Integer), scale: 2 }
    return integerOf(
      typeof value === 'object'
        ? roundNumeric(finiteNumeric(value as Decimal, 'bigint'), 2).units
        : 100n * BigInt(value),
    )
  },
  text: moneyText,
  readText: readMoney,
  binary: int64,
  readBinary: sized(8, (bytes) => integerOf(bytes.readBigInt64BE())),
}
