/** Tests of user isolation: generated statements of several users must each behave as if the user were alone. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { extendedTest, sized } from '../extended.ts'
import { injectNodeBug } from '../node-sim/injected-bugs.ts'
import { compareUsers } from './comparison.ts'

const SEEDS = sized(3, 8)
const ROUNDS = 60

test('Q12: what a user is answered does not depend on the rows of others', async () => {
  let [answers, refused, notified, combined] = [0, 0, 0, 0]
  for (let seed = 1; seed <= SEEDS; seed++) {
    const compared = await compareUsers(seed, ROUNDS)
    answers += compared.statements
    refused += compared.refused
    notified += compared.notified
    combined += compared.combined
  }
  assert.ok(refused < answers / 3, `${refused} of ${answers} were refused`)
  assert.ok(combined > sized(0, 50), `${combined} queries of several tables returned rows`)
  assert.ok(notified > sized(0, 20), `live queries told ${notified} times`)
})

for (const bug of ['ownerKeptWithTable', 'namesOwnRows', 'toldOfOthers'] as const) {
  extendedTest(`the injected bug ${bug} is found`, async () => {
    const undo = injectNodeBug(bug)
    try {
      await assert.rejects(async () => {
        for (let seed = 1; seed <= 100; seed++) await compareUsers(seed, ROUNDS)
      }, /--- beside others/)
    } finally {
      undo()
    }
  })
}
