/**
 * What the programs of this folder share: the server that REDIS_URL names, the packages of package.json beside this
 * file, which scripts/install-test-packages.mjs puts below .tmp/, and waiting for conditions.
 */
import { createRequire } from 'node:module'
import { setTimeout as pause } from 'node:timers/promises'

const LIMIT_MS = 100_000
const POLL_MS = 10

if (process.env.REDIS_URL === undefined) throw new Error('REDIS_URL must name the server')
export const url = process.env.REDIS_URL
export const host = new URL(url).hostname
export const port = Number(new URL(url).port)
/** Some nodes of a Redis Cluster, or undefined for a single server. */
export const clusterNodes = process.env.CLUSTER_NODES?.split(',')
  .map((address) => address.split(':'))
  .map(([host, port]) => ({ host, port: Number(port) }))

/** What `require` gives for a package. */
export const library = createRequire(new URL('../../../.tmp/programs/package.json', import.meta.url))

/** The first result that is neither undefined nor false. */
export async function until(what, look) {
  const end = performance.now() + LIMIT_MS
  for (;;) {
    const found = await look()
    if (found !== undefined && found !== false) return found
    if (performance.now() > end) throw new Error(`Waited ${LIMIT_MS} ms for: ${what}`)
    await pause(POLL_MS)
  }
}

/** The arguments of the next event of that name. */
export function next(emitter, event) {
  return new Promise((resolve) => emitter.once(event, (...args) => resolve(args)))
}
