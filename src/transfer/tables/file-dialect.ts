/**
 * The dialect in which a SQL file starts, if no flag names it. The file may show it, as every export does. Otherwise it
 * runs in `classic` only if `postgres` would store the same.
 */
import type { Dialect } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { parse } from '../../sql/parser/parse.ts'
import type { ExpressionSyntax } from '../../sql/parser/query-syntax.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import { typesNamedIn, walkSyntax } from '../../sql/parser/walk.ts'
import { classicType } from '../../sql/types/classic-type.ts'
import { builtinNamed } from '../../sql/types/postgres/type-names.ts'
import type { TypeSyntax } from '../../sql/types/type-syntax.ts'
import { BadInput, type RecordBatches } from '../bad-input.ts'
import type { InputLine } from '../files/text.ts'
import { interruptedError } from '../task.ts'
import { statementsIn } from './statement-file.ts'

/** An export creates its namespaces first, and qualifies all names. No schema of PostgreSQL is called `default`. */
const OF_CLASSIC = /^(?:\\dialect|(?:CREATE|ALTER) NAMESPACE|USE)\b|^[a-z ]+ "?default"?\./i
/** The export of a query has only these. It writes instants in UTC, so any other time in them is text or local. */
const EXPORTED_ROWS = /^INSERT INTO \S+\.\S+ \(.*\) VALUES\n\(/
const OTHER_TYPES = /^(?:(?:small|big)?serial\d?|jsonb|float4?|real|char|character|bpchar|name)$/
const OTHER_RESULTS = /^(?:avg|sum|array_agg|concat|generate_series|(?:\w+_)?jsonb?(?:_\w+)?)$/
const LOCAL_TIMES = /^(?:now|current_(?:date|time|timestamp)|localtime(?:stamp)?)$/
/** Captures the offset of a timestamp in a string. */
const TIMESTAMP = /'\d{4}-\d\d-\d\d[ T]\d\d:[\d:.]+\s*([+-][\d:]+|Z|UTC)?'/gi

/** `timeZone` is the stored one, which only `postgres` uses. Throws BadInput if the user must choose. */
export async function dialectOfFile(
  lines: RecordBatches<InputLine>,
  timeZone: string,
  stop: AbortSignal,
): Promise<Dialect> {
  const shown = new Set<Dialect>()
  let doubt: BadInput | null = null
  const note = (text: string, position: number): void => {
    if (shown.size > 0) return
    const [classic, postgres] = [parsedIn(text, 'classic'), parsedIn(text, 'postgres')]
    if (OF_CLASSIC.test(text) || (classic !== null && postgres === null)) shown.add('classic')
    else if (classic === null && postgres !== null) shown.add('postgres')
    if (classic === null || postgres === null) return
    for (const type of typesNamedIn(postgres)) {
      const isClassic = unlessRefused(() => classicType(type)) !== null
      const isPostgres =
        type.isArray || OTHER_TYPES.test(type.name) || unlessRefused(() => builtinNamed(type))
      if (isClassic !== Boolean(isPostgres) && shown.size === 0) shown.add(isClassic ? 'classic' : 'postgres')
    }
    const what = doubt === null ? differenceIn(text, postgres, timeZone) : undefined
    if (what !== undefined)
      doubt = new BadInput(
        `${what} has another meaning in each dialect, and the file does not show which it is written for`,
        'use --dialect postgres for the SQL of PostgreSQL, or --dialect classic',
        position,
      )
  }
  try {
    for await (const _ of statementsIn(lines, 'classic', note)) {
      if (stop.aborted) throw interruptedError()
      if (shown.size > 0) break
    }
  } catch (error) {
    // The import reports it when it gets there.
    if (!(error instanceof BadInput)) throw error
  }
  const [dialect] = shown
  if (dialect === undefined && doubt !== null) throw doubt
  return dialect ?? 'classic'
}

function unlessRefused<T>(action: () => T): T | null {
  try {
    return action()
  } catch (error) {
    if (error instanceof SqlFailure) return null
    throw error
  }
}

function parsedIn(text: string, dialect: Dialect): readonly ParsedStatement[] | null {
  const parsed = unlessRefused(() => parse(text, dialect))
  return parsed?.some(({ statement }) => statement.kind === 'unsupported') ? null : parsed
}

function differenceIn(
  text: string,
  postgres: readonly ParsedStatement[],
  timeZone: string,
): string | undefined {
  const type = typesNamedIn(postgres).find(hasTwoMeanings)
  if (type !== undefined) return `the type ${type.name.toUpperCase()}`
  const isZoned = timeZone !== 'UTC'
  for (const [literal, offset] of EXPORTED_ROWS.test(text) ? [] : text.matchAll(TIMESTAMP))
    if (offset === undefined ? isZoned : /[1-9]/.test(offset)) return `the time ${literal}`
  let found: string | undefined
  walkSyntax(postgres, null, (node) => {
    const part = node as ExpressionSyntax
    if (part.kind === 'array') found ??= 'ARRAY'
    else if (
      part.kind === 'call' &&
      (OTHER_RESULTS.test(part.name) || (isZoned && LOCAL_TIMES.test(part.name)))
    )
      found ??= `${part.name}()`
    else if ('identity' in node && node.identity !== null) found ??= 'an identity column'
    return null
  })
  return found
}

/** `classic` gives NUMERIC a scale, and ignores the precision of times. */
function hasTwoMeanings({ name, parameters }: TypeSyntax): boolean {
  if (/^(?:numeric|dec|decimal)$/.test(name)) return parameters.length === 0
  return OTHER_TYPES.test(name) || (name.startsWith('time') && (parameters[0] ?? 6) < 6)
}
