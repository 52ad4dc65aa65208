/**
 * SetBuilder: an in-memory set that collects the result of SUNION and similar commands one member at a time. Its order
 * and encoding match those that Redis reaches by the same steps.
 */
import type { CommandContext } from '../../context.ts'
import { Encoding } from '../../keyspace/collections/head.ts'
import { encodingWith, intsetMax, isInteger, sortIntegers } from './encoding.ts'

export class SetBuilder {
  readonly #context: CommandContext
  encoding: Encoding
  /** The total length of all members. */
  bytes = 0
  #members = new Map<string, Buffer>()

  constructor(context: CommandContext, encoding: Encoding = Encoding.intset) {
    this.#context = context
    this.encoding = encoding
  }

  /** Builds the set as RESTORE would. */
  static restored(context: CommandContext, members: readonly Buffer[]): SetBuilder {
    const isLarge = members.length > context.settings.limit('set-max-intset-entries')
    const set = new SetBuilder(context, isLarge ? Encoding.hashtable : Encoding.intset)
    for (const member of members) set.add(member)
    return set
  }

  get size(): number {
    return this.#members.size
  }

  get members(): Buffer[] {
    if (this.encoding === Encoding.intset) this.#context.work.sort(this.size, this.bytes)
    const members = [...this.#members.values()]
    return this.encoding === Encoding.intset ? sortIntegers(members) : members
  }

  add(member: Buffer): void {
    const { work } = this.#context
    const name = work.keyOf(member)
    if (this.#members.has(name)) return
    // Charge for the member's view, and for its name with a slot in the map.
    work.objects(2)
    work.hold(member.length)
    const encoding = encodingWith(this.#context, this.encoding, member, this.size + 1, () => this.#longest())
    if (encoding !== this.encoding) {
      // The members of an intset keep their numeric order after the conversion.
      this.#members = new Map(this.members.map((one) => [work.keyOf(one), one]))
      this.encoding = encoding
    }
    this.#members.set(name, member)
    this.bytes += member.length
  }

  delete(member: Buffer): void {
    if (this.#members.delete(this.#context.work.keyOf(member))) this.bytes -= member.length
  }

  /** Called after the last add(): converts to an intset if all members are integers and few enough. */
  preferIntset(): void {
    const isIntset = this.size <= intsetMax(this.#context) && this.members.every(isInteger)
    if (isIntset) this.encoding = Encoding.intset
  }

  #longest(): number {
    return this.members.reduce((longest, { length }) => Math.max(longest, length), 0)
  }
}
