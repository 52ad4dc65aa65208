/** The server's side of one SCRAM-SHA-256 exchange (RFC 5802), with tls-server-end-point channel binding (RFC 5929). */
import { createHash, createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import type { PasswordProof, ScramChallenge } from '../../api/scram.ts'
import { must } from '../../lib/assert.ts'
import { protocolViolation } from './message-reader.ts'

const PLAIN = 'SCRAM-SHA-256'
const PLUS = 'SCRAM-SHA-256-PLUS'
const BINDS = 'p=tls-server-end-point'
const NONCE_SIZE = 18
const PROOF_SIZE = 32
/** The header, the rest, and the nonce. The user name is ignored, because the startup message has it. */
const CLIENT_FIRST = /^((n|y|p=[^,]*),,)(n=[^,]*,r=([\x21-\x2b\x2d-\x7e]+)(?:,.*)?)$/s
/** The signed part with the channel binding and the nonce, and then the proof. */
const CLIENT_FINAL = /^(c=([^,]*),r=([^,]*)(?:,.*)?),p=([^,]*)$/s
/** The hash functions of the RSA and ECDSA signature algorithms, by their encoded OIDs. */
const SIGNATURE_HASHES: Readonly<Record<string, string>> = {
  '2a864886f70d01010b': 'sha256',
  '2a864886f70d01010c': 'sha384',
  '2a864886f70d01010d': 'sha512',
  '2a8648ce3d040302': 'sha256',
  '2a8648ce3d040303': 'sha384',
  '2a8648ce3d040304': 'sha512',
}

/** Its texts have one character per byte. */
export class ScramExchange {
  readonly mechanisms: readonly string[]
  readonly #certificateHash: Buffer | null
  #binding = ''
  #nonce = ''
  /** The messages so far, which both sides sign. */
  #transcript = ''
  #serverKey: Buffer | null = null

  constructor(socket: Socket) {
    const certificate = socket instanceof TLSSocket ? socket.getX509Certificate() : undefined
    this.#certificateHash = certificate === undefined ? null : endPointHash(certificate.raw)
    this.mechanisms = this.#certificateHash === null ? [PLAIN] : [PLUS, PLAIN]
  }

  /** Returns the server's first message. */
  start(mechanism: string, clientFirst: string, { salt, iterations }: ScramChallenge): string {
    if (!this.mechanisms.includes(mechanism))
      throw protocolViolation('client selected an invalid SASL authentication mechanism')
    const [, header = '', flag, bare, clientNonce] = CLIENT_FIRST.exec(clientFirst) ?? malformed()
    // 'y' says that the client saw no offer of channel binding, so someone has removed it.
    const isDowngraded = flag === 'y' && this.#certificateHash !== null
    if (isDowngraded || (mechanism === PLUS ? flag !== BINDS : flag !== 'n' && flag !== 'y'))
      throw protocolViolation('SCRAM channel binding negotiation error')
    const bound = mechanism === PLUS ? [must(this.#certificateHash, 'certificate hash')] : []
    this.#binding = Buffer.concat([Buffer.from(header), ...bound]).toString('base64')
    this.#nonce = clientNonce + randomBytes(NONCE_SIZE).toString('base64')
    const serverFirst = `r=${this.#nonce},s=${salt.toString('base64')},i=${iterations}`
    this.#transcript = `${bare},${serverFirst}`
    return serverFirst
  }

  proofIn(clientFinal: string): PasswordProof {
    const [, signed, binding, nonce, encoded = ''] = CLIENT_FINAL.exec(clientFinal) ?? malformed()
    const proof = Buffer.from(encoded, 'base64')
    if (nonce !== this.#nonce || proof.length !== PROOF_SIZE) malformed()
    if (binding !== this.#binding) throw protocolViolation('SCRAM channel binding check failed')
    this.#transcript += `,${signed}`
    return ({ storedKey, serverKey }) => {
      const clientKey = this.#sign(storedKey).map((byte, at) => byte ^ (proof[at] as number))
      const isRight = timingSafeEqual(createHash('sha256').update(clientKey).digest(), storedKey)
      if (isRight) this.#serverKey = serverKey
      return isRight
    }
  }

  /** Returns the server's last message, or null if the proof has matched no verifier. */
  finish(): string | null {
    return this.#serverKey === null ? null : `v=${this.#sign(this.#serverKey).toString('base64')}`
  }

  #sign(key: Buffer): Buffer {
    return createHmac('sha256', key).update(this.#transcript, 'latin1').digest()
  }
}

function malformed(): never {
  throw protocolViolation('malformed SCRAM message')
}

/** Hashes a certificate with the hash function of its signature. Null if that is not one of the usual ones. */
function endPointHash(der: Buffer): Buffer | null {
  // A certificate is a sequence of the signed part, the algorithm and the signature. The algorithm starts with its OID.
  const signedPart = derValue(der, derValue(der, 0).start)
  const oid = derValue(der, derValue(der, signedPart.end).start)
  const hash = SIGNATURE_HASHES[der.toString('hex', oid.start, oid.end)]
  return hash === undefined ? null : createHash(hash).update(der).digest()
}

/** The extent of the contents of the DER value whose tag is at `at`. */
function derValue(der: Buffer, at: number): { readonly start: number; readonly end: number } {
  const first = der.readUInt8(at + 1)
  const lengthSize = first < 0x80 ? 0 : first - 0x80
  const start = at + 2 + lengthSize
  return { start, end: start + (lengthSize === 0 ? first : der.readUIntBE(at + 2, lengthSize)) }
}
