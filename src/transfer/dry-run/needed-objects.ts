/**
 * The dependency analysis of a dry run: which objects of the target an input can reach. It compares words and resolves
 * no names, so it may find too many objects, which costs only time.
 */
import { isAddedAfterRows, type ObjectDdl } from '../../sql/printer/ddl-objects.ts'

const WORD = /[\p{L}\p{N}_$]+/gu
/** Such a statement checks or changes the rows that refer to those of its table. */
const CHANGES_ROWS = /(?<!\bON\s+)\b(?:UPDATE|DELETE|MERGE|TRUNCATE)\b/i
/** Dynamic SQL can compute the name of any table. */
const IS_DYNAMIC = /\bEXECUTE\b(?!\s*(?:FUNCTION\b|PROCEDURE\b|ON\b|,))/i
const NAMED_KINDS: ReadonlySet<string> = new Set([
  'table',
  'view',
  'routine',
  'sequence',
  'enum',
  'domain',
  'composite',
])

function wordsIn(text: string): readonly string[] {
  return text.toLowerCase().match(WORD) ?? []
}

/** The name of a routine is followed by its parameters. */
export function bareName({ kind, name }: ObjectDdl): string {
  return kind === 'routine' ? name.replace(/\(.*/s, '') : name
}

/** Records which of some names occur in texts. Its size does not depend on the texts. */
export class NameMentions {
  changesRows = false
  isDynamic = false
  readonly #unseen: Set<string>

  constructor(names: readonly string[]) {
    this.#unseen = new Set(names.flatMap(wordsIn))
  }

  add(text: string): this {
    for (const word of wordsIn(text)) this.#unseen.delete(word)
    this.changesRows ||= CHANGES_ROWS.test(text)
    this.isDynamic ||= IS_DYNAMIC.test(text)
    return this
  }

  /** `name` must be one of those that the constructor got. */
  has(name: string): boolean {
    return wordsIn(name).every((word) => !this.#unseen.has(word))
  }
}

/** The named objects that are mentioned, or reached from one through keys, partitions, triggers and other code. */
export function neededObjects(all: readonly ObjectDdl[], mentions: NameMentions): ObjectDdl[] {
  const needed = new Set<ObjectDdl>()
  const oids = new Set<number>()
  const isNeeded = (object: ObjectDdl): boolean => {
    const { kind, oid, dependsOn } = object
    if (NAMED_KINDS.has(kind)) return oids.has(oid) || mentions.isDynamic || mentions.has(bareName(object))
    const isMutual = kind === 'partition' || (kind === 'foreign key' && mentions.changesRows)
    return isAddedAfterRows(object) && dependsOn.slice(0, isMutual ? 2 : 1).some((one) => oids.has(one))
  }
  for (let size = -1; size < needed.size;) {
    size = needed.size
    for (const object of all) {
      if (needed.has(object) || !isNeeded(object)) continue
      needed.add(object)
      for (const oid of [object.oid, ...object.dependsOn]) if (oid !== 0) oids.add(oid)
      // The body of a routine records no dependencies.
      if (object.kind === 'routine') mentions.add(object.statements.join('\n'))
    }
  }
  return [...needed].filter(({ kind }) => NAMED_KINDS.has(kind))
}
