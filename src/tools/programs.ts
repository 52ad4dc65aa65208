/**
 * Application test runner (`npm run tool -- programs [NAME…] [--redis]`): runs popular Redis queue and lock
 * libraries, each in its documented use cases, on a three-node cluster. With --redis it runs them on redis-server,
 * where they must also pass. It installs what is missing. `-- failover [--jobs N] [--kills N]` runs BullMQ while
 * leaders are killed, and `-- groups [--jobs N] [--kills N]` does the same with a consumer group of a stream.
 * `-- large [--jobs N]` runs the queue libraries' operations on a whole queue. The exit status
 * is 1 on a failure and 2 if something is not installed. `-- postgres [NAME…]` runs PostgreSQL's drivers, ORMs and
 * applications on Kvorum and on PostgreSQL, which is also done if nothing is named. `-- sentinel [NAME…] [--kills N]
 * [--fault FAULT]` measures the pause of clients in Sentinel mode. FAULT is kill, stop, transfer or freeze.
 * `-- redis-cluster [NAME…]` runs the clients of Redis Cluster on a real one and on Kvorum.
 * `-- caches` runs the cache stores of Django and Rails under a limit, beside BullMQ.
 */

import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { RULE_TIMES, withCluster } from '../testing/processes/cluster.ts'
import { clusterEnvironment, withKvorumSlots, withRedisSlots } from '../testing/processes/slot-clusters.ts'
import {
  APPLICATIONS,
  type Application,
  findApplication,
  LARGE_APPLICATIONS,
  runApplication,
} from '../testing/programs/applications.ts'
import { CLUSTER_PROGRAMS } from '../testing/programs/cluster-programs.ts'
import { runFailover } from '../testing/programs/failover.ts'
import {
  APPS,
  CONTROLS,
  GUIDES,
  runAppOnKvorum,
  runAppOnPostgres,
} from '../testing/programs/postgres/apps.ts'
import { DRIVERS, runDriversOnKvorum, runDriversOnPostgres } from '../testing/programs/postgres/drivers.ts'
import { checkIsolation } from '../testing/programs/postgres/isolation.ts'
import { ORMS, type Orm, runOrm } from '../testing/programs/postgres/orms.ts'
import { type TestEndpoint, withKvorum, withPostgres } from '../testing/programs/postgres/servers.ts'
import type { StepResults } from '../testing/programs/postgres/step-runner.ts'
import { runStreamReaders, STREAM_READERS } from '../testing/programs/postgres/stream-readers.ts'
import {
  LEADER_FAULTS,
  runSentinelFailover,
  SENTINEL_CLIENTS,
  sentinelReport,
} from '../testing/programs/sentinel-failover.ts'
import { findRedisServer, startRedisServer } from '../testing/redis-server.ts'
import { runGroupFailover } from '../testing/scenarios/consumer-group.ts'

const INSTALLER = fileURLToPath(new URL('../../scripts/install-test-packages.mjs', import.meta.url))
const LARGE = 'large'
const FAILOVER = 'failover'
const GROUPS = 'groups'
const POSTGRES = 'postgres'

const { values, positionals } = parseArgs({
  options: {
    redis: { type: 'boolean', default: false },
    jobs: { type: 'string' },
    kills: { type: 'string', default: '10' },
    fault: { type: 'string', default: 'kill' },
  },
  allowPositionals: true,
})
const see = (text: string): boolean => process.stdout.write(text)
if (positionals[0] === POSTGRES) process.exitCode = await runPostgresClients(positionals.slice(1))
else if (positionals[0] === 'sentinel') process.exitCode = await runSentinelClients(positionals.slice(1))
else if (positionals[0] === 'redis-cluster') process.exitCode = await runClusterClients(positionals.slice(1))
else
  process.exitCode =
    (await main()) || (positionals.length === 0 && !values.redis ? await runPostgresClients([]) : 0)

