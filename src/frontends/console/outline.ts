/**
 * Outlines for the SQL editor: where the statements of a text are, and what they destroy. They come from the syntax
 * alone, so they reveal nothing about the schema, and do not look into stored routines.
 */
import type { FastifyInstance } from 'fastify'
import type { Json } from '../../lib/exact-json.ts'
import type { LongWork } from '../../lib/long-work.ts'
import { limits } from '../../protocol/limits.ts'
import { EDITOR_OUTLINE_PATH, type StatementOutline, type TextOutline } from '../../protocol/sql-editor.ts'
import type { Dialect } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { characterCount } from '../../sql/functions/characters.ts'
import { parse, parseLocated } from '../../sql/parser/parse.ts'
import type { ExpressionSyntax } from '../../sql/parser/query-syntax.ts'
import { sourcePositionOf } from '../../sql/parser/source-position.ts'
import type { StatementSyntax, TableChange, TopicChange } from '../../sql/parser/syntax.ts'
import { parseProgram } from '../../sql/plpgsql/parse-program.ts'
import { INLINE_HEADER } from '../../sql/plpgsql/programs.ts'
import type { PlQuery } from '../../sql/plpgsql/syntax.ts'
import { reportOfFailure } from '../../sql/printer/error-report.ts'
import type { FrontendContext } from '../context.ts'
import { type HttpCall, type HttpCalls, takeRawBodies } from '../http/call.ts'
import { readLongBody } from '../http/json-body.ts'
import { JsonFields } from '../http/v1/fields.ts'
import { fail, sendJson } from '../http/v1/response.ts'

const NODES_PER_STEP = 4_096
/**
 * How many characters of a text's blocks are parsed. Each body is one token, so the limit on tokens does not bound
 * this work, and the node's other long requests wait for it.
 */
const BLOCK_CHARACTERS = 256 * 1024
/** The members in which the statements and clauses that drop something name it. */
const TARGETS = 'name names others tables views indexes targets roles column group'.split(' ')
/** Stands for the targets of a block that was not parsed, or that puts SQL together while it runs. */
const UNKNOWN_TARGET = 'DO'

/** The nodes that matter here. A tree has many others. */
type OutlinedNode = StatementSyntax | TableChange | TopicChange | ExpressionSyntax | PlQuery

export function outlineRoute(app: FastifyInstance, _frontend: FrontendContext, calls: HttpCalls): void {
  const answer = async (call: HttpCall): Promise<void> => sendJson(call, await readLongBody(call, outlineIn))
  takeRawBodies(app)
  app.post(
    EDITOR_OUTLINE_PATH,
    { bodyLimit: limits.sqlBytes, config: { privilege: 'own' } },
    calls.handler(answer, fail),
  )
}

function outlineIn(body: Json): LongWork<TextOutline> {
  const fields = new JsonFields('the body', body, ['sql', 'dialect'])
  return outlineOf(fields.text('sql') ?? '', fields.choice('dialect', ['postgres', 'classic']))
}

export function* outlineOf(text: string, dialect: Dialect): LongWork<TextOutline> {
  const statements: StatementOutline[] = []
  const budget = { characters: BLOCK_CHARACTERS }
  try {
    const parsed = parseLocated(text, dialect)
    if (parsed.length > limits.sqlStatements)
      throw new SqlFailure('TOO_MANY_STATEMENTS', [`${limits.sqlStatements}`])
    for (const { statement, start, end } of parsed) {
      yield
      const { kind } = statement
      const prepared = kind === 'prepare' || kind === 'execute' ? { prepared: statement.name } : {}
      const isPlan = kind === 'execute' && !/\banaly[sz]e\b/i.test(statement.explain?.text ?? 'analyze')
      const destroys = yield* destroyedIn(statement, budget)
      statements.push({ start, end, kind, destroys, ...(isPlan ? {} : prepared) })
    }
    return { statements }
  } catch (error) {
    if (!(error instanceof SqlFailure)) throw error
    const { code, message, hint } = reportOfFailure(error)
    const before = error.at < 0 ? null : text.slice(0, sourcePositionOf(text, error.at, dialect).offset)
    const position = before === null ? undefined : characterCount(before) + 1
    return { statements: [], error: { code, message, hint, position } }
  }
}

function* destroyedIn(root: StatementSyntax, budget: { characters: number }): LongWork<string[]> {
  const destroys = new Set<string>()
  let visited = 0
  // The loop visits what it adds. Unlike a statement's tree, that of a block shares its nodes.
  const nodes = new Set<object>([root])
  for (const found of nodes) {
    const node = found as OutlinedNode
    if (++visited % NODES_PER_STEP === 0) yield
    if (node.kind === 'literal' || (node.kind === 'explain' && !node.isAnalyze)) continue
    if (node.kind === 'do' && node.tag === undefined) {
      budget.characters -= node.body.length
      if (budget.characters < 0) return [...destroys.add(UNKNOWN_TARGET)]
    }
    for (const name of destroyedBy(node)) destroys.add(name)
    for (const child of [...Object.values(node), yield* treesInside(node)])
      if (typeof child === 'object' && child !== null) nodes.add(child)
  }
  return [...destroys]
}

/** The trees of the SQL that a node holds as text. If that does not parse, running it will say so. */
function* treesInside(statement: OutlinedNode): LongWork<readonly object[] | null> {
  try {
    if (statement.kind === 'prepare') return parse(statement.text, 'postgres')
    if (statement.kind === 'copy to') return parse(statement.query ?? '', 'postgres')
    if (statement.kind !== 'do' || statement.tag !== undefined) return null
    const steps = parseProgram(statement.body, INLINE_HEADER)
    for (let step = steps.next(); ; step = steps.next()) {
      if (step.done === true) return step.value.body
      yield
    }
  } catch (error) {
    if (error instanceof SqlFailure) return null
    throw error
  }
}

function destroyedBy(node: OutlinedNode): string[] {
  switch (node.kind) {
    case 'delete':
      return namesIn(node.table)
    case 'update':
      return node.where === null ? namesIn(node.table) : []
    case 'merge': {
      // ON restricts an update as WHERE does, except that of the rows without a source.
      const destroys = node.clauses.some(
        ({ action, lacksSource, condition }) =>
          action?.verb === 'delete' || (action?.verb === 'update' && lacksSource && condition === null),
      )
      return destroys ? namesIn(node.table) : []
    }
    case 'dynamic':
      return [UNKNOWN_TARGET]
    default:
      if (!/^(drop|truncate|clear topic)\b/.test(node.kind)) return []
      return TARGETS.flatMap((member) => namesIn(Reflect.get(node, member)))
  }
}

/** Takes a name in any of the forms that trees have, or a list of them. */
function namesIn(value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap(namesIn)
  if (typeof value !== 'object' || value === null) return typeof value === 'string' ? [value] : []
  const { namespace, name, text } = value as { namespace?: string; name?: unknown; text?: string }
  return namesIn(name ?? text).map((last) => (namespace ? `${namespace}.${last}` : last))
}
