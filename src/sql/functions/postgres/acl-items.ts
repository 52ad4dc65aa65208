/** ACL items in PostgreSQL's text form, `grantee=letters/grantor`. They are text here, because there is no aclitem. */

import { SqlFailure } from '../../errors/failure.ts'
import type { CatalogLookup } from '../../expression/catalog-lookup.ts'
import { type Grant, PRIVILEGES, PUBLIC_ROLE } from '../../schema/access.ts'
import { shapeOfList } from '../../types/array-shape.ts'
import type { Value } from '../../types/value.ts'
import { alwaysQuoted } from '../quotes.ts'

/** In the order of SHOWN_PRIVILEGES. */
const LETTERS = 'arwdDxtXUCTcm'
/** P29: no grant stores MAINTAIN. From version 17 on, the owner of a table is shown to have it. */
const SHOWN_PRIVILEGES = [...PRIVILEGES, 'maintain']
export const MAINTAIN = 1 << PRIVILEGES.length
const NAME = '\\w*|"(?:[^"]|"")*"'
const ITEM = new RegExp(`^(${NAME})=((?:[${LETTERS}]\\*?)*)/(${NAME})$`)

/** The privileges of an owner, and those of everyone, by the letter that acldefault() takes for the kind of object. */
const DEFAULT_PRIVILEGES: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    c: [],
    r: ['arwdDxt'],
    s: ['rwU'],
    d: ['CTc', 'Tc'],
    f: ['X', 'X'],
    l: ['U', 'U'],
    L: ['rw'],
    n: ['UC'],
    t: ['C'],
    F: ['U'],
    S: ['U'],
    T: ['U', 'U'],
    p: ['sA'],
  }),
)

function nameText(name: string): string {
  return /^\w*$/.test(name) ? name : alwaysQuoted(name)
}

export function aclItem(grant: Grant, nameOf: (role: number) => string, quotesGrantor = false): string {
  const { grantee, grantor, privileges, options } = grant
  const letters = [...LETTERS].map((letter, at) =>
    (privileges >> at) & 1 ? `${letter}${(options >> at) & 1 ? '*' : ''}` : '',
  )
  const to = grantee === PUBLIC_ROLE ? '' : nameText(nameOf(grantee))
  return `${to}=${letters.join('')}/${(quotesGrantor ? alwaysQuoted : nameText)(nameOf(grantor))}`
}

/** acldefault(). These are PostgreSQL's defaults, because pg_dump compares with them. */
export function defaultAcl(kind: string, ownerName: string, hasMaintain: boolean): string[] {
  const privileges = kind === 'r' && hasMaintain ? ['arwdDxtm'] : DEFAULT_PRIVILEGES.get(kind)
  if (privileges === undefined)
    throw new SqlFailure('INVALID_ARGUMENT', [`unrecognized objtype abbreviation: ${kind}`])
  const owner = nameText(ownerName)
  return privileges.map((letters, at) => `${at === 0 ? owner : ''}=${letters}/${owner}`).reverse()
}

/** The rows of aclexplode(): grantor, grantee, privilege and grant option. */
export function* explodedAcl(items: readonly (string | null)[], lookup: CatalogLookup): Generator<Value[]> {
  if (shapeOfList(items) !== undefined)
    throw new SqlFailure('INVALID_ARGUMENT', ['ACL arrays must be one-dimensional'])
  const oidOf = (name: string): number =>
    name === '' ? PUBLIC_ROLE : lookup.oidNamed('regrole', name.startsWith('"') ? name : alwaysQuoted(name))
  for (const item of items) {
    const [, grantee, letters = '', grantor = ''] = ITEM.exec(item ?? '') ?? []
    if (grantee === undefined) throw new SqlFailure('INVALID_ARGUMENT', [`invalid ACL item: "${item}"`])
    const roles = [oidOf(grantor), oidOf(grantee)]
    for (const [at, privilege] of SHOWN_PRIVILEGES.entries())
      if (letters.includes(LETTERS.charAt(at)))
        yield [...roles, privilege.toUpperCase(), letters.includes(`${LETTERS[at]}*`)]
  }
}
