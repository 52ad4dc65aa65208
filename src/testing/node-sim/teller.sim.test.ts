/** SQL in the simulation of whole nodes: money is moved by every class of writes, and its sum stays. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ProgramTables } from '../../engine/write-plans/targets.ts'
import type { Found } from '../../sql/write-plan/program.ts'
import { patch } from '../patch.ts'
import type { NodeSimParams } from './params.ts'
import { runNodeSeed } from './simulation.ts'

const BUSY: Partial<NodeSimParams> = {
  tellers: 3,
  clients: 2,
  olderPrograms: 0,
  otherProgramMs: 0,
  thinkMs: 8,
}

test('Q6, Q9: transfers between accounts keep their sum under faults', () => {
  let writes = 0
  for (let seed = 1; seed <= 3; seed++) {
    const { violation, faults } = runNodeSeed(seed, { params: BUSY })
    assert.equal(violation, null, `seed ${seed}`)
    writes += faults.tellerWrites ?? 0
  }
  assert.ok(writes > 150, `${writes} transfers`)
})

/** What a program takes for the moment of its search. */
const mistakes: Readonly<Record<string, (found: Found) => Found>> = {
  'found rows are taken as they are by now': (found) => ({ ...found, seq: Number.MAX_SAFE_INTEGER - 1 }),
  'what has changed since the search is not judged': (found) => ({
    ...found,
    changes: Number.MAX_SAFE_INTEGER,
  }),
}

for (const [mistake, change] of Object.entries(mistakes)) {
  test(`the planted mistake is found: ${mistake}`, () => {
    const undo = patch(
      ProgramTables.prototype,
      'find',
      (find) =>
        function (this: ProgramTables, target, inputs, frame) {
          const found = inputs.found === null ? null : change(inputs.found)
          return find.call(this, target, { ...inputs, found }, frame)
        },
    )
    try {
      let violation: string | null = null
      for (let seed = 1; seed <= 40; seed++) violation ??= runNodeSeed(seed, { params: BUSY }).violation
      assert.match(violation ?? 'no violation', /accounts with/)
    } finally {
      undo()
    }
  })
}
