/** The effect of GRANT and REVOKE on a list of grants (F24). */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { GrantAction } from '../parser/role-syntax.ts'
import { type AccessKind, type Grant, PUBLIC_ROLE } from '../schema/access.ts'
import { ALL_OF, maskOf, mergedGrants } from './securable.ts'

/** One statement's change of one object's grants. */
export interface GrantChange extends Pick<GrantAction, 'isRevoke' | 'isOption' | 'isCascade'> {
  readonly grantees: readonly number[]
  readonly grantor: number
  readonly privileges: number
}

/** The mask of the privileges that a statement names. Throws SqlFailure if objects of `kind` lack one. */
export function namedPrivileges({ privileges, hasMaintain }: GrantAction, kind: AccessKind): number {
  const invalid =
    hasMaintain && kind !== 'table'
      ? 'maintain'
      : privileges?.find((each) => (maskOf(each) & ALL_OF[kind]) === 0)
  if (invalid === undefined) return privileges === null ? ALL_OF[kind] : maskOf(...privileges)
  const noun = kind === 'routine' ? 'function' : kind
  throw new SqlFailure('INVALID_GRANT', [`invalid privilege type ${invalid.toUpperCase()} for ${noun}`])
}

/** For a column, `enclosing` are the grants on its relation. Throws SqlFailure. */
export function changedGrants(
  grants: readonly Grant[],
  owner: number,
  change: GrantChange,
  enclosing: readonly Grant[] = [],
): readonly Grant[] {
  const { grantees, grantor, privileges, isOption } = change
  if (!change.isRevoke) {
    if (isOption && grantees.includes(PUBLIC_ROLE))
      throw new SqlFailure('INVALID_GRANT', ['grant options can only be granted to roles'])
    const options = isOption ? privileges : 0
    if (options !== 0 && grantor !== owner)
      for (const grantee of grantees)
        checkNotCircular([...enclosing, ...grants], owner, { grantee, grantor, privileges, options })
    const merged = mergedGrants([
      ...grants,
      ...grantees.map((grantee) => ({ grantee, grantor, privileges, options })),
    ])
    checkGrantCount(merged.length)
    return merged
  }
  const revoked = mergedGrants(
    grants.map((grant) =>
      grant.grantor === grantor && grantees.includes(grant.grantee)
        ? {
            ...grant,
            privileges: grant.privileges & ~(isOption ? 0 : privileges),
            options: grant.options & ~privileges,
          }
        : grant,
    ),
  )
  const supported = supportedGrants(revoked, owner, enclosing)
  if (change.isCascade || isSameGrants(supported, revoked)) return supported
  throw new SqlFailure('DEPENDENT_PRIVILEGES')
}

/** A relation can have as many again on all of its columns together. Throws SqlFailure. */
export function checkGrantCount(count: number): void {
  if (count > limits.sqlGrants)
    throw new SqlFailure('SCHEMA_LIMIT', ['grants on one object', `${limits.sqlGrants}`, 'sqlGrants'])
}

/** The grantor must have the options without the help of the grantee. */
function checkNotCircular(grants: readonly Grant[], owner: number, added: Grant): void {
  const others = grants.filter(({ grantee }) => grantee !== added.grantee)
  const held = supportedGrants(others, owner).reduce(
    (mask, { grantee, options }) => (grantee === added.grantor ? mask | options : mask),
    0,
  )
  if ((added.options & ~held) !== 0)
    throw new SqlFailure('INVALID_GRANT', ['grant options cannot be granted back to your own grantor'])
}

/** Keeps what a chain of grant options leads to from the owner. Grants that only support each other end too. */
export function supportedGrants(
  grants: readonly Grant[],
  owner: number,
  enclosing: readonly Grant[] = [],
): readonly Grant[] {
  const options = new Map([[owner, ~0]])
  for (const grant of enclosing)
    if (grant.options !== 0) options.set(grant.grantee, (options.get(grant.grantee) ?? 0) | grant.options)
  // The loop also visits the roles that it adds. Each is added at most once for each privilege.
  const grantors = [...options.keys()]
  for (const grantor of grantors) {
    for (const grant of grants) {
      const known = options.get(grant.grantee) ?? 0
      const added = grant.grantor === grantor ? grant.options & (options.get(grantor) ?? 0) & ~known : 0
      if (added === 0) continue
      options.set(grant.grantee, known | added)
      grantors.push(grant.grantee)
    }
  }
  return mergedGrants(
    grants.map((grant) => {
      const mask = options.get(grant.grantor) ?? 0
      return { ...grant, privileges: grant.privileges & mask, options: grant.options & mask }
    }),
  )
}

export function isSameGrants(a: readonly Grant[], b: readonly Grant[]): boolean {
  const texts = (grants: readonly Grant[]): string =>
    grants
      .map(({ grantee, grantor, privileges, options }) => [grantee, grantor, privileges, options].join())
      .sort()
      .join(' ')
  return a.length === b.length && texts(a) === texts(b)
}
