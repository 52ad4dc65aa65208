/** Property tests of the operators against a model that keeps all rows in arrays, with time slices of any length. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import { CountedSlice } from '../../testing/counted-slice.ts'
import { definitionsOf } from '../../testing/queries/direct-select.ts'
import { MODEL_COLUMNS, randomQuery, randomRows } from '../../testing/queries/query-model.ts'
import { fixedStatementContext } from '../../testing/sql/expressions.ts'
import { tableOf } from '../../testing/sql/tables.ts'
import { evaluateHoisted } from '../expression-binder/hoist.ts'
import { inputsOf } from '../expression-binder/inputs.ts'
import { parse } from '../parser/parse.ts'
import { planStatement } from '../planner/plan-statement.ts'
import type { Value } from '../types/value.ts'
import { CompiledPlan } from './operators/compile-plan.ts'
import { InMemoryRows, type RowSource } from './operators/row-source.ts'
import { QueryPipeline } from './pipeline/pipeline.ts'
import { ResultSink } from './result-sink.ts'

const TYPES = ['int', 'int', 'int', 'text'] as const
const table = tableOf(MODEL_COLUMNS.map((name, i) => ({ name, type: { kind: TYPES[i] ?? 'text' } })))
const definitions = definitionsOf(table)

function run(text: string, rows: readonly (readonly Value[])[], random: SeededRandom): Value[][] {
  const [parsed] = parse(text)
  assert(parsed?.statement.kind === 'select')
  const inputs = inputsOf(parsed.literals, [])
  const plan = planStatement(parsed.statement.query, {
    definitions,
    namespace: 'app',
    inputs,
    rowsOf: () => rows.length,
  })
  const context = fixedStatementContext()
  const frame = {
    values: evaluateHoisted(plan.taken, { values: inputs.values, context }),
    context,
  }
  let bytes = 0
  const memory = {
    take: (more: number): void => {
      bytes += more
    },
  }
  const found: Value[][] = []
  const answer = new ResultSink({ add: (row) => found.push([...row]) }, plan.columns.length, memory)
  const tuples = rows.map((row) => ({ at: (column: number) => row[column - 1] ?? null }))
  if (random.below(2) === 0) {
    const operator = new QueryPipeline(must(plan.tableQuery, 'table query')).open({ frame, memory }, answer)
    for (const row of tuples) if (!operator.add(row)) break
    while (!operator.finish(new CountedSlice(random.below(40)))) assert(bytes >= 0)
  } else {
    const source: RowSource = {
      rowCount: rows.length,
      read: ({ access }, visit) => new InMemoryRows(access.isReverse ? tuples.toReversed() : tuples, visit),
    }
    const options = { frame, memory, batchMemory: memory, sources: () => source, counts: null, ready() {} }
    const work = new CompiledPlan(plan, inputs).start(options, answer)
    while (work.step(new CountedSlice(random.below(40))) !== 'done') assert(bytes >= 0)
  }
  assert.equal(answer.count, found.length)
  return found
}

test('P8: random queries answer what a plain model does, however they are sliced', () => {
  const random = new SeededRandom(11)
  for (let i = 0; i < 1_500; i++) {
    const rows = randomRows(random, random.below(random.below(20) === 0 ? 1_500 : 40))
    const { text, answer } = randomQuery(random)
    assert.deepEqual(run(text, rows, random), answer(rows), `${text} over ${rows.length} rows`)
  }
})
