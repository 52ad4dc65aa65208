/** Setup of the owner workload: its tables, topic and accounts. Concurrent requests take fewer entries. */
import { ENGINE_LEVEL } from '../../../engine/level.ts'
import { askSql } from '../sql-client.ts'
import { PASSWORD } from '../user-oracle.ts'
import { type ClientWorld, pickMachine, repeat } from '../workload.ts'
import type { OwnerScriptDeps } from './owner-script.ts'

const POLL_MS = 20
const RETRY_MS = 400
/** The oracle reads the first three columns. */
const COLUMNS = 'token INT, made BIGINT DEFAULT SNOWFLAKE_ID(), n INT'
const SCHEMA = [
  `CREATE USER TABLE IF NOT EXISTS notes (${COLUMNS}, mark INT, id INT PRIMARY KEY)`,
  `CREATE TABLE IF NOT EXISTS marks (${COLUMNS}, PRIMARY KEY (token)) WITH (ACCESS_LEVEL = 'public')`,
  // A wrong clock can be weeks ahead, and messages must not expire.
  'CREATE TOPIC IF NOT EXISTS feed WITH (retention_seconds = NULL)',
  ...['INSERT', 'UPDATE'].map(
    (change) => `ALTER TOPIC feed ADD SOURCE notes ON ${change} WITH (payload = 'full')`,
  ),
]

/** The transactions of the role `user` cannot use layers. */
export function creationOf(name: string, { params }: ClientWorld): string {
  return `CREATE USER IF NOT EXISTS ${name} PASSWORD '${PASSWORD}' ROLE ${params.usesLayers ? 'service' : 'user'}`
}

/** Repeats each request until it has succeeded. */
export function setUp({ shared, random, names, attempts }: OwnerScriptDeps): void {
  const left = new Set([
    `BEGIN; ${SCHEMA.join('; ')}; COMMIT`,
    ...names.map((name) => creationOf(name, shared)),
  ])
  let dueMs = 0
  const send = (): void => {
    const machine = pickMachine(shared, random)
    if (shared.world.nowMs < dueMs || machine?.node?.engine.engineLevel !== ENGINE_LEVEL) return
    dueMs = shared.world.nowMs + RETRY_MS
    for (const text of left) {
      askSql(machine, text, ({ error }) => {
        if (error === null || (error.kind === 'sql' && error.failure.form.state === '42710'))
          left.delete(text)
        attempts.isReady = left.size === 0
      })
    }
  }
  repeat(shared, random, 'setup', 0, send, POLL_MS)
}
