/** Name resolution during parsing: the function and slot of each variable, and which closures capture it. */
import type { Local, Upvalue } from './ast.ts'

/** As in Lua 5.1. */
export const LOCALS_MAX = 200
export const UPVALUES_MAX = 60

export type Resolved =
  | { readonly kind: 'local'; readonly local: Local }
  | { readonly kind: 'upvalue'; readonly index: number }
  | { readonly kind: 'global' }

const GLOBAL: Resolved = { kind: 'global' }

/** A visible local variable, and the one that it shadows. */
interface Binding {
  readonly local: Local
  readonly owner: FunctionScope
  readonly hidden: Binding | undefined
}

/** One function under construction. */
export class FunctionScope {
  readonly parent: FunctionScope | null
  readonly line: number
  isVariadic = false
  slotCount = 0
  /** Loops around the statement being parsed. */
  loops = 0
  readonly upvalues: Upvalue[] = []
  /** This function if it has too many upvalues, or else an enclosing one that the last name pushed over the limit. */
  overfull: FunctionScope | null = null
  readonly #active: Binding[] = []
  /** Shared by all functions of a chunk, so that resolving a name takes constant time. */
  readonly #visible: Map<string, Binding>
  readonly #upvalueIndexes = new Map<Local, number>()

  constructor(parent: FunctionScope | null, line: number) {
    this.parent = parent
    this.line = line
    this.#visible = parent === null ? new Map() : parent.#visible
  }

  get activeCount(): number {
    return this.#active.length
  }

  /** Makes a name visible from here on, in the next free slot. */
  declare(name: string): Local {
    const local: Local = { name, slot: this.#active.length, isCaptured: false }
    const binding = { local, owner: this, hidden: this.#visible.get(name) }
    this.#visible.set(name, binding)
    this.#active.push(binding)
    if (this.#active.length > this.slotCount) this.slotCount = this.#active.length
    return local
  }

  /** Ends a block: drops all but the first `count` active variables. */
  close(count: number): void {
    for (const { local, hidden } of this.#active.splice(count).reverse()) {
      if (hidden === undefined) this.#visible.delete(local.name)
      else this.#visible.set(local.name, hidden)
    }
  }

  resolve(name: string): Resolved {
    const binding = this.#visible.get(name)
    if (binding === undefined) return GLOBAL
    if (binding.owner === this) return { kind: 'local', local: binding.local }
    return { kind: 'upvalue', index: this.#upvalue(binding) }
  }

  /** The index among this function's upvalues of a variable of an enclosing function; added if it is new. */
  #upvalue(binding: Binding): number {
    const { local, owner } = binding
    const known = this.#upvalueIndexes.get(local)
    if (known !== undefined) return known
    const parent = this.parent as FunctionScope
    const isLocal = owner === parent
    local.isCaptured = true
    const index = isLocal ? local.slot : parent.#upvalue(binding)
    this.#upvalueIndexes.set(local, this.upvalues.length)
    this.upvalues.push({ name: local.name, isLocal, index })
    this.overfull = this.upvalues.length > UPVALUES_MAX ? this : parent.overfull
    return this.upvalues.length - 1
  }
}
