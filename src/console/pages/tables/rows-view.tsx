/** The rows of a table or view: a toolbar, the filters, the grid and its pages. The URL holds what is shown. */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { KvorumError } from '../../../client/link/error.ts'
import { runBound, textRunner } from '../../cluster/sql.ts'
import { isTextType, type Relation } from '../../model/catalog.ts'
import type { ResultSet } from '../../model/result-file.ts'
import { canAdd, canDelete, readablePart } from '../../model/row-access.ts'
import { PAGE_SIZES, type RowFilter, type RowQuery, rowQueryOf, whereParam } from '../../model/row-query.ts'
import { countRows, readPage, type SeenRow, selectAll } from '../../model/rows.ts'
import { count, counted } from '../../text/format.ts'
import { Download } from '../../ui/download.tsx'
import { useDraft } from '../../ui/drafts.ts'
import { useLoad } from '../../ui/hooks.ts'
import { Icon } from '../../ui/icon.tsx'
import { Button, Empty, Loading, Problem, Text } from '../../ui/parts.tsx'
import { hrefWith, route } from '../../ui/route.ts'
import { useObservable } from '../../ui/store.ts'
import { tableHref } from './address.ts'
import { DeleteDialog } from './delete-dialog.tsx'
import { Filters } from './filters.tsx'
import { Grid } from './grid.tsx'
import { RowDialog, type RowEdit } from './row-dialog.tsx'

interface RowsProps {
  readonly database: string
  readonly relation: Relation
  readonly note: string
  /** A counter that changes when the user asks for a refresh. */
  readonly round: number
}

/** Adds a history entry, so that Back undoes it. */
function show(params: Readonly<Record<string, string | undefined>>): void {
  location.assign(hrefWith({ page: undefined, ...params }))
}

export function RowsView(props: RowsProps) {
  const { params } = useObservable(route)
  const readable = useMemo(() => readablePart(props.relation), [props.relation])
  try {
    return <Rows {...props} relation={readable} whole={props.relation} query={rowQueryOf(params)} />
  } catch (error) {
    return (
      <Problem error={error} isRead>
        <Button onClick={() => show({ where: undefined })}>Remove the filters</Button>
      </Problem>
    )
  }
}

/** Keeps the last page on screen while the next one loads. */
function useRows({ database, relation, round }: RowsProps, query: RowQuery) {
  const [changes, setChanges] = useState(0)
  const hint = withHint(
    query.sort === null
      ? 'Show fewer rows per page.'
      : 'Sorting holds all rows up to this page. Reverse the order, add a filter, or create an index on the column.',
  )
  const page = useLoad(JSON.stringify([query, relation, round, changes]), async (signal) => ({
    ...(await readPage(textRunner(database, signal), relation, query).catch(hint)),
    query,
    relation,
  }))
  const total = useLoad(JSON.stringify([query.filters, round, changes]), (signal) =>
    countRows(textRunner(database, signal), relation, query.filters),
  )
  const last = useRef(page.value)
  if (page.value !== undefined || page.error !== null) last.current = page.value
  const isBusy = page.value === undefined && page.error === null
  return {
    shown: last.current,
    isBusy,
    error: page.error,
    total: total.value,
    reload: () => setChanges((n) => n + 1),
  }
}

