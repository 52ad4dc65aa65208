/** LATENCY: reports this node's latency monitor and per-command histograms. */
import {
  arrayReply,
  errorReply,
  integerReply,
  mapReply,
  textReply,
  verbatimReply,
} from '../../protocol/reply.ts'
import type { FrontendContext } from '../context.ts'
import { localCommand } from '../local-command.ts'
import type { CommandEntry } from '../registry/commands.ts'
import type { LATENCY_EVENTS, LatencyMonitor } from '../stats/latency.ts'
import { helpOf } from './help.ts'

const row = {
  group: 'server',
  since: '2.8.13',
  flags: ['admin', 'noscript', 'loading', 'stale'],
  categories: ['@admin', '@slow', '@dangerous'],
}
const BAR_WIDTH = 60

const latest = localCommand('latency|latest', {
  ...row,
  summary: 'Returns the latest and the highest latency of each event.',
  note: 'The events are `command`, `fast-command` and `event-loop`.',
  run: (_client, _args, frontend) => {
    const { latency } = frontend.slow
    return arrayReply(
      latency.events.map((event) => {
        const last = latency.history(event).at(-1)
        const times = [last?.atSeconds ?? 0, last?.ms ?? 0, latency.maxMs(event)]
        return arrayReply([textReply(event), ...times.map(integerReply)])
      }),
    )
  },
})

const history = localCommand('latency|history', {
  ...row,
  syntax: 'event:string',
  summary: 'Returns the latency samples of an event, at most one per second.',
  run: (_client, args, frontend) => {
    const samples = frontend.slow.latency.history((args[0] as Buffer).toString('latin1'))
    return arrayReply(samples.map(({ atSeconds, ms }) => arrayReply([atSeconds, ms].map(integerReply))))
  },
})

const reset = localCommand('latency|reset', {
  ...row,
  syntax: '[event:string]...',
  summary: 'Deletes the latency samples of the given events, or of all events.',
  run: (_client, args, frontend) =>
    integerReply(frontend.slow.latency.reset(args.map((event) => event.toString('latin1')))),
})

const graph = localCommand('latency|graph', {
  ...row,
  syntax: 'event:string',
  summary: 'Returns a latency graph for an event.',
  run: (_client, args, frontend) => {
    const event = (args[0] as Buffer).toString('latin1')
    const samples = frontend.slow.latency.history(event)
    if (samples.length === 0) return errorReply(`ERR No samples available for event '${event}'`)
    const maxMs = frontend.slow.latency.maxMs(event)
    const lines = samples.map(({ atSeconds, ms }) => {
      const bar = '#'.repeat(Math.max(1, Math.round((ms / maxMs) * BAR_WIDTH)))
      return `${new Date(atSeconds * 1000).toISOString().slice(0, 19)} ${bar} ${ms} ms`
    })
    return verbatimReply('txt', `${event} - high ${maxMs} ms\n${lines.join('\n')}\n`)
  },
})

const doctor = localCommand('latency|doctor', {
  ...row,
  summary: 'Returns a readable report on latency events.',
  note: 'The report has different wording.',
  run: (_client, _args, frontend) => verbatimReply('txt', diagnosis(frontend.slow.latency)),
})

const histogram = localCommand('latency|histogram', {
  ...row,
  syntax: '[command:string]...',
  since: '7.0.0',
  summary:
    'Returns latency histograms for the given commands, or for all commands. Buckets are powers of two, in microseconds.',
  note: 'Latency is measured from when a command is read until its reply is ready.',
  run: (_client, args, frontend) => {
    const measured = chosen(args, frontend).filter(({ stats }) => stats.micros !== null)
    return mapReply(measured.flatMap(({ spec, stats }) => [textReply(spec.name), bucketsReply(stats.micros)]))
  },
})

export const latency = localCommand('latency', {
  ...row,
  flags: [],
  categories: ['@slow'],
  summary: 'A container for latency commands.',
  subcommands: [latest, history, reset, graph, doctor, histogram, helpOf('latency', '2.8.13')],
})

/** Returns the named commands, or all. A container is expanded to its subcommands. */
function chosen(args: readonly Buffer[], frontend: FrontendContext): CommandEntry[] {
  const { commands } = frontend
  const top =
    args.length === 0
      ? [...commands.byName.values()]
      : args.map((name) => commands.find(name.toString('latin1'))).filter((entry) => entry !== null)
  return top.flatMap((entry) => (entry.subcommands === null ? [entry] : [...entry.subcommands.values()]))
}

/** The call count and a cumulative histogram, as in Redis 7. */
function bucketsReply(micros: Float64Array | null): Buffer {
  let calls = 0
  const buckets = [...(micros ?? [])].flatMap((count, i) => {
    calls += count
    return count === 0 ? [] : [integerReply(2 ** i), integerReply(calls)]
  })
  return mapReply([textReply('calls'), integerReply(calls), textReply('histogram_usec'), mapReply(buckets)])
}

function diagnosis(monitor: LatencyMonitor): string {
  if (monitor.thresholdMs === 0) {
    return 'Latency monitoring is off. Turn it on with CONFIG SET latency-monitor-threshold <milliseconds>.\n'
  }
  const { events } = monitor
  if (events.length === 0) return `No event took ${monitor.thresholdMs} ms or more.\n`
  const lines = events.map((event) => {
    const samples = monitor.history(event)
    return `- ${event}: ${samples.length} latency spikes, highest ${monitor.maxMs(event)} ms. ${MEANING[event]}`
  })
  return `${lines.join('\n')}\n`
}

const MEANING: Readonly<Record<(typeof LATENCY_EVENTS)[number], string>> = {
  command:
    'This is the time from when a command is read until its reply is ready. For writes, it includes replication ' +
    'to a quorum. Check SLOWLOG GET for slow commands, and /metrics for disk and network latency.',
  'fast-command': 'Commands that need little CPU time were slow. Check the disks, the network and the load.',
  'event-loop':
    'The process was busy or was not scheduled. Check CPU usage, and look for very large values, KEYS and large SCAN pages.',
}
