/** Tests that no view, default or write plan can call a function that a node of an earlier release lacks. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Dialect } from '../../sql/environment.ts'
import type { NamedFunction } from '../../sql/functions/function.ts'
import {
  aggregatesNamed,
  allFunctions,
  callableNames,
  extensionFunctionsNamed,
  functionsNamed,
  postgresFunctions,
  postgresNames,
  windowFunctionsNamed,
} from '../../sql/functions/function-table.ts'
import { setFunctionNames, setFunctionsNamed } from '../../sql/functions/set-returning.ts'
import { LocalSession, runAll } from '../postgres/local-session.ts'
import { SqlNode } from '../queries/sql-node.ts'
import { readFixture } from './fixtures.ts'

const RECORDED_LEVEL = 17

function overloadsOf(name: string, dialect: Dialect): readonly NamedFunction[] {
  return [
    ...functionsNamed(name, dialect),
    ...(dialect === 'postgres' ? extensionFunctionsNamed(name) : []),
    ...aggregatesNamed(name, dialect),
    ...windowFunctionsNamed(name),
    ...setFunctionsNamed(name, dialect),
  ]
}

test('R7: every name and signature that version 17 lacks belongs to a later cluster version', async () => {
  const released = new Set((await readFixture('signatures', RECORDED_LEVEL)).signatures)
  const scalars = [...allFunctions, ...postgresFunctions].flatMap(({ names }) => names)
  const unguarded: string[] = []
  for (const dialect of ['classic', 'postgres'] as const)
    for (const name of new Set([...scalars, ...postgresNames(), ...callableNames(), ...setFunctionNames()]))
      for (const { level = 0, signatures } of overloadsOf(name, dialect)) {
        const texts = level > RECORDED_LEVEL ? [] : signatures.map(({ text }) => `${dialect} ${name} ${text}`)
        unguarded.push(...texts.filter((text) => !released.has(text)))
      }
  assert.deepEqual(unguarded, [], `Define these with afterUpgrade():\n${unguarded.join('\n')}`)
})

test('R7: each kind of call of a newer function is refused until the cluster is upgraded', async () => {
  const node = new SqlNode({ engineLevel: RECORDED_LEVEL })
  const session = new LocalSession(node)
  assert.equal(await runAll(session, 'CREATE SEQUENCE s'), '')
  const statements = [
    "CREATE TABLE t (id uuid DEFAULT uuid_in(md5('a')::cstring))",
    ...[
      "uuid_in(md5('a')::cstring)",
      "* FROM pg_get_sequence_data('s')",
      "(pg_get_sequence_data('s')).is_called",
      'current_query()',
      'pg_opfamily_is_visible(1)',
      'json_agg_strict(1)',
      'json_agg_strict(1) OVER ()',
    ].map((items, at) => `CREATE VIEW v${at} AS SELECT ${items}`),
  ]
  for (const text of statements) assert.equal(await runAll(session, text), '0A000', text)
  node.executor.engine.raiseLevel(RECORDED_LEVEL + 1)
  for (const text of statements) assert.equal(await runAll(session, text), '', text)
})
