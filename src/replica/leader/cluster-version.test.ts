/** Tests of raising the cluster version: all members must support it, and a silent member holds it back. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Configuration } from '../members/configuration.ts'
import { ClusterVersionUpgrader, olderBinaryError } from './cluster-version.ts'

function fixture() {
  const members = [1, 2, 3].map((peerId) => ({
    peerId,
    name: `n${peerId}`,
    incarnation: '0',
    peerAddress: '',
  }))
  const confState = { voters: [1, 2], votersOutgoing: [], learners: [3], learnersNext: [], autoLeave: false }
  const proposed: number[] = []
  const known = new Map<number, number>([
    [2, 3],
    [3, 3],
  ])
  const state = { leading: true, level: 1, confPending: false }
  const levels = new ClusterVersionUpgrader({
    self: 1,
    levelMax: 3,
    configuration: new Configuration(confState, members),
    leaderState: {
      get leading() {
        return state.leading
      },
      get level() {
        return state.level
      },
      proposeLevel: (level) => {
        if (level > state.level) proposed.push(level)
      },
    },
    confPending: () => state.confPending,
    levelOf: (peer) => known.get(peer) ?? null,
  })
  return { levels, proposed, known, state }
}

test('the highest level that every member knows is proposed', () => {
  const { levels, proposed, known } = fixture()
  known.set(2, 2)
  levels.maybeUpgrade()
  known.set(2, 9)
  levels.maybeUpgrade()
  assert.deepEqual(proposed, [2, 3])
})

test('a learner counts, and a member that is not connected holds the level back', () => {
  const { levels, proposed, known } = fixture()
  known.set(3, 1)
  levels.maybeUpgrade()
  known.delete(3)
  levels.maybeUpgrade()
  assert.deepEqual(proposed, [])
  known.set(3, 3)
  levels.maybeUpgrade()
  assert.deepEqual(proposed, [3])
})

test('nothing is proposed by a follower, while members change, or above the level that is on its way', () => {
  const { levels, proposed, state } = fixture()
  state.leading = false
  levels.maybeUpgrade()
  Object.assign(state, { leading: true, confPending: true })
  levels.maybeUpgrade()
  Object.assign(state, { confPending: false, level: 3 })
  levels.maybeUpgrade()
  assert.deepEqual(proposed, [])
})

test('it looks now and then, not in every tick', () => {
  const { levels, proposed } = fixture()
  levels.tick(1_000)
  levels.tick(1_050)
  assert.equal(proposed.length, 1)
  levels.tick(1_100)
  assert.equal(proposed.length, 2)
})

test('an older program is told both levels and the remedy', () => {
  const peer = { name: 'n2', engineLevel: 1 } as Parameters<typeof olderBinaryError>[0]
  assert.equal(olderBinaryError(peer, 1), null)
  assert.match(
    olderBinaryError(peer, 2) ?? '',
    /up to 1, but the cluster is at version 2; upgrade n2 to the Kvorum version of the other/,
  )
})
