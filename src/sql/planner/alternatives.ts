/**
 * Conditions that an OR implies (P9). An OR over several relations can only be evaluated after they are joined. What
 * all of its branches require can be used earlier, as a join key or as the filter of a scan.
 */

import type { Expression } from '../expression/expression.ts'
import { condition } from '../expression-binder/coerce.ts'
import { branchesOf, conjunction, conjunctsOf, isOr } from '../expression-binder/conditions.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { equalSides, isMovable, relationsIn } from './conjuncts.ts'
import type { Planning } from './planning.ts'

/** The given conjuncts, each after those that it implies. */
export function withImpliedByOr(conjuncts: readonly Expression[], planning: Planning): readonly Expression[] {
  return conjuncts.flatMap((conjunct) => {
    if (!isOr(conjunct) || !isMovable(conjunct) || relationsIn(conjunct).length < 2) return [conjunct]
    if (!planning.allows('implied by OR')) return [conjunct]
    const branches = branchesOf(conjunct).map(conjunctsOf)
    const equalities = sharedGroups(branches, equalityName).map(([first]) => first?.[0] as Expression)
    const filters = sharedGroups(branches, onlyRelation).map((groups) =>
      condition(
        FUNCTION.or,
        groups.map((group) => conjunction(group) as Expression),
      ),
    )
    return [...equalities, ...filters, conjunct]
  })
}

/** Groups the conjuncts of each branch by `nameOf`. For each name that all branches have, it returns their groups. */
function sharedGroups(
  branches: readonly (readonly Expression[])[],
  nameOf: (conjunct: Expression) => string | number | undefined,
): Expression[][][] {
  const byName = new Map<string | number, Expression[][]>()
  branches.forEach((branch, at) => {
    for (const conjunct of branch) {
      const name = nameOf(conjunct)
      if (name === undefined) continue
      const groups = byName.get(name) ?? []
      byName.set(name, groups)
      if (groups.length === at) groups.push([])
      groups[at]?.push(conjunct)
    }
  })
  return [...byName.values()].filter((groups) => groups.length === branches.length)
}

/** The same for a = b and b = a, if both are columns. */
function equalityName(conjunct: Expression): string | undefined {
  const [a, b] = equalSides(conjunct)[0] ?? []
  if (a?.kind !== 'column' || b?.kind !== 'column') return undefined
  return `${Math.min(a.column, b.column)} ${Math.max(a.column, b.column)}`
}

function onlyRelation(conjunct: Expression): number | undefined {
  const [relation, other] = relationsIn(conjunct)
  return other === undefined ? relation : undefined
}
