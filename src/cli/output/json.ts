/** `--json`: whether this run of the program speaks JSON, and how bytes stand in it, which is as in the HTTP API. */
import { isUtf8 } from 'node:buffer'

let isOn = false

/** Once, before the arguments are parsed: mistakes in them are told in JSON, too. */
export function speakJson(isWanted: boolean): void {
  isOn = isWanted
}

export function speaksJson(): boolean {
  return isOn
}

/** `{ key: 'text' }`, or `{ key_base64: '…' }` for what is no UTF-8. */
export function bytesJson(name: string, bytes: Buffer): Record<string, string> {
  return isUtf8(bytes) ? { [name]: bytes.toString() } : { [`${name}_base64`]: bytes.toString('base64') }
}

/** The way back; null when the object has neither member. */
export function bytesIn(json: object, name: string): Buffer | null {
  const { [name]: text, [`${name}_base64`]: base64 } = json as Record<string, unknown>
  if (typeof text === 'string') return Buffer.from(text)
  return typeof base64 === 'string' ? Buffer.from(base64, 'base64') : null
}
