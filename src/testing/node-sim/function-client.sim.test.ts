/** Tests of the function workload: some seeds pass, and an injected bug is found. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Libraries } from '../../engine/functions/libraries.ts'
import { intercept } from '../patch.ts'
import { WITHOUT_WATCHERS } from './params.ts'
import { runNodeSeed } from './simulation.ts'

const params = { ...WITHOUT_WATCHERS, callers: 2, clients: 1, faultyMs: 2_000 }

test('under faults every node calls the current library, as it was after loading', () => {
  for (const seed of [1, 2]) {
    const { violation, faults } = runNodeSeed(seed, { params })
    assert.equal(violation, null, `seed ${seed}`)
    assert.ok((faults.librariesLoaded ?? 0) > 2 && (faults.functionsCalled ?? 0) > 20, JSON.stringify(faults))
  }
})

test('a replaced library that stays in use is found', (t) => {
  const first = new Map<string, ReturnType<Libraries['get']>>()
  t.after(
    intercept(Libraries.prototype, 'get', ({ original }, name, load) => {
      const library = first.get(name) ?? original(name, load)
      first.set(name, library)
      return library
    }),
  )
  assert.match(runNodeSeed(1, { params }).violation ?? '', /ran in version/)
})
