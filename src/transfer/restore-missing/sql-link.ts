/** The SQL client of `restore --missing`. */
import { readJson } from '../../lib/exact-json.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { causeOf, type ErrorCause } from '../../remote/sql/error-cause.ts'
import type { SqlApiResponse, SqlApiResult } from '../../remote/sql/response.ts'
import type { DialectChoice } from '../../sql/environment.ts'
import type { ClusterLink } from '../cluster-link.ts'

/** Values in SQL text form, in column order. */
export type RowTexts = readonly (string | null)[]

export type SqlLinkResult =
  | { readonly kind: 'done'; readonly results: readonly SqlApiResult[] }
  | {
      readonly kind: 'refused'
      readonly code: string
      readonly state: string
      readonly cause: ErrorCause
      readonly reason: string
      /** An earlier unanswered attempt may have succeeded. */
      readonly isRepeated: boolean
    }

export class SqlLink {
  readonly #http: ClusterLink

  constructor(http: ClusterLink) {
    this.#http = http
  }

  async run(
    sql: string,
    params: readonly (string | null)[] = [],
    idempotencyKey = '',
    choice: DialectChoice = {},
    files?: ReadonlyMap<string, File>,
  ): Promise<SqlLinkResult> {
    const { text, isRepeated } = await this.#http.post(
      '/v1/api/sql',
      files === undefined
        ? { sql, params, ...choice }
        : formOf({ sql, params: JSON.stringify(params), ...choice }, files),
      idempotencyKey === '' ? 'harmless' : 'once, slowly',
      idempotencyKey,
    )
    const { results, error } = readJson(text) as unknown as SqlApiResponse
    if (error == null) return { kind: 'done', results }
    const { code = '', sqlstate: state = '', message: reason } = error
    return { kind: 'refused', code, state, cause: causeOf(error), reason, isRepeated }
  }

  /** Runs a query whose columns are all text, and returns its rows. */
  async rows(
    sql: string,
    params: readonly string[] = [],
    choice: DialectChoice = {},
  ): Promise<readonly (readonly (string | null)[])[]> {
    const outcome = await this.run(sql, params, '', choice)
    if (outcome.kind === 'refused')
      throw new CliError(exitCodes.failed, `The cluster rejected a query: ${outcome.reason}`)
    return (outcome.results[0]?.rows ?? []) as readonly (readonly (string | null)[])[]
  }
}

function formOf(
  texts: Readonly<Record<string, string | undefined>>,
  files: ReadonlyMap<string, File>,
): FormData {
  const form = new FormData()
  // FormData would change the line breaks of a string.
  for (const [name, text] of Object.entries(texts))
    if (text !== undefined) form.append(name, new Blob([text]))
  for (const [part, file] of files) form.append(`file:${part}`, file)
  return form
}
