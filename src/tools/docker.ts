/**
 * Container test runner (`npm run tool -- docker [scenario …]`): builds the image, starts the clusters of deploy/docker
 * and deploy/kalamdb, and runs every container scenario. Without a Docker engine it reports that and exits with status
 * 2.
 */
import { compose } from './docker/compose.ts'
import { docker, whyNoDocker } from './docker/docker-cli.ts'
import { kalamdb } from './docker/kalamdb.ts'
import * as upkeep from './docker/operations.ts'
import {
  POSTGRES_TAG,
  postgresImage,
  postgresOwners,
  postgresPorts,
  postgresScripts,
  postgresVersions,
  postgresVolumes,
} from './docker/postgres-image.ts'
import { REDIS_TAG, redisImage, redisImport } from './docker/redis-image.ts'
import * as scenarios from './docker/scenarios.ts'
import * as scripts from './docker/scripts.ts'

const ORDER: Readonly<Record<string, () => Promise<scenarios.ScenarioMetrics>>> = {
  locked: scenarios.locked,
  starts: scenarios.starts,
  'text-and-http': scripts.textAndHttp,
  'kv-cli': scripts.kvCli,
  'node-failure': scenarios.nodeFailure,
  partition: scenarios.partition,
  'leader-killed': scenarios.leaderKilled,
  'leader-paused': scenarios.leaderPaused,
  restart: upkeep.restart,
  upgrade: upkeep.upgrade,
  secrets: upkeep.secrets,
  documents: upkeep.documents,
  'cluster-script': scripts.clusterScript,
  volumes: scenarios.volumes,
  'postgres-image': postgresImage,
  'postgres-versions': postgresVersions,
  'postgres-volumes': postgresVolumes,
  'postgres-owners': postgresOwners,
  'postgres-scripts': postgresScripts,
  'postgres-ports': postgresPorts,
  'redis-image': redisImage,
  'redis-import': redisImport,
  kalamdb: () => kalamdb(0),
  'kalamdb-shards': () => kalamdb(4),
}

process.exitCode = await main()

async function main(): Promise<number> {
  const missing = await whyNoDocker()
  if (missing !== null) {
    process.stderr.write(`The container tests cannot run here: ${missing}\n`)
    return 2
  }
  const selected = process.argv.slice(2)
  const unknown = selected.find((name) => !Object.hasOwn(ORDER, name))
  if (unknown !== undefined) {
    process.stderr.write(`There is no scenario '${unknown}': wanted ${Object.keys(ORDER).join(', ')}\n`)
    return 2
  }
  await docker('build', '-f', 'deploy/docker/Dockerfile', '-t', 'kvorum:latest', '.')
  await docker('build', '-f', 'deploy/docker/Dockerfile', '-t', POSTGRES_TAG, '--target', 'postgres', '.')
  await docker('build', '-f', 'deploy/docker/Dockerfile', '-t', REDIS_TAG, '--target', 'redis', '.')
  process.stdout.write(`built the images kvorum:latest, ${POSTGRES_TAG} and ${REDIS_TAG}\n`)
  try {
    return await runAll(selected.length > 0 ? selected : Object.keys(ORDER))
  } finally {
    await compose('down', '-v')
  }
}

/** Runs the scenarios sequentially, because they share the published ports. The first failure ends the run. */
async function runAll(names: readonly string[]): Promise<number> {
  for (const name of names) {
    const start = performance.now()
    try {
      const metrics = await ORDER[name]?.()
      process.stdout.write(
        `ok ${name} (${Math.round(performance.now() - start)} ms) ${JSON.stringify(metrics)}\n`,
      )
    } catch (error) {
      process.stdout.write(`FAILED ${name}\n${error instanceof Error ? error.stack : String(error)}\n`)
      process.stdout.write(await compose('logs', '--no-color', '--tail', '60').catch(() => ''))
      return 1
    }
  }
  return 0
}
