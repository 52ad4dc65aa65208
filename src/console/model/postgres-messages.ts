/** The messages of PostgreSQL's simple query protocol, as far as the SQL editor needs them. */

/** An error or a notice. */
export interface ServerReport {
  readonly severity: string
  readonly code: string
  readonly message: string
  readonly detail?: string | undefined
  readonly hint?: string | undefined
  readonly context?: string | undefined
  /** In characters of the statement, counted from 1. */
  readonly position?: number | undefined
}

const HEADER_BYTES = 5
/** What follows the name of a column. */
const COLUMN_BYTES = 18
// Without the option, a value would lose a leading U+FEFF.
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })

/** A message that consists of one string, such as Query. */
export function textMessage(type: string, text: string): Uint8Array<ArrayBuffer> {
  const bytes = new TextEncoder().encode(`${type}\0\0\0\0${text}\0`)
  new DataView(bytes.buffer).setInt32(1, bytes.length - 1)
  return bytes
}

/** `buffer` must hold whole messages. */
export function* messagesIn(buffer: ArrayBuffer): Generator<BackendMessage> {
  const view = new DataView(buffer)
  for (let at = 0; at < buffer.byteLength;) {
    const end = at + 1 + view.getInt32(at + 1)
    yield new BackendMessage(view, at, end)
    at = end
  }
}

/** Each method reads on from where the last has stopped. */
export class BackendMessage {
  readonly type: string
  readonly size: number
  readonly #view: DataView
  readonly #end: number
  #at: number

  constructor(view: DataView, start: number, end: number) {
    this.type = String.fromCharCode(view.getUint8(start))
    this.size = end - start
    this.#view = view
    this.#at = start + HEADER_BYTES
    this.#end = end
  }

  int32(): number {
    return this.#view.getInt32(this.#skip(4))
  }

  text(length: number = this.#end - this.#at): string {
    return decoder.decode(new Uint8Array(this.#view.buffer, this.#skip(length), length))
  }

  string(): string {
    const text = this.text(new Uint8Array(this.#view.buffer, this.#at).indexOf(0))
    this.#skip(1)
    return text
  }

  /** The names in a RowDescription. */
  columns(): string[] {
    return this.#list(() => {
      const name = this.string()
      this.#skip(COLUMN_BYTES)
      return name
    })
  }

  /** DataRow. */
  row(): (string | null)[] {
    return this.#list(() => {
      const length = this.int32()
      return length < 0 ? null : this.text(length)
    })
  }

  /** ErrorResponse and NoticeResponse. */
  report(): ServerReport {
    const fields: Record<string, string> = {}
    for (let field = this.string(); field !== ''; field = this.string())
      fields[field.charAt(0)] = field.slice(1)
    const { S: severity = '', C: code = '', M: message = '', D: detail, H: hint, W: context, P } = fields
    return { severity, code, message, detail, hint, context, position: P ? Number(P) : undefined }
  }

  #list<Item>(read: () => Item): Item[] {
    return Array.from({ length: this.#view.getUint16(this.#skip(2)) }, read)
  }

  /** Returns the position before the skipped bytes. */
  #skip(length: number): number {
    this.#at += length
    return this.#at - length
  }
}
