/** The confirmation before rows are deleted. It names the rows, and the foreign keys that change other rows. */
import { textRunner } from '../../cluster/sql.ts'
import type { Relation } from '../../model/catalog.ts'
import { removeRows } from '../../model/row-changes.ts'
import type { SeenRow } from '../../model/rows.ts'
import { count, counted } from '../../text/format.ts'
import { FormDialog } from '../../ui/dialog.tsx'
import { Text } from '../../ui/parts.tsx'
import { rowTitle } from './row-dialog.tsx'

const NAMED_ROWS = 5

interface DeleteProps {
  readonly database: string
  readonly relation: Relation
  readonly rows: readonly SeenRow[]
  readonly onClose: () => void
  readonly onChanged: () => void
}

export function DeleteDialog({ database, relation, rows, onClose, onChanged }: DeleteProps) {
  const actions = relation.referrers.filter(({ onDelete }) => /^(CASCADE|SET)/.test(onDelete))
  const submit = (signal: AbortSignal) =>
    removeRows(textRunner(database, signal), relation, rows).finally(onChanged)
  return (
    <FormDialog
      title={`Delete ${counted(rows.length, 'row')} from ${relation.table}`}
      submitLabel="Delete"
      isDanger
      onClose={onClose}
      onSubmit={submit}
    >
      <ul class="doomed">
        {rows.slice(0, NAMED_ROWS).map((row) => (
          <li>
            <code>
              <Text of={rowTitle(relation, row)} max={120} />
            </code>
          </li>
        ))}
        {rows.length > NAMED_ROWS && <li>and {count(rows.length - NAMED_ROWS)} more</li>}
      </ul>
      {actions.length > 0 && (
        <ul class="notice warn warnings">
          {actions.map(({ name, schema, table, onDelete }) => (
            <li key={name}>
              Referencing rows in <Text of={`${schema}.${table}`} /> will be{' '}
              {onDelete === 'CASCADE' ? 'deleted too' : `changed (${onDelete})`}.
            </li>
          ))}
        </ul>
      )}
      <p>Deleted rows can be recovered only from a backup.</p>
    </FormDialog>
  )
}
