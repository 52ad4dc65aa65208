/**
 * Comparison of generated queries with PostgreSQL. Kvorum runs each query with and without rewrites (P9), in time
 * slices that end at random steps and on row sources that wait at random (P8). A difference is reduced to a short
 * script.
 */

import { assert } from '../../../lib/assert.ts'
import { storedSource } from '../../../query/reads/table-sources.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { RowSource } from '../../../sql/executor/operators/row-source.ts'
import { explainSelect } from '../../../sql/planner/explain.ts'
import type { TableDefinition } from '../../../sql/schema/definition.ts'
import type { PinnedState } from '../../../storage/lsm/types.ts'
import { CountedSlice } from '../../counted-slice.ts'
import { type StartedSelect, startSelect } from '../../queries/direct-select.ts'
import { SeededChoices } from '../../random-choice.ts'
import { disagreement, type OracleResult, type PostgresOracle, resultOfOurs } from '../oracle.ts'
import { PARAMETER_VALUES } from './expression-generator.ts'
import { reduce, textOf } from './fragment.ts'
import { type GeneratedQuery, randomQuery } from './query-generator.ts'
import { type RandomTable, randomTables, statementsOf } from './random-tables.ts'

export const QUERIES_PER_SEED = 500
const QUERIES_PER_MESSAGE = 25
/** Of this many queries, two differ only in their literals. They also run as requests, so they may share a plan. */
const PAIR_INTERVAL = 20
/** Of this many queries, one may have parameters. It runs as a prepared statement of a PostgreSQL connection. */
const PARAMETER_INTERVAL = 5
/** The differences of one seed that are reduced and reported. */
const MAX_REPORTS = 3
/** Slices grow with each pause, so this allows about 100 million steps. */
const MAX_PAUSES = 20_000

export class ComparisonTotals {
  /** The queries that PostgreSQL answered. */
  compared = 0
  withRows = 0
  /** The queries that PostgreSQL refused. They are not compared. */
  refused = 0
  different = 0
  readonly reports: string[] = []
}

interface Trial extends GeneratedQuery {
  /** Determines where the query pauses. */
  readonly seed: number
  /** The requests that precede its own; null if it does not run as a request. */
  readonly requests: readonly GeneratedQuery[] | null
}

export class QueryComparison {
  readonly totals = new ComparisonTotals()
  readonly #oracle: PostgresOracle
  #tables: readonly RandomTable[] = []
  #plannedRows = new Map<number, number>()
  #state: PinnedState | null = null

  constructor(oracle: PostgresOracle) {
    this.#oracle = oracle
  }

  /** Compares the queries of one seed on its tables. `observe` gets the text of each query that is compared. */
  async compare(seed: number, observe: (text: string) => void = () => {}): Promise<void> {
    const { totals } = this
    const choices = new SeededChoices(seed)
    const tables = randomTables(choices)
    await this.#load(tables)
    const failed: Trial[] = []
    let previous: Trial | null = null
    for (let done = 0; done < QUERIES_PER_SEED; done += QUERIES_PER_MESSAGE) {
      const trials = Array.from({ length: QUERIES_PER_MESSAGE }, (_, at): Trial => {
        const [own, position] = [choices.below(2 ** 32), (done + at) % PAIR_INTERVAL]
        const first = position === 1 ? previous : null
        const requests = first !== null ? [first] : position === 0 ? [] : null
        const hasParameters = (position + 1) % PARAMETER_INTERVAL === 0
        previous = { ...randomQuery(first?.seed ?? own, own + 1, tables, hasParameters), seed: own, requests }
        return previous
      })
      const texts = trials.map(({ text }) => textOf(text))
      const plain = await this.#oracle.allTheirs(texts.filter((text) => !isPrepared(text)))
      for (const [at, text] of texts.entries()) {
        const trial = trials[at] as Trial
        const expected = isPrepared(text) ? await this.#theirs(text) : (plain.shift() as OracleResult)
        if (expected.kind === 'error') {
          totals.refused++
          continue
        }
        if (!isPrepared(text)) observe(text)
        totals.compared++
        if (expected.rows.length > 0) totals.withRows++
        if ((await this.#difference(trial, text, expected)) !== '') failed.push(trial)
      }
    }
    totals.different += failed.length
    for (const trial of failed.slice(0, MAX_REPORTS))
      totals.reports.push(`-- Seed ${seed}\n${await this.#reduced(trial, tables)}`)
  }

  /** The plan of a query on the current tables. */
  explain(text: string, rewrites = true): readonly string[] {
    const { plan, values } = this.#start(text, rewrites, (source) => source)
    return explainSelect(plan, values)
  }

  #theirs(text: string): Promise<OracleResult> {
    return this.#oracle.theirs(...withParameters(text))
  }

  async #load(tables: readonly RandomTable[]): Promise<void> {
    const oracle = this.#oracle
    await oracle.reset()
    const results = await oracle.allTheirs(tables.flatMap((table) => statementsOf(table, false)))
    for (const text of tables.flatMap((table) => statementsOf(table, true)))
      results.push(await oracle.ours(text))
    for (const result of results) if (result.kind === 'error') throw new Error(result.message)
    const { engine, store } = oracle.node.executor
    const idOf = (name: string): number => engine.tables.definitions.table('o', name)?.id ?? -1
    this.#tables = tables
    this.#plannedRows = new Map(tables.map(({ name, plannedRows }) => [idOf(name), plannedRows]))
    this.#state = store.pin()
  }

