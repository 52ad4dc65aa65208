/**
 * File placeholders: FILE("part") in the statement of an upload. Each becomes a parameter that holds the reference of
 * its staged file, so the planner and the replicas see an ordinary value. A placeholder must be the whole value of a
 * FILE column: anywhere else, a copy of the reference could outlive the file.
 */

import { findColumn } from '../sql/ddl/columns.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import type { QualifiedName } from '../sql/names/object-name.ts'
import type { Assignment, ExpressionSyntax, Name } from '../sql/parser/query-syntax.ts'
import type { StatementSyntax } from '../sql/parser/syntax.ts'
import { callsFunction } from '../sql/parser/walk.ts'
import { isTable, liveColumns } from '../sql/schema/definition.ts'
import { lookUpRelation, type NameResolution } from '../sql/schema/resolver.ts'
import { FILE_SUBFOLDER, type FileRef, fileRefText } from '../sql/types/file-ref.ts'
import type { ExecutableStatement, FileTarget } from './call.ts'

/** Binds the files of a request to its statements. Throws SqlFailure. */
export function withFiles(
  statements: readonly ExecutableStatement[],
  files: ReadonlyMap<string, FileRef>,
  isInTransaction: boolean,
): readonly ExecutableStatement[] {
  if (files.size === 0 && !statements.some(({ statement }) => callsFunction(statement, ['file'])))
    return statements
  // The files are discarded when this request ends, which is before the commit.
  if (isInTransaction) throw misuse('files cannot be uploaded inside a transaction')
  const [parsed, second] = statements
  if (parsed === undefined || second !== undefined)
    throw misuse('a request with files must have exactly one statement', second?.statement.at)
  return [bindFiles(parsed, files)]
}

/** Binds a statement whose files have yet to arrive. Throws SqlFailure. */
export function withAnyFiles(parsed: ExecutableStatement): ExecutableStatement {
  const empty = { id: '0', sub: FILE_SUBFOLDER, name: '', size: 0, mime: '', sha256: '' }
  return bindFiles(parsed, { get: () => empty, keys: () => [] })
}

interface FilesByPart {
  get(part: string): FileRef | undefined
  keys(): Iterable<string>
}

function bindFiles(parsed: ExecutableStatement, files: FilesByPart): ExecutableStatement {
  const values = [...parsed.values]
  /** The parameter of each part. */
  const numbers = new Map<string, number>()
  const fileTargets: FileTarget[] = []
  const statement = withValues(parsed.statement, (value, table, column) => {
    if (value.kind !== 'call' || value.name !== 'file') return value
    const { args, at } = value
    const part = args.length === 1 ? partNamed(parsed, args[0] as ExpressionSyntax) : null
    if (part === null) throw misuse('FILE() takes the name of a part, as in FILE("photo")', at)
    const file = files.get(part)
    if (file === undefined) throw new SqlFailure('MISSING_FILE', [part], at)
    const number = numbers.get(part) ?? values.push({ type: { kind: 'file' }, value: fileRefText(file) })
    numbers.set(part, number)
    fileTargets.push({ part, table, column, at })
    return { kind: 'parameter', number, at }
  })
  if (callsFunction(statement, ['file']))
    throw misuse('FILE("part") must be the whole value of a column in VALUES or SET', statement.at)
  const unused = [...files.keys()].find((part) => !numbers.has(part))
  if (unused !== undefined) throw new SqlFailure('EXTRA_FILE', [unused])
  return { ...parsed, statement, values, parameters: values.length, fileTargets }
}

/** Replaces each value that VALUES or SET gives to a column. The tree may be shared, so changed nodes are copies. */
function withValues<S extends StatementSyntax>(
  statement: S,
  replace: (value: ExpressionSyntax, table: QualifiedName, column: Name | number) => ExpressionSyntax,
): S {
  if (statement.kind === 'execute as')
    return { ...statement, statement: withValues(statement.statement, replace) }
  if (statement.kind !== 'update' && statement.kind !== 'insert') return statement
  const { table } = statement
  const assign = (each: Assignment): Assignment => ({
    ...each,
    value: replace(each.value, table, each.column),
  })
  if (statement.kind === 'update') return { ...statement, assignments: statement.assignments.map(assign) }
  const { columns, source, conflict } = statement
  const rows =
    source !== 'default' && source.body.kind === 'values'
      ? source.body.rows.map((row) => row.map((value, at) => replace(value, table, columns[at] ?? at)))
      : null
  return {
    ...statement,
    source: source === 'default' || rows === null ? source : { ...source, body: { ...source.body, rows } },
    conflict: conflict && { ...conflict, assignments: conflict.assignments?.map(assign) ?? null },
  }
}

function partNamed({ literals }: ExecutableStatement, argument: ExpressionSyntax): string | null {
  if (argument.kind === 'column') return argument.isQuoted ? argument.name : null
  const literal = argument.kind === 'literal' ? literals[argument.index] : undefined
  return literal?.kind === 'text' ? literal.text : null
}

/** Throws SqlFailure unless all targets can hold files. Unknown names are left to the planner. */
export function checkFileTargets(targets: readonly FileTarget[], resolution: NameResolution): void {
  for (const { table: name, column, at } of targets) {
    const table = lookUpRelation(resolution, name)
    if (table === null) return
    if (!isTable(table) || (table.kind !== 'user' && table.kind !== 'shared'))
      throw misuse(`only USER and SHARED tables can hold files, and '${table.name}' is neither`, at)
    const found =
      typeof column === 'number'
        ? liveColumns(table)[column]
        : findColumn(table.columns, column.text, resolution.environment.dialect)
    if (found != null && found.type.kind !== 'file')
      throw misuse(`column '${found.name}' is not of type FILE`, at)
  }
}

function misuse(problem: string, at = -1): SqlFailure {
  return new SqlFailure('FILE_MISUSE', [problem], at)
}
