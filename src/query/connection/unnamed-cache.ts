/**
 * Cache of unnamed statements (P7), by their exact text. Most drivers send Parse before each execution. A hit saves
 * tokenizing the text, and describing it again for the same user. Each execution is still authorized.
 */

import type { Actor } from '../../api/actor.ts'
import { limits } from '../../protocol/limits.ts'
import { isSameEnvironment } from '../../sql/environment.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import type { Description } from '../statements/describe.ts'

/** Everything but the text that decides whether Parse succeeds, and what it finds. */
export interface ParseInputs extends Pick<Description, 'definitions' | 'environment'> {
  readonly oids: readonly number[]
  readonly account: Actor
  /** The choice of SET ROLE. */
  readonly role: string | undefined
}

export interface UnnamedStatement {
  readonly parsed: ParsedStatement
  readonly inputs: ParseInputs
  readonly description: Description
}

/** In characters and types. Each can take 80 bytes. */
const CACHED_WEIGHT = 64 * 1024
/** The descriptions of others may depend on the session, and their literals may be passwords. */
const CACHED_KINDS = ['select', 'insert', 'update', 'delete', 'merge', 'begin', 'commit', 'rollback']

export class UnnamedCache {
  readonly #byText = new Map<string, UnnamedStatement>()
  /** That of all entries, so that they keep only one schema in memory. */
  #definitions: Description['definitions'] | null = null
  #weight = 0

  get(text: string): UnnamedStatement | undefined {
    return text.length > limits.sqlShapeLength ? undefined : this.#byText.get(text)
  }

  add(text: string, entry: UnnamedStatement): void {
    const { parsed, inputs, description } = entry
    if (text.length > limits.sqlShapeLength || !CACHED_KINDS.includes(parsed.statement.kind)) return
    if (inputs.definitions !== this.#definitions || this.#weight > CACHED_WEIGHT) {
      this.#definitions = inputs.definitions
      this.#byText.clear()
      this.#weight = 0
    }
    this.#byText.set(text, entry)
    this.#weight += text.length + Math.max(inputs.oids.length, parsed.parameters)
    this.#weight += description.columns?.length ?? 0
    for (const schema of inputs.environment.searchPath) this.#weight += schema.length
  }
}

export function areSameInputs(a: ParseInputs, b: ParseInputs | null): boolean {
  return (
    a.definitions === b?.definitions &&
    a.account.owner === b.account.owner &&
    a.account.revision === b.account.revision &&
    a.role === b.role &&
    a.oids.length === b.oids.length &&
    a.oids.every((oid, at) => oid === b.oids[at]) &&
    isSameEnvironment(a.environment, b.environment)
  )
}