  /** Returns '' if every way of running the query gives the expected result. */
  async #difference(
    { isOrdered, seed, requests }: Trial,
    text: string,
    expected: OracleResult,
  ): Promise<string> {
    const theirs = withoutScales(expected)
    const compared = (how: string, ours: OracleResult): string => {
      const difference = disagreement(theirs, withoutScales(ours), isOrdered)
      return difference === '' ? '' : `${how}:\n${difference}`
    }
    if (isPrepared(text))
      return compared(
        `With the parameters ${PARAMETER_VALUES}`,
        await this.#oracle.oursPrepared(...withParameters(text)),
      )
    const choices = new SeededChoices(seed)
    const difference =
      compared('With rewrites', this.#run(text, true, choices)) ||
      compared('Without rewrites', this.#run(text, false, choices))
    if (difference !== '' || requests === null) return difference
    const before = requests.map((request) => textOf(request.text))
    for (const other of before) await this.#oracle.ours(other)
    return compared(['As a request', ...before].join(', after '), await this.#oracle.ours(text))
  }

  #start(text: string, rewrites: boolean, wrap: (source: RowSource) => RowSource): StartedSelect {
    const { tables } = this.#oracle.node.executor.engine
    const pinned = { state: this.#state as PinnedState, ready: () => {} }
    const rowsOf = (table: number): number => this.#plannedRows.get(table) ?? 0
    return startSelect(
      text,
      { definitions: tables.definitions, namespace: 'o', rowsOf, allows: () => rewrites },
      (table: TableDefinition) => wrap(storedSource(table, 'root', tables.rowsOf(table.id), pinned)),
    )
  }

  #run(text: string, rewrites: boolean, choices: SeededChoices): OracleResult {
    let [pauses, isWaiting] = [0, false]
    const waitingAtRandom = (source: RowSource): RowSource => ({
      ...source,
      read: (...request) => {
        const reader = source.read(...request)
        return {
          step: (slice) => {
            assert(!isWaiting, 'A table was read while another one was waiting')
            isWaiting = choices.below(8 + pauses) === 0
            return isWaiting ? 'waiting' : reader.step(slice)
          },
        }
      },
    })
    const steps = choices.pick([2, 10, 50, 300])
    try {
      const { plan, rows, work } = this.#start(text, rewrites, waitingAtRandom)
      // Slices grow, so that long queries do not spend their time on pauses.
      for (; pauses < MAX_PAUSES; pauses++) {
        const outcome = work.step(new CountedSlice(1 + choices.below(steps + (pauses >> 1))))
        if (outcome instanceof Error) throw outcome
        assert(isWaiting === (outcome === 'waiting'), 'The query must wait exactly when a table does')
        if (outcome === 'done') return resultOfOurs(plan.columns, rows)
        isWaiting = false
      }
      throw new Error('The query does not end')
    } catch (error) {
      if (error instanceof SqlFailure)
        return { kind: 'error', state: error.form.state, message: error.message }
      return { kind: 'error', state: '', message: `${(error as Error).stack}` }
    }
  }

  /** Simplifies the query and its tables for as long as the results differ, and returns them as a script. */
  async #reduced(trial: Trial, tables: readonly RandomTable[]): Promise<string> {
    let difference = ''
    const stillFails = async (): Promise<boolean> => {
      const text = textOf(trial.text)
      const expected = await this.#theirs(text)
      const found = expected.kind === 'error' ? '' : await this.#difference(trial, text, expected)
      // A result must not turn into an error, which may only mean that the reduced query is invalid.
      if (found === '' || (difference !== '' && isError(found) !== isError(difference))) return false
      difference = found
      return true
    }
    await this.#load(tables)
    if (!(await stillFails())) return `${textOf(trial.text)};\n-- It fails only after other queries.`
    while (await reduce(trial.text, stillFails));
    const text = textOf(trial.text)
    let kept = tables.filter(({ name }) => new RegExp(`\\b${name} r`).test(text))
    for (const [at] of kept.entries()) {
      for (const part of ['indexes', 'rows'] as const) {
        const items = (): readonly string[] => kept[at]?.[part] ?? []
        for (let size = items().length; size > items().length / 16; size >>= 1) {
          for (let from = 0; from < items().length; ) {
            await this.#load(
              kept.with(at, { ...(kept[at] as RandomTable), [part]: items().toSpliced(from, size) }),
            )
            if (await stillFails()) kept = [...this.#tables]
            else from += size
          }
        }
      }
    }
    const script = kept.flatMap((table) => [
      `-- Planned with ${table.plannedRows} rows`,
      ...statementsOf(table, true).map((statement) => `${statement};`),
    ])
    await this.#load(kept)
    const plan =
      isError(difference) || isPrepared(text) ? [] : this.explain(text, !difference.startsWith('Without'))
    return [...script, `${text};`, ...plan, difference].join('\n')
  }
}

function isPrepared(text: string): boolean {
  return text.includes('$')
}

/** Numbers the parameters that occur without gaps, and returns their values too. */
function withParameters(text: string): [text: string, values: string[]] {
  const used = [...new Set(text.match(/\$\d/g))]
  const values = used.map((name) => PARAMETER_VALUES[Number(name[1]) - 1] as string)
  return [text.replace(/\$\d/g, (name) => `$${used.indexOf(name) + 1}`), values]
}

function isError(difference: string): boolean {
  return !/here: (\[|$)/.test(difference)
}

/** Here all values of a decimal column have one scale, and in PostgreSQL each has its own. */
function withoutScales(result: OracleResult): OracleResult {
  if (result.kind === 'error') return result
  const trimmed = (cell: string | null): string | null =>
    cell?.includes('.') ? cell.replace(/\.?0+$/, '') : cell
  return { kind: 'rows', rows: result.rows.map((row) => row.map(trimmed)) }
}