async function runClusterClients(names: readonly string[]): Promise<number> {
  const programs = CLUSTER_PROGRAMS.filter(({ name }) => names.length === 0 || names.includes(name))
  if (programs.length < names.length)
    throw new Error(`The programs are ${CLUSTER_PROGRAMS.map(({ name }) => name)}`)
  if (!areInstalled(programs)) return 2
  let status = 0
  for (const withSlots of [withRedisSlots, withKvorumSlots])
    await withSlots({}, async (cluster) => {
      for (const program of programs) {
        const { hasPassed, output } = await runApplication(program, clusterEnvironment(cluster))
        console.log(`${hasPassed ? 'Passed' : `${output}FAILED`} on ${cluster.name}: ${program.name}`)
        if (!hasPassed) status = 1
      }
    })
  return status
}

async function runSentinelClients(names: readonly string[]): Promise<number> {
  const clients = SENTINEL_CLIENTS.filter(({ name }) => names.length === 0 || names.includes(name))
  if (clients.length < names.length)
    throw new Error(`The clients are ${SENTINEL_CLIENTS.map(({ name }) => name)}`)
  if (!Object.hasOwn(LEADER_FAULTS, values.fault))
    throw new Error(`The faults are ${Object.keys(LEADER_FAULTS)}`)
  if (!areInstalled(clients)) return 2
  const fault = values.fault as keyof typeof LEADER_FAULTS
  console.log(
    sentinelReport(
      await runSentinelFailover({
        clients,
        fault,
        rounds: Number(values.kills),
        flags: RULE_TIMES,
        say: console.log,
      }),
    ),
  )
  return 0
}

async function runPostgresClients(names: readonly string[]): Promise<number> {
  const known = [...DRIVERS, ...STREAM_READERS, ...ORMS, ...APPS]
  const unknown = names.find((wanted) => !known.some(({ name }) => name === wanted))
  if (unknown !== undefined) throw new Error(`There is no program ${unknown}`)
  const isNamed = ({ name }: Application): boolean => names.length === 0 || names.includes(name)
  const [drivers, programs] = [DRIVERS.filter(isNamed), [...ORMS, ...APPS].filter(isNamed)]
  const readers = STREAM_READERS.filter(isNamed)
  if (!areInstalled([...drivers, ...readers, ...programs])) return 2
  if (drivers.length > 0) await runDrivers(drivers)
  if (readers.length > 0) {
    await runStreamReaders(readers)
    console.log(`Passed on PostgreSQL and on Kvorum: ${readers.map(({ name }) => name).join(', ')}`)
  }
  return programs.length === 0 || (await runPrograms(programs)) ? 0 : 1
}

/** Prints the output of each program that fails, and then a table of the results. Returns whether all passed. */
async function runPrograms(programs: readonly Orm[]): Promise<boolean> {
  const rows = ['| Program | PostgreSQL | Kvorum |', '|---|---|---|']
  let haveAllPassed = true
  const cell = ({ hasPassed, steps, failedSteps, output }: StepResults): string => {
    if (hasPassed) return `${steps} steps passed`
    haveAllPassed = false
    see(output)
    return `FAILED: ${failedSteps.join('; ') || 'the program ended early'}`
  }
  await withPostgres((postgres) =>
    withKvorum(async (endpoint, cluster) => {
      for (const program of programs) {
        console.log(`--- ${program.name}`)
        const isOrm = ORMS.includes(program)
        const runControl = (server: TestEndpoint): Promise<StepResults> =>
          (isOrm ? runOrm : runAppOnPostgres)(program, server)
        const installation = CONTROLS[program.name]
        const control = await (installation === undefined && program.version === undefined
          ? runControl(postgres)
          : withPostgres(runControl, program.version, installation))
        const follower = await endpoint(1)
        const result = await (isOrm
          ? runOrm(program, follower)
          : runAppOnKvorum(program, follower, cluster, control))
        rows.push(`| ${program.name} | ${cell(control)} | ${cell(result)} |`)
      }
      const tenants = programs.flatMap(({ name }) => GUIDES[name] ?? [])
      if (tenants.length < 2 || !haveAllPassed) return
      for (const own of tenants)
        for (const other of tenants.filter((one) => one !== own))
          await checkIsolation(await endpoint(1), cluster.node(0), own, other)
      rows.push(`| isolation of ${tenants.map(({ role }) => role).join(' and ')} | | passed |`)
    }),
  )
  console.log(rows.join('\n'))
  return haveAllPassed
}

