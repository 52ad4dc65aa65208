/** The settings of a client that was given no address: from the environment, or a local cluster's default ports. */
import { type ClientOptions, type ClientSettings, settingsOf } from './settings.ts'

/** `kvorum cluster start` and `kvorum start` create different clusters, so failover must never mix their ports. */
const LOCAL_CLUSTER = [1, 2, 3].map((node) => `http://127.0.0.1:808${node}`)
const LOCAL_NODE = '127.0.0.1'
const PROBE_MS = 2_000

export async function defaultSettings(options: ClientOptions): Promise<ClientSettings> {
  const url = variable('KVORUM_URL')
  if (/rediss?:\/\//i.test(url ?? '')) throw new TypeError('KVORUM_URL must name HTTP ports, not redis://')
  const settings = settingsOf(url ?? (await localAddresses(options)), options)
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

/** Development servers like these ports too, and may answer any path, so the probe checks the body. */
function localAddresses({ fetch: send = fetch }: ClientOptions): Promise<string | string[]> {
  const probes = LOCAL_CLUSTER.map(async (address) => {
    const response = await send(`${address}/livez?verbose`, {
      signal: AbortSignal.timeout(PROBE_MS),
      redirect: 'manual',
    })
    return (await response.text()).includes('livez check') ? LOCAL_CLUSTER : Promise.reject()
  })
  return Promise.any(probes).catch(() => LOCAL_NODE)
}
