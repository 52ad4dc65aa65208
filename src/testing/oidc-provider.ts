/** OIDC provider for tests: the certified library `oidc-provider` on loopback, with keys that a test can rotate. */
import { generateKeyPairSync, sign, type webcrypto } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type RequestListener, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'

/** The library has no types, so the compiler must not see its name. */
const LIBRARY: string = 'oidc-provider'
const CLIENT = 'app'

/** The parts of the library's provider that are used here. */
interface LibraryProvider {
  callback(): RequestListener
  readonly Client: { find(id: string): Promise<unknown> }
  readonly ResourceServer: new (id: string, settings: object) => unknown
  readonly AccessToken: new (fields: object) => { save(): Promise<string> }
}

export class TestOidcProvider {
  readonly audience = 'kvorum'
  /** The paths that it has been asked for. */
  readonly requests: string[] = []
  /** If set, it answers in the provider's place, as in an outage. */
  standIn: RequestListener | null = null
  readonly #server: Server
  /** Private keys. The first one signs. */
  #keys: readonly webcrypto.JsonWebKey[] = []
  #keysMade = 0
  #provider!: LibraryProvider
  readonly #claims = new WeakMap<object, object>()

  private constructor() {
    this.#server = createServer((request, response) => {
      this.requests.push(request.url ?? '')
      ;(this.standIn ?? this.#provider.callback())(request, response)
    })
  }

  static async open(): Promise<TestOidcProvider> {
    const provider = new TestOidcProvider()
    await once(provider.#server.listen(0, '127.0.0.1'), 'listening')
    await provider.rotate()
    return provider
  }

  get issuer(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  /** An access token. `claims` add to the usual ones or replace them, and undefined removes one. */
  async token(subject: string, claims: object = {}, seconds = 3_600): Promise<string> {
    const { AccessToken, Client, ResourceServer } = this.#provider
    const settings = { audience: this.audience, scope: '', accessTokenFormat: 'jwt' }
    const token = new AccessToken({
      accountId: subject,
      client: await Client.find(CLIENT),
      resourceServer: new ResourceServer('urn:kvorum', settings),
      expiresIn: seconds,
    })
    this.#claims.set(token, claims)
    return token.save()
  }

  /** The claims of `token`, signed as a token of another type. Undefined leaves the type out. */
  withType(token: string, typ: unknown): string {
    const key = this.#keys[0] as webcrypto.JsonWebKey & { kid: string }
    const header = Buffer.from(JSON.stringify({ alg: 'RS256', kid: key.kid, typ })).toString('base64url')
    const signed = `${header}.${token.split('.')[1]}`
    return `${signed}.${sign('sha256', Buffer.from(signed), { key, format: 'jwk' }).toString('base64url')}`
  }

  /** Signs with a new key from now on. The earlier ones stay published, unless they are retired. */
  async rotate({ retires = false } = {}): Promise<void> {
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
    const key = { ...privateKey.export({ format: 'jwk' }), kid: `key${++this.#keysMade}` }
    this.#keys = retires ? [key] : [key, ...this.#keys]
    const { default: Provider } = await import(LIBRARY)
    const addClaims = (_context: unknown, token: object, { payload }: { payload: object }): object =>
      Object.assign(payload, this.#claims.get(token))
    this.#provider = new Provider(this.issuer, {
      jwks: { keys: this.#keys },
      clients: [{ client_id: CLIENT, client_secret: 'secret', redirect_uris: [`${this.issuer}/done`] }],
      features: { devInteractions: { enabled: false } },
      formats: { customizers: { jwt: addClaims } },
    })
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections()
    await once(this.#server.close(), 'close')
  }
}