async function runDrivers(drivers: readonly Application[]): Promise<void> {
  const shown = drivers.map(({ name }) => name).join(', ')
  await runDriversOnPostgres(drivers)
  console.log(`Passed on PostgreSQL: ${shown}`)
  await runDriversOnKvorum(drivers)
  console.log(`Passed on Kvorum: ${shown}`)
}

async function main(): Promise<number> {
  const names = positionals.filter((name) => ![LARGE, FAILOVER, GROUPS].includes(name))
  const named = [...names.map(findApplication), ...(positionals.includes(LARGE) ? LARGE_APPLICATIONS : [])]
  const applications = positionals.length === 0 ? APPLICATIONS : named
  const needed = positionals.includes(FAILOVER) ? [...applications, findApplication('bullmq')] : applications
  if (!areInstalled(needed)) return 2
  if (values.jobs !== undefined) process.env.JOBS = values.jobs
  const failed: string[] = []
  for (const { name, command, args } of applications) {
    console.log(`--- ${name}`)
    if (!(await onServer((port) => runApplication({ command, args }, port, see)))) failed.push(name)
  }
  if (positionals.includes(FAILOVER)) await failover(Number(values.jobs ?? 100_000), Number(values.kills))
  if (positionals.includes(GROUPS)) await groupFailover(Number(values.jobs ?? 100_000), Number(values.kills))
  console.log(failed.length === 0 ? 'All passed' : `FAILED: ${failed.join(', ')}`)
  return failed.length === 0 ? 0 : 1
}

function areInstalled(applications: readonly Application[]): boolean {
  const isMissing = ({ needs }: Application): boolean => !existsSync(needs)
  const sets = applications.filter(isMissing).map((one) => (APPS.includes(one) ? 'apps' : 'programs'))
  for (const set of new Set(sets)) spawnSync(process.execPath, [INSTALLER, set], { stdio: 'inherit' })
  const missing = applications.filter(isMissing).map(({ name }) => name)
  if (missing.length > 0) console.error(`Cannot run here: ${missing.join(', ')} not installed`)
  return missing.length === 0
}

/** Each application gets its own server, so that its leftovers do not affect the next one. */
async function onServer(use: (port: number) => Promise<{ readonly hasPassed: boolean }>): Promise<boolean> {
  if (!values.redis) {
    return withCluster({}, async (cluster) => {
      const { hasPassed } = await use(cluster.node(0).options.redisPort)
      if (!hasPassed) await cluster.show()
      return hasPassed
    })
  }
  const server = await startRedisServer(findRedisServer())
  try {
    return (await use(server.port)).hasPassed
  } finally {
    await server.stop()
  }
}

async function failover(jobs: number, kills: number): Promise<void> {
  const { seconds, again, longestGapMs, longestStartMs } = await runFailover({
    jobs,
    kills,
    say: console.log,
  })
  console.log(
    `${jobs} jobs, all of them done, in ${seconds.toFixed(0)} s with ${kills} leaders killed; ` +
      `${again} ran more than once; a node was away for ${(longestStartMs / 1_000).toFixed(1)} s at most, ` +
      `and meanwhile no job ran for ${(longestGapMs / 1_000).toFixed(1)} s at most`,
  )
}

async function groupFailover(entries: number, kills: number): Promise<void> {
  const { seconds, reread, claimed, longestGapMs } = await runGroupFailover({
    entries,
    kills,
    say: console.log,
  })
  console.log(
    `${entries} entries, all acknowledged and none delivered twice by >, in ${seconds.toFixed(0)} s with ${kills} ` +
      `leaders killed; ${reread} were read again with the ID 0 and ${claimed} were claimed; ` +
      `the longest pause was ${(longestGapMs / 1_000).toFixed(1)} s`,
  )
}
