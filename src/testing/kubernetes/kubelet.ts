/**
 * Fake kubelet for the pods of one namespace. It starts and stops their containers as the objects specify, keeps their
 * volumes, reports readiness, and serves DNS for headless services. Each pod gets a different address.
 */
import { createHash } from 'node:crypto'
import { chmodSync, chownSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { httpRequest } from '../clients/http-client.ts'
import { DnsServer } from '../dns/dns-server.ts'
import { VirtualHosts } from '../processes/network-namespaces.ts'
import { pause } from '../processes/wait.ts'
import { Container, type Volume } from './container.ts'
import type { ControlPlane } from './control-plane.ts'
import { environmentOf } from './environment.ts'
import type { EndpointSlice, List, Pod, PodVolume } from './objects.ts'

const NODE = 'machine'
const NAMESPACE = '/api/v1/namespaces/default'
const DOMAIN = 'default.svc.cluster.local'
const POLL_MS = 200
const PROBE_MS = 5_000
/** The maximum number of pods at a time. */
const ADDRESSES = 8

interface Running {
  readonly pod: Pod
  readonly slot: { readonly host: string; readonly prefix: readonly string[] }
  container: Container
  restarts: number
  /** The status last reported to the API server. */
  reported: string
  isEnding: boolean
}

export class FakeKubelet {
  readonly #plane: ControlPlane
  readonly #hosts: VirtualHosts
  readonly #freeHosts: { host: string; prefix: readonly string[] }[]
  readonly #dns: DnsServer
  readonly #server: string
  /** Added to the environment of every pod. */
  readonly #env: Readonly<Record<string, string>>
  /** By uid. */
  readonly #pods = new Map<string, Running>()
  readonly #loop: Promise<void>
  #isClosed = false
  /** The error that stopped the reconcile loop. */
  #failure: unknown = null

  private constructor(
    plane: ControlPlane,
    hosts: VirtualHosts,
    dns: DnsServer,
    env: Readonly<Record<string, string>>,
  ) {
    this.#plane = plane
    this.#hosts = hosts
    this.#freeHosts = [...hosts.all]
    this.#dns = dns
    this.#server = hosts.gateway
    this.#env = env
    this.#loop = this.#run().catch(this.#fail)
  }

  static async start(plane: ControlPlane, env: Readonly<Record<string, string>> = {}): Promise<FakeKubelet> {
    const hosts = await VirtualHosts.open(ADDRESSES)
    const dns = await DnsServer.start(hosts.gateway, 53)
    await plane.api('/api/v1/nodes', { metadata: { name: NODE } })
    return new FakeKubelet(plane, hosts, dns, env)
  }

  /** The recent output of the containers of all running pods. */
  get logs(): string {
    const logs = [...this.#pods.values()].map(
      ({ pod, container }) => `--- ${pod.metadata.name}\n${container.output}`,
    )
    return [...logs, this.#failure === null ? '' : `--- ${(this.#failure as Error).stack}`].join('\n')
  }

  /** Holds one file per pod, with the process id of its container. */
  get pidFolder(): string {
    return join(this.#plane.folder, 'pids')
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#loop
    for (const { container } of this.#pods.values()) {
      container.signal('SIGKILL')
      await container.ended
    }
    this.#dns.close()
    await this.#hosts.close()
    if (this.#failure !== null) throw this.#failure
  }

  readonly #fail = (error: unknown): void => {
    this.#failure ??= error
  }

  async #run(): Promise<void> {
    while (!this.#isClosed) {
      const pods = await this.#plane.api<List<Pod>>(`${NAMESPACE}/pods`)
      for (const pod of pods?.items ?? []) await this.#reconcile(pod)
      await this.#answerDns()
      await pause(POLL_MS)
    }
  }

  async #reconcile(pod: Pod): Promise<void> {
    const running = this.#pods.get(pod.metadata.uid)
    if (running === undefined) {
      if (pod.metadata.deletionTimestamp === undefined) await this.#start(pod)
      return
    }
    if (pod.metadata.deletionTimestamp !== undefined) {
      if (!running.isEnding) this.#end(running).catch(this.#fail)
      return
    }
    if (running.container.hasEnded) {
      running.restarts++
      running.container = await this.#startContainer(pod, running.slot)
    }
    await this.#reportStatus(running, await isReady(running))
  }

  /** As for any pod, its volume claims must exist first. */
  async #start(pod: Pod): Promise<void> {
    const { name, uid } = pod.metadata
    const volumes = await this.#volumes(pod)
    const slot = volumes === null ? undefined : this.#freeHosts.shift()
    if (slot === undefined) return
    await this.#plane.api(`${NAMESPACE}/pods/${name}/binding`, {
      metadata: { name },
      target: { kind: 'Node', name: NODE },
    })
    const container = await this.#startContainer(pod, slot)
    const running = { pod, slot, container, restarts: 0, reported: '', isEnding: false }
    this.#pods.set(uid, running)
    await this.#reportStatus(running, false)
  }

  async #startContainer(pod: Pod, slot: Running['slot']): Promise<Container> {
    const { name, uid } = pod.metadata
    const [container] = pod.spec.containers
    const made = new Container({
      name,
      prefix: slot.prefix,
      ip: slot.host,
      root: join(this.#plane.folder, 'roots', uid),
      user: pod.spec.securityContext.runAsUser,
      volumes: (await this.#volumes(pod)) ?? [],
      command: container.command,
      env: { ...environmentOf(name, container), ...this.#env },
      dns: { server: this.#server, search: `${DOMAIN} svc.cluster.local cluster.local` },
    })
    mkdirSync(this.pidFolder, { recursive: true })
    writeFileSync(join(this.pidFolder, name), String(made.pid))
    return made
  }

  /** Sends SIGTERM after the preStop hook, and SIGKILL after the grace period. */
  async #end(running: Running): Promise<void> {
    running.isEnding = true
    const { pod, container, slot } = running
    const { name, uid } = pod.metadata
    const [, seconds = 0] = pod.spec.containers[0].lifecycle?.preStop.exec.command ?? []
    await delay(1_000 * Number(seconds))
    container.signal('SIGTERM')
    const timer = setTimeout(
      () => container.signal('SIGKILL'),
      1_000 * pod.spec.terminationGracePeriodSeconds,
    )
    await container.ended
    clearTimeout(timer)
    this.#pods.delete(uid)
    this.#freeHosts.push(slot)
    if (this.#isClosed) return
    await this.#plane.api(
      `${NAMESPACE}/pods/${name}`,
      { gracePeriodSeconds: 0, preconditions: { uid } },
      'DELETE',
    )
  }

  async #reportStatus(running: Running, ready: boolean): Promise<void> {
    const { pod, slot, restarts } = running
    const reported = `${ready} ${restarts}`
    if (reported === running.reported) return
    running.reported = reported
    const startedAt = new Date().toISOString()
    const conditions = ['PodScheduled', 'Initialized', 'ContainersReady', 'Ready'].map((type) => {
      const isTrue = ready || type === 'PodScheduled' || type === 'Initialized'
      return { type, status: isTrue ? 'True' : 'False', lastTransitionTime: startedAt }
    })
    const [{ name, image }] = pod.spec.containers
    const state = { running: { startedAt } }
    const container = { name, image, imageID: image, ready, started: true, restartCount: restarts, state }
    const status = {
      phase: 'Running',
      podIP: slot.host,
      podIPs: [{ ip: slot.host }],
      startTime: startedAt,
      conditions,
      containerStatuses: [container],
    }
    await this.#plane.api(`${NAMESPACE}/pods/${pod.metadata.name}/status`, { status }, 'PATCH')
  }

  /** Returns null while a claim is missing or being deleted. */
  async #volumes(pod: Pod): Promise<Volume[] | null> {
    const volumes: Volume[] = []
    for (const { name, mountPath, readOnly = false } of pod.spec.containers[0].volumeMounts) {
      const source = pod.spec.volumes.find((volume) => volume.name === name)
      const folder = source === undefined ? null : await this.#folderOf(pod, source)
      if (folder === null) return null
      volumes.push({ folder, at: mountPath, isReadOnly: readOnly })
    }
    return volumes
  }

  async #folderOf(pod: Pod, { name, persistentVolumeClaim, secret }: PodVolume): Promise<string | null> {
    const group = pod.spec.securityContext.fsGroup
    const make = (...words: readonly string[]): string => {
      const folder = join(this.#plane.folder, 'volumes', ...words)
      mkdirSync(folder, { recursive: true })
      chownSync(folder, 0, group)
      chmodSync(folder, 0o2775)
      return folder
    }
    if (persistentVolumeClaim !== undefined) {
      const path = `${NAMESPACE}/persistentvolumeclaims/${persistentVolumeClaim.claimName}`
      const claim = await this.#plane.api<Pod>(path)
      if (claim === null || claim.metadata.deletionTimestamp !== undefined) return null
      const folder = make(claim.metadata.uid)
      // As at the root of a file system.
      mkdirSync(join(folder, 'lost+found'), { recursive: true, mode: 0o700 })
      return folder
    }
    const folder = make(pod.metadata.uid, name)
    if (secret === undefined) return folder
    const found = await this.#plane.api<{ data: Record<string, string> }>(
      `${NAMESPACE}/secrets/${secret.secretName}`,
    )
    if (found === null) return null
    for (const [file, value] of Object.entries(found.data)) {
      writeFileSync(join(folder, file), Buffer.from(value, 'base64'))
      chownSync(join(folder, file), 0, group)
      chmodSync(join(folder, file), secret.defaultMode)
    }
    return folder
  }

  /** Builds the records from the endpoints of headless services, as CoreDNS does. */
  async #answerDns(): Promise<void> {
    const slices = await this.#plane.api<List<EndpointSlice>>(
      '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices',
    )
    for (const { metadata, endpoints, ports } of slices?.items ?? []) {
      const service = `${metadata.labels['kubernetes.io/service-name']}.${DOMAIN}`
      const ready = (endpoints ?? []).filter(({ conditions }) => conditions.ready)
      this.#dns.set(service, { hosts: ready.flatMap(({ addresses }) => addresses) })
      const named = ready.map(({ addresses, hostname }) => ({
        name: `${hostname ?? createHash('sha1').update(addresses.join()).digest('hex')}.${service}`,
        addresses,
      }))
      for (const { name, addresses } of named) this.#dns.set(name, { hosts: addresses })
      for (const { name, port } of ports ?? []) {
        this.#dns.set(`_${name}._tcp.${service}`, {
          services: named.map((one) => ({ host: one.name, port })),
        })
      }
    }
  }
}

/** Runs the pod's readiness probe from outside the container, as Kubernetes does. */
async function isReady({ pod, slot }: Running): Promise<boolean> {
  const probe = pod.spec.containers[0].readinessProbe
  if (probe === undefined) return true
  try {
    return (
      (await httpRequest(8080, probe.httpGet.path, { host: slot.host, limitMs: PROBE_MS })).status === 200
    )
  } catch {
    return false
  }
}
