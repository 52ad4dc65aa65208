/**
 * Handshake: mutual authentication of two nodes in four frames (R8, R19), as a state machine for either side.
 *
 *   dialler  -- hello(nonce) -->    acceptor
 *            <-- welcome(nonce) --
 *            -- proof -->                     the acceptor trusts from here
 *            <-- proof --                     the dialler trusts from here
 *
 * A proof is HMAC-SHA256(secret, side || length of hello || hello || welcome). It binds both nonces, identities,
 * cluster ids and version ranges, and neither side's proof can be replayed as the other's. The dialler proves first, so
 * someone who can merely reach the peer port gets no material for guessing the secret. Without a secret, proofs are
 * empty. During secret rotation a node has two secrets. It sends a proof of each and accepts a proof of either, so
 * nodes that learn the new secret at different times can still connect.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import { must } from '../lib/assert.ts'
import { writeU32 } from '../lib/bytes.ts'
import { LinkFrame } from './frame.ts'
import { decodeHello, encodeHello, type Hello } from './hello.ts'

export type HandshakeSide = 'dialled' | 'accepted'

export type HandshakeStep =
  | { readonly kind: 'send'; readonly type: number; readonly payload: Buffer; readonly trusted: boolean }
  | { readonly kind: 'trusted' }
  /** This side refuses; the reason is for the other side and for the log. */
  | { readonly kind: 'refuse'; readonly reason: string }
  | { readonly kind: 'refusedByPeer'; readonly reason: string }

export interface HandshakeOptions {
  readonly side: HandshakeSide
  /** This node's hello, with a fresh nonce. */
  readonly own: Hello
  /** The cluster secret, followed by the previous one during rotation. If empty, no proofs are used. */
  readonly secrets: readonly string[]
  /** Returns the reason to refuse the other side, or null. */
  readonly check: (remote: Hello) => string | null
}

export class Handshake {
  readonly #options: HandshakeOptions
  #own: Buffer
  #remoteBytes: Buffer | null = null
  #remote: Hello | null = null

  constructor(options: HandshakeOptions) {
    this.#options = options
    this.#own = encodeHello(options.own)
  }

  /** The other side's hello, available once it is authenticated. */
  get remote(): Hello {
    return must(this.#remote, 'hello of the other side')
  }

  /** The payload of the hello that a dialler begins with. */
  get hello(): Buffer {
    return this.#own
  }

  receive(type: number, payload: Buffer): HandshakeStep {
    if (type === LinkFrame.refused) return { kind: 'refusedByPeer', reason: printable(payload) }
    const awaited = this.#options.side === 'dialled' ? LinkFrame.welcome : LinkFrame.hello
    if (type === awaited && this.#remote === null) return this.#receiveHello(payload)
    if (type === LinkFrame.proof && this.#remote !== null) return this.#receiveProof(payload)
    return { kind: 'refuse', reason: `unexpected frame ${type} during the handshake` }
  }

  #receiveHello(payload: Buffer): HandshakeStep {
    const { side, check } = this.#options
    const remote = decodeHello(payload)
    if (typeof remote === 'string') return { kind: 'refuse', reason: remote }
    const reason = check(remote)
    if (reason !== null) return { kind: 'refuse', reason }
    // Copy it, because a view would retain the whole received chunk.
    this.#remoteBytes = Buffer.from(payload)
    this.#remote = { ...remote, nonce: Buffer.from(remote.nonce) }
    if (side === 'dialled')
      return { kind: 'send', type: LinkFrame.proof, payload: this.#proof(side), trusted: false }
    this.#own = encodeHello({ ...this.#options.own, lane: remote.lane })
    return { kind: 'send', type: LinkFrame.welcome, payload: this.#own, trusted: false }
  }

  #receiveProof(payload: Buffer): HandshakeStep {
    const { side } = this.#options
    if (!this.#isProven(payload, side === 'dialled' ? 'accepted' : 'dialled')) {
      return { kind: 'refuse', reason: 'the cluster secret does not match' }
    }
    if (side === 'dialled') return { kind: 'trusted' }
    return { kind: 'send', type: LinkFrame.proof, payload: this.#proof(side), trusted: true }
  }

  /** Whether any of the proofs matches any of the secrets. */
  #isProven(payload: Buffer, prover: HandshakeSide): boolean {
    const { secrets } = this.#options
    if (secrets.length === 0) return payload.length === 0
    if (payload.length % PROOF_SIZE !== 0 || payload.length > PROOFS_MAX * PROOF_SIZE) return false
    let isProven = false
    for (const secret of secrets) {
      const expected = this.#proofOf(secret, prover)
      for (let at = 0; at < payload.length; at += PROOF_SIZE) {
        if (timingSafeEqual(payload.subarray(at, at + PROOF_SIZE), expected)) isProven = true
      }
    }
    return isProven
  }

  /** The proofs that the given side must send, one for each secret. */
  #proof(prover: HandshakeSide): Buffer {
    return Buffer.concat(this.#options.secrets.map((secret) => this.#proofOf(secret, prover)))
  }

  #proofOf(secret: string, prover: HandshakeSide): Buffer {
    const remote = must(this.#remoteBytes, 'hello of the other side')
    const [hello, welcome] = this.#options.side === 'dialled' ? [this.#own, remote] : [remote, this.#own]
    const length = Buffer.alloc(4)
    writeU32(length, 0, hello.length)
    return createHmac('sha256', secret)
      .update(`kvorum ${prover}\0`)
      .update(length)
      .update(hello)
      .update(welcome)
      .digest()
  }
}

const REASON_LENGTH_MAX = 300
const PROOF_SIZE = 32
const PROOFS_MAX = 2

/** Sanitizes a reason from an unauthenticated peer for the log. */
function printable(payload: Buffer): string {
  const text = payload.toString('latin1', 0, REASON_LENGTH_MAX)
  return text.replace(/[^ -~]/g, '?')
}
