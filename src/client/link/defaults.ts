/** The settings of a client that was given no address: from the environment, or a local cluster's default ports. */
import { KvorumError } from './error.ts'
import { type ClientOptions, type ClientSettings, settingsOf } from './settings.ts'

const PROBE_MS = 2_000

export async function defaultSettings(options: ClientOptions): Promise<ClientSettings> {
  const settings = settingsOf(variable('KVORUM_URL') ?? (await localAddresses(options)), options)
  return { ...settings, password: settings.password || variable('KVORUM_PASSWORD') }
}

function variable(name: string): string | undefined {
  try {
    return process.env[name] || undefined
  } catch {
    // Browsers have no `process`, and Deno may deny access.
    return undefined
  }
}

/**
 * Development servers like these ports too, and must not get the password, so only ports that answer as nodes are used.
 * `kvorum start` and `kvorum cluster start` create different clusters, so failover must never mix their ports.
 */
async function localAddresses({ fetch: send = fetch }: ClientOptions): Promise<string[]> {
  const probes = [0, 1, 2, 3].map(async (node) => {
    const address = `http://127.0.0.1:808${node}`
    const response = await send(`${address}/livez?verbose`, {
      signal: AbortSignal.timeout(PROBE_MS),
      redirect: 'manual',
    })
    return (await response.text()).includes('livez check') ? [address] : []
  })
  const [single, ...cluster] = await Promise.all(probes.map((probe) => probe.catch(() => [])))
  const found = [cluster.flat(), single].find((addresses) => addresses?.length)
  if (!found) throw new KvorumError('UNREACHABLE', 'No node on the local ports 8080 to 8083')
  return found
}
