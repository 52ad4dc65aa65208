/** The gateway asks with a command's full name, and the client with its first word. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isUnrepeatable } from './unrepeatable.ts'

test('a container is unrepeatable if any of its subcommands is', () => {
  const unrepeatable = ['publish', 'sort', 'config', 'config|set', 'client', 'client|kill']
  const others = ['set', 'sort_ro', 'pubsub|channels', 'client|list', '']
  assert.deepEqual([...unrepeatable, ...others].filter(isUnrepeatable), unrepeatable)
})
