/**
 * The route recording: what the gateway proposes for the writes in routes-*.sql. Each line of a script is one message,
 * which every client sends to a node of its own. The lines after it have the answers and the proposed commands.
 */

import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import type { CopyChannel } from '../../api/sql-connection.ts'
import { commandRow } from '../../engine/commands/command-table.ts'
import { decodeHeld, decodeLockOrder } from '../../engine/locks/lock-codec.ts'
import { LOCK_KINDS } from '../../engine/locks/lock-request.ts'
import { compiledWritePlan } from '../../engine/write-plans/compiled.ts'
import type { Dialect } from '../../sql/environment.ts'
import { decodeInputs } from '../../sql/write-format/codec.ts'
import { readCommittedTable, SECTIONS, sectionReader } from '../../sql/write-format/commit-request.ts'
import { lowerLimits } from '../node-sim/transactions/row-limit.ts'
import { LocalSession, RecordedOutput } from '../postgres/local-session.ts'
import { SqlNode } from './sql-node.ts'

export interface RouteScript {
  readonly name: string
  readonly clients: readonly (keyof typeof CLIENTS)[]
}

export const ROUTE_SCRIPTS: readonly RouteScript[] = [
  { name: 'routes-plain.sql', clients: ['classic', 'postgres', 'connection'] },
  { name: 'routes-postgres.sql', clients: ['postgres', 'connection'] },
]

export function pathOfScript({ name }: RouteScript): string {
  return fileURLToPath(new URL(name, import.meta.url))
}

const MARK = '-->'

/** Sends a message, and returns its row counts, command tags or error. */
type Send = (text: string) => Promise<string>

const CLIENTS: Readonly<Record<'classic' | 'postgres' | 'connection', (node: SqlNode) => Send>> = {
  classic: (node) => requests(node, 'classic'),
  postgres: (node) => requests(node, 'postgres'),
  connection: connectionTo,
}

function requests(node: SqlNode, dialect: Dialect): Send {
  return async (text) => {
    const { results, error } = await node.answer(text, [], {}, { dialect })
    if (error === null) return results.map(({ count }) => count).join()
    return error.kind === 'sql' ? error.failure.code : error.code
  }
}

/** The input of a COPY follows it in a comment, with a space between rows. */
function connectionTo(node: SqlNode): Send {
  const session = new LocalSession(node)
  return async (text) => {
    const copy: CopyChannel = {
      receive: (_format, _oid, _width, receiver) =>
        setImmediate(() => {
          receiver.data(Buffer.from(text.replace(/.*-- /, '').replaceAll(' ', '\n')))
          receiver.end(null)
        }),
      resume() {},
      send() {},
    }
    const connection = await session.connection()
    const output = Object.assign(new RecordedOutput(connection), { copy })
    connection.query(text, output)
    return (await output.ended)?.code ?? output.tags.join()
  }
}

function describe(name: string, args: readonly Buffer[]): string {
  const [first, ...rest] = args as [Buffer, ...Buffer[]]
  switch (name) {
    case 'internal|held': {
      const { inner } = decodeHeld(args)
      return describe(commandRow(inner.code).name, inner.args)
    }
    case 'internal|changerows':
    case 'internal|deleterows':
      return `write(${listed(rest.flatMap((arg, at) => (at % 2 === 0 ? planOf(arg, rest[at + 1] as Buffer) : [])))})`
    case 'internal|lock': {
      const kinds = decodeLockOrder(first).requests.map(({ name, mode }) =>
        name[0] === LOCK_KINDS.object ? mode : keyOf(LOCK_KINDS, name[0]),
      )
      return `lock(${listed(kinds.sort())})`
    }
    case 'internal|commit':
      return `commit(${listed(rest.map(sectionOf))})`
    default:
      return name.replace('internal|', '')
  }
}

function planOf(template: Buffer, inputs: Buffer): string {
  const { rows, keys } = decodeInputs(inputs)
  return `${compiledWritePlan(template).kind} ${rows.length + keys.length}`
}

function sectionOf(section: Buffer): string {
  return section[0] === SECTIONS.rows
    ? `${readCommittedTable(sectionReader(section)).rows.length} rows`
    : keyOf(SECTIONS, section[0])
}

function keyOf(table: Readonly<Record<string, unknown>>, value: unknown): string {
  return Object.keys(table).find((key) => table[key] === value) as string
}

/** A run of equal words appears once, with its length. */
function listed(words: readonly string[]): string {
  const runs: { readonly word: string; length: number }[] = []
  for (const word of words) {
    const last = runs.at(-1)
    if (last?.word === word) last.length++
    else runs.push({ word, length: 1 })
  }
  return runs.map(({ word, length }) => (length === 1 ? word : `${word} ×${length}`)).join(', ')
}

/** Runs the script, and returns it with what happens now. */
export async function recordRoutes(script: RouteScript): Promise<string> {
  const clients = script.clients.map((name) => {
    const node = new SqlNode()
    node.executor.isRecording = true
    return { name, seen: node.executor.seen, send: CLIENTS[name](node) }
  })
  const restoreLimits = lowerLimits({ sqlChangedRows: 20, sqlCommitRows: 40 })
  const lines: string[] = []
  for (const line of readFileSync(pathOfScript(script), 'utf8').split('\n')) {
    if (!line.startsWith(MARK)) lines.push(line)
    if (line === '' || line.startsWith('--')) continue
    for (const { name, seen, send } of clients) {
      const answer = await send(line)
      const writes = seen
        .splice(0)
        .flatMap(({ command: { spec, args } }) => (spec.kind === 'read' ? [] : describe(spec.name, args)))
      lines.push(`${MARK} ${name.padEnd(10)} | ${answer} | ${listed(writes) || 'nothing'}`)
    }
  }
  restoreLimits()
  return lines.join('\n')
}
