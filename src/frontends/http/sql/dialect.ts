/** Parser of the options `dialect` and `database` (P1), for SQL requests and for live queries on every transport. */
import { DIALECTS, type DialectChoice } from '../../../sql/environment.ts'
import { badRequest, ProblemError } from '../problem.ts'

/** `textOf` returns null for an option that is absent. Throws ProblemError. */
export function dialectChoiceOf(textOf: (name: string) => string | null): DialectChoice {
  const [name, database] = [textOf('dialect') ?? 'classic', textOf('database') || undefined]
  const dialect = DIALECTS.find((one) => one === name)
  if (dialect === undefined) throw badRequest('dialect', name, `one of ${DIALECTS.join(', ')}`)
  if (dialect === 'postgres') return { dialect, database }
  if (database !== undefined) throw new ProblemError('BAD_REQUEST', 'database requires the dialect postgres')
  return {}
}
