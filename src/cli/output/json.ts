/** JSON output mode (`--json`), and the encoding of bytes in JSON, which matches the HTTP API. */
import { isUtf8 } from 'node:buffer'

let isOn = false

/** Call once, before parsing the arguments, so that usage errors are also printed as JSON. */
export function setJsonOutput(isEnabled: boolean): void {
  isOn = isEnabled
}

export function isJsonOutput(): boolean {
  return isOn
}

/** Returns `{ key: 'text' }`, or `{ key_base64: '…' }` if the bytes are not UTF-8. */
export function bytesJson(name: string, bytes: Buffer): Record<string, string> {
  return isUtf8(bytes) ? { [name]: bytes.toString() } : { [`${name}_base64`]: bytes.toString('base64') }
}

/** The inverse of bytesJson(). Returns null if the object has neither field. */
export function bytesIn(json: object, name: string): Buffer | null {
  const { [name]: text, [`${name}_base64`]: base64 } = json as Record<string, unknown>
  if (typeof text === 'string') return Buffer.from(text)
  return typeof base64 === 'string' ? Buffer.from(base64, 'base64') : null
}
