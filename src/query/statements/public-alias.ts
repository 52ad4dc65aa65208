/** The alias `public` (P3): what a statement in `classic` needs because that name can stand for `default`. */

import type { Actor } from '../../api/actor.ts'
import type { ExecuteOptions } from '../../api/execute.ts'
import type { SqlEnvironment } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import { printName } from '../../sql/names/print-name.ts'
import type { ParsedStatement, StatementSyntax } from '../../sql/parser/syntax.ts'
import { lookUpIndex, lookUpRelation, type NameResolution, searchedFor } from '../../sql/schema/resolver.ts'
import { lookUpTopic } from '../../sql/schema/topics.ts'
import type { QueryHost } from '../host.ts'
import { isService } from '../privileges/holders.ts'
import { mayUse } from '../privileges/object-access.ts'
import { readBarrier } from '../waits.ts'

const PUBLIC_WORD = /\bpublic\b(?!')/i

/** A node that lags may not know of a new namespace `public`. A false match costs only a check of the schema. */
export function mayNamePublic(step: readonly ParsedStatement[], namespace: string): boolean {
  return PUBLIC_WORD.test(namespace) || step.some(({ text }) => PUBLIC_WORD.test(text))
}

/** For schema changes, whose preconditions do not cover what `public` stands for. */
export function* afterReadBarrier<Result>(
  { group }: QueryHost,
  options: ExecuteOptions,
  run: () => Pauses<Result>,
): Pauses<Result> {
  yield* readBarrier(group, options)
  return yield* run()
}

/**
 * A statement with IF EXISTS must not change an object of `default` that it names as one of `public`, because it may
 * come from a script that cleans up its own `public`. Nor may it claim that the object is missing. Throws SqlFailure.
 */
export function refuseAliased(actor: Actor, statement: StatementSyntax, resolution: NameResolution): void {
  const { hasIfExists: _ifExists, ...environment } = resolution.environment
  const aliased = { ...resolution, environment }
  const isFound = (name: QualifiedName): boolean => {
    if (statement.kind === 'drop topic' || statement.kind === 'drop consumer group')
      return isService(actor.role) && lookUpTopic(aliased, name) !== null
    const isIndex = statement.kind === 'drop index' || statement.kind === 'alter index'
    const found = (isIndex ? lookUpIndex(aliased, name)?.table : lookUpRelation(aliased, name)) ?? null
    // A hidden table must look like a missing one.
    return (
      found !== null &&
      (isService(actor.role) || mayUse(actor, resolution.definitions, found, { use: 'read' }))
    )
  }
  for (const name of Object.values(statement).flat().filter(isQualifiedName))
    if (searchedFor(resolution, name).length === 0 && isFound(name))
      throw new SqlFailure('ALIASED_IF_EXISTS', [name.name, printName(name.name)], name.at)
}

function isQualifiedName(part: unknown): part is QualifiedName {
  return typeof part === 'object' && part !== null && 'namespace' in part && 'name' in part
}

/** Authorization and execution must both use this environment, so that they find the same objects. */
export function withIfExists(environment: SqlEnvironment, statement?: StatementSyntax): SqlEnvironment {
  const hasIfExists =
    environment.dialect === 'classic' && statement && 'ifExists' in statement && statement.ifExists
  return hasIfExists ? { ...environment, hasIfExists } : environment
}
