/** Backup test data that a restore must reproduce: keys of every type, TTLs, and tables with columns of every type. */
import assert from 'node:assert/strict'
import type { Connection } from '../../client/connection.ts'
import { replyText } from '../../client/reply.ts'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { contentsOf, DATABASES, fill } from '../released/contents.ts'
import { fillTables, tablesOf } from '../released/tables.ts'

const TTL_TOLERANCE_MS = 2_000

/** Results keyed by query. */
export type ExpectedContents = Readonly<Record<string, unknown>>

export async function fillAll(node: NodeProcess): Promise<void> {
  await fill(node, ENGINE_LEVEL)
  await fillTables(node)
}

/** Reads this node's local state through the client protocols. */
export async function readAll(node: NodeProcess): Promise<ExpectedContents> {
  return { ...(await contentsOf(node)), ...(await tablesOf(node)) }
}

/** What survives when a key is rewritten: its value and expiry time. Keyed by 'database key'. */
export type PlainKeys = ReadonlyMap<string, { readonly value: unknown; readonly endMs: number }>

export async function plainKeys(node: NodeProcess): Promise<PlainKeys> {
  const connection = await node.connect()
  const keys = new Map<string, { value: unknown; endMs: number }>()
  for (const database of DATABASES) {
    await connection.command('SELECT', database)
    const found = await connection.command('KEYS', '*')
    const names = found.kind === 'array' ? found.items.map((name) => replyText(name) ?? '').sort() : []
    for (const name of names) {
      const end = await connection.command('PEXPIRETIME', name)
      const endMs = end.kind === 'integer' ? Number(end.value) : 0
      keys.set(`${database} ${name}`, { value: await readValue(connection, name), endMs })
    }
  }
  connection.close()
  return keys
}

/** Members and fields are unordered, so they are sorted. */
async function readValue(connection: Connection, key: string): Promise<unknown> {
  const type = await connection.command('TYPE', key)
  const name = type.kind === 'status' ? type.text : ''
  const read = { string: 'GET', hash: 'HGETALL', set: 'SMEMBERS' }[name] ?? name
  const value = await connection.command(read, key)
  if (value.kind === 'map') return value.pairs.map((pair) => pair.map(replyText).join('=')).sort()
  return value.kind === 'set' ? value.items.map(replyText).sort() : value
}

/** Expiry times are recomputed from clocks that are only accurate to a second. */
export function assertPlainKeys(found: PlainKeys, expected: PlainKeys): void {
  assert.deepEqual([...found.keys()], [...expected.keys()])
  for (const [key, { value, endMs }] of expected) {
    assert.deepEqual(found.get(key)?.value, value, key)
    assert.ok(
      Math.abs((found.get(key)?.endMs ?? 0) - endMs) < TTL_TOLERANCE_MS,
      `${key} ends at another time`,
    )
  }
}

/** Compares key by key and row by row. */
export async function assertContents(node: NodeProcess, expected: ExpectedContents): Promise<void> {
  const found = await readAll(node)
  for (const [what, value] of Object.entries(expected))
    assert.deepEqual(found[what], value, `${node.name}: ${what}`)
  assert.deepEqual(Object.keys(found), Object.keys(expected))
}
