/**
 * Write plan executor: runs the statements of a plan at apply time, in order and atomically. Each statement sees the
 * changes of those before it, but not its own.
 */

import { asSqlFailure } from '../../sql/errors/cost-limit.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Frame } from '../../sql/expression/expression.ts'
import { decodeHead, decodeInputs } from '../../sql/write-plan/codec.ts'
import { type Changed, doneReply, failedReply } from '../../sql/write-plan/outcome.ts'
import type { Inputs } from '../../sql/write-plan/program.ts'
import { encodeResultsReply } from '../../sql/write-plan/results-reply.ts'
import type { CommandContext } from '../context.ts'
import { CommandAborted } from '../state/abort.ts'
import { Budget, chargeStatement } from './budget.ts'
import { type CompiledProgram, compiledProgram } from './compiled.ts'
import { EntryMoment } from './entry-moment.ts'
import { insertRows } from './insert.ts'
import { Results } from './results.ts'
import type { Returned, ReturnedRow } from './returned-rows.ts'
import type { ChangedRow, Effect } from './table-rows.ts'
import { ProgramTables } from './targets.ts'
import { updateRows } from './update.ts'

export function runPrograms(context: CommandContext, args: readonly Buffer[]): Buffer {
  const head = decodeHead(args[0] as Buffer)
  const budget = new Budget()
  const tables = new ProgramTables(context, head.owner, budget)
  const moment = new EntryMoment(context, head, budget)
  const done: Changed[] = []
  const returned: (readonly ReturnedRow[])[] = []
  const results = new Results(context.meter, moment)
  for (let at = 1; at < args.length; at += 2) {
    try {
      chargeStatement(context.meter, args[at] as Buffer, args[at + 1] as Buffer)
      const inputs = decodeInputs(args[at + 1] as Buffer)
      const frame = { values: inputs.values, moment }
      const program = compiledProgram(args[at] as Buffer)
      const effect = runStatement(tables, program, inputs, frame)
      const query = head.results?.queries[done.length] ?? null
      if (query !== null) {
        const { table, version } = program.kind === 'insert' ? program : program.target
        results.add(query, tables.open(table, version), effect.returned)
      }
      done.push(changedOf(effect.changed))
      returned.push(effect.returned)
    } catch (thrown) {
      const error = asSqlFailure(thrown)
      if (error instanceof SqlFailure) throw new CommandAborted(failedReply(error, done.length))
      throw error
    }
  }
  if (done.some(({ count }) => count > 0)) context.touch()
  if (head.rowsFor !== 0 && context.isOwn) {
    const rows: Returned =
      head.results === undefined
        ? { kind: 'stored', rows: returned }
        : { kind: 'computed', results: results.all }
    context.returned.keep(head.rowsFor, rows)
  }
  const reply =
    head.results === undefined
      ? doneReply(done)
      : encodeResultsReply({
          counts: done.map(({ count }) => count),
          memo: head.results.memo,
          results: results.all,
        })
  if (!head.isKept) throw new CommandAborted(reply)
  return reply
}

function runStatement(tables: ProgramTables, program: CompiledProgram, inputs: Inputs, frame: Frame): Effect {
  if (program.kind === 'insert') return insertRows(tables, program, inputs, frame)
  const { target } = program
  const found = tables.find(target, inputs, frame)
  if (program.kind === 'select') return { changed: [], returned: found }
  const rows = tables.open(target.table, target.version)
  if (program.kind !== 'update') {
    return { changed: rows.change(found.map((before) => ({ before, after: null }))), returned: found }
  }
  return updateRows(rows, found, program.assignments, frame)
}

function changedOf(rows: readonly ChangedRow[]): Changed {
  if (rows.length === 0) return { count: 0, first: 0, last: 0 }
  const seqs = rows.map(({ seq }) => seq)
  return { count: rows.length, first: seqs[0] as number, last: seqs.at(-1) as number }
}
