/** Fixtures of cluster version 11: idempotency slots and locks in the stored data directories, backups and replies. */
import assert from 'node:assert/strict'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { kvCommand } from '../../engine/kv/kv-command.ts'
import { onceCommand } from '../../engine/kv/once-command.ts'
import { must } from '../../lib/assert.ts'
import { fromByteString, toByteString } from '../../lib/bytes.ts'
import type { Command, CommandSpec } from '../../protocol/commands.ts'
import { type KvIdempotency, slotFingerprint } from '../../protocol/kv.ts'
import { limits } from '../../protocol/limits.ts'
import { httpRequest, type TestHttpResponse } from '../clients/http-client.ts'
import { EngineClient, type TestArgument } from '../engine/engine-client.ts'
import { kvPut, kvRequest } from '../engine/kv-requests.ts'
import type { NodeEndpoint } from '../processes/node-process.ts'

const { joinLock, readLease, renewLease, revokeLease } = internalCommands
const INCREMENTS = 3

const waiter = (name: string, digit: string): string => `${name}#${digit.repeat(32)}`

function post(
  node: NodeEndpoint,
  path: string,
  body: object,
  slot: string,
  sequence: number,
): Promise<TestHttpResponse> {
  const headers = { 'idempotency-key': `kvorum-slot:${Buffer.from(slot).toString('hex')}:${sequence}` }
  return httpRequest(node.options.httpPort, path, { method: 'POST', body, headers })
}

function increment(node: NodeEndpoint, part: string, sequence: number): Promise<TestHttpResponse> {
  return post(node, '/v1/command', ['INCR', `slot:${part}`], part, sequence)
}

/** Joins the lock of a part through a slot of the waiter's own. */
async function join(
  node: NodeEndpoint,
  part: string,
  digit: string,
): Promise<{ lease: number; alone: boolean }> {
  const body = { key: waiter(`lock:${part}`, digit), value: digit, ttl: `${limits.longestLeaseMs}ms` }
  const { status, text } = await post(node, '/v1/locks', body, part + digit, 1)
  assert.equal(status, 200, text)
  return JSON.parse(text)
}

/** Creates a slot that was overwritten in place, and a lock with a holder and a waiter. */
export async function fillSlotsAndLocks(node: NodeEndpoint, part: string): Promise<void> {
  for (let sequence = 1; sequence <= INCREMENTS; sequence++)
    assert.equal((await increment(node, part, sequence)).json().result, sequence)
  assert.deepEqual([(await join(node, part, 'a')).alone, (await join(node, part, 'b')).alone], [true, false])
}

/** Checks that stored slots still replay, refuse and continue, and that stored locks are held until their release. */
export async function useSlotsAndLocks(node: NodeEndpoint, parts: readonly string[]): Promise<void> {
  for (const part of parts) {
    assert.equal((await increment(node, part, INCREMENTS - 1)).status, 422)
    for (const sequence of [INCREMENTS, INCREMENTS + 1])
      assert.equal((await increment(node, part, sequence)).json().result, sequence)
    // The first two are replays, which return the stored leases.
    const waiters = [await join(node, part, 'a'), await join(node, part, 'b'), await join(node, part, 'c')]
    assert.deepEqual(
      waiters.map(({ alone }) => alone),
      [true, false, false],
    )
    for (const { lease } of waiters) {
      const { status } = await httpRequest(node.options.httpPort, `/v1/leases/${lease}`, { method: 'DELETE' })
      assert.equal(status, 204)
    }
    assert.equal((await join(node, part, 'd')).alone, true)
  }
}

/** Slots and locks, accepted and refused. `run` executes a command after all earlier ones, since ids are revisions. */
export function slotAndLockSession(run: (words: readonly TestArgument[]) => string): TestArgument[][] {
  const commands: TestArgument[][] = []
  const send = ({ spec, args }: Command): string => {
    const words = [spec.name, ...args.map((arg) => toByteString(arg))]
    commands.push(words)
    return run(words)
  }
  const commandOf = (spec: CommandSpec, ...words: (string | number)[]): Command => {
    return { spec, database: 0, args: words.map((word) => fromByteString(`${word}`)) }
  }
  const slot = (name: string, sequence: number): KvIdempotency => {
    return { key: Buffer.from(name), fingerprint: slotFingerprint(sequence) }
  }
  const builder = new EngineClient()
  for (const [sequence, size] of [1, 1, 2, 1, 3, 4, 5, 6, 7, 7].map(
    (n, i) => [n, i === 5 ? 300 : 1] as const,
  )) {
    const then = [kvPut('slot:kv', 'v'.repeat(size), { contentType: 'text/plain', previous: true })]
    send(kvCommand(0, kvRequest({ then, idempotency: slot('kv', sequence) })))
    send(onceCommand(slot('once', sequence), must(builder.command('INCR', 'slot:once'), 'command')))
  }
  const joining = (key: string): Command => commandOf(joinLock, key, 'value', 60_000, 'ann', 'text/plain')
  const replies = [
    send(onceCommand(slot('lock', 1), joining(waiter('lock', 'a')))),
    send(onceCommand(slot('lock', 1), joining(waiter('lock', 'a')))),
    send(joining(waiter('lock', 'b'))),
    send(commandOf(joinLock, waiter('long'.repeat(100), 'a'), '', 60_000, 'ann')),
  ]
  send(joining(waiter('lock', 'a')))
  for (const reply of replies) {
    const id = must(/:(\d+)\r\n:[01]\r\n$/.exec(reply)?.[1], 'lease id')
    for (const spec of [renewLease, readLease, revokeLease]) send(commandOf(spec, id, 'ann'))
  }
  send(joining(waiter('lock', 'a')))
  return commands
}
