/** Write operations: what a write that runs as a query does with the rows of its block (P11). */

import type { Expression } from '../expression/expression.ts'
import type { TableDefinition } from '../schema/definition.ts'
import type { PolicyCheck } from '../write-format/write-plan.ts'

/** A column that gets one of a row's values. */
export interface WrittenCell {
  readonly column: number
  /** Null means the column's default. */
  readonly index: number | null
  /** If set, the value is the row of a subquery, and the column gets this field of it. */
  readonly field?: number
}

export interface NewValues {
  readonly values: readonly Expression[]
  /** The rows of VALUES can differ in which columns they leave to their defaults. Other statements have one form. */
  readonly forms: readonly (readonly WrittenCell[])[]
  /** The index of a row's form. */
  readonly form: Expression
}

export interface WriteOperation extends NewValues {
  readonly verb: 'insert' | 'update' | 'delete'
  readonly table: TableDefinition
  /** The written row, for RETURNING. The row before an UPDATE or DELETE is the one that the block's mark locks. */
  readonly relation: number
  readonly versions?: RowVersionRelations | undefined
  readonly conflict: ConflictOperation | null
  /** It has FROM or USING, so its input may repeat a row. */
  readonly isJoined?: boolean
  /** Present if the table's policies apply. */
  readonly checks?: WriteChecks | undefined
  /** Present if the statement names a view. */
  readonly viewChecks?: ViewChecks | undefined
}

/** F35: each has the name of a view. Their columns are those of the write's `relation`. */
export interface ViewChecks {
  /** WITH CHECK OPTION. */
  readonly written: readonly PolicyCheck[]
  /** Whether the view shows the existing row of ON CONFLICT DO UPDATE. */
  readonly conflicting: readonly PolicyCheck[]
}

/** The relations of OLD and NEW in RETURNING. The old row of an UPDATE is that of its block's mark. */
export interface RowVersionRelations {
  readonly old: number
  readonly new: number
}

/** F28: a row that fails one is an error. Their columns are those of the write's `relation`. */
export interface WriteChecks {
  readonly inserted: readonly PolicyCheck[]
  readonly updated: readonly PolicyCheck[]
  /** For the existing row of ON CONFLICT DO UPDATE, and for the target of an action of MERGE. */
  readonly conflicting: readonly PolicyCheck[]
}

/** What storing its rows needs of a write. COPY and foreign key actions have no more than this. */
export type RowOperation = Pick<
  WriteOperation,
  'verb' | 'table' | 'forms' | 'conflict' | 'checks' | 'isJoined'
> & {
  /** F40: set for the action of a key that a partition has inherited. It fires this table's statement triggers. */
  readonly parent?: TableDefinition
}

export interface ConflictOperation {
  readonly arbiter: number
  /** Null for DO NOTHING. */
  readonly update: ConflictUpdate | null
}

/** Its expressions refer only to the relations of the existing row and of the row that was proposed. */
export interface ConflictUpdate extends NewValues {
  readonly existing: number
  readonly excluded: number
  readonly condition: Expression | null
}

/** F13: what MERGE does with the rows of its block, which joins its source with the target `relation`. */
export interface MergeOperation extends Pick<WriteOperation, 'table' | 'relation'> {
  readonly verb: 'merge'
  /** The storage key and the `_seq` of the target. They are NULL if there is none. */
  readonly key: Expression
  readonly seq: Expression
  /** Whether a newer version of the target is still visible, and whether it joins the row of the source. */
  readonly visible: Expression
  readonly recheck: Expression
  /** It is false for a target that no row of the source joins. */
  readonly hasSource: Expression
  /** Null without RETURNING. */
  readonly returned: MergeResult | null
  readonly clauses: readonly MergeClause[]
  /** One for each verb that its actions have. The values are those of the actions. */
  readonly writes: readonly WriteOperation[]
}

export interface MergeResult {
  /** The written row, which after a DELETE is the old one. */
  readonly relation: number
  readonly versions: RowVersionRelations | undefined
  /** The column of merge_action(). */
  readonly action: number
}

export interface MergeClause {
  readonly isMatched: boolean
  readonly lacksSource: boolean
  readonly condition: Expression | null
  /** Null for DO NOTHING. */
  readonly action:
    | (Pick<WriteOperation, 'verb' | 'values'> & { readonly cells: readonly WrittenCell[] })
    | null
}

export type BlockWrite = WriteOperation | MergeOperation

export function operationsOf(write: BlockWrite): readonly WriteOperation[] {
  return write.verb === 'merge' ? write.writes : [write]
}

export function mapWrite(write: BlockWrite, other: (expression: Expression) => Expression): BlockWrite {
  if (write.verb !== 'merge') return mapOperation(write, other)
  return {
    ...write,
    key: other(write.key),
    seq: other(write.seq),
    visible: other(write.visible),
    recheck: other(write.recheck),
    hasSource: other(write.hasSource),
    clauses: write.clauses.map(({ condition, action, ...rows }) => ({
      ...rows,
      condition: condition && other(condition),
      action: action && { ...action, values: action.values.map(other) },
    })),
    writes: write.writes.map((each) => mapOperation(each, other)),
  }
}

function mapOperation(write: WriteOperation, other: (expression: Expression) => Expression): WriteOperation {
  const { values, conflict, checks, viewChecks } = write
  const mapped = (list: readonly PolicyCheck[]): PolicyCheck[] =>
    list.map(({ name, condition }) => ({ name, condition: other(condition) }))
  const update = conflict?.update ?? null
  return {
    ...write,
    values: values.map(other),
    checks: checks && {
      inserted: mapped(checks.inserted),
      updated: mapped(checks.updated),
      conflicting: mapped(checks.conflicting),
    },
    viewChecks: viewChecks && {
      written: mapped(viewChecks.written),
      conflicting: mapped(viewChecks.conflicting),
    },
    conflict: conflict && {
      ...conflict,
      update: update && {
        ...update,
        values: update.values.map(other),
        condition: update.condition && other(update.condition),
      },
    },
  }
}

export function writeExpressions(write: BlockWrite): readonly Expression[] {
  const all: Expression[] = []
  mapWrite(write, (expression) => {
    all.push(expression)
    return expression
  })
  return all
}
