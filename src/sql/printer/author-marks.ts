/**
 * Author marks (F26): the comments by which a dump keeps stored code from becoming that of whoever restores it.
 * PostgreSQL's triggers, views and expressions have no author, so it ignores them.
 */

import { SqlFailure } from '../errors/failure.ts'
import { roleName, roleNamed } from '../privileges/role-names.ts'
import type { Definitions } from '../schema/definition.ts'
import { ROOT_AUTHOR, SERVICE_AUTHOR, type ViewDefinition } from '../schema/objects.ts'

const MARK = /\/\* (?:OWNER|written by) (\S+) \*\//

/** A trigger's mark says OWNER. The name is escaped, so that it cannot end the comment. */
export function authorMark(definitions: Definitions, author: number, words = 'written by'): string {
  return `/* ${words} ${encodeURIComponent(roleName(definitions, author))} */`
}

/** The mark goes before any literal that could imitate one. It replaces the mark of an earlier restore. */
export function withMark(text: string, definitions: Definitions, author: number): string {
  const plain = text.replace(new RegExp(`^(\\(*)${MARK.source} `), '$1')
  return author === ROOT_AUTHOR ? plain : `(${authorMark(definitions, author)} ${plain})`
}

/** The query of a view is stored from its first token on, so the mark follows that. */
export function withViewMark(query: string, definitions: Definitions, view: ViewDefinition): string {
  const { author = ROOT_AUTHOR, access } = view
  // Here OWNER TO kvorum_service says the same.
  const isUnmarked = author === ROOT_AUTHOR || (author === SERVICE_AUTHOR && access === undefined)
  const mark = isUnmarked ? '' : ` ${authorMark(definitions, author)}`
  return query.replace(new RegExp(`^(\\s*(?:\\(|\\w+))(?: ${MARK.source})?`), (_all, first) => first + mark)
}

/** The author of `text`. Only an administrator can write for another role. Throws SqlFailure if that is missing. */
export function markedAuthor(text: string, writer: number, definitions: Definitions): number {
  const escaped = writer === ROOT_AUTHOR ? MARK.exec(text)?.[1] : undefined
  if (escaped === undefined) return writer
  const name = escaped.replace(/(?:%[\dA-F]{2})+/g, (hex) =>
    Buffer.from(hex.replaceAll('%', ''), 'hex').toString(),
  )
  const author = roleNamed(definitions, name)
  if (author === undefined) throw new SqlFailure('AUTHOR_NOT_FOUND', [name])
  return author
}
