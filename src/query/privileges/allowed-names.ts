/**
 * Remembers who was last allowed to use the names in a statement, because resolving them again takes a tenth of a point
 * statement's time. What the binder has found is still authorized at every execution.
 */

import type { Actor } from '../../api/actor.ts'
import { isSameEnvironment } from '../../sql/environment.ts'
import type { StatementSyntax } from '../../sql/parser/syntax.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import type { NameResolution } from '../../sql/schema/resolver.ts'

/** A change of a privilege makes a new schema, which starts without entries. */
const allowed = new WeakMap<Definitions, WeakMap<StatementSyntax, readonly [Actor, NameResolution]>>()

export function wasAllowed(
  { role, holders }: Actor,
  statement: StatementSyntax,
  { definitions, namespace, environment }: NameResolution,
): boolean {
  const last = allowed.get(definitions)?.get(statement)
  if (last === undefined) return false
  const [actor, resolution] = last
  return (
    actor.role === role &&
    actor.holders?.length === holders?.length &&
    actor.holders?.[0]?.role === holders?.[0]?.role &&
    actor.holders?.[0]?.privileges === holders?.[0]?.privileges &&
    resolution.namespace === namespace &&
    resolution.environment.dependsOn === environment.dependsOn &&
    isSameEnvironment(resolution.environment, environment)
  )
}

/** The statements of code with several authors are not remembered. */
export function noteAllowed(actor: Actor, statement: StatementSyntax, resolution: NameResolution): void {
  if ((actor.holders?.length ?? 0) > 1) return
  // The resolution may be a whole call, which must not stay in memory.
  const { definitions, namespace, environment } = resolution
  const ofSchema = allowed.get(definitions) ?? new WeakMap()
  allowed.set(definitions, ofSchema.set(statement, [actor, { definitions, namespace, environment }]))
}
