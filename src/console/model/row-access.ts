/** What an account may do with the rows of a relation in the console, and the note that tells it so. */
import { listed } from '../text/format.ts'
import { type Relation, type RelationColumn, VERSION_COLUMN } from './catalog.ts'

/** The relation as its rows are read: without the columns that the account may not read, or a key that has one. */
export function readablePart(relation: Relation): Relation {
  const columns = relation.columns.filter(({ mayRead }) => mayRead)
  return { ...relation, columns, key: mayReadKey(relation) ? relation.key : [] }
}

export function mayReadKey({ key, columns }: Relation): boolean {
  return key.length > 0 && key.every((name) => columns.some((one) => one.name === name && one.mayRead))
}

/** Whether the account can read the system column that holds the version of a row. */
export function hasVersions({ query, columns, mayReadAll }: Relation): boolean {
  return query === null && mayReadAll && !columns.some(({ name }) => name === VERSION_COLUMN)
}

/** Nothing identifies a row of a view, so it cannot be changed, and the rest of its values cannot be loaded later. */
export function canIdentifyRows(relation: Relation): boolean {
  return mayReadKey(relation) || hasVersions(relation)
}

export function canAdd({ query, columns }: Relation): boolean {
  return query === null && columns.some(({ mayInsert }) => mayInsert)
}

export function canEdit(relation: Relation, { mayRead, mayUpdate, isGenerated }: RelationColumn): boolean {
  return mayRead && mayUpdate && !isGenerated && relation.kind !== 'stream table' && canIdentifyRows(relation)
}

export function canDelete(relation: Relation): boolean {
  return relation.mayDelete && canIdentifyRows(relation)
}

/** Returns '' if nothing restricts the account. */
export function accessNote(relation: Relation): string {
  const { kind, columns, isUnderPolicies } = relation
  const some = (verb: string, may: (column: RelationColumn) => boolean): string | false => {
    const names = columns.filter(may).map(({ name }) => name)
    return names.length > 0 && names.length < columns.length && `It may ${verb} only ${listed(names)}.`
  }
  const readable = some('read', ({ mayRead }) => mayRead)
  if (relation.query !== null) {
    const why =
      kind === 'view'
        ? 'The console does not edit views.'
        : 'Only REFRESH MATERIALIZED VIEW changes these rows.'
    return readable ? `${why} ${readable.replace('It', 'This account')}` : why
  }
  const mayUpdate = columns.some((column) => column.mayUpdate)
  const verbs = Object.entries({
    read: relation.mayReadAll || columns.some(({ mayRead }) => mayRead),
    add: canAdd(relation),
    edit: mayUpdate,
    delete: relation.mayDelete,
  })
  const allowed = verbs.flatMap(([verb, may]) => (may ? [verb] : []))
  const parts = [readable, some('edit', (column) => column.mayUpdate)].filter(Boolean)
  const notes = [
    (allowed.length < verbs.length || parts.length > 0) && summaryOf(allowed, verbs.length),
    ...parts,
    isUnderPolicies && 'Policies decide which rows this account can see and change.',
    (mayUpdate || relation.mayDelete) && !canIdentifyRows(relation) && whyUnidentified(relation),
  ]
  return notes.filter(Boolean).join(' ')
}

function summaryOf(allowed: readonly string[], all: number): string {
  if (allowed.length === 0) return 'This account may not read or change these rows.'
  return `This account may ${allowed.length < all ? 'only ' : ''}${listed(allowed)} rows.`
}

function whyUnidentified({ mayReadAll }: Relation): string {
  return mayReadAll
    ? `The column ${VERSION_COLUMN} hides the row versions, so change rows in SQL.`
    : 'Without SELECT on a primary key or on the whole table, rows can be changed only in SQL.'
}
