/**
 * Cache of compiled write plan templates, bounded and per process. It is not replicated state: the same bytes compile
 * to the same plan on every node, whether or not it was cached.
 */

import type { ByteString } from '../../lib/bytes.ts'
import { toByteString } from '../../lib/bytes.ts'
import type { Evaluate, Expression } from '../../sql/expression/expression.ts'
import { callSteps, callSurcharge, STEP_COST } from '../../sql/functions/costs.ts'
import type { Tuple } from '../../sql/types/value.ts'
import { decodeTemplate } from '../../sql/write-format/codec.ts'
import type {
  ColumnAssignment,
  PolicyCheck,
  ReadBasis,
  WriteTarget,
  WriteTemplate,
} from '../../sql/write-format/write-plan.ts'
import { compileGuarded } from './guarded.ts'
import type { ReturnedRow } from './returned-rows.ts'

const CACHE_SIZE = 2_000
/** Counts the encoded templates. Their closures take about twenty times as much. */
const CACHE_BYTES = 2 * 1024 * 1024

/** A null `value` means the column's default. */
export interface CompiledAssignment {
  readonly column: number
  readonly value: Evaluate | null
}

export interface CompiledTarget {
  readonly table: number
  readonly version: number
  readonly condition: Evaluate | null
  /** Only in a local run: a test of the stored row, in place of `condition`. */
  readonly accepts?: (row: Buffer) => boolean
}

export interface CompiledCheck {
  readonly name: string
  readonly holds: Evaluate
}

export interface CompiledConflict {
  /** O16: the keys of the rows that earlier batches of the statement have written. */
  readonly written?: ReadonlySet<ByteString>
  readonly arbiter: number
  readonly assignments: readonly CompiledAssignment[] | null
  readonly condition: Evaluate | null
  /** Only in a local run: conflicting rows are locked and passed to this function, whose owner updates them later. */
  readonly defer?: (conflict: DeferredConflict) => void
}

export interface DeferredConflict {
  readonly existing: ReturnedRow
  readonly excluded: Tuple
  /** The number of rows that the statement has inserted before it. */
  readonly position: number
}

export type CompiledInsert = {
  readonly kind: 'insert'
  readonly table: number
  readonly version: number
  readonly forms: readonly (readonly CompiledAssignment[])[]
  readonly conflict: CompiledConflict | null
  readonly source: CompiledTarget | null
  readonly basis: ReadBasis | null
  /** L2: only in a local run without `conflict`. It gets the checked rows, and tells whether it has taken them. */
  readonly takes?: (rows: readonly Tuple[]) => boolean
  readonly checks?: readonly CompiledCheck[] | undefined
}

export type CompiledWritePlan =
  | CompiledInsert
  | {
      readonly kind: 'update'
      readonly target: CompiledTarget
      readonly assignments: readonly CompiledAssignment[]
      /** What the assignments are charged for each row, whatever its values. */
      readonly rowCost: number
      /** L2: only in a local run. The new rows are returned, but not stored. */
      readonly takesOut?: boolean
      readonly checks?: readonly CompiledCheck[] | undefined
    }
  | { readonly kind: 'delete' | 'select'; readonly target: CompiledTarget }

const cache = new Map<string, CompiledWritePlan>()
let cacheBytes = 0

export function compiledWritePlan(template: Buffer): CompiledWritePlan {
  const key = toByteString(template)
  const known = cache.get(key)
  if (known !== undefined) return known
  const plan = compileTemplate(decodeTemplate(template))
  cache.set(key, plan)
  cacheBytes += key.length
  for (const oldest of cache.keys()) {
    if (cache.size <= CACHE_SIZE && cacheBytes <= CACHE_BYTES) break
    cache.delete(oldest)
    cacheBytes -= oldest.length
  }
  return plan
}

const local = new WeakMap<WriteTemplate, CompiledWritePlan>()

/** For a template that runs at the gateway node, and is never encoded. */
export function compiledTemplate(template: WriteTemplate): CompiledWritePlan {
  const plan = local.get(template) ?? compileTemplate(template)
  local.set(template, plan)
  return plan
}

export function compileTemplate(template: WriteTemplate, compile = compileGuarded): CompiledWritePlan {
  const compileOptional = (expression: Expression | null): Evaluate | null =>
    expression && compile(expression)
  const compileAssignments = (assignments: readonly ColumnAssignment[]): readonly CompiledAssignment[] =>
    assignments.map(({ column, value }) => ({ column, value: compileOptional(value) }))
  const compileTarget = ({ table, version, condition }: WriteTarget): CompiledTarget => ({
    table,
    version,
    condition: compileOptional(condition),
  })
  const compileChecks = (checks?: readonly PolicyCheck[]): readonly CompiledCheck[] | undefined =>
    checks?.map(({ name, condition }) => ({ name, holds: compile(condition) }))
  switch (template.kind) {
    case 'insert':
      return {
        ...template,
        forms: template.forms.map(compileAssignments),
        conflict:
          template.conflict === null
            ? null
            : {
                arbiter: template.conflict.arbiter,
                assignments:
                  template.conflict.assignments === null
                    ? null
                    : compileAssignments(template.conflict.assignments),
                condition: compileOptional(template.conflict.condition),
              },
        source: template.source === null ? null : compileTarget(template.source),
        checks: compileChecks(template.checks),
      }
    case 'update':
      return {
        kind: 'update',
        target: compileTarget(template.target),
        assignments: compileAssignments(template.assignments),
        rowCost: template.assignments.reduce(
          (sum, { value }) =>
            sum + (value === null ? 0 : STEP_COST * callSteps(value) + callSurcharge(value)),
          0,
        ),
        checks: compileChecks(template.checks),
      }
    default:
      return { kind: template.kind, target: compileTarget(template.target) }
  }
}