/** `relation` has only the columns that the account may read. A new row can have values for others of `whole`. */
function Rows(props: RowsProps & { whole: Relation; query: RowQuery }) {
  const { database, relation, whole, query, note } = props
  const { shown, isBusy, error, total, reload } = useRows(props, query)
  const [edit, setEdit] = useDraft<RowEdit>(`row ${tableHref(database, relation)}`)
  const [selected, setSelected] = useState<readonly SeenRow[]>([])
  const [doomed, setDoomed] = useState<readonly SeenRow[] | null>(null)
  const [added, setAdded] = useState<readonly RowFilter[] | null>(null)
  const [filters, setFilters] = useState(query.filters)
  const scroller = useRef<HTMLDivElement>(null)
  const where = whereParam(query.filters)
  useEffect(() => setFilters(query.filters), [where])
  useEffect(() => setSelected([]), [shown])
  useEffect(() => setAdded(null), [JSON.stringify(query), doomed])
  useEffect(() => scroller.current?.scrollTo({ top: 0 }), [JSON.stringify(shown?.query)])
  const blank = useMemo((): RowFilter => {
    const [{ name = '', type = '' } = {}] = relation.columns
    return [name, isTextType(type) ? 'contains' : '=', '']
  }, [relation])
  const apply = (next: readonly RowFilter[]): void => {
    setFilters(next)
    show({ where: whereParam(next) })
  }
  const sortBy = (column: string): void => {
    if (column !== query.sort) show({ sort: column, desc: undefined })
    else show(query.isDescending ? { sort: undefined, desc: undefined } : { desc: '1' })
  }
  return (
    <>
      <div class="toolbar">
        <Button onClick={() => setFilters([...filters, blank])}>Add filter</Button>
        <small role="status">{added === null ? <Text of={note} /> : <Added filters={added} />}</small>
        <Download name={relation.table} load={(signal) => loadAll(props, query, signal)}>
          The file will have {total === undefined ? 'all rows' : counted(total, 'row')}
          {where !== undefined && ' (those that match the filters)'}, in the order shown.
        </Download>
        {selected.length > 0 && (
          <Button kind="danger" onClick={() => setDoomed(selected)}>
            Delete {counted(selected.length, 'row')}
          </Button>
        )}
        {canAdd(whole) && selected.length === 0 && (
          <Button
            kind="primary"
            onClick={() => setEdit({ relation: whole, row: null, column: null, inputs: [] })}
          >
            Add row
          </Button>
        )}
      </div>
      <Filters
        relation={relation}
        filters={filters}
        isApplied={whereParam(filters) === where}
        onInput={setFilters}
        onApply={apply}
      />
      <div class="sheet" ref={scroller} aria-busy={isBusy} tabIndex={shown?.rows.length ? undefined : 0}>
        <Problem error={error} isRead>
          <Button onClick={reload}>Try again</Button>
          {query.sort !== null && (
            <Button onClick={() => show({ sort: undefined, desc: undefined })}>Remove the sort</Button>
          )}
        </Problem>
        {shown === undefined && isBusy && <Loading />}
        {shown && (
          <Grid
            {...shown}
            database={database}
            selected={canDelete(relation) ? selected : null}
            onSelect={setSelected}
            onSort={sortBy}
            onOpen={(row, column, { left, top }) =>
              setEdit({ relation: shown.relation, row, column, inputs: [], anchor: { left, top } })
            }
          />
        )}
        {shown?.rows.length === 0 && <NoRows query={shown.query} />}
      </div>
      <Pager query={query} shown={shown} total={total} />
      {edit && (
        <RowDialog database={database} edit={edit} onEdit={setEdit} onChanged={reload} onAdded={setAdded} />
      )}
      {doomed && shown && (
        <DeleteDialog
          database={database}
          relation={shown.relation}
          rows={doomed}
          onClose={() => setDoomed(null)}
          onChanged={reload}
        />
      )}
    </>
  )
}

/** One query, so that the file is one snapshot. */
function loadAll(
  { database, relation }: RowsProps,
  query: RowQuery,
  signal: AbortSignal,
): Promise<ResultSet> {
  return runBound(database, selectAll(relation, query), signal).catch(
    withHint('Add a filter, or use kvorum export, which writes a table of any size.'),
  )
}

/** Adds a remedy to the error of a query that exceeded a limit. */
function withHint(hint: string): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof KvorumError) || !/^5[34]/.test(String(error.details.sqlstate))) throw error
    throw new KvorumError(error.code, error.message, { details: { hint } })
  }
}

/** A new row is usually on another page. */
function Added({ filters }: { filters: readonly RowFilter[] }) {
  const where = whereParam(filters)
  return <>The row was added. {where && <a href={hrefWith({ where, page: undefined })}>Show it</a>}</>
}

function NoRows({ query: { page, filters } }: { query: RowQuery }) {
  if (page === 1) return <Empty title={filters.length > 0 ? 'No rows match the filters' : 'No rows'} />
  return (
    <Empty title="This page is past the last row">
      <Button onClick={() => show({})}>Go to the first page</Button>
    </Empty>
  )
}

interface PagerProps {
  readonly query: RowQuery
  readonly shown: ReturnType<typeof useRows>['shown']
  readonly total: number | undefined
}

function Pager({ query: { page, size }, shown, total }: PagerProps) {
  const before = shown === undefined ? 0 : (shown.query.page - 1) * shown.query.size
  const range = shown?.rows.length ? `${count(before + 1)}–${count(before + shown.rows.length)}` : null
  const pages = total === undefined ? undefined : Math.max(1, Math.ceil(total / size))
  const go = (number: number): void => show({ page: number > 1 ? String(number) : undefined })
  return (
    <footer class="pager">
      <span role="status">
        {total === undefined
          ? range && `Rows ${range}`
          : `${range ? `${range} of ` : ''}${counted(total, 'row')}`}
      </span>
      <select
        aria-label="Rows per page"
        value={size}
        onInput={(event) => show({ size: event.currentTarget.value })}
      >
        {PAGE_SIZES.map((one) => (
          <option key={one} value={one}>
            {one} per page
          </option>
        ))}
      </select>
      <div>
        <Button label="Previous page" isOff={page === 1} onClick={() => go(page - 1)}>
          <Icon name="previous" />
        </Button>
        <input
          key={page}
          type="text"
          inputMode="numeric"
          aria-label="Page"
          defaultValue={String(page)}
          onChange={(event) =>
            go(Math.min(Number.parseInt(event.currentTarget.value, 10), pages ?? Infinity))
          }
        />
        {pages !== undefined && <span>of {count(pages)}</span>}
        <Button label="Next page" isOff={!shown?.hasMore} onClick={() => go(page + 1)}>
          <Icon name="next" />
        </Button>
      </div>
    </footer>
  )
}
