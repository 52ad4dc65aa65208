/** An OIDC issuer for development only: it gives anyone a token for any name. It listens on loopback. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { exportJWK, generateKeyPair, SignJWT } from 'jose'

/** @param {{ page: string, audience: string, tokenSeconds: number }} options */
export async function startIssuer({ page, audience, tokenSeconds }) {
  const { publicKey, privateKey } = await generateKeyPair('ES256')
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const url = `http://127.0.0.1:${Object(server.address()).port}`

  server.on('request', async (request, response) => {
    const [path, query] = `${request.url}`.split('?')
    /** @param {object} body */
    const json = (body) => response.setHeader('content-type', 'application/json').end(JSON.stringify(body))
    if (path === '/.well-known/openid-configuration') return json({ issuer: url, jwks_uri: `${url}/keys` })
    if (path === '/keys') return json({ keys: [await exportJWK(publicKey)] })
    if (path === '/token') {
      const name = new URLSearchParams(query).get('user')
      const token = await new SignJWT({ iss: url, aud: audience, sub: `${name}`, name })
        .setProtectedHeader({ alg: 'ES256' })
        .setExpirationTime(`${tokenSeconds}s`)
        .sign(privateKey)
      response.setHeader('access-control-allow-origin', page)
      return json({ access_token: token, expires_in: tokenSeconds })
    }
    // Without a charset, the browser would send the name in a legacy encoding, and different names would arrive alike.
    return response
      .setHeader('content-type', 'text/html; charset=utf-8')
      .end(`<!doctype html><title>Log in</title>
      <form action="${page}"><label>Name <input name="user" required autofocus></label> <button>Log in</button></form>`)
  })
  return { url, server }
}
