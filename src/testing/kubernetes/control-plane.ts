/**
 * Kubernetes control plane without worker nodes: etcd, the API server and the controllers that Kvorum's objects need,
 * on loopback ports. kubelet.ts runs the pods.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { freePorts } from '../free-ports.ts'
import { BackgroundProcess } from '../processes/executables.ts'
import { until } from '../processes/wait.ts'

const BINARIES = fileURLToPath(new URL('../../../.tmp/kubernetes/bin', import.meta.url))
const INSTALLER = fileURLToPath(new URL('../../../scripts/install-test-packages.mjs', import.meta.url))
const TOKEN = 'test'
const CONTROLLERS = ['statefulset', 'endpointslice', 'disruption', 'persistentvolumeclaim-protection'].map(
  (name) => `${name}-controller`,
)
const LIMIT_MS = 60_000

/** Installs the binaries if they are missing. Returns false if that is not possible here. */
export function installKubernetes(): boolean {
  const hasBinaries = (): boolean => existsSync(join(BINARIES, 'kube-apiserver'))
  if (!hasBinaries()) spawnSync(process.execPath, [INSTALLER, 'kubernetes'], { stdio: 'inherit' })
  return hasBinaries()
}

export class ControlPlane {
  /** Holds the files of the control plane and of its users. */
  readonly folder = mkdtempSync(join(tmpdir(), 'kvorum-kubernetes-'))
  readonly #servers: BackgroundProcess[] = []
  #port = 0
  #ca: Buffer = Buffer.alloc(0)

  static async start(): Promise<ControlPlane> {
    const plane = new ControlPlane()
    try {
      await plane.#start()
      return plane
    } catch (error) {
      process.stderr.write(plane.#servers.map(({ output }) => output).join('\n---\n'))
      await plane.close()
      throw error
    }
  }

  /** The command for the real kubectl, configured for this cluster. */
  get kubectl(): readonly string[] {
    return [join(BINARIES, 'kubectl'), `--kubeconfig=${join(this.folder, 'kubeconfig')}`]
  }

  /** Returns an object or a list, or null on 404. A request with a body is a POST unless `method` is given. */
  async api<T>(path: string, body?: object, method = body === undefined ? 'GET' : 'POST'): Promise<T | null> {
    const { status, text } = await this.#ask(path, method, body)
    if (status === 404) return null
    if (status >= 300) throw new Error(`${method} ${path}: ${status} ${text}`)
    return JSON.parse(text) as T
  }

  async close(): Promise<void> {
    for (const server of [...this.#servers].reverse()) await server.stop()
    rmSync(this.folder, { recursive: true, force: true })
  }

  async #start(): Promise<void> {
    const etcd = await freePorts(4)
    this.#port = etcd + 2
    this.#writeKeys()
    const url = (port: number): string => `http://127.0.0.1:${port}`
    this.#run('etcd', {
      'data-dir': this.#path('etcd'),
      'listen-client-urls': url(etcd),
      'advertise-client-urls': url(etcd),
      'listen-peer-urls': url(etcd + 1),
      'initial-advertise-peer-urls': url(etcd + 1),
      'initial-cluster': `default=${url(etcd + 1)}`,
      'unsafe-no-fsync': 'true',
      'log-level': 'error',
    })
    this.#run('kube-apiserver', {
      'etcd-servers': url(etcd),
      'bind-address': '127.0.0.1',
      'secure-port': this.#port,
      'cert-dir': this.#path('certificates'),
      'service-cluster-ip-range': '10.250.0.0/24',
      'service-account-issuer': 'https://kubernetes.default.svc',
      'service-account-key-file': this.#path('accounts.pub'),
      'service-account-signing-key-file': this.#path('accounts.key'),
      'token-auth-file': this.#path('tokens'),
      'authorization-mode': 'AlwaysAllow',
      'endpoint-reconciler-type': 'none',
      'disable-admission-plugins': 'ServiceAccount',
    })
    await until('the API server to be ready', async (saw) => {
      if (!existsSync(this.#path('certificates/apiserver.crt'))) return false
      this.#ca = readFileSync(this.#path('certificates/apiserver.crt'))
      const answer = await this.#ask('/readyz', 'GET')
      saw(answer.text)
      return answer.status === 200
    })
    this.#run('kube-controller-manager', {
      kubeconfig: this.#path('kubeconfig'),
      controllers: CONTROLLERS.join(','),
      'leader-elect': 'false',
      'bind-address': '127.0.0.1',
      'secure-port': etcd + 3,
      'cert-dir': this.#path('controllers'),
    })
    await until('the namespace', () => this.api('/api/v1/namespaces/default'))
  }

  /** Writes the service account keys (there are no such accounts), the token file and the kubeconfig. */
  #writeKeys(): void {
    const [key, pub] = [this.#path('accounts.key'), this.#path('accounts.pub')]
    execFileSync('openssl', ['genrsa', '-out', key, '2048'], { stdio: 'ignore' })
    execFileSync('openssl', ['rsa', '-in', key, '-pubout', '-out', pub], { stdio: 'ignore' })
    writeFileSync(this.#path('tokens'), `${TOKEN},admin,1,system:masters\n`)
    const cluster = {
      server: `https://127.0.0.1:${this.#port}`,
      'certificate-authority': 'certificates/apiserver.crt',
    }
    const config = {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'test', cluster }],
      users: [{ name: 'admin', user: { token: TOKEN } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
      'current-context': 'test',
    }
    writeFileSync(this.#path('kubeconfig'), JSON.stringify(config))
  }

  #run(name: string, flags: Readonly<Record<string, string | number>>): void {
    const words = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)
    this.#servers.push(new BackgroundProcess(join(BINARIES, name), words))
  }

  #path(name: string): string {
    return join(this.folder, name)
  }

  #ask(path: string, method: string, body?: object): Promise<{ status: number; text: string }> {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
    const text = body === undefined ? '' : JSON.stringify(body)
    // Without a content length, the body of a DELETE is lost.
    const headers = {
      authorization: `Bearer ${TOKEN}`,
      'content-type': type,
      'content-length': Buffer.byteLength(text),
    }
    const to = { host: '127.0.0.1', port: this.#port, path, method, headers, ca: this.#ca }
    return new Promise((resolve, reject) => {
      const sent = request({ ...to, timeout: LIMIT_MS }, (response) => {
        let answer = ''
        response.setEncoding('utf8')
        response.on('data', (chunk: string) => {
          answer += chunk
        })
        response.on('error', reject)
        response.on('end', () => resolve({ status: response.statusCode ?? 0, text: answer }))
      })
      sent.on('timeout', () => sent.destroy(new Error(`${method} ${path}: no answer`)))
      sent.on('error', reject)
      sent.end(text)
    })
  }
}
