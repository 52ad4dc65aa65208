/**
 * Qualifiers: the words by which PostgreSQL's messages say where a column or constraint was sought. They are an error's
 * last value, which `classic` does not show, and which an error from a node of an earlier release lacks.
 */

interface NamedRelation {
  readonly name: string
}

export const IN_KEY = ' named in key'
export const IN_PARTITION_KEY = ' named in partition key'

export function ofRelation({ name }: NamedRelation): string {
  return ` of relation "${name}"`
}

export function forRelation({ name }: NamedRelation): string {
  return ` for relation "${name}"`
}

export function forTable({ name }: NamedRelation): string {
  return ` for table "${name}"`
}
