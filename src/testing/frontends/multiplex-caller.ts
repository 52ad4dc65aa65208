/** Test client of /v1/calls, which sends lines as they are given. */

import { once } from 'node:events'
import type { TestContext } from 'node:test'
import { WebSocket } from 'ws'
import { eventually, type FrontendFixture } from './frontend-fixture.ts'

export const basic = (user: string, password: string): string => `Basic ${btoa(`${user}:${password}`)}`
export const command = (id: number, ...words: string[]): string =>
  `${id} POST /v1/command - ${JSON.stringify(words)}`

export class MultiplexCaller {
  readonly socket: WebSocket
  /** The complete answers as 'STATUS BODY', by id. */
  readonly answers = new Map<number, string>()
  readonly notices: string[] = []
  readonly parts = new Map<number, string>()
  closeCode = 0

  constructor(socket: WebSocket) {
    this.socket = socket
    socket.on('close', (code) => (this.closeCode = code))
    socket.on('message', (data) => {
      for (const [, id, status, text] of String(data).matchAll(/(\d+) (\S+) ([^\n]*)\n/gy)) {
        const body = (this.parts.get(Number(id)) ?? '') + text
        if (id === '0') this.notices.push(`${status} ${text}`)
        else if (status === '+') this.parts.set(Number(id), body)
        else this.answers.set(Number(id), `${status} ${body}`)
      }
    })
  }

  static async open(t: TestContext, { frontends }: FrontendFixture, headers = {}): Promise<MultiplexCaller> {
    const caller = new MultiplexCaller(
      new WebSocket(`ws://127.0.0.1:${frontends.httpPort}/v1/calls`, { headers }),
    )
    await once(caller.socket, 'open')
    t.after(() => caller.socket.terminate())
    return caller
  }

  send(authorization: string, ...lines: string[]): void {
    this.socket.send([authorization, ...lines].join('\n'))
  }

  async ask(line: string, authorization = ''): Promise<string> {
    const id = Number.parseInt(line, 10)
    this.answers.delete(id)
    this.parts.delete(id)
    this.send(authorization, line)
    await eventually(() => this.answers.has(id))
    return this.answers.get(id) as string
  }
}
