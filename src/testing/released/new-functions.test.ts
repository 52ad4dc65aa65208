/** Tests that no view, default or write plan can call a function that a node of an earlier release lacks. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MINIMUM_LEVEL } from '../../protocol/cluster-versions.ts'
import type { Dialect } from '../../sql/environment.ts'
import { afterUpgrade, checkFunctionVersion, type NamedFunction } from '../../sql/functions/function.ts'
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
import { readFixture } from './fixtures.ts'

const RECORDED_LEVEL = MINIMUM_LEVEL

function overloadsOf(name: string, dialect: Dialect): readonly NamedFunction[] {
  return [
    ...functionsNamed(name, dialect),
    ...(dialect === 'postgres' ? extensionFunctionsNamed(name) : []),
    ...aggregatesNamed(name, dialect),
    ...windowFunctionsNamed(name),
    ...setFunctionsNamed(name, dialect),
  ]
}

test('R7: every name and signature that the previous release lacks belongs to a later cluster version', async () => {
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

test('R7: a call of a newer function is refused until the cluster is upgraded', () => {
  const callee = afterUpgrade(RECORDED_LEVEL + 1)({ names: ['newer'], signatures: [] })
  assert.throws(() => checkFunctionVersion(callee, RECORDED_LEVEL, 0), { code: 'NOT_SUPPORTED' })
  assert.doesNotThrow(() => checkFunctionVersion(callee, RECORDED_LEVEL + 1, 0))
})
