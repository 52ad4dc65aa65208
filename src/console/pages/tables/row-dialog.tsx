/**
 * The dialog that shows, edits or adds a row: over the cell for one value, and as a side panel for the whole row. It
 * writes only the values that were changed, and only if the row is still the one that it shows.
 */
import { useState } from 'preact/hooks'
import { textRunner } from '../../cluster/sql.ts'
import type { CellValue, Relation, RelationColumn } from '../../model/catalog.ts'
import { canEdit, canIdentifyRows } from '../../model/row-access.ts'
import { addRow, type MissedEdit, saveRow } from '../../model/row-changes.ts'
import type { RowFilter } from '../../model/row-query.ts'
import { type CellChange, cellOf, readAgain, type SeenRow } from '../../model/rows.ts'
import { CellView } from '../../ui/cell.tsx'
import { type DialogChange, useChange } from '../../ui/change.ts'
import { Dialog } from '../../ui/dialog.tsx'
import { saveFile } from '../../ui/download.tsx'
import { useLoad } from '../../ui/hooks.ts'
import { Icon } from '../../ui/icon.tsx'
import { Button, Problem, Shown, Text } from '../../ui/parts.tsx'
import { linkedRowsHref } from './address.ts'
import { inputOf, ValueField, valueOfInput } from './value-field.tsx'

const TITLE_CHARACTERS = 40
const ROW_GONE = 'The row can no longer be found as it was loaded. Refresh the table.'

export interface RowEdit {
  /** The definition that `row` was read with. */
  readonly relation: Relation
  /** null for a new row. */
  readonly row: SeenRow | null
  /** The index of the only column to show, or null for all. */
  readonly column: number | null
  /** What the user has entered, and whether it was entered with escapes. */
  readonly inputs: readonly (readonly [column: number, input: CellValue, isEscaped: boolean])[]
  readonly anchor?: { readonly left: number; readonly top: number }
  /** The row has been read with the editor's limit on the length of a value. */
  readonly isLoaded?: boolean
}

interface RowProps {
  readonly database: string
  readonly edit: RowEdit
  readonly onEdit: (edit: RowEdit | null) => void
  readonly onChanged: () => void
  /** `key` matches the new row, and is empty if the account cannot look for it. */
  readonly onAdded: (key: readonly RowFilter[]) => void
}

/** The primary key, or else the first values. */
export function rowTitle(relation: Relation, row: SeenRow): string {
  const names = relation.key.length > 0 ? relation.key : relation.columns.slice(0, 3).map(({ name }) => name)
  const part = (name: string): string => {
    const value = cellOf(relation, row, name) ?? 'NULL'
    return `${name} = ${value.length > TITLE_CHARACTERS ? `${value.slice(0, TITLE_CHARACTERS)}…` : value}`
  }
  return names.map(part).join(', ')
}

/** The form appears at once unless a value must be loaded, so that it receives the first keystroke. */
export function RowDialog(props: RowProps) {
  const { edit, onEdit } = props
  const { relation, row, column, anchor, isLoaded } = edit
  const action = useChange(() => onEdit(null))
  const isCut = row?.cut.some((at) => column === null || at === column)
  return (
    <Dialog
      title={
        row === null ? `Add a row to ${relation.table}` : `${relation.table}: ${rowTitle(relation, row)}`
      }
      placement={column === null ? 'side' : anchor}
      onClose={() => onEdit(null)}
      onCancel={action.isBusy ? action.cancel : undefined}
    >
      {row && isCut && !isLoaded && canIdentifyRows(relation) ? (
        <RowLoader {...props} row={row} />
      ) : (
        <RowForm {...props} action={action} />
      )}
    </Dialog>
  )
}

function RowLoader({ database, edit, row, onEdit }: RowProps & { row: SeenRow }) {
  const loaded = useLoad('row', async (signal) => {
    const whole = await readAgain(textRunner(database, signal), edit.relation, row)
    if (whole === null) throw new Error(ROW_GONE)
    if (!signal.aborted) onEdit({ ...edit, row: whole, isLoaded: true })
  })
  return (
    <>
      <Shown of={loaded}>{() => null}</Shown>
      {loaded.error !== null && (
        <p class="actions">
          <Button onClick={() => onEdit(null)}>Close</Button>
        </p>
      )}
    </>
  )
}

/** What became of a row whose edit was not saved. */
type Conflict = MissedEdit & { readonly before: SeenRow }

