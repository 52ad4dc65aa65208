/** MEMORY: statistics of this process. MEMORY USAGE is a cluster read (engine/values/any/memory.ts). */
import { totalmem } from 'node:os'
import { integerReply, mapReply, OK_REPLY, textReply, verbatimReply } from '../../protocol/reply.ts'
import type { FrontendContext } from '../context.ts'
import { localCommand } from '../local-command.ts'
import { helpOf } from './help.ts'

const row = {
  group: 'server',
  since: '4.0.0',
  flags: [],
  categories: ['@slow'],
}
const MiB = 1024 * 1024

const stats = localCommand('memory|stats', {
  ...row,
  summary: 'Returns details about the memory usage of this process.',
  note: 'Reports the memory of the Kvorum process.',
  run: (client, _args, frontend) => {
    const { rss, heapTotal, heapUsed, external, arrayBuffers } = process.memoryUsage()
    const keys = frontend.topology
      .statusFor(client)
      .keyspace.reduce((sum, database) => sum + database.keys, 0)
    const facts: readonly (readonly [string, number])[] = [
      ['peak.allocated', process.resourceUsage().maxRSS * 1024],
      ['total.allocated', heapUsed + external],
      ['clients.normal', repliesWaiting(frontend)],
      ['keys.count', keys],
      ['allocator.allocated', heapUsed],
      ['allocator.active', heapTotal],
      ['allocator.resident', rss],
      ['external', external],
      ['buffers', arrayBuffers],
    ]
    return mapReply(facts.flatMap(([name, value]) => [textReply(name), integerReply(value)]))
  },
})

const doctor = localCommand('memory|doctor', {
  ...row,
  summary: 'Reports memory problems of this process.',
  run: (_client, _args, frontend) => verbatimReply('txt', diagnosis(frontend)),
})

const purge = localCommand('memory|purge', {
  ...row,
  summary: 'Has no effect, because the runtime collects garbage automatically.',
  run: () => OK_REPLY,
})

const mallocStats = localCommand('memory|malloc-stats', {
  ...row,
  summary: 'Returns the memory statistics of the Node.js runtime.',
  run: () => {
    const lines = Object.entries(process.memoryUsage()).map(([name, bytes]) => `${name}: ${bytes}`)
    return verbatimReply('txt', `${lines.join('\n')}\n`)
  },
})

export const memory = localCommand('memory', {
  ...row,
  summary: 'A container for memory commands.',
  subcommands: [stats, doctor, purge, mallocStats, helpOf('memory', '4.0.0')],
})

function repliesWaiting(frontend: FrontendContext): number {
  let bytes = 0
  for (const client of frontend.clients.all.values()) bytes += client.replyBytes
  return bytes
}

function diagnosis(frontend: FrontendContext): string {
  const { rss } = process.memoryUsage()
  const found: string[] = []
  if (rss > totalmem() / 2) {
    found.push(`This process uses ${Math.round(rss / MiB)} MiB, more than half of the machine's memory.`)
  }
  const waiting = repliesWaiting(frontend)
  if (waiting > 64 * MiB) {
    found.push(
      `${Math.round(waiting / MiB)} MiB of replies are queued for slow clients. See the omem field of CLIENT LIST.`,
    )
  }
  return `${found.length === 0 ? 'No memory problems were found.' : found.join('\n')}\n`
}
