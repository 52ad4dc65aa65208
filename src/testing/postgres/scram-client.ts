/** The client's side of a SCRAM-SHA-256 login, for tests that look at its messages. It does not apply SASLprep. */
import assert from 'node:assert/strict'
import { createHash, createHmac, pbkdf2Sync } from 'node:crypto'
import { must } from '../../lib/assert.ts'
import { int32, startupMessage, type WireClient, type WireMessage, wireMessage } from './wire-client.ts'

const FIRST = 'n=,r=client-nonce'

export interface ScramLogin {
  /** The salt and the iteration count, as the server sent them. */
  readonly challenge: string
  /** The messages after the proof. */
  readonly messages: readonly WireMessage[]
}

/** `realIterations` is for a fake server that announces more than it uses. */
export async function scramLogin(
  client: WireClient,
  user: string,
  password: string,
  realIterations?: number,
): Promise<ScramLogin> {
  client.socket.write(startupMessage({ user, database: 'kvorum' }))
  const offer = must(await client.next(), 'offer of mechanisms')
  if (offer.type === 'E') return { challenge: '', messages: [offer] }
  assert.match(offer.body.toString(), /SCRAM-SHA-256\0/)
  const first = Buffer.from(`n,,${FIRST}`)
  client.socket.write(wireMessage('p', 'SCRAM-SHA-256', int32(first.length), first))
  const serverFirst = must(await client.next(), 'challenge').body.toString('latin1', 4)
  const [, nonce, salt = '', iterations] = must(/^r=(.*),s=(.*),i=(\d+)$/.exec(serverFirst), serverFirst)
  const salted = pbkdf2Sync(
    password,
    Buffer.from(salt, 'base64'),
    realIterations ?? Number(iterations),
    32,
    'sha256',
  )
  const final = `c=biws,r=${nonce}`
  const signed = `${FIRST},${serverFirst},${final}`
  const clientKey = hmac(salted, 'Client Key')
  const signature = hmac(createHash('sha256').update(clientKey).digest(), signed)
  const proof = Buffer.from(clientKey.map((byte, at) => byte ^ (signature[at] as number)))
  client.socket.write(wireMessage('p', Buffer.from(`${final},p=${proof.toString('base64')}`)))
  const messages = await client.untilReady()
  if (messages[0]?.type === 'R')
    assert.equal(
      messages[0].body.toString('latin1', 4),
      `v=${hmac(hmac(salted, 'Server Key'), signed).toString('base64')}`,
    )
  return { challenge: `${salt} ${iterations}`, messages }
}

function hmac(key: Buffer, text: string): Buffer {
  return createHmac('sha256', key).update(text).digest()
}