function RowForm({
  database,
  edit,
  onEdit,
  onChanged,
  onAdded,
  action,
}: RowProps & { action: DialogChange }) {
  const { relation, row, column, inputs } = edit
  const [conflict, setConflict] = useState<Conflict | null>(null)
  const shown = [...relation.columns.entries()].filter(([at]) => column === null || at === column)
  const mayEdit = (one: RelationColumn): boolean =>
    row === null ? one.mayInsert && !one.isGenerated : canEdit(relation, one)
  const editable = shown.filter(([, one]) => mayEdit(one))
  const isForm = row === null || editable.length > 0
  // The focus skips a key that has a value or gets one, which a stray keystroke would replace.
  const isSettled = ({ name, initial }: RelationColumn): boolean =>
    relation.key.includes(name) && (row !== null || initial !== null)
  const [first] = editable.find(([, one]) => !isSettled(one)) ?? editable[0] ?? shown[0] ?? []
  const isReady = row === null || (inputs.length > 0 && conflict?.now !== null)
  const save = async (signal: AbortSignal): Promise<void> => {
    const run = textRunner(database, signal)
    const changes = inputs.map(
      ([at, input, isEscaped]): CellChange => [
        relation.columns[at]?.name ?? '',
        valueOfInput(input, isEscaped),
      ],
    )
    setConflict(null)
    if (row === null) onAdded(await addRow(run, relation, changes))
    else {
      const missed = await saveRow(run, relation, row, changes)
      if (missed?.now) onEdit({ ...edit, row: missed.now, isLoaded: true })
      if (missed !== null) return setConflict({ ...missed, before: row })
    }
    onEdit(null)
  }
  const submit = (event: Event): void => {
    event.preventDefault()
    if (isReady) action.run((signal) => save(signal).finally(onChanged))
  }
  const enter = (at: number, input: CellValue | undefined, isEscaped: boolean): void => {
    const others = inputs.filter(([index]) => index !== at)
    const isSame =
      input === undefined || (row !== null && input === inputOf(row.cells[at] ?? null, isEscaped))
    onEdit({ ...edit, inputs: isSame ? others : [...others, [at, input, isEscaped]] })
  }
  const download = (at: number): void =>
    action.run(async (signal) => {
      const whole =
        row && (await readAgain(textRunner(database, signal), relation, row, Number.POSITIVE_INFINITY))
      if (!whole) throw new Error(ROW_GONE)
      saveFile(relation.columns[at]?.name ?? '', 'txt', [whole.cells[at] ?? ''])
    })
  return (
    <form method="post" class="row-form" onSubmit={submit}>
      <fieldset>
        {shown.map(([at, one]) => (
          <ValueField
            key={one.name}
            column={one}
            stored={row === null ? undefined : (row.cells[at] ?? null)}
            entered={inputs.find(([index]) => index === at)}
            isReadOnly={!mayEdit(one)}
            isBusy={action.isBusy}
            isAlone={column !== null}
            isCut={row?.cut.includes(at) ?? false}
            isFirst={at === first}
            onInput={(input, isEscaped) => enter(at, input, isEscaped)}
            onDownload={canIdentifyRows(relation) ? () => download(at) : null}
          />
        ))}
        {row !== null && <Links database={database} edit={edit} row={row} onLeave={() => onEdit(null)} />}
      </fieldset>
      {conflict && <ConflictNotice relation={relation} conflict={conflict} />}
      <Problem error={action.error} />
      <div class="actions">
        <Button onClick={action.cancel}>{isForm && !action.isInDoubt ? 'Cancel' : 'Close'}</Button>
        {isForm && (
          <button type="submit" class="primary" disabled={!isReady} aria-busy={action.isBusy}>
            {row === null ? 'Add' : conflict?.now && conflict.isStale ? 'Save anyway' : 'Save'}
          </button>
        )}
      </div>
    </form>
  )
}

function Links({
  database,
  edit: { relation, column, inputs },
  row,
  onLeave,
}: Pick<RowProps, 'database' | 'edit'> & { row: SeenRow; onLeave: () => void }) {
  const name = column === null ? null : relation.columns[column]?.name
  const links = [...relation.references, ...(name === null ? relation.referrers : [])]
    .filter(({ columns }) => name === null || columns.includes(name ?? ''))
    .map((link) => ({ link, href: linkedRowsHref(database, relation, row, link) }))
  // Following a link would discard the input.
  if (inputs.length > 0) return null
  return links.map(
    ({ link, href }) =>
      href !== null && (
        <a class="reference" href={href} onClick={onLeave}>
          <Icon name="follow" />{' '}
          <Text
            of={
              relation.references.includes(link)
                ? `The row in ${link.table} that ${link.columns.join(', ')} references`
                : `Rows in ${link.table} whose ${link.otherColumns.join(', ')} references this row`
            }
          />
        </a>
      ),
  )
}

function ConflictNotice({ relation, conflict }: { relation: Relation; conflict: Conflict }) {
  const { before, now, message } = conflict
  if (now === null) return <Problem error={message} />
  const differs = (at: number): boolean =>
    before.cut.includes(at)
      ? !now.cells[at]?.startsWith(before.cells[at] ?? '')
      : now.cells[at] !== before.cells[at]
  const changed = [...relation.columns.entries()].filter(([at]) => differs(at))
  return (
    <div class="notice warn conflict" role="alert">
      <div>
        <Text of={message} />
        {changed.length > 0 && ' It now has:'}
        {changed.map(([at, { name, type }]) => (
          <pre key={name}>
            <Text of={name} /> = <CellView text={now.cells[at] ?? null} type={type} max={200} />
          </pre>
        ))}
      </div>
    </div>
  )
}
