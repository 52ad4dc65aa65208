/** Tests of the node simulation: the first seeds pass, and runs are deterministic. `npm run tool -- sim` runs more. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KvEngine } from '../../engine/engine.ts'
import { CostMeter } from '../../protocol/cost-meter.ts'
import { extendedTest, sized } from '../extended.ts'
import { patch } from '../patch.ts'
import { WITHOUT_WATCHERS } from './params.ts'
import { runNodeSeeds } from './seeds.ts'
import { runNodeSeed } from './simulation.ts'

test('R1-R17, C1, C3, C8: whole nodes keep their promises under faults', () => {
  const count = sized(5, 30)
  const { failures, totals } = runNodeSeeds({ from: 1, count })
  for (const { seed, violation } of failures) assert.fail(`seed ${seed}: ${violation}`)
  assert.equal(totals.undecided, 0)
  assert.ok((totals.acknowledged ?? 0) > 200 * count)
})

extendedTest(
  'G8, C13: replicas whose caches and disks differ charge the same, and end with the same records',
  (t) => {
    const meters: CostMeter[] = []
    const charges = new Map<string, string>()
    let compared = 0
    t.after(
      patch(CostMeter.prototype, 'begin', (begin) => {
        return function (this: CostMeter, ...how) {
          meters[0] ??= this
          begin.apply(this, how)
        }
      }),
    )
    t.after(
      patch(KvEngine.prototype, 'executeWrite', (executeWrite) => {
        return function (this: KvEngine, command, session, sequence, isOwn) {
          const write = `command ${command.code} of ${session}:${sequence} at ${this.revision}, ${this.stampMs}`
          meters.length = 0
          const reply = executeWrite.call(this, command, session, sequence, isOwn)
          // A duplicate is answered without being executed.
          for (const { cost, heldBytes } of meters) {
            const charge = `${cost} units, ${heldBytes} bytes`
            if (charges.has(write)) compared++
            assert.equal(charge, charges.get(write) ?? charge, write)
            charges.set(write, charge)
          }
          return reply
        }
      }),
    )
    for (const seed of [3, 8]) {
      charges.clear()
      assert.equal(runNodeSeed(seed, { params: { ownMemory: true } }).violation, null, `seed ${seed}`)
    }
    assert.ok(compared > 100, `${compared} writes compared`)
  },
)

extendedTest('whole nodes keep their promises at the first cluster version, without watchers', () => {
  for (const seed of [14, 20, 22, 28, 41, 792, 1365])
    assert.equal(runNodeSeed(seed, { params: WITHOUT_WATCHERS }).violation, null, `seed ${seed}`)
})

test('a seed gives the same events every time', () => {
  assert.equal(runNodeSeed(4).hash, runNodeSeed(4).hash)
})
