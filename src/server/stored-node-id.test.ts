/** Tests of taking the node id from the data directory. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { encodeIdentity, FORMAT_VERSION, IDENTITY } from '../storage/data-directory.ts'
import { testDirectory } from '../testing/test-directory.ts'
import { resolveConfig } from './config.ts'
import { withStoredNodeId } from './stored-node-id.ts'

test('a folder names its node, unless a name is given or a list has it', () => {
  const data = testDirectory()
  const nameWith = (flags: Readonly<Record<string, string>>): string =>
    withStoredNodeId(resolveConfig({ flags: { data, ...flags }, env: {}, readFile: () => '' })).config.nodeId
  assert.equal(nameWith({}), 'node1', 'a new folder')
  const identity = {
    formatVersion: FORMAT_VERSION,
    node: 'n7',
    incarnation: 'a',
    created: 'b',
    unfinished: null,
  }
  writeFileSync(join(data, IDENTITY), encodeIdentity(identity))
  assert.equal(nameWith({}), 'n7')
  assert.equal(nameWith({ 'node-id': 'n8' }), 'n8')
  assert.equal(nameWith({ cluster: 'node1=127.0.0.1:1,n7=127.0.0.1:2' }), 'node1')
  writeFileSync(join(data, IDENTITY), 'torn')
  assert.equal(nameWith({}), 'node1')
})
