/** Test of the script by which an import finds out whether the cluster can take consumer groups and functions. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CONSUMER_GROUPS_LEVEL, REFERENCE_POLICIES_LEVEL } from '../../protocol/cluster-versions.ts'
import { EngineClient } from '../../testing/engine/engine-client.ts'
import { KNOWS_GROUPS, KNOWS_POLICIES } from './key-commands.ts'

test('R7: an import can tell whether the cluster has reached the version of consumer groups', () => {
  const answerAt = (level: number): string =>
    new EngineClient(undefined, undefined, level).run('EVAL_RO', KNOWS_GROUPS, 0)
  assert.deepEqual([CONSUMER_GROUPS_LEVEL - 1, CONSUMER_GROUPS_LEVEL].map(answerAt), [':0\r\n', ':1\r\n'])
})

test('R7: an import can tell whether the cluster has reached the version of XDELEX and XACKDEL', () => {
  const answerAt = (level: number): string =>
    new EngineClient(undefined, undefined, level).run('EVAL_RO', KNOWS_POLICIES, 0)
  assert.deepEqual([REFERENCE_POLICIES_LEVEL - 1, REFERENCE_POLICIES_LEVEL].map(answerAt), [
    ':0\r\n',
    ':1\r\n',
  ])
})
