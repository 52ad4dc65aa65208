/** Tests of C13: a DEL of very many keys is sent in batches, and its reply covers all of them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { errorCodeReply, integerReply } from '../../protocol/reply.ts'
import { encodeRequest } from '../../testing/clients/resp-client.ts'
import { EngineClient } from '../../testing/engine/engine-client.ts'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import { fixtureFor } from '../../testing/frontends/frontend-fixture.ts'
import { deleteInBatches } from './delete-batches.ts'

const KEYS = Array.from({ length: limits.atomicDeleteKeys + 1 }, (_, i) => `k${i}`)

test('C13: a DEL of more keys than are deleted atomically counts all, before the next command runs', async (t) => {
  const executor = new FakeExecutor()
  const fixture = await fixtureFor(t, {}, executor)
  const client = await fixture.client()
  client.command('MSET', 'k0', 'first', KEYS.at(-1) as string, 'last', 'other', 'stays')
  await client.takeUntil('+OK\r\n')
  const before = executor.engine.revision
  client.socket.write(encodeRequest(['DEL', ...KEYS]))
  client.command('DBSIZE')
  assert.equal(await client.take(8), ':2\r\n:1\r\n')
  assert.equal(executor.engine.revision, before + 2, 'the first and the last batch each delete a key')
})

test('C13: when only some batches fail, the outcome is unknown', () => {
  const command = must(new EngineClient().commandOf(['UNLINK', ...KEYS]), 'command')
  const errorWith = (succeeding: number): string | null => {
    let left = succeeding
    let error: string | null = null
    deleteInBatches(
      command,
      (_batch, done) =>
        done(
          left-- > 0
            ? { reply: integerReply(1), error: null }
            : { reply: errorCodeReply('NO_QUORUM'), error: 'NO_QUORUM' },
        ),
      (result) => {
        error = result.error
      },
    )
    return error
  }
  assert.deepEqual([0, 1, KEYS.length].map(errorWith), ['NO_QUORUM', 'UNKNOWN_OUTCOME', null])
})
