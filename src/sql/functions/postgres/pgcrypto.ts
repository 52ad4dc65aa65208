/** The hashes, random bytes and password hashes of pgcrypto (F22). */

import { createHash, createHmac } from 'node:crypto'
import { limits } from '../../../protocol/limits.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { CryptoAccess, StatementContext } from '../../expression/expression.ts'
import { waiting } from '../../expression/suspension.ts'
import { shortened } from '../../types/value.ts'
import { lowerCase } from '../case-mapping.ts'
import { detachedText } from '../characters.ts'
import { type CompileCall, define, ofExtension, strict, strictInContext } from '../function.ts'
import type { FunctionSet } from './function-set.ts'

const HASHES =
  /^(?:md5|sha-?1|sha(?:[23]?-)?(?:224|256|384|512)|sha512-(?:224|256)|ripemd160|blake2b512|blake2s256|sm3)$/

function algorithm(name: string): string {
  const lower = lowerCase(name)
  if (HASHES.test(lower)) return lower.replace(/^sha2?-/, 'sha')
  throw new SqlFailure('INVALID_ARGUMENT', [`Cannot use "${shortened(lower)}": No such hash algorithm`])
}

function digest(data: string | Buffer, name: string): Buffer {
  return createHash(algorithm(name)).update(data).digest()
}

function hmac(data: string | Buffer, key: string | Buffer, name: string): Buffer {
  return createHmac(algorithm(name), key).update(data).digest()
}

function cryptoOf({ crypto }: StatementContext): CryptoAccess {
  if (crypto !== undefined) return crypto
  throw new SqlFailure('NOT_SUPPORTED', ['this function of pgcrypto outside a statement', ''])
}

const RANDOM_BYTES_MAX = 1_024

function randomBytes(context: StatementContext, count: number): Buffer {
  if (count < 1 || count > RANDOM_BYTES_MAX) throw new SqlFailure('RANDOM_LENGTH', [`${RANDOM_BYTES_MAX}`])
  return cryptoOf(context).randomBytes(count)
}

const BCRYPT_DIGITS = './ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789'
const BCRYPT_SALT = /^\$2a\$(0[4-9]|[12]\d|3[01])\$[./A-Za-z\d]{22}/
const [SALT_DIGITS, DEFAULT_COST] = [22, 6]
/** bcrypt reads 72 bytes. One more code unit keeps a surrogate pair whole. */
const PASSWORD_UNITS = 73

function otherAlgorithm(): SqlFailure {
  return new SqlFailure('NOT_SUPPORTED', [
    'this password hash algorithm',
    "use gen_salt('bf'), or a hash that starts with $2a$",
  ])
}

function generateSalt(context: StatementContext, name: string, cost = 0): string {
  if (/^(?:x?des|md5)$/i.test(name)) throw otherAlgorithm()
  if (!/^bf$/i.test(name)) throw new SqlFailure('INVALID_ARGUMENT', ['gen_salt: Unknown salt algorithm'])
  // A salt has 128 bits, of which the last digit holds two.
  const digits = Array.from(
    randomBytes(context, SALT_DIGITS),
    (byte, at) => BCRYPT_DIGITS[byte & (at === SALT_DIGITS - 1 ? 0x30 : 0x3f)],
  )
  const salt = `$2a$${String(cost || DEFAULT_COST).padStart(2, '0')}$${digits.join('')}`
  if (BCRYPT_SALT.test(salt)) return salt
  throw new SqlFailure('INVALID_ARGUMENT', ['gen_salt: Incorrect number of rounds'])
}

/** A hash starts with its salt. */
function saltOf(hash: string): string {
  if (hash.length > 1 && !hash.startsWith('$2a$')) throw otherAlgorithm()
  const [salt, cost = ''] = BCRYPT_SALT.exec(hash) ?? []
  if (salt === undefined) throw new SqlFailure('INVALID_ARGUMENT', ['invalid salt'])
  if (Number(cost) > limits.sqlBcryptCost)
    throw new SqlFailure('BCRYPT_COST', [cost, `${limits.sqlBcryptCost}`])
  return salt
}

/** A call that waits is never hoisted, so it remembers its last result for the rows that repeat its arguments. */
const crypt: CompileCall = (call, args) =>
  waiting('crypt', args, function* (waiter, [text, setting]) {
    if (text === null || setting === null) return null
    const [password, salt] = [
      detachedText((text as string).slice(0, PASSWORD_UNITS)),
      detachedText(saltOf(setting as string)),
    ]
    const last = waiter.state?.get(call) as readonly [input: string, hash: string] | undefined
    if (last?.[0] === salt + password) return last[1]
    const hash = yield* cryptoOf(waiter.frame.context).bcrypt(waiter, password, salt)
    waiter.state?.set(call, [salt + password, hash])
    return hash
  })

const HASHING = { isFrozen: false, steps: { call: 5_000, character: 8 } } as const
const RANDOM = { isFrozen: false, stability: 'never', steps: { call: 5_000 } } as const

export const pgcryptoSet: FunctionSet = {
  title: 'pgcrypto',
  hides: [],
  functions: ofExtension('pgcrypto', [
    define(4620, 'digest', 'text text -> bytes, bytes text -> bytes', strict(digest), HASHING),
    define(4621, 'hmac', 'text text text -> bytes, bytes bytes text -> bytes', strict(hmac), HASHING),
    define(4622, 'gen_random_bytes', 'int -> bytes', strictInContext(randomBytes), RANDOM),
    define(4623, 'gen_salt', 'text [int] -> text', strictInContext(generateSalt), RANDOM),
    define(4624, 'crypt', 'text text -> text', crypt, {
      isFrozen: false,
      stability: 'subquery',
      waits: true,
    }),
  ]),
}

/** The functions of pgcrypto that are refused. */
export const CIPHER_FUNCTIONS =
  /^(?:(?:de)?armor|(?:en|de)crypt(?:_iv)?|pgp_(?:armor_headers|key_id|(?:pub|sym)_(?:en|de)crypt(?:_bytea)?))$/
