/** Audit triggers: their generators, and the rows that they add to the table `audit` in the model. */
import { LOW_ROW_LIMIT } from '../node-sim/transactions/row-limit.ts'
import { ddl, type ModelExecution, type ModeledStatement } from './execution.ts'
import { cellOf, type DatabaseEntry, type DatabaseModel, partitionOf, refuse } from './model.ts'
import { type ChoiceScope, ENUM_COLUMN, type WeightedGenerators } from './scope.ts'

const AUDIT = 'audit'
/** A BEFORE INSERT trigger would also fire for rows that an upsert only proposes. */
const EVENTS = ['AFTER INSERT OR UPDATE OR DELETE', 'AFTER INSERT OR UPDATE', 'BEFORE UPDATE OR DELETE']

export const SELECT_AUDIT: ModeledStatement = {
  kind: 'query',
  sql: `SELECT entry FROM ${AUDIT}`,
  apply: ({ model }) => model.all('row', AUDIT).map(({ name }) => name),
}

export const TRIGGER_STATEMENTS = {
  createTrigger: [3, createTrigger],
  dropTrigger: [1, (scope) => changeTrigger(scope, 'DROP')],
  switchTrigger: [2, (scope) => changeTrigger(scope, scope.choices.pick(['ENABLE', 'DISABLE'] as const))],
} satisfies WeightedGenerators

export function createAudit({ tableKind }: ChoiceScope): ModeledStatement {
  const insert = `INSERT INTO ${AUDIT} (entry) VALUES (concat_ws(' ', TG_NAME, OLD.id, TG_OP, NEW.id))`
  const body = `BEGIN ${insert}; IF TG_OP = 'DELETE' THEN RETURN OLD; END IF; RETURN NEW; END`
  return ddl(
    `CREATE ${tableKind} ${AUDIT} (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), entry text); ` +
      `CREATE FUNCTION record() RETURNS trigger LANGUAGE plpgsql AS $$${body}$$`,
    (execution) => execution.put({ kind: 'audit', id: AUDIT, name: AUDIT, owner: '' }),
  )
}

/** A partitioned table can have triggers only on its partitions. */
export function createTrigger(scope: ChoiceScope): ModeledStatement {
  const id = scope.fresh('trigger')
  const { kind, name } = scope.table.isPartitioned ? scope.any('partition', scope.table.id) : scope.table
  const events = scope.choices.pick(EVENTS)
  const tested = events.includes('DELETE') ? null : scope.column(ENUM_COLUMN).name
  const when = tested === null ? '' : ` WHEN (NEW.${tested} > 3)`
  return ddl(
    `CREATE TRIGGER ${id} ${events} ON ${name} FOR EACH ROW${when} EXECUTE FUNCTION record()`,
    (execution) => {
      const on = execution.model.named(kind, name)
      if (on.kind === 'table' && on.isPartitioned) refuse('0A000')
      const needs = tested === null ? [] : [execution.model.named('column', tested, on.owner || on.id).id]
      execution.put({ kind: 'trigger', id, name: id, owner: on.id, needs, events, isEnabled: true })
    },
  )
}

function changeTrigger(scope: ChoiceScope, verb: 'DROP' | 'ENABLE' | 'DISABLE'): ModeledStatement {
  const { name, owner } = scope.any('trigger')
  const on = scope.model.get(owner) ?? refuse('42P01')
  const sql =
    verb === 'DROP' ? `DROP TRIGGER ${name} ON ${on.name}` : `ALTER TABLE ${on.name} ${verb} TRIGGER ${name}`
  return ddl(sql, (execution) => {
    const trigger = execution.model.named('trigger', name, execution.model.named(on.kind, on.name).id)
    if (verb === 'DROP') execution.remove([trigger])
    else execution.put({ ...trigger, isEnabled: verb === 'ENABLE' })
  })
}

/** Records the rows that a write and its cascades have changed. `write` is unique to the statement. */
export function fireTriggers(execution: ModelExecution, write: string): void {
  const { before, model, changes } = execution
  const records = [...changes.keys()].flatMap((id) =>
    recordsOf(model, before.get<'row'>(id), model.get<'row'>(id)),
  )
  execution.put(
    ...records
      .sort()
      .map((name, at) => ({ kind: 'row', id: `${write}.${at}`, name, owner: AUDIT, values: {} }) as const),
  )
  // P23: a cascade cannot always be split into batches.
  if (records.length > 0 && changes.size > LOW_ROW_LIMIT && model.all('key').some(({ cascades }) => cascades))
    execution.permitted.add('54000')
}

function recordsOf(model: DatabaseModel, old?: DatabaseEntry<'row'>, next?: DatabaseEntry<'row'>): string[] {
  const row = next ?? old
  if (row === undefined) return []
  const event = old === undefined ? 'INSERT' : next === undefined ? 'DELETE' : 'UPDATE'
  const key = model.named('column', 'id', row.owner)
  return model
    .all('trigger', partitionOf(model, row)?.id ?? row.owner)
    .filter(({ isEnabled, events }) => isEnabled && events.includes(event))
    .filter(({ needs = [] }) => needs.every((id) => Number(cellOf(row, model.column(id))) > 3))
    .map(({ name }) =>
      [name, old ? cellOf(old, key) : [], event, next ? cellOf(next, key) : []].flat().join(' '),
    )
}
