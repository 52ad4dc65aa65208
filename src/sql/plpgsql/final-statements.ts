/** Body analysis (F6): the SQL statements after which a trigger function can neither fail nor do anything else. */

import { SqlFailure } from '../errors/failure.ts'
import type { StatementSyntax } from '../parser/syntax.ts'
import type { RoutineDefinition } from '../schema/objects.ts'
import { cachedProgramOf } from './programs.ts'
import type { PlProgram, PlStatement } from './syntax.ts'

const cache = new WeakMap<PlProgram, ReadonlySet<StatementSyntax>>()

/** Errs toward false. Statements in loops or under exception handlers are never final. */
export function isFinalStatement(routine: RoutineDefinition, statement: StatementSyntax): boolean {
  const program = routine.language === 'plpgsql' ? cachedProgramOf(routine) : undefined
  if (program === undefined) return false
  if (!cache.has(program)) cache.set(program, finalStatements(program))
  return cache.get(program)?.has(statement) === true
}

function finalStatements(program: PlProgram): ReadonlySet<StatementSyntax> {
  const found = new Set<StatementSyntax>()
  // The loop visits what it adds: lists of statements, each with the statement that follows it.
  const lists: [readonly PlStatement[], PlStatement | undefined][] = [[program.body, undefined]]
  for (const [body, following] of lists) {
    for (const [at, { action }] of body.entries()) {
      const next = body[at + 1] ?? following
      if (action.kind === 'block') lists.push([action.body, next])
      if (action.kind === 'if') lists.push([action.body, next], [action.otherwise, next])
      if (action.kind !== 'sql' || action.query.kind !== 'static' || action.targets.length > 0) continue
      const { parsed } = action.query.sql
      if (!(parsed instanceof SqlFailure) && isPlainReturn(program, next)) found.add(parsed.statement)
    }
  }
  return found
}

/** RETURN NULL, RETURN NEW or RETURN OLD. */
function isPlainReturn({ triggerVariables }: PlProgram, statement: PlStatement | undefined): boolean {
  if (statement?.kind !== 'return' || statement.operand === null) return false
  const { expression, references, parsed } = statement.operand
  if (parsed instanceof SqlFailure) return false
  if (expression?.kind === 'literal') return parsed.literals[expression.index]?.kind === 'null'
  const row = expression?.kind === 'parameter' ? references[0] : undefined
  return (
    row?.field === null && triggerVariables.includes(row.variable) && /^(new|old)$/.test(row.variable.name)
  )
}
