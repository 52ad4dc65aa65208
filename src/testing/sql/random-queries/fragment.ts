/** SQL text as a tree in which each node lists simpler replacements, so that a failing query can be reduced. */

export type SqlFragment = string | FragmentNode

interface FragmentNode {
  parts: readonly SqlFragment[]
  /** A replacement may make the query invalid, but must not make its result depend on the order of rows. */
  simpler: readonly SqlFragment[]
}

export function sql(texts: TemplateStringsArray, ...values: readonly SqlFragment[]): SqlFragment {
  const parts: SqlFragment[] = [texts[0] ?? '']
  for (const [at, value] of values.entries()) parts.push(value, texts[at + 1] ?? '')
  return { parts, simpler: [] }
}

export function list(items: readonly SqlFragment[]): SqlFragment {
  return { parts: items.map((item, at) => (at === 0 ? item : sql`, ${item}`)), simpler: [] }
}

export function reducible(fragment: SqlFragment, ...simpler: readonly SqlFragment[]): SqlFragment {
  return { parts: [fragment], simpler }
}

export function optional(fragment: SqlFragment): SqlFragment {
  return reducible(fragment, '')
}

export function textOf(fragment: SqlFragment): string {
  if (typeof fragment === 'string') return fragment
  let text = ''
  for (const part of fragment.parts) text += textOf(part)
  return text
}

/** Makes, in place, each replacement after which `stillFails`. Returns whether there was any. */
export async function reduce(fragment: SqlFragment, stillFails: () => Promise<boolean>): Promise<boolean> {
  if (typeof fragment === 'string') return false
  const { parts, simpler } = fragment
  for (const replacement of simpler) {
    fragment.parts = [replacement]
    if (await stillFails()) {
      fragment.simpler = []
      return true
    }
  }
  fragment.parts = parts
  let isReduced = false
  for (const part of parts) isReduced = (await reduce(part, stillFails)) || isReduced
  return isReduced
}
