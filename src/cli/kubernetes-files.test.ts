/**
 * Static checks of deploy/kubernetes: its settings exist, and the manifests, docs/operations/kubernetes.md and the
 * binary agree. `npm run tool -- deploy` validates and runs the manifests on real servers.
 */

import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import fastify from 'fastify'
import { parseAllDocuments } from 'yaml'
import type { FrontendContext } from '../frontends/context.ts'
import { healthRoutes } from '../frontends/http/health/health.ts'
import { resolveConfig } from '../server/config.ts'
import { LEAST_HEAP_BYTES } from '../server/memory-plan.ts'
import { blocksOfPage } from '../testing/docs/code-blocks.ts'
import { environmentOf } from '../testing/kubernetes/environment.ts'
import type { DisruptionBudget, PodContainer, Service, StatefulSet } from '../testing/kubernetes/objects.ts'
import { projectRoot } from '../testing/project-root.ts'

const ROOT = projectRoot()
const PROBES = ['startupProbe', 'livenessProbe', 'readinessProbe'] as const

const objects = read<Service | DisruptionBudget | StatefulSet>('kvorum.yaml')
const services = objects.filter((object) => object.kind === 'Service')
const budgets = objects.filter((object) => object.kind === 'PodDisruptionBudget')
const [set] = objects.filter((object) => object.kind === 'StatefulSet') as [StatefulSet]
const { template, volumeClaimTemplates, replicas, serviceName } = set.spec
const [container] = template.spec.containers
const claims = volumeClaimTemplates.map(({ metadata }) => metadata.name)
const commands = blocksOfPage(ROOT, 'docs/operations/kubernetes.md')
  .filter(({ marks }) => marks.includes('kubernetes'))
  .map(({ text }) => text)
  .join('')

/** Parses YAML 1.1, as Kubernetes does, so 0440 is an octal number. */
function read<T>(name: string): T[] {
  const text = readFileSync(join(ROOT, 'deploy', 'kubernetes', name), 'utf8')
  return parseAllDocuments(text, { version: '1.1' }).map((document) => {
    assert.deepEqual([...document.errors, ...document.warnings], [], name)
    return document.toJS() as T
  })
}

/** The mount path of a volume in the container. */
function mountOf(volume: string): string {
  const mount = container.volumeMounts.find(({ name }) => name === volume)
  assert.ok(mount !== undefined, `${volume} is mounted nowhere`)
  return mount.mountPath
}

const env = environmentOf(`${set.metadata.name}-0`, container)
const { config, warnings } = resolveConfig({
  flags: {},
  env,
  readFile(path) {
    const [, key] = path.split(`${mountOf('secrets')}/`)
    assert.ok(key !== undefined && commands.includes(`--from-file=${key}`), `no secret has ${path}`)
    return 'a'.repeat(64)
  },
})

test('every KVORUM_ variable of a pod is a setting with a value that it takes, and none is warned of', () => {
  assert.deepEqual(warnings, [])
  assert.equal(env.KVORUM_CLUSTER, `dns:${serviceName}`)
  assert.equal(config.expect, replicas)
  assert.equal(`${config.memory / 2 ** 30}Gi`, container.resources.requests.memory)
  assert.ok(config.data.startsWith(`${mountOf('data')}/`))
  assert.equal(config.backupTo, mountOf('backup'))
  const [name] = services.filter(({ spec }) => spec.clusterIP !== 'None').map(({ metadata }) => metadata.name)
  assert.deepEqual(config.allowedHosts.slice(0, 2), [name, `${name}.default`])
})

test('the memory limit fits the budget, all pools outside it and one large request', () => {
  const sizing = readFileSync(join(ROOT, 'docs/operations/sizing.md'), 'utf8')
  const [, forOneGiB = ''] = /^\| Total outside the budget \| [\d,]+ \| ([\d,]+) /m.exec(sizing) ?? []
  assert.equal(config.memory, 2 ** 30)
  const worst = config.memory + Number.parseInt(forOneGiB.replace(',', ''), 10) * 2 ** 20 + LEAST_HEAP_BYTES
  assert.ok(worst <= Number.parseInt(container.resources.limits.memory, 10) * 2 ** 30, `${worst}`)
})

test('ports of services, pods and the program are the same, and probes ask what answers', () => {
  const ports = {
    redis: config.redisPort,
    http: config.httpPort,
    postgres: config.postgresPort,
    peer: config.peerPort,
  }
  const open = (container.ports ?? []).map(({ name, containerPort }) => [name, containerPort])
  assert.deepEqual(Object.fromEntries(open), ports)
  const served = services.flatMap(({ spec }) => spec.ports)
  for (const { name, targetPort } of served) assert.equal(name, targetPort)
  assert.deepEqual(Object.fromEntries(served.map(({ name, port }) => [name, port])), ports)
  const app = fastify()
  healthRoutes(app, {} as FrontendContext)
  for (const probe of PROBES) {
    const { path, port } = container[probe]?.httpGet ?? { path: '', port: '' }
    assert.ok(app.hasRoute({ method: 'GET', url: path }), `${probe}: ${path}`)
    assert.equal(port, 'http')
  }
})

test('labels find the pods, and names what they name', () => {
  const { labels } = template.metadata
  const selectors = [...budgets, set].map(({ spec }) => spec.selector.matchLabels)
  for (const selector of [...selectors, ...services.map(({ spec }) => spec.selector)])
    assert.deepEqual(selector, labels)
  const peers = services.find(({ metadata }) => metadata.name === serviceName)
  assert.deepEqual([peers?.spec.clusterIP, peers?.spec.publishNotReadyAddresses], ['None', true])
  const volumes = [...claims, ...template.spec.volumes.map(({ name }) => name)]
  assert.deepEqual(container.volumeMounts.map(({ name }) => name).sort(), volumes.sort())
  for (const { secret } of template.spec.volumes)
    if (secret !== undefined) assert.ok(commands.includes(`create secret generic ${secret.secretName} `))
})

test('the patch for pods without a node takes away all that needs one', () => {
  const [patch] = read<{ spec: { template: { spec: { containers: PodContainer[] } } } }>('offline.yaml')
  const patched = patch?.spec.template.spec.containers.map((one) => [one.name, one.lifecycle, one.command])
  assert.deepEqual(patched, [[container.name, null, ['sleep', 'infinity']]])
  for (const probe of PROBES) assert.equal(patch?.spec.template.spec.containers[0]?.[probe], null, probe)
})

test('docs/operations/kubernetes.md names objects, claims, addresses and files that exist', () => {
  const named = (pattern: RegExp): string[] => {
    const found = [...new Set([...commands.matchAll(pattern)].map(([, name = '']) => name))]
    assert.ok(found.length > 0, String(pattern))
    return found
  }
  assert.deepEqual(named(/\bstatefulset[/ ]([\w-]+)/g), [set.metadata.name])
  assert.deepEqual(named(/\b(\w+)-kvorum-\d\b/g).sort(), claims.sort())
  assert.deepEqual(named(/\bkvorum-\d\.([\w-]+:\d+)/g), [`${serviceName}:${config.peerPort}`])
  assert.deepEqual(
    named(/ -l (\S+)/g),
    Object.entries(template.metadata.labels).map(([k, v]) => `${k}=${v}`),
  )
  for (const file of named(/(deploy\/\S+)/g)) assert.ok(existsSync(join(ROOT, file)), file)
  for (const folder of named(/(\/data\/kvorum)\b/g)) assert.equal(folder, config.data)
})
