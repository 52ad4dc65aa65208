/** Static checks of deploy/: no shipped file opens a node without a password to the network (R19). */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { parse } from 'yaml'
import { resolveConfig } from '../server/config.ts'
import { projectRoot } from '../testing/project-root.ts'

interface ComposeService {
  readonly environment: Readonly<Record<string, string>>
  readonly ports: readonly string[]
}

const read = (path: string): string => readFileSync(join(projectRoot(), 'deploy', path), 'utf8')

function servicesOf(folder: string, variables: Readonly<Record<string, string>>): ComposeService[] {
  const text = read(`${folder}/compose.yaml`).replaceAll(
    /\$\{(\w+):-([^}]*)\}/g,
    (_all, name: string, fallback: string) => variables[name] || fallback,
  )
  return Object.values(parse(text, { merge: true }).services)
}

function resolveFirstNode(folder: string, variables: Readonly<Record<string, string>>) {
  const env = { KVORUM_HOST: '0.0.0.0', ...servicesOf(folder, variables)[0]?.environment }
  const readFile = (path: string): string =>
    path.endsWith('.toml') ? read('kalamdb/server1.toml') : 'secret'
  return resolveConfig({ flags: {}, env, readFile }).config
}

test('HAProxy listens only on loopback, because the nodes take its clients for local ones', () => {
  const addresses = [...read('haproxy/haproxy.cfg').matchAll(/^ *bind (.*):\d+/gm)].map(([, host]) => host)
  assert.deepEqual(new Set(addresses), new Set(['127.0.0.1']))
})

test('Compose needs no password on loopback, and requires one on any other address', () => {
  for (const folder of ['docker', 'kalamdb']) {
    for (const KVORUM_PUBLISH of ['', '127.0.0.1', '[::1]']) {
      const { insecure, mayDropPassword } = resolveFirstNode(folder, { KVORUM_PUBLISH })
      assert.deepEqual({ insecure, mayDropPassword }, { insecure: true, mayDropPassword: false })
    }
    for (const KVORUM_PUBLISH of ['0.0.0.0', '10.0.0.1', '[::]']) {
      assert.throws(() => resolveFirstNode(folder, { KVORUM_PUBLISH }), /Refusing to listen on .* --password/)
      assert.equal(resolveFirstNode(folder, { KVORUM_PUBLISH, KVORUM_PASSWORD: 'tea' }).insecure, false)
    }
  }
})

test('Compose publishes no peer port to the network, because its cluster secret is public', () => {
  const services = ['docker', 'kalamdb'].flatMap((folder) =>
    servicesOf(folder, { KVORUM_PUBLISH: '0.0.0.0' }),
  )
  const peerPorts = services.flatMap(({ ports }) => ports.filter((port) => port.endsWith(':9090')))
  assert.deepEqual(new Set(peerPorts.map((port) => port.split(':')[0])), new Set(['127.0.0.1']))
})
