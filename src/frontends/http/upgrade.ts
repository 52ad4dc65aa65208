/**
 * Filter for HTTP upgrades. Node.js passes either all upgrade requests to the server's listener or none, but clients
 * that offer HTTP/2 (curl --http2, Java) must get ordinary HTTP/1.1 responses.
 */
import { IncomingMessage } from 'node:http'

/** Returns a request class in which only requests that pass `isAccepted` count as upgrades. */
export function upgradesOnly(isWanted: (request: IncomingMessage) => boolean): typeof IncomingMessage {
  return class extends IncomingMessage {
    /** Set by Node's parser. It cannot be private, because the base constructor already writes it. */
    declare asksToUpgrade: boolean | null

    get upgrade(): boolean | null {
      return this.asksToUpgrade === true && (this.method === 'CONNECT' || isWanted(this))
    }

    set upgrade(asks: boolean | null) {
      this.asksToUpgrade = asks
    }
  }
}
