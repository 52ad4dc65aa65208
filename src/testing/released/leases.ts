/**
 * Lease fixtures: the leases and keys in the stored data directories, backups and replies from cluster version 9 on.
 */
import assert from 'node:assert/strict'
import { replyText } from '../../client/reply.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { kvCommand } from '../../engine/kv/kv-command.ts'
import { toByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { httpRequest } from '../clients/http-client.ts'
import { EngineClient, type TestArgument } from '../engine/engine-client.ts'
import { kvPut, kvRequest } from '../engine/kv-requests.ts'
import type { NodeEndpoint } from '../processes/node-process.ts'
import type { FixtureContents } from './contents.ts'

const { grantLease, renewLease, revokeLease, readLease, endLeases } = internalCommands

/**
 * Creates a renewed lease with two keys, and a revoked one. The key `lease:PART:id` holds the id of the first. It was
 * under that lease too, until it was overwritten.
 */
export async function fillLeases(node: NodeEndpoint, part: string): Promise<void> {
  const request = async (method: string, path: string, body: string | object = ''): Promise<string> => {
    const { status, text } = await httpRequest(node.options.httpPort, `/v1/${path}`, { method, body })
    assert.ok(status < 300, `${method} ${path}: ${status} ${text}`)
    return text
  }
  const grant = async (...names: string[]): Promise<number> => {
    const { id } = JSON.parse(await request('POST', 'leases', { ttl: `${limits.longestLeaseMs}ms` }))
    for (const name of names) await request('PUT', `kv/lease:${part}:${name}?lease=${id}`, name)
    return id
  }
  const id = await grant('a', 'b', 'id')
  await request('POST', `leases/${id}/renew`)
  await request('PUT', `kv/lease:${part}:id`, String(id))
  await request('DELETE', `leases/${await grant('revoked')}`)
}

/** The live leases of fillLeases() by id, without the remaining time. */
export async function leasesOf(node: NodeEndpoint): Promise<FixtureContents> {
  const leases: Record<string, unknown> = {}
  for (const key of await keysLike(node, 'lease:*:id')) {
    const { text: id } = await httpRequest(node.options.httpPort, `/v1/kv/${key}`)
    const { status, json } = await httpRequest(node.options.httpPort, `/v1/leases/${id}`)
    const { remaining_ms: _, ...lease } = json()
    if (status !== 404) leases[id] = lease
  }
  return leases
}

/** The keys that fillLeases() left under a lease. */
export function leasedKeys(node: NodeEndpoint): Promise<string[]> {
  return keysLike(node, 'lease:*:[ab]')
}

/** Checks that stored leases still work: each can be renewed, and revoking it deletes exactly its keys. */
export async function renewAndRevoke(node: NodeEndpoint, leases: FixtureContents): Promise<void> {
  const ids = Object.keys(leases)
  assert.ok(ids.length > 0, 'there are stored leases')
  for (const [i, id] of ids.entries()) {
    assert.equal((await leasedKeys(node)).length, 2 * (ids.length - i))
    const { httpPort } = node.options
    assert.equal((await httpRequest(httpPort, `/v1/leases/${id}/renew`, { method: 'POST' })).status, 200)
    assert.equal((await httpRequest(httpPort, `/v1/leases/${id}`, { method: 'DELETE' })).status, 204)
  }
  assert.deepEqual(await leasedKeys(node), [])
  assert.equal((await keysLike(node, 'lease:*:id')).length, ids.length)
}

async function keysLike(node: NodeEndpoint, pattern: string): Promise<string[]> {
  const connection = await node.connect()
  const keys = await connection.command('KEYS', pattern)
  connection.close()
  assert.ok(keys.kind === 'array')
  return keys.items.map((key) => replyText(key) ?? '').sort()
}

/** Every lease command, accepted and refused. It must run first on a new engine, because ids are revisions. */
export function leaseSession(): TestArgument[][] {
  const client = new EngineClient()
  const commands: TestArgument[][] = []
  const send = ({ name, code }: { name: string; code: number }, ...words: TestArgument[]): Buffer => {
    commands.push([name, ...words])
    return client.write({ code, database: 0, args: words.map((word) => Buffer.from(`${word}`, 'latin1')) })
  }
  const grant = (ttlMs: number, asker: string): number => Number(`${send(grantLease, ttlMs, asker)}`.slice(1))
  const put = (id: number, asker: string, ...keys: string[]): void => {
    const then = keys.map((key) => kvPut(key, 'value', { expiry: { kind: 'lease', id, asker } }))
    const { spec, args } = kvCommand(0, kvRequest({ then }))
    send(spec, ...args.map((arg) => toByteString(arg)))
  }
  const [kept, revoked, expiring] = [grant(60_000, ''), grant(60_000, 'ann'), grant(1_000, '')]
  put(kept, '', 'kept:a', 'kept:b', 'moved')
  put(revoked, 'ann', 'revoked', 'moved')
  put(revoked, 'bob', 'refused')
  put(expiring, '', 'expiring')
  put(kept, '', ...Array.from({ length: limits.leaseKeys }, (_, i) => `too many ${i}`))
  for (const command of [renewLease, readLease, revokeLease, renewLease])
    for (const asker of ['bob', 'ann']) send(command, revoked, asker)
  // Each stored command advances the clock by 7 ms.
  for (let i = 0; i < 150; i++) send(endLeases, kept, expiring)
  for (const id of [kept, expiring]) send(readLease, id, '')
  return commands
}
