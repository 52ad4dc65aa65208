/** The login with the development issuer. Replace this file to use a real provider. */
declare const ISSUER: string

/** Resolves to a function that returns a valid token. */
export async function logIn(): Promise<() => Promise<string>> {
  // The issuer's form comes back with ?user=NAME.
  if (!location.search.includes('user=')) await new Promise(() => location.assign(ISSUER))
  let token = ''
  let renewAt = 0
  return async () => {
    if (Date.now() < renewAt) return token
    const answer = await (await fetch(`${ISSUER}/token${location.search}`)).json()
    token = answer.access_token
    renewAt = Date.now() + answer.expires_in * 1000 * 0.8
    return token
  }
}

export function logOut(): void {
  location.replace(location.pathname)
}
