/**
 * Cost benchmark (npm run tool -- bench-cost [WORD...]): runs the most expensive permitted requests, each on a fresh
 * node with `--memory 512mb` that has just restarted. A request is made smaller until it is no longer refused. Prints
 * the CPU time of the node's event loop and the peak of its resident memory, refused attempts included, and fails
 * beyond the bounds. Linux only.
 */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { encodeRequest } from '../testing/clients/resp-client.ts'
import { askSql } from '../testing/clients/sql-request.ts'
import type { TestArgument } from '../testing/engine/engine-client.ts'
import { withCluster } from '../testing/processes/cluster.ts'
import type { NodeProcess } from '../testing/processes/node-process.ts'
import { mainThreadUs, memoryBytes } from '../testing/processes/statistics.ts'
import { REDIS_CASES } from './bench/cost/redis-cases.ts'
import { SCRIPT_CASES } from './bench/cost/script-cases.ts'
import { SQL_CASES } from './bench/cost/sql-cases.ts'

const MEMORY_MIB = 512
/** The longest pause that a cluster survives. */
const PAUSE_SECONDS = 6
const SHRINK = 0.85
const END = 'end of the requests'
/** Enough for the replies to MULTI and to what it queues, and the beginning of the next one. */
const KEPT_CHARACTERS = 200_000

interface Case {
  readonly name: (size: number) => string
  /** A size of 1 means that the request cannot shrink and that the cost meter may abort it. */
  readonly size: number
  readonly isBatched?: boolean
  readonly setup: (node: NodeProcess) => Promise<unknown>
  /** Resolves with the error, or null. */
  readonly request: (node: NodeProcess, size: number) => Promise<string | null>
}

/** Sends the commands in one pipeline; resolves with the first error among the beginning of the replies. */
async function send(
  { options }: NodeProcess,
  commands: readonly (readonly TestArgument[])[],
): Promise<string | null> {
  const socket = connect(options.redisPort, options.host).setEncoding('latin1')
  await once(socket, 'connect')
  for (const words of [...commands, ['ECHO', END]]) socket.write(encodeRequest(words))
  let head = ''
  let tail = ''
  for await (const chunk of socket) {
    if (head.length < KEPT_CHARACTERS) head += chunk
    tail = (tail + chunk).slice(-2 * END.length)
    if (tail.includes(END)) return /^-[A-Z].*/m.exec(head)?.[0] ?? null
  }
  return 'the connection was closed'
}

const cases: Case[] = [
  ...REDIS_CASES.map(({ setup, request, ...rest }) => ({
    ...rest,
    setup: async (node: NodeProcess) => {
      for (const words of setup()) {
        const error = await send(node, [words])
        if (error !== null) throw new Error(error)
      }
    },
    request: (node: NodeProcess, trialSize: number) => send(node, request(trialSize)),
  })),
  ...SCRIPT_CASES.map(({ name, script }) => ({
    name: () => name,
    size: 1,
    setup: async () => {},
    request: (node: NodeProcess) => send(node, [['EVAL', script, 0]]),
  })),
  ...SQL_CASES.map(({ name, setup, request, ...choice }) => ({
    name: () => name,
    size: 1,
    setup: async (node: NodeProcess) => {
      for (const sql of setup) {
        const { error } = await askSql(node, sql, choice)
        if (error !== null) throw new Error(error.message)
      }
    },
    request: async (node: NodeProcess) => (await askSql(node, request, choice)).error?.message ?? null,
  })),
]

function peakMiB({ pid }: NodeProcess): number {
  return Math.round(memoryBytes(pid, 'VmHWM') / 2 ** 20)
}

async function measure(node: NodeProcess, { name, size, isBatched, setup, request }: Case): Promise<void> {
  await setup(node)
  node.signal('SIGTERM')
  await node.exited()
  await node.restart()
  // Resets the peak.
  writeFileSync(`/proc/${node.pid}/clear_refs`, '5')
  let seconds = 0
  for (let trialSize = size; ; trialSize = Math.floor(trialSize * SHRINK)) {
    const sinceUs = mainThreadUs(node.pid)
    const error = await request(node, trialSize)
    seconds = Math.max(seconds, (mainThreadUs(node.pid) - sinceUs) / 1e6)
    if (error !== null) console.error(`  ${name(trialSize)}: ${error} (${peakMiB(node)} MiB)`)
    if (error !== null && trialSize > 1) continue
    const peak = peakMiB(node)
    console.log(`| ${name(trialSize)} | ${seconds.toFixed(1)} s | ${peak} MiB |`)
    if ((seconds > PAUSE_SECONDS && isBatched !== true) || peak > MEMORY_MIB) process.exitCode = 1
    return
  }
}

const words = process.argv.slice(2)
console.log('| request | CPU time | peak memory |\n|---|---|---|')
for (const one of cases) {
  if (words.length > 0 && !words.some((word) => one.name(one.size).includes(word))) continue
  await withCluster({ size: 1, flags: { memory: `${MEMORY_MIB}mb` } }, (cluster) =>
    measure(cluster.node(0), one),
  )
}
